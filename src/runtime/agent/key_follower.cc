#include "runtime/agent/key_follower.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/json.hpp>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/backoff.h"
#include "core/intent/box_keys.h"

namespace hs {
namespace {

constexpr Duration kKeyPause = 10s;
constexpr Duration kKeyPauseMax = 10min;

std::optional<BoxKeys> ReadKeys(const ApiResponse& told) {
  boost::system::error_code failure;
  const boost::json::value value = boost::json::parse(told.body, failure);
  const boost::json::object* object = failure || told.status != 200 ? nullptr : value.if_object();
  if (object == nullptr) return std::nullopt;
  BoxKeys keys;
  for (const auto& [name, into] :
       {std::pair{"uses", &keys.uses}, std::pair{"next", &keys.next}, std::pair{"former", &keys.former}}) {
    const boost::json::value* word = object->if_contains(name);
    if (word == nullptr || !word->is_string()) return std::nullopt;
    *into = std::string(word->get_string());
  }
  return keys;
}

struct KeyFollower : std::enable_shared_from_this<KeyFollower> {
  explicit KeyFollower(boost::asio::io_context& loop) : timer(loop) {}

  void Wait() {
    timer.expires_after(pauses.Next());
    timer.async_wait([self = shared_from_this()](const boost::system::error_code& failure) {
      if (!failure) self->Look();
    });
  }

  void Look() {
    Wait();
    const NodeId here = NodeId::FromHex(own().box).value_or(NodeId{});
    std::vector<Member> others = members();
    std::erase_if(others, [&](const Member& each) { return each.id == here || !IsPresent(each.state); });
    if (others.empty()) return;
    change({.node = others[next++ % others.size()].id}, [self = shared_from_this(),
                                                         here](const ApiResponse& told) {
      const std::optional<BoxKeys> keys = ReadKeys(told);
      const BoxKeys mine = self->own();
      if (keys && DropsAlone(mine, *keys))
        self->change({.node = here, .work = KeyWork::kDrop, .keys = mine.uses}, [](const ApiResponse&) {});
    });
  }

  boost::asio::steady_timer timer;
  std::function<BoxKeys()> own;
  std::function<std::vector<Member>()> members;
  std::function<void(ChangeKeysCommand, std::function<void(ApiResponse)>)> change;
  Backoff pauses{kKeyPause, kKeyPauseMax};
  std::size_t next = 0;
};

}  // namespace

void FollowKeys(boost::asio::io_context& loop, std::function<BoxKeys()> own,
                std::function<std::vector<Member>()> members,
                std::function<void(ChangeKeysCommand, std::function<void(ApiResponse)>)> change) {
  const auto follower = std::make_shared<KeyFollower>(loop);
  follower->own = std::move(own);
  follower->members = std::move(members);
  follower->change = std::move(change);
  follower->Wait();
}

}  // namespace hs
