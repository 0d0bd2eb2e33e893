#include "runtime/network/carrier/carrier.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <net/route.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <sstream>
#include <thread>

#include "base/endpoint.h"
#include "core/engines/peers.h"
#include "runtime/net/gossip_seal.h"
#include "runtime/os/fd.h"

namespace hs {
namespace {

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

// What is left of the usual 1500 bytes, and of the 1420 inside most VPNs.
constexpr int kPacketMax = 1340;
constexpr int kPacketMin = 576;
constexpr int kWrappingBytes = 20 + 8 + GossipSeal::kOverheadBytes;  // IP, UDP and the seal
constexpr auto kPingEvery = 1s;
constexpr auto kPathPatience = 3500ms;
constexpr int kAtOnce = 64;

std::string ReadAll(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

sockaddr_in SocketOf(const Endpoint& endpoint) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(endpoint.port);
  std::memcpy(&address.sin_addr, endpoint.ip.bytes.data() + 12, 4);
  return address;
}

// Of an address as it stands in a packet.
bool IsKept(const char* raw) {
  std::uint32_t number = 0;
  std::memcpy(&number, raw, sizeof number);
  return (ntohl(number) ^ kKeptFirst) >> (32 - kKeptBits) == 0;
}

struct Instructions {
  Endpoint at;
  std::string node;
  std::string via;
  std::map<std::string, Endpoint> to;  // address, as in a packet -> box
};

Instructions ReadInstructions(const std::string& dir) {
  Instructions read;
  read.at = Endpoint::Parse(ReadAll(dir + "/inbound")).value_or(Endpoint{});
  std::istringstream lines(ReadAll(dir + "/carrier"));
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string key;
    std::string first;
    std::string second;
    words >> key >> first >> second;
    if (key == "node") read.node = first;
    if (key == "via") read.via = first;
    if (key != "to") continue;
    const auto address = IpAddress::Parse(first);
    const auto box = Endpoint::Parse(second);
    if (address && box) read.to[std::string(address->bytes.begin() + 12, address->bytes.end())] = *box;
  }
  return read;
}

}  // namespace

struct PacketCarrier::Impl {
  std::string dir;
  int wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  std::thread thread;

  int tun = -1;
  int udp = -1;
  Instructions known;
  std::string secret;
  std::optional<GossipSeal> seal;
  std::map<Endpoint, Clock::time_point> answered;
  std::string paths_told = "?";  // what an earlier process wrote holds no more
  std::string buffer;
  std::string sealed;

  bool OpenTun() {
    tun = open("/dev/net/tun", O_RDWR | O_CLOEXEC | O_NONBLOCK);
    ifreq request{};
    known.via.copy(request.ifr_name, IFNAMSIZ - 1);
    request.ifr_flags = IFF_TUN | IFF_NO_PI;
    if (tun < 0 || ioctl(tun, TUNSETIFF, &request) != 0) return false;
    const int any = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    request.ifr_mtu = kPacketMax;
    ioctl(any, SIOCSIFMTU, &request);
    request.ifr_flags = IFF_UP;
    const bool up = ioctl(any, SIOCSIFFLAGS, &request) == 0;
    close(any);
    std::ofstream("/proc/sys/net/ipv4/conf/" + known.via + "/forwarding") << 1;
    return up;
  }

