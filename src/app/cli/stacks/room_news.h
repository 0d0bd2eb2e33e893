// Tells what the boxes have deleted to make room while a command ran.
#pragma once

#include <set>
#include <string>

#include "app/cli/context.h"

namespace hs {

class RoomNews {
 public:
  // What happened before is no news.
  explicit RoomNews(CliContext& context);
  // Prints what is left, also when the command fails.
  ~RoomNews();
  RoomNews(const RoomNews&) = delete;
  RoomNews& operator=(const RoomNews&) = delete;

  // To standard error. True: there was news. A node that does not answer has none.
  bool Print();

 private:
  bool Look(bool prints);

  CliContext& context_;
  bool reachable_ = true;  // false: it is not asked again
  std::int64_t since_ms_ = 0;
  std::set<std::string> known_;
};

}  // namespace hs
