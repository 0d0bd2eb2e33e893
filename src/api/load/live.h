// What an open dashboard shows, told as changes.
//
// Like a departure board: each flap turns only when its own text is new. A look compares the answers of the API with
// those of the look before, row by row, and each reader gets the rows that are newer than what it has.
//
// A message is {"all": true, "status": {}, "top": {}, "nodes": {KEY: ROW}, "services": {}, "replicas": {}, "events": []}.
// What did not change is absent. Status, top and each row are as the API's own answers have them and replace the former
// ones; null: the row is gone. With `all` the reader forgets what it had.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>

#include "api/logs/event_tail.h"
#include "core/node/view.h"

namespace hs {

class LiveBoard {
 public:
  static constexpr std::size_t kEventsMax = 400;
  static constexpr std::uint64_t kGoneKept = 1000;  // changes for which a row that is gone is remembered

  void Look(const NodeView& view);
  // An answer to GET /v1/top, of this node or of one that knows more.
  void TakeTop(std::string answer) { Put(top_, std::move(answer)); }

  // A server-sent event with all that is newer than `version`, which becomes the present one. 0: the reader has nothing.
  // Empty when there is nothing new.
  std::string Since(std::uint64_t& version) const;

 private:
  struct Row {
    std::string text;  // empty: gone
    std::uint64_t version = 0;
  };
  struct Table {
    std::string answer;  // all rows as the API gave them, to see at once that nothing changed
    std::map<std::string, Row> rows;
  };

  void LookAt(std::string_view table, std::string_view key, std::string answer);
  void Put(Row& row, std::string text);
  void ForgetGone();

  std::uint64_t version_ = 0;
  std::uint64_t forgotten_ = 0;  // readers with less than this version start anew
  std::map<std::string, Table, std::less<>> tables_;
  Row status_, top_;
  double steady_s_ = 0;  // changes all the time, and alone it is no news
  EventTail tail_{"", 0};
  std::deque<Row> events_;
};

}  // namespace hs
