#include "runtime/door/server_counts.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string_view>

#include "base/text.h"

namespace hs {
namespace {

std::vector<std::string_view> Fields(std::string_view line) {
  std::vector<std::string_view> fields;
  while (!line.empty()) fields.push_back(TakeUpTo(line, ','));
  return fields;
}

template <typename Number>
bool Read(std::string_view text, Number& value) {
  if (text.empty()) return true;  // what does not apply to a line is left out
  return ReadInteger(text, value);
}

constexpr std::array<std::string_view, 14> kColumns = {
    "qcur",       "scur",     "slim", "hrsp_2xx", "hrsp_3xx", "hrsp_4xx", "hrsp_5xx",
    "hrsp_other", "cli_abrt", "econ", "eresp",    "wretr",    "wredis",   "status"};
constexpr std::size_t kClientErrorColumn = 5;
constexpr std::size_t kServerErrorColumn = 6;
constexpr std::size_t kGivenUpColumn = 8;
constexpr std::size_t kBrokenColumns = 9;
constexpr std::size_t kRetriedColumns = 11;
constexpr std::size_t kStatusColumn = 13;

// Where these are, as the head line says.
struct CountColumns {
  std::array<std::size_t, kColumns.size()> at;
  std::string_view known_head;  // The answer for each service repeats it.

  CountColumns() { at.fill(std::string_view::npos); }
  void Find(std::string_view head) {
    if (head == known_head) return;
    known_head = head;
    const std::vector<std::string_view> names = Fields(head);
    for (std::size_t i = 0; i < kColumns.size(); ++i) {
      const auto found = std::ranges::find(names, kColumns[i]);
      at[i] = found == names.end() ? std::string_view::npos : static_cast<std::size_t>(found - names.begin());
    }
  }
  template <typename Number>
  bool Get(const std::vector<std::string_view>& fields, std::size_t column, Number& value) const {
    return at[column] < fields.size() && Read(fields[at[column]], value);
  }
};

}  // namespace

Result<std::vector<ServerCount>> ParseCounts(const std::string& text) {
  std::vector<ServerCount> counts;
  CountColumns columns;
  for (std::string_view rest = text; !rest.empty();) {
    const std::string_view line = TakeUpTo(rest, '\n');
    if (line.empty()) continue;
    if (line.starts_with("# ")) {
      columns.Find(line.substr(2));
      continue;
    }
    const std::vector<std::string_view> fields = Fields(line);
    ServerCount count;
    bool whole = fields.size() > 2 && columns.Get(fields, 0, count.queued) &&
                 columns.Get(fields, 1, count.inside) && columns.Get(fields, 2, count.limit);
    for (std::size_t column = 3; column < kGivenUpColumn; ++column) {
      std::uint64_t answers = 0;
      whole = whole && columns.Get(fields, column, answers);
      count.answered += answers;
    }
    (void)columns.Get(fields, kGivenUpColumn, count.given_up);
    (void)columns.Get(fields, kBrokenColumns, count.failures.refused);
    (void)columns.Get(fields, kServerErrorColumn, count.failures.statuses);
    (void)columns.Get(fields, kClientErrorColumn, count.failures.client_errors);
    for (std::size_t column = kBrokenColumns; column < kStatusColumn; ++column) {
      std::uint64_t failures = 0;
      (void)columns.Get(fields, column, failures);
      (column < kRetriedColumns ? count.failures.broken : count.failures.retried) += failures;
    }
    if (!whole) {
      return Fail(Reaction::kRetryLater,
                  fmt::format("a line of HAProxy's statistics cannot be read: {:.100}", line));
    }
    if (const std::size_t at = columns.at[kStatusColumn]; at < fields.size())
      count.serves = !fields[at].starts_with("DRAIN") && !fields[at].starts_with("MAINT");
    count.backend = std::string(fields[0]);
    count.server = std::string(fields[1]);
    counts.push_back(std::move(count));
  }
  return counts;
}

}  // namespace hs
