#include "core/mirror/stored.h"

#include <algorithm>
#include <map>
#include <type_traits>

#include "base/text.h"

namespace hs::mirror {
namespace {

constexpr std::string_view kLastLine = "end\n";

template <typename Record, typename Visit>
void RecordFields(Record& record, Visit& visit) {
  visit("epoch", record.epoch);
  visit("writer", record.writer);
  visit("in_step", record.in_step);
  visit("generation", record.generation);
  visit("lineage", record.lineage);
  visit("reopened", record.reopened);
  visit("mark", record.mark);
  visit("left_mark", record.left_mark);
  visit("ended", record.ended);
}

template <typename State, typename Visit>
void StateFields(State& state, Visit& visit) {
  RecordFields(state.record, visit);
  visit("self", state.self);
  visit("own_mark", state.mark);
  visit("peer", state.peer);
  visit("admitted", state.admitted);
  visit("trusted", state.trusted);
  visit("unformatted", state.unformatted);
  visit("diverged", state.diverged);
  visit("uncompared", state.uncompared);
  visit("imported", state.imported);
  visit("compare_from_ms", state.compare_from_ms);
  visit("compared_ms", state.compared_ms);
  visit("differed_bytes", state.differed_bytes);
  visit.Optional("compare_at_bytes", state.compare_at_bytes);
  visit.Optional("found_bytes", state.found_bytes);
  visit.Optional("catch_up_mark", state.catch_up_mark);
  visit.Optional("unproven", state.unproven);
}

class FieldWriter {
 public:
  template <typename Value>
  void operator()(std::string_view name, const Value& value) {
    text_ += name;
    Add(value);
    text_ += '\n';
  }
  template <typename Value>
  void Optional(std::string_view name, Value value) {
    if (value != Value{}) (*this)(name, value);
  }
  std::string Finish() { return text_.append(kLastLine); }

 private:
  void Add(const std::string& word) { text_.append(" ").append(word); }
  void Add(NodeId id) { Add(id.Hex()); }
  template <typename Number>
  requires std::is_integral_v<Number>
  void Add(Number number) { Add(std::to_string(number)); }
  template <typename Item>
  void Add(const std::vector<Item>& items) {
    for (const Item& item : items) Add(item);
  }

  std::string text_;
};

class FieldReader {
 public:
  explicit FieldReader(std::string_view text) : ok_(text.ends_with(kLastLine)) {
    while (!text.empty()) {
      std::string_view line = TakeUpTo(text, '\n');
      const std::string_view name = TakeUpTo(line, ' ');
      ok_ = lines_.emplace(name, line).second && ok_;
    }
  }
  template <typename Value>
  void operator()(std::string_view name, Value& value) {
    const auto line = lines_.find(name);
    ok_ = ok_ && line != lines_.end() && Read(line->second, value);
  }
  template <typename Value>
  void Optional(std::string_view name, Value& value) {
    if (lines_.contains(name)) (*this)(name, value);
  }
  bool ok() const { return ok_; }

 private:
  static bool Read(std::string_view word, std::string& value) {
    value = word;
    return !word.empty();
  }
  static bool Read(std::string_view word, NodeId& id) {
    return ParseHex(word, id.bytes.data(), NodeId::kBytes);
  }
  static bool Read(std::string_view word, bool& value) {
    value = word == "1";
    return value || word == "0";
  }
  template <typename Number>
  requires std::is_integral_v<Number>
  static bool Read(std::string_view word, Number& number) { return ReadInteger(word, number); }
  template <typename Item>
  static bool Read(std::string_view words, std::vector<Item>& items) {
    while (!words.empty())
      if (!Read(TakeUpTo(words, ' '), items.emplace_back())) return false;
    return true;
  }

  std::map<std::string_view, std::string_view> lines_;
  bool ok_;
};

bool IsValid(const MirrorRecord& record) {
  return record.epoch != 0 && record.in_step.size() <= 2 && std::ranges::is_sorted(record.in_step) &&
         std::ranges::count(record.in_step, record.writer) == 1;
}

}  // namespace

std::string Encode(const MirrorRecord& record) {
  FieldWriter writer;
  RecordFields(record, writer);
  return writer.Finish();
}

std::string Encode(const LocalState& state) {
  FieldWriter writer;
  StateFields(state, writer);
  return writer.Finish();
}

std::optional<MirrorRecord> DecodeRecord(std::string_view text) {
  FieldReader reader(text);
  MirrorRecord record;
  RecordFields(record, reader);
  if (!reader.ok() || !IsValid(record)) return std::nullopt;
  return record;
}

std::optional<LocalState> DecodeLocalState(std::string_view text) {
  FieldReader reader(text);
  LocalState state;
  StateFields(state, reader);
  if (!reader.ok() || (state.record != MirrorRecord{} && !IsValid(state.record))) return std::nullopt;
  return state;
}

}  // namespace hs::mirror
