#include "runtime/door/limiter.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <set>
#include <string_view>
#include <utility>

#include "base/text.h"
#include "core/door/door_table.h"
#include "runtime/door/admission.h"

namespace hs {

namespace {

constexpr std::string_view kBackend = "BACKEND";
constexpr std::size_t kPrefix = 3;  // "in_"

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
constexpr Duration kSamplePause = 250ms;
constexpr Duration kServerExpectedFor = 1min;

constexpr std::string_view kTableTitle = "# table: ";
constexpr std::string_view kNoTable = "No such table";

// Returns the part of `answer` that shows this table.
std::optional<std::string_view> TableIn(std::string_view answer, std::string_view name) {
  const std::size_t begin = answer.find(fmt::format("{}{},", kTableTitle, name));
  if (begin == std::string_view::npos) return std::nullopt;
  const std::size_t end = answer.find("\n\n", begin);
  return answer.substr(begin, end == std::string_view::npos ? end : end + 2 - begin);
}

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

std::string Limiter::Question(const std::vector<std::string>& services) {
  std::string question;
  for (const std::string& service : services) {
    // 2 + 4: the backend and its servers (management.txt, "show stat"). Each command is for the worker.
    question += fmt::format("{}@1 show stat in_{} 6 -1", question.empty() ? "" : ";", service);
  }
  return question;
}

std::string Limiter::QuestionForTables() {
  return fmt::format("@1 show table {};@1 show table {} data.conn_cur gt 0", kAnswersTable, kOpenTable);
}

bool Limiter::Replica::Look(Time now, const ServerCount& count_now, const ReplicaAnswers& answers_now,
                            bool is_new, const RequestKinds& known, KindsTick& kinds) {
  // After a reload the new worker counts from nothing.
  const bool fresh =
      seen == Time{} || count_now.answered < count.answered || count_now.given_up < count.given_up;
  const bool skips = fresh && !is_new;
  const auto answered = static_cast<std::uint32_t>(skips ? 0 : count_now.answered - count.answered);
  ReplicaLook look =
      AnswersSince(skips ? answers_now : answers, answers_now, ToSeconds(now - seen), known, kinds);
  kinds.untimed += uncounted.AddTo(look, answered);
  look.inside = count_now.inside;
  look.waiting = kinds.queued > 0;
  look.given_up = fresh ? 0 : static_cast<double>(count_now.given_up - count.given_up);
  sampler.Look(now, look, answered, count_now.failures, skips);
  const double streams_now = std::min(look.streams, look.inside);
  new_streams = fresh ? 0 : std::max(0.0, streams_now - streams);
  streams = streams_now;
  answers = answers_now;
  count = count_now;
  seen = now;
  kinds.inside += Unfinished();
  return !fresh;
}

std::optional<std::string> Limiter::ExchangeKinds(Time now, const std::string& service,
                                                  std::string_view stored) {
  return services_["in_" + service].kinds.Exchange(now, stored);
}

void Limiter::ForgetWhatWasTold() {
  has_cleared_ = false;
  for (auto& [backend, service] : services_) {
    service.told_room = 0;
    service.told_kinds.clear();
  }
}

void Limiter::ExpectServers(Time now, const std::vector<std::string>& servers) {
  std::erase_if(expected_, [now](const auto& entry) { return now - entry.second > kServerExpectedFor; });
  for (const std::string& server : servers) expected_[server] = now;
}

std::vector<ReplicaSample> Limiter::TakeSamples(Time now) {
  std::vector<ReplicaSample> samples;
  if (now - sampled_at_ < kSamplePause) return samples;
  for (auto& [backend, service] : services_) {
    for (auto& [server, replica] : service.replicas) {
      const std::optional<ReplicaId> id = ReplicaOf(server);
      std::optional<ReplicaSample> sample = replica.sampler.Take();
      if (!id || !sample) continue;
      sample->replica = *id;
      samples.push_back(*std::move(sample));
    }
  }
  if (!samples.empty()) sampled_at_ = now;
  return samples;
}

Result<std::vector<std::string>> Limiter::Step(Time now, const std::string& answer) {
  const Result<std::vector<ServerCount>> counts =
      ParseCounts(answer.substr(0, std::min(answer.find(kTableTitle), answer.find(kNoTable))));
  if (!counts) return std::unexpected(counts.error());
  const std::optional<std::string_view> open_table = TableIn(answer, kOpenTable);
  auto answers = ParseAnswers(TableIn(answer, kAnswersTable).value_or("\n\n"));
  if (!answers) return std::unexpected(answers.error());
  auto open = ParseOpenKinds(open_table.value_or("\n\n"));
  if (!open) return std::unexpected(open.error());

  std::set<std::string> told;
  for (const ServerCount& count : *counts) {
    if (count.backend.size() <= kPrefix || count.server != kBackend) continue;
    told.insert(count.backend);
    services_[count.backend].tick = {.queued = static_cast<double>(count.queued)};
  }
  for (const ServerCount& count : *counts) {
    if (count.server == kBackend || !told.contains(count.backend)) continue;
    Service& service = services_[count.backend];
    Replica& replica = service.replicas[count.server];
    const bool is_new = expected_.erase(count.server) > 0 && replica.seen == Time{};
    if (replica.Look(now, count, (*answers)[count.backend + "/" + count.server], is_new, service.kinds,
                     service.tick))
      continue;
    service.told_room = 0;
    for (auto& [key, value] : service.told_kinds) value = 0;
  }
  std::vector<std::string> commands;
  if (open_table && !std::exchange(has_cleared_, true))
    commands.push_back("clear map " + EscapeWord(KindsPath(config_)));
  busy_ = false;
  for (auto& [backend, service] : services_) {
    std::erase_if(service.replicas, [&](const auto& replica) { return replica.second.seen != now; });
    if (!told.contains(backend)) {
      TellKinds({}, service, commands);
      continue;
    }
    KindsTick& tick = service.tick;
    for (const auto& [name, count] : (*open)[backend]) {
      KindTick& kind = tick.kinds[name];
      kind.open = std::max(0.0, count - kind.streams);
    }
    busy_ = busy_ || !tick.kinds.empty() || tick.untimed + tick.inside + tick.queued > 0;
    if (open_table) Decide(now, backend, service, commands);
  }
  std::erase_if(services_, [&](const auto& service) { return !told.contains(service.first); });
  return commands;
}

void Limiter::Decide(Time now, const std::string& backend, Service& service,
                     std::vector<std::string>& commands) {
  const KindsTick& tick = service.tick;
  const KindsShare share = service.kinds.Step(now, tick);
  LimitTick work = WorkOf(tick, share, service.kinds.usual());
  // A replica that drains takes no part of the limit.
  const auto serves = [](const auto& entry) { return entry.second.count.serves; };
  work.replicas = static_cast<std::uint32_t>(
      std::max<std::ptrdiff_t>(1, std::ranges::count_if(service.replicas, serves)));
  const double limit = service.limit.Step(now, work);
  for (auto& [server, replica] : service.replicas) {
    // HAProxy does not count open requests by replica and kind at once.
    const double queued = replica.count.serves ? tick.queued / work.replicas : 0;
    const double part = (replica.Unfinished() + queued) / std::max(1.0, tick.inside + tick.queued);
    replica.sampler.SetOpenKinds(part * share.lasting, part * share.overdue);
    // More streams may begin until the next look than have begun since the last one, most of all when they took every place.
    const double growth = queued > 0 && replica.new_streams >= limit / work.replicas / 2 ? 8 : 2;
    const auto places =
        static_cast<std::uint32_t>(std::ceil(limit / work.replicas) + std::round(part * share.places) +
                                   replica.streams + growth * replica.new_streams);
    // One command lets only a bounded number of requests out of the queue.
    if (replica.count.limit != places || (queued > 0 && replica.count.inside < places))
      commands.push_back(fmt::format("set maxconn server {}/{} {}", backend, server, places));
  }
  const std::uint32_t room = service.room.Step(now, BacklogOf(work, share, service.limit.open()));
  if (std::exchange(service.told_room, room) != room)
    commands.push_back(
        fmt::format("set map {} {} {}", EscapeWord(RoomsPath(config_)), backend.substr(kPrefix), room));
  std::map<std::string, std::uint32_t> wanted;
  for (const auto& [kind, order] : share.orders) wanted[backend + "/" + kind] = KindValue(order);
  if (share.plain && work.inside < limit * 3 / 4) wanted[backend] = 1;
  TellKinds(wanted, service, commands);
}

// `add map` would add a key a second time, and `set map` none at all.
void Limiter::TellKinds(const std::map<std::string, std::uint32_t>& wanted, Service& service,
                        std::vector<std::string>& commands) const {
  const std::string path = EscapeWord(KindsPath(config_));
  for (const auto& [key, value] : service.told_kinds) {
    const auto now = wanted.find(key);
    if (now == wanted.end() || value == 0) commands.push_back(fmt::format("del map {} {}", path, key));
  }
  for (const auto& [key, value] : wanted) {
    const auto told = service.told_kinds.find(key);
    const std::uint32_t before = told == service.told_kinds.end() ? 0 : told->second;
    if (before != value)
      commands.push_back(fmt::format("{} map {} {} {}", before == 0 ? "add" : "set", path, key, value));
  }
  service.told_kinds = wanted;
}

}  // namespace hs