  // A sealed packet has to fit the path to every box, since many networks drop fragments.
  void KeepMtu() {
    int least = kPacketMax;
    for (const auto& [kept, box] : known.to) {
      const Fd path(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
      const sockaddr_in address = SocketOf(box);
      int mtu = 0;
      socklen_t size = sizeof mtu;
      if (connect(path.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 &&
          getsockopt(path.get(), IPPROTO_IP, IP_MTU, &mtu, &size) == 0)
        least = std::min(least, std::max(kPacketMin, mtu - kWrappingBytes));
    }
    ifreq request{};
    known.via.copy(request.ifr_name, IFNAMSIZ - 1);
    request.ifr_mtu = least;
    ioctl(udp, SIOCSIFMTU, &request);
  }

  // Another agent on this kernel may have it, and may end.
  void KeepRoute() {
    const int any = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    rtentry route{};
    const auto put = [](sockaddr& where, std::uint32_t number) {
      sockaddr_in address{};
      address.sin_family = AF_INET;
      address.sin_addr.s_addr = htonl(number);
      std::memcpy(&where, &address, sizeof address);
    };
    put(route.rt_dst, kKeptFirst);
    put(route.rt_genmask, ~std::uint32_t{0} << (32 - kKeptBits));
    route.rt_flags = RTF_UP;
    route.rt_dev = known.via.data();
    ioctl(any, SIOCADDRT, &route);
    close(any);
  }

  void OpenUdp() {
    if (udp >= 0) close(udp);
    udp = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    const int room = 4 << 20;
    setsockopt(udp, SOL_SOCKET, SO_RCVBUF, &room, sizeof room);
    setsockopt(udp, SOL_SOCKET, SO_SNDBUF, &room, sizeof room);
    const sockaddr_in address = SocketOf(known.at);
    if (bind(udp, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0) return;
    close(udp);
    udp = -1;
  }

  // The cluster may have changed its keys.
  void ReadKey() {
    std::string now = ReadAll(dir + "/../gossip.key");
    const auto node = NodeId::FromHex(known.node);
    if (now.empty() || !node || now == secret) return;
    secret = now;
    seal.emplace(std::move(now), *node, RandomBootId(), kCarrierPurpose);
  }

  void Follow() {
    Instructions next = ReadInstructions(dir);
    const bool moved = next.at != known.at;
    known = std::move(next);
    if (!known.at || known.via.empty()) return;
    if (tun < 0 && !OpenTun()) {
      if (tun >= 0) close(tun);
      tun = -1;
      return;
    }
    if (moved || udp < 0) OpenUdp();
    ReadKey();
  }

  void Send(const std::string& content, const Endpoint& to) {
    if (!seal || udp < 0) return;
    seal->Seal(content, sealed);
    const sockaddr_in address = SocketOf(to);
    sendto(udp, sealed.data(), sealed.size(), 0, reinterpret_cast<const sockaddr*>(&address), sizeof address);
  }

  // A ping says whom it is for, and the answer repeats it: it may come from another address.
  void Ping() {
    std::set<Endpoint> boxes;
    for (const auto& [address, box] : known.to) boxes.insert(box);
    std::erase_if(answered, [&](const auto& entry) { return !boxes.contains(entry.first); });
    for (const Endpoint& box : boxes) Send(kCarrierPing + box.ToString(), box);
  }

  void TellPaths() {
    std::string text;
    for (const auto& [box, when] : answered)
      if (Clock::now() - when < kPathPatience) text += box.ToString() + '\n';
    if (text == paths_told) return;
    const std::string path = dir + "/paths";
    {
      std::ofstream file(path + ".new", std::ios::binary | std::ios::trunc);
      file << text;
    }
    if (std::rename((path + ".new").c_str(), path.c_str()) == 0) paths_told = text;
  }

  void FromContainers() {
    for (int i = 0; i < kAtOnce; ++i) {
      buffer.resize(GossipSeal::kContentMax);
      const ssize_t got = read(tun, buffer.data(), buffer.size());
      if (got < 20) return;
      buffer.resize(static_cast<std::size_t>(got));
      const auto box = known.to.find(buffer.substr(16, 4));
      if (buffer[0] >> 4 == 4 && box != known.to.end()) Send(buffer, box->second);
    }
  }

  void FromBoxes() {
    std::string datagram;
    for (int i = 0; i < kAtOnce; ++i) {
      datagram.resize(GossipSeal::kContentMax + GossipSeal::kOverheadBytes);
      sockaddr_in from{};
      socklen_t size = sizeof from;
      const ssize_t got =
          recvfrom(udp, datagram.data(), datagram.size(), 0, reinterpret_cast<sockaddr*>(&from), &size);
      if (got <= 0) return;
      datagram.resize(static_cast<std::size_t>(got));
      if (!seal || !seal->Open(datagram, buffer) || buffer.empty()) continue;
      if (buffer[0] == kCarrierPing) {
        buffer[0] = kCarrierPong;
        seal->Seal(buffer, sealed);
        sendto(udp, sealed.data(), sealed.size(), 0, reinterpret_cast<const sockaddr*>(&from), size);
      } else if (buffer[0] == kCarrierPong) {
        if (const auto box = Endpoint::Parse(buffer.substr(1))) answered[*box] = Clock::now();
        TellPaths();
      } else if (buffer[0] >> 4 == 4 && buffer.size() >= 20 && IsKept(&buffer[12]) && IsKept(&buffer[16])) {
        (void)!write(tun, buffer.data(), buffer.size());
      }
    }
  }

  [[noreturn]] void Run() {
    Clock::time_point next_ping{};
    while (true) {
      if (Clock::now() >= next_ping) {
        next_ping = Clock::now() + kPingEvery;
        if (tun < 0 || udp < 0) Follow();
        if (tun >= 0) KeepRoute();
        if (tun >= 0 && udp >= 0) KeepMtu();
        ReadKey();
        Ping();
        TellPaths();
      }
      pollfd waits[] = {{wake, POLLIN, 0}, {tun, POLLIN, 0}, {udp, POLLIN, 0}};
      poll(waits, std::size(waits), static_cast<int>(std::chrono::milliseconds(kPingEvery).count()));
      std::uint64_t count = 0;
      if (read(wake, &count, sizeof count) > 0) {
        Follow();
        next_ping = {};
      }
      if ((waits[1].revents & POLLIN) != 0) FromContainers();
      if ((waits[2].revents & POLLIN) != 0) FromBoxes();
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
  if (!impl_->thread.joinable()) {
    if (access((impl_->dir + "/carrier").c_str(), R_OK) != 0) return;
    impl_->thread = std::thread([impl = impl_.get()] { impl->Run(); });
  }
  const std::uint64_t one = 1;
  (void)!write(impl_->wake, &one, sizeof one);
}

}  // namespace hs
