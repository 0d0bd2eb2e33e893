#include "runtime/door/held_ports.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <vector>

#include "runtime/door/files.h"
#include "runtime/os/unix_socket.h"
#include "runtime/transport/sockets.h"

namespace hs {
namespace {

// HAProxy keeps the backlog of a socket that listens already, so these are the values of its configuration.
constexpr int kHeldDoorBacklog = 1024;
constexpr int kHeldInboundBacklog = 256;
constexpr std::size_t kHeldMax = 8;
// For each socket: the lengths of the names of its namespace and its interface, and four bytes that HAProxy skips.
constexpr std::size_t kHeldRecordSize = 6;

bool PublishesPlainTcp(const DoorTable& table) {
  return std::ranges::any_of(table.services, [](const DoorService& service) {
    return std::ranges::any_of(service.ports, [](const PublishedPort& port) { return !port.http; });
  });
}

}  // namespace

bool HeldPorts::Hold(const DoorTable& table, const DoorConfig& config, const DoorPorts& ports) {
  if (config.door) {
    if (!HoldOne(config.door, kHeldDoorBacklog)) return false;
    // A box may have only one family.
    if (const auto other = OtherFamily(config.door)) (void)HoldOne(*other, kHeldDoorBacklog);
  }
  if (PublishesPlainTcp(table) && !HoldOne({config.inbound_ip, ports.tcp}, kHeldInboundBacklog)) return false;
  return HoldOne({config.inbound_ip, ports.http}, kHeldInboundBacklog);
}

bool HeldPorts::HoldOne(const Endpoint& endpoint, int backlog) {
  if (sockets_.contains(endpoint)) return true;
  if (sockets_.size() == kHeldMax || !WhyNotBindable(endpoint).empty()) return false;
  const int family = FamilyOf(endpoint);
  Fd socket(::socket(family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!socket) return false;
  const int on = 1;
  ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  // As HAProxy's own. One that did not get the socket can then bind beside it.
  ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEPORT, &on, sizeof on);
  // HAProxy takes a socket only if this agrees with its `bind` line, and only those of the door say v6only.
  if (family == AF_INET6 && backlog == kHeldDoorBacklog)
    ::setsockopt(socket.get(), IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on);
  const SocketAddress address = ToSocketAddress(endpoint, family);
  if (::bind(socket.get(), address.get(), address.size) != 0 || ::listen(socket.get(), backlog) != 0)
    return false;
  const auto held = std::make_shared<boost::asio::posix::stream_descriptor>(io_, socket.Release());
  sockets_.emplace(endpoint, held);
  WhenReadable(held, on_connection_);
  return true;
}

// A socket that is gone has no owner to call.
void HeldPorts::WhenReadable(const Socket& socket, std::function<void()> act) {
  socket->async_wait(
      boost::asio::posix::stream_descriptor::wait_read,
      [weak = std::weak_ptr(socket), call = std::move(act)](const boost::system::error_code& error) {
        if (!error && !weak.expired()) call();
      });
}

std::set<Endpoint> HeldPorts::endpoints() const {
  std::set<Endpoint> all;
  for (const auto& [endpoint, socket] : sockets_) all.insert(endpoint);
  return all;
}

std::string HeldPorts::Offer(const DoorConfig& config) {
  const std::string path = config.dir + "/ports.sock";
  // Workers may enter the folder, and must not connect here.
  Fd socket = sockets_.empty() ? Fd() : BindUnix(path, SOCK_STREAM);
  if (!socket) return {};
  offer_path_ = path;
  offer_ = std::make_shared<boost::asio::posix::stream_descriptor>(io_, socket.Release());
  WhenReadable(offer_, [this] {
    Fd taker(::accept4(offer_->native_handle(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
    if (!taker) return;
    taker_ = std::make_shared<boost::asio::posix::stream_descriptor>(io_, taker.Release());
    SendSockets();
  });
  return path;
}

// HAProxy has only one question here, so the answer does not wait for it: the number of sockets, then the sockets.
void HeldPorts::SendSockets() {
  std::vector<int> files;
  for (const auto& [endpoint, socket] : sockets_) files.push_back(socket->native_handle());
  const int count = static_cast<int>(files.size());
  if (::send(taker_->native_handle(), &count, sizeof count, MSG_NOSIGNAL) != sizeof count) return;
  std::array<char, kHeldMax * kHeldRecordSize> records{};
  iovec bytes{records.data(), files.size() * kHeldRecordSize};
  alignas(cmsghdr) char control[CMSG_SPACE(kHeldMax * sizeof(int))] = {};
  msghdr message{};
  message.msg_iov = &bytes;
  message.msg_iovlen = 1;
  message.msg_control = control;
  message.msg_controllen = CMSG_SPACE(files.size() * sizeof(int));
  cmsghdr* passed = CMSG_FIRSTHDR(&message);
  passed->cmsg_level = SOL_SOCKET;
  passed->cmsg_type = SCM_RIGHTS;
  passed->cmsg_len = CMSG_LEN(files.size() * sizeof(int));
  std::memcpy(CMSG_DATA(passed), files.data(), files.size() * sizeof(int));
  (void)::sendmsg(taker_->native_handle(), &message, MSG_NOSIGNAL);
}

void HeldPorts::Release() {
  if (offer_) ::unlink(offer_path_.c_str());
  offer_.reset();
  taker_.reset();
  sockets_.clear();
}

}  // namespace hs
