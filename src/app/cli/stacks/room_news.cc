#include "app/cli/stacks/room_news.h"

#include <fmt/format.h>

#include <algorithm>
#include <exception>

#include "app/cli/words.h"
#include "base/reason.h"

namespace hs {
namespace {

constexpr std::int64_t kEventLatenessMs = 2000;

}  // namespace

RoomNews::RoomNews(CliContext& context) : context_(context) { Look(false); }
RoomNews::~RoomNews() { Look(true); }
bool RoomNews::Print() { return Look(true); }

bool RoomNews::Look(bool prints) {
  bool news = false;
  try {
    HttpCall call;
    call.target = fmt::format("/v1/events?n={}&since_ms={}", prints ? 100000 : 200, since_ms_);
    call.connect_wait = call.silence_max = 2s;
    if (!reachable_) return false;
    reachable_ = false;
    const HttpReply reply = context_.Raw(call);
    if (reply.status != 200) return false;
    reachable_ = true;
    const json::value events = ParseBody(reply.body);
    for (const json::value& event : events.as_array()) {
      if (!prints)
        since_ms_ = std::max(since_ms_, event.at("at_ms").to_number<std::int64_t>() - kEventLatenessMs);
      if (ReasonCodeNamed(Word(event, "code")) != ReasonCode::kRoomMade ||
          !known_.insert(EventLine(event)).second)
        continue;
      if (prints) PrintError(fmt::format("homeostat: {}\n", Word(event, "cause")));
      news = true;
    }
  } catch (const std::exception&) {
    return news;  // the command itself reports a node that cannot be asked
  }
  return news;
}

}  // namespace hs
