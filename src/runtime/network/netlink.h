// Messages to the kernel about links, addresses and routes: rtnetlink(7), without a program for each of them.
//
// A socket belongs to the network namespace of the thread that opened it, and stays there.
#pragma once

#include <linux/netlink.h>

#include <cstdint>
#include <cstring>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "runtime/os/fd.h"

namespace hs {

// One request: a header of its family, then attributes, some of which hold others.
class NetlinkMessage {
 public:
  template <typename Header>
  NetlinkMessage(std::uint16_t type, std::uint16_t flags, const Header& header) {
    nlmsghdr head{};
    head.nlmsg_type = type;
    head.nlmsg_flags = static_cast<std::uint16_t>(NLM_F_REQUEST | flags);
    Append(&head, sizeof head);
    Append(&header, sizeof header);
  }

  NetlinkMessage& Put(std::uint16_t type, const void* data, std::size_t size);
  NetlinkMessage& PutText(std::uint16_t type, std::string_view text);  // with its closing zero
  template <typename Number>
  NetlinkMessage& PutNumber(std::uint16_t type, Number number) {
    return Put(type, &number, sizeof number);
  }
  // Attributes (and `header`, where the outer one has one) between these two belong to it.
  std::size_t Open(std::uint16_t type, const void* header = nullptr, std::size_t size = 0);
  void Close(std::size_t opened);

  bool AsksForAck() const;
  // Ready to be sent.
  std::string Bytes(std::uint32_t sequence) const;

 private:
  void Append(const void* data, std::size_t size);
  std::string bytes_;
};

// The attributes of an answer, or those inside another attribute.
struct NetlinkAttributes {
  std::string_view bytes;

  std::string_view operator[](std::size_t type) const;  // empty: there is none
  NetlinkAttributes Inside(std::size_t type) const { return {(*this)[type]}; }
  std::vector<NetlinkAttributes> All(std::size_t type) const;  // of a list that has only this type
  std::string_view Text(std::size_t type) const;               // without its closing zero
  // Zeros where it is missing or has another size.
  template <typename Value>
  Value As(std::size_t type) const {
    Value value{};
    if (const auto raw = (*this)[type]; raw.size() == sizeof value)
      std::memcpy(&value, raw.data(), sizeof value);
    return value;
  }
};
NetlinkAttributes AttributesOf(const nlmsghdr& message, std::size_t header_size);

// Returns a socket that receives the notifications of the groups in the bit mask, or a closed one.
Fd SubscribeToNetlink(int protocol, std::uint32_t groups);
// Reads all notifications that wait. Returns false if some were lost.
bool ReadNotifications(int socket, const std::function<void(const nlmsghdr&)>& each);

class Netlink {
 public:
  // `protocol`: NETLINK_ROUTE or NETLINK_NETFILTER.
  static Result<Netlink> Open(int protocol = NETLINK_ROUTE);

  // Carries out one request. The error names `what` and the kernel's reason; errno is in `code` when asked
  // for.
  Result<void> Do(const NetlinkMessage& message, std::string_view what, int* code = nullptr);
  // Each answer to a request for a list.
  Result<void> List(const NetlinkMessage& message, const std::function<void(const nlmsghdr&)>& each);
  // Several requests at once. Those with NLM_F_ACK are waited for; the first error is told.
  Result<void> DoAll(const std::vector<NetlinkMessage>& messages, std::string_view what);

 private:
  explicit Netlink(Fd socket) : socket_(std::move(socket)) {}
  // Reads answers until one ends request `sequence`.
  Result<int> Finish(std::uint32_t sequence, const std::function<void(const nlmsghdr&)>& each);

  Fd socket_;
  std::uint32_t sequence_ = 0;
};

}  // namespace hs
