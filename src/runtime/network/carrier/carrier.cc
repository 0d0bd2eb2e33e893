#include "runtime/network/carrier/carrier.h"

#include <endian.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <iterator>
#include <optional>
#include <thread>
#include <utility>

#include "runtime/network/carrier/box_socket.h"
#include "runtime/network/carrier/segments.h"
#include "runtime/network/carrier/tun_device.h"
#include "runtime/network/carrier/udp_ports.h"
#include "runtime/network/carrier/ways.h"
#include "runtime/os/files.h"
#include "runtime/transport/gossip_seal.h"

namespace hs {
namespace {

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;
using Key = CarrierWays::Key;
using Relays = CarrierWays::Relays;

constexpr std::size_t kWayMax = 4;  // source, two relays, target
// What is left of the usual 1500 bytes, and of the 1420 inside most VPNs, which a box may not know of.
constexpr int kPacketUsual = 1340;
constexpr int kPacketMax = 1500;  // where the paths have jumbo frames
constexpr int kPacketMin = 576;
constexpr int kWrappingBytes = 8 + GossipSeal::kOverheadBytes + 2 + kWayMax * sizeof(Key);  // without IP
constexpr auto kTickEvery = 1s;
constexpr auto kMtuEvery = 5s;
constexpr int kAtOnce = 16;  // reads of up to 64 KB in one direction, before the other gets its turn
// Under one key AES-GCM then keeps an attacker's advantage below 2^-57, as TLS 1.3 does.
constexpr std::uint64_t kSealsPerKey = 1U << 27;

// `told`: what the file has.
void Tell(const std::string& path, std::string text, std::string& told) {
  if (text != told && ReplaceFile(path, text, 0666)) told = std::move(text);
}

void AppendKey(std::string& bytes, Key key) {
  const Key raw = htobe64(key);
  bytes.append(reinterpret_cast<const char*>(&raw), sizeof raw);
}

Key KeyAt(std::string_view bytes, std::size_t at) {
  Key raw = 0;
  std::memcpy(&raw, bytes.data() + at, sizeof raw);
  return be64toh(raw);
}

// It names both boxes, so that one which is replayed to a third box tells that box nothing.
std::string PingOf(char kind, Key source, Key target) {
  std::string ping(1, kind);
  AppendKey(ping, source);
  AppendKey(ping, target);
  return ping;
}

}  // namespace

struct PacketCarrier::Impl {
  std::string dir;
  Fd wake{eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
  Fd followed{eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
  std::thread thread;

  Clock::time_point now;
  Clock::time_point next_mtu;
  std::string orders_text;
  CarrierOrders orders;
  Key self = 0;
  Endpoint at;
  CarrierWays ways;
  TunDevice tun;
  bool routes_packets = false;
  BoxSocket udp;
  UdpPorts ports;
  SegmentSplitter splitter;
  SegmentJoiner joiner{
      [this](std::string_view frame) { (void)!write(tun.fd(), frame.data(), frame.size()); }};
  std::string secret;
  std::optional<GossipSeal> sealer;
  std::map<std::string, GossipSeal> openers;  // by secret
  std::uint64_t seals = 0;
  std::size_t packet_bytes_max = kPacketUsual;
  std::vector<std::string> troubles;
  std::string paths_told = "?";  // what an earlier process wrote holds no more
  std::string frame_read, wrapped, sealed, opened;

  // ---- orders

  // A sealed packet has to fit the path to every box, since many networks drop fragments.
  void KeepMtu() {
    next_mtu = now + kMtuEvery;
    std::set<Key> hops;
    for (const auto& [address, target] : orders.to) {
      const CarrierWays::Box* const box = ways.Find(target.box.Prefix64());
      if (box != nullptr) hops.insert(box->way.empty() ? target.box.Prefix64() : box->way.front());
    }
    int least = hops.empty() ? kPacketUsual : kPacketMax;
    for (const Key hop : hops) {
      const CarrierWays::Box* const box = ways.Find(hop);
      const int path = box == nullptr || !box->Address() ? 0 : PathMtuTo(box->Address());
      const int room = path == 0 ? kPacketUsual : path - kWrappingBytes - (at.ip.IsV4() ? 20 : 40);
      if (room < kPacketMax) least = std::min(least, std::clamp(room, kPacketMin, kPacketUsual));
    }
    packet_bytes_max = static_cast<std::size_t>(least);
    splitter.set_packet_bytes_max(packet_bytes_max);
  }

  // The cluster may have changed its keys.
  void ReadKey() {
    const std::string read = ReadFile(dir + "/../gossip.key").value_or("");
    if (read.empty() || self == 0) return;
    std::set<std::string> accepted{read};
    const std::string both = ReadFile(dir + "/" + kCarrierKeysFile).value_or("");
    for (std::size_t i = 0; i + read.size() <= both.size(); i += read.size())
      accepted.insert(both.substr(i, read.size()));
    std::erase_if(openers, [&](const auto& entry) { return !accepted.contains(entry.first); });
    for (const std::string& one : accepted)
      if (!openers.contains(one)) openers.try_emplace(one, one, orders.node, RandomBootId(), kCarrierPurpose);
    if (read != secret || seals >= kSealsPerKey) {
      sealer.emplace(read, orders.node, RandomBootId(), kCarrierPurpose);
      seals = 0;
    }
    secret = read;
  }

  void Follow(bool changed) {
    troubles = ports.Keep(now, orders.ports);
    const std::string cut_off = "its containers cannot reach the IP addresses of containers on other boxes: ";
    const int before = tun.fd();
    const Result<void> kept = tun.Keep(orders, changed);
    routes_packets = kept.has_value();
    if (!kept && !orders.to.empty())
      troubles.push_back(cut_off + kept.error().message +
                         ". Give the box a tun device, as with `modprobe tun`");
    const Endpoint wanted = Endpoint::Parse(ReadFile(dir + "/inbound").value_or("")).value_or(Endpoint{});
    if (wanted && (wanted != at || udp.fd() < 0) && !udp.Open(at = wanted) && !orders.to.empty())
      troubles.push_back(cut_off + "UDP port " + at.ToString() +
                         " cannot be opened: " + std::strerror(errno));
    ReadKey();
    if (changed || before != tun.fd() || now >= next_mtu) KeepMtu();
  }

  void ReadOrders() {
    std::string text = ReadFile(dir + "/carrier").value_or("");
    if (text == orders_text) return;
    orders_text = std::move(text);
    orders = ParseOrders(orders_text);
    self = orders.node.Prefix64();
    ways.Follow(now, orders);
    Follow(true);
    for (const CarrierBox& told : orders.boxes) {
      const CarrierWays::Box* const box = ways.Find(told.id.Prefix64());
      if (box != nullptr && told.watched && box->answered.empty()) Ping(*box);
      if (box != nullptr) ConfirmCallers(*box);
    }
    TellPaths();
  }

  void TellPaths() {
    CarrierPaths paths = ways.Paths(now);
    paths.troubles = troubles;
    Tell(dir + "/paths", RenderPaths(paths), paths_told);
  }

  void Tick() {
    Follow(false);
    for (const CarrierWays::Box* box : ways.Tick(now)) Ping(*box);
    TellPaths();
  }

  // ---- sending

  void SendTo(const Endpoint& to, std::string_view content) {
    if (!sealer || !to || content.size() > GossipSeal::kContentMax) return;
    sealer->Seal(content, sealed);
    ++seals;
    udp.Send(to, sealed);
  }

  void Send(const CarrierWays::Box& box, const Relays& relays, std::string_view content) {
    if (relays.empty()) return SendTo(box.Address(), content);
    const CarrierWays::Box* const first = ways.Find(relays.front());
    if (first == nullptr) return;
    wrapped.assign({kCarrierRelayed, static_cast<char>(relays.size() + 2)});
    AppendKey(wrapped, self);
    for (const Key relay : relays) AppendKey(wrapped, relay);
    AppendKey(wrapped, box.told.id.Prefix64());
    SendTo(first->Address(), wrapped.append(content));
  }

  void Ping(const CarrierWays::Box& box) {
    for (const Relays& relays : box.Candidates())
      Send(box, relays, PingOf(kCarrierPing, self, box.told.id.Prefix64()));
    if (!box.told.called) return;
    std::string request = PingOf(kCarrierAsk, self, box.told.id.Prefix64());
    request.resize(packet_bytes_max);
    Send(box, box.way, request);
  }

  void ConfirmCallers(const CarrierWays::Box& box) {
    if (!orders.accepts_calls || box.addresses.empty() || !routes_packets || now >= box.confirm_until) return;
    std::string content = PingOf(kCarrierConfirm, self, box.told.id.Prefix64());
    for (const std::uint32_t address : box.addresses) {
      const std::uint32_t raw = htobe32(address);
      content.append(reinterpret_cast<const char*>(&raw), sizeof raw);
    }
    content.resize(packet_bytes_max);
    Send(box, box.way, content);
  }

  // Of a packet between `here` and `there`. Null: these addresses do not talk.
  CarrierWays::Box* BoxBetween(std::uint32_t here, std::uint32_t there) {
    const auto target = orders.to.find(there);
    if (target == orders.to.end() || !orders.here.contains(here)) return nullptr;
    return ways.Find(target->second.box.Prefix64());
  }

  void FromContainers() {
    frame_read.resize(sizeof(OffloadHeader) + kIpPacketMax);
    for (int i = 0; i < kAtOnce; ++i) {
      const ssize_t got = read(tun.fd(), frame_read.data(), frame_read.size());
      if (got < static_cast<ssize_t>(sizeof(OffloadHeader))) return;
      const std::string_view frame(frame_read.data(), static_cast<std::size_t>(got));
      const std::string_view packet = frame.substr(sizeof(OffloadHeader));
      CarrierWays::Box* const box =
          IsIpv4(packet) ? BoxBetween(SourceOf(packet), DestinationOf(packet)) : nullptr;
      if (box == nullptr) continue;
      if (CarrierWays::Use(now, *box)) Ping(*box);
      splitter.Split(frame, [&](std::string_view piece) { Send(*box, box->way, piece); });
    }
  }

  // ---- receiving

  void TakeConfirmation(CarrierWays::Box& box, std::string_view content) {
    const std::string head = PingOf(kCarrierConfirm, box.told.id.Prefix64(), self);
    if (!content.starts_with(head) || !routes_packets) return;
    std::set<std::uint32_t> addresses;
    std::uint32_t raw = 0;
    for (std::size_t i = head.size(); i + sizeof raw <= content.size(); i += sizeof raw) {
      std::memcpy(&raw, content.data() + i, sizeof raw);
      if (raw != 0) addresses.insert(be32toh(raw));
    }
    box.confirmed_at = now;
    if (std::exchange(box.confirmed, addresses) != addresses) TellPaths();
  }

  // `back`: the relays towards `source`.
  void Take(Key source, const Relays& back, const Endpoint& from, std::string_view content) {
    CarrierWays::Box* const box = ways.Find(source);
    if (IsIpv4(content)) {
      if (box == nullptr || BoxBetween(DestinationOf(content), SourceOf(content)) != box) return;
      if (CarrierWays::Use(now, *box)) Ping(*box);
      joiner.Add(content);
    } else if (content.starts_with(kCarrierPing)) {
      if (box != nullptr && content == PingOf(kCarrierPing, source, self))
        CarrierWays::HearPing(now, *box, back, from);
      // Version 0.2 and `homeostat doctor` ping too.
      const std::string pong = kCarrierPong + std::string(content.substr(1));
      if (back.empty()) SendTo(from, pong);
      if (!back.empty() && box != nullptr) Send(*box, back, pong);
    } else if (box != nullptr && content.starts_with(PingOf(kCarrierAsk, source, self))) {
      box->confirm_until = now + kTickEvery;
      ConfirmCallers(*box);
    } else if (box != nullptr && content.starts_with(kCarrierConfirm)) {
      TakeConfirmation(*box, content);
    } else if (box != nullptr && content == PingOf(kCarrierPong, self, source)) {
      const bool news = box->answered.empty();
      CarrierWays::HearPong(now, *box, back);
      if (news && box->told.watched) TellPaths();
    }
  }

  void TakeRelayed(Key sender, const Endpoint& from, std::string_view content) {
    const std::size_t count = content.size() < 2 ? 0 : static_cast<std::uint8_t>(content[1]);
    const std::size_t header = 2 + count * sizeof(Key);
    if (count < 3 || count > kWayMax || content.size() <= header || ways.Find(sender) == nullptr) return;
    const auto hop = [&](std::size_t i) { return KeyAt(content, 2 + i * sizeof(Key)); };
    std::size_t own = 0;  // its first place, so that no datagram goes round
    while (own < count && hop(own) != self) ++own;
    if (own == 0 || own == count || hop(own - 1) != sender) return;
    if (own + 1 < count) {
      if (const CarrierWays::Box* const next = ways.Find(hop(own + 1))) SendTo(next->Address(), content);
      return;
    }
    Relays back;
    for (std::size_t i = own - 1; i > 0; --i) back.push_back(hop(i));
    Take(hop(0), back, from, content.substr(header));
  }

  void FromBoxes() {
    const std::function<void(const Endpoint&, std::string_view)> take = [this](const Endpoint& from,
                                                                               std::string_view datagram) {
      std::optional<NodeId> sender;
      for (auto& entry : openers)
        if (!sender) sender = entry.second.Open(datagram, opened);
      if (!sender) return;
      if (opened.starts_with(kCarrierRelayed)) return TakeRelayed(sender->Prefix64(), from, opened);
      Take(sender->Prefix64(), {}, from, opened);
    };
    for (int i = 0; i < kAtOnce && udp.Receive(take); ++i) {
    }
    joiner.Flush();
  }

  [[noreturn]] void Run() {
    Clock::time_point next_tick = Clock::now() + kTickEvery;
    while (true) {
      pollfd waits[] = {{wake.get(), POLLIN, 0},
                        {tun.fd(), POLLIN, 0},
                        {udp.fd(), POLLIN, 0},
                        {ports.fd(), POLLIN, 0},
                        {tun.changes_fd(), POLLIN, 0}};
      const auto left = std::chrono::ceil<std::chrono::milliseconds>(next_tick - Clock::now());
      poll(waits, std::size(waits), static_cast<int>(std::max(left, 0ms).count()));
      now = Clock::now();
      if ((waits[1].revents & POLLERR) != 0) tun.Close();  // somebody removed the interface
      if ((waits[1].revents & POLLIN) != 0) FromContainers();
      if (waits[2].revents != 0) FromBoxes();
      if (waits[3].revents != 0) ports.Serve(now);
      if (waits[4].revents != 0 && tun.HasLostRoutes()) Follow(false);
      if (eventfd_t count = 0; waits[0].revents != 0 && eventfd_read(wake.get(), &count) == 0) {
        ReadOrders();
        eventfd_write(followed.get(), 1);
      }
      if (now >= next_tick) {
        next_tick = now + kTickEvery;
        Tick();
      }
      udp.Flush();
    }
  }
};

PacketCarrier::PacketCarrier(std::string dir) : impl_(std::make_unique<Impl>()) {
  impl_->dir = std::move(dir);
}
PacketCarrier::~PacketCarrier() {
  if (impl_->thread.joinable()) impl_->thread.detach();  // the program ends
}

void PacketCarrier::Look() {
  constexpr int kPatienceMs = 500;
  if (!impl_->thread.joinable()) {
    if (access((impl_->dir + "/carrier").c_str(), R_OK) != 0) return;
    impl_->thread = std::thread([impl = impl_.get()] { impl->Run(); });
  }
  eventfd_t earlier = 0;
  eventfd_read(impl_->followed.get(), &earlier);
  eventfd_write(impl_->wake.get(), 1);
  pollfd done{impl_->followed.get(), POLLIN, 0};
  poll(&done, 1, kPatienceMs);
}

}  // namespace hs
