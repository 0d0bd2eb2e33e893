// The part of NATS's client protocol that the agent needs: log in, publish, subscribe, and ask the servers.
//
// Every call blocks until its deadline. For one thread at a time. https://docs.nats.io/reference/reference-protocols
#pragma once

#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/tunnel/waiting.h"

namespace hs {

struct BusLogin {
  std::string user;
  std::string password;  // letters and digits
  friend bool operator==(const BusLogin&, const BusLogin&) = default;
};

class NatsClient {
 public:
  using Deadline = tunnel::Deadline;

  // `address`: IP:PORT on the loopback. kRefuse: the server answers, and does not accept the login.
  static Result<NatsClient> Connect(const std::string& address, const BusLogin& login, Deadline deadline);

  const std::string& server_id() const { return server_id_; }

  // Both are sent by the next Flush.
  void Publish(std::string_view subject, std::string_view payload, std::string_view reply_to = {});
  void Subscribe(std::string_view subject);
  // Returns when the server has handled all that was sent. Messages that come before that are dropped.
  Result<void> Flush(Deadline deadline);
  // The payload of the next message, valid until the next call. Nothing: the deadline has come.
  Result<std::optional<std::string_view>> Next(Deadline deadline);
  // The `data` of the first `count` answers to a request of the system account.
  Result<std::vector<boost::json::object>> Ask(std::string_view subject, std::string_view request,
                                               std::size_t count, Deadline deadline);

 private:
  struct Item {
    std::string_view line;
    std::optional<std::string_view> payload;
  };

  explicit NatsClient(Fd socket) : socket_(std::move(socket)) {}
  Result<void> Send(Deadline deadline);
  Result<std::optional<Item>> Read(Deadline deadline);
  Result<std::optional<Item>> TakeItem();

  Fd socket_;
  std::string server_id_;
  std::string out_;
  std::vector<char> in_;
  std::size_t begin_ = 0;  // of the unread part of `in_`
  std::size_t end_ = 0;
  std::uint64_t subscriptions_ = 0;
};

}  // namespace hs
