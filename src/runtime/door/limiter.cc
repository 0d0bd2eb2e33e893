#include "runtime/door/limiter.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <set>
#include <string_view>
#include <utility>

#include "core/door/door_table.h"
#include "runtime/door/admission.h"
#include "runtime/door/overflow.h"

namespace hs {

namespace {

constexpr std::string_view kBackend = "BACKEND";
constexpr std::size_t kPrefix = 3;  // "in_"

constexpr Duration kSamplePause = 250ms;
constexpr Duration kServerExpectedFor = 1min;
constexpr double kDequeuedMost = 128;  // commands of one look, for one service

constexpr std::string_view kTableTitle = "# table: ";
constexpr std::string_view kNoTable = "No such table";

// Returns the part of `answer` that shows this table.
std::optional<std::string_view> TableIn(std::string_view answer, std::string_view name) {
  const std::size_t begin = answer.find(fmt::format("{}{},", kTableTitle, name));
  if (begin == std::string_view::npos) return std::nullopt;
  const std::size_t end = answer.find("\n\n", begin);
  return answer.substr(begin, end == std::string_view::npos ? end : end + 2 - begin);
}

void AddOpenKinds(const std::string& backend, const std::map<std::string, OpenKind>& rows, KindsTick& tick,
                  std::vector<std::string>& commands) {
  double reports = 0;
  for (const auto& [name, row] : rows) {
    KindTick& kind = tick.kinds[name];
    kind.open = std::max(0.0, row.open - kind.streams);
    const PortReport report{row.report};
    if (report.value > 0) (report.is_of_path() ? kind.timed : tick.timed) = report.milliseconds() / 1000.0;
    if (report.calm_share() == 0) continue;
    tick.calm_share += (report.calm_share() - tick.calm_share) / ++reports;
    // Requests by a route keep the row, and the share is not true of those.
    commands.push_back(
        fmt::format("set table {} key {}/{} data.gpt0 {}", kOpenTable, backend, name, report.milliseconds()));
  }
}

}  // namespace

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
  return services_["in_" + service].limiter.kinds().Exchange(now, stored);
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

Result<std::vector<std::string>> Limiter::Step(
    Time now, const std::string& answer,
    const std::function<void(const std::string&, KindsTick&)>& add_measures) {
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
    if (count.backend.size() <= kPrefix) continue;
    KindsTick& tick = services_[count.backend].tick;
    if (told.insert(count.backend).second) tick = {};
    // The backend's own count lacks the requests that wait for one server (management.txt, qcur).
    tick.queued += count.queued;
  }
  for (const ServerCount& count : *counts) {
    if (count.server == kBackend || !told.contains(count.backend)) continue;
    Service& service = services_[count.backend];
    Replica& replica = service.replicas[count.server];
    const bool is_new = expected_.erase(count.server) > 0 && replica.seen == Time{};
    if (replica.Look(now, count, (*answers)[count.backend + "/" + count.server], is_new,
                     service.limiter.kinds(), service.tick))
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
    AddOpenKinds(backend, (*open)[backend], tick, commands);
    if (add_measures) add_measures(backend.substr(kPrefix), tick);
    busy_ = busy_ || !tick.kinds.empty() || tick.untimed + tick.inside + tick.queued > 0;
    if (open_table) TellLimits(now, backend, service, commands);
  }
  std::erase_if(services_, [&](const auto& service) { return !told.contains(service.first); });
  return commands;
}

void Limiter::TellLimits(Time now, const std::string& backend, Service& service,
                         std::vector<std::string>& commands) {
  std::vector<ReplicaRequests> requests;
  requests.reserve(service.replicas.size());
  for (const auto& [server, replica] : service.replicas)
    requests.push_back({replica.Unfinished(), static_cast<double>(replica.count.queued), replica.streams,
                        replica.new_streams, replica.count.serves});
  const auto [of_replicas, room, share] = service.limiter.Step(now, service.tick, requests);
  auto next = of_replicas.begin();
  double untaken = std::min(service.tick.queued, kDequeuedMost);
  for (auto& [server, replica] : service.replicas) {
    const auto [places, lasting, overdue] = *next++;
    replica.sampler.SetOpenKinds(lasting, overdue);
    // One command lets tune.maxpollevents requests out of the queue, and that may be 1 (kConnectionRulesGlobal).
    // Places that were free at this look show it.
    const double free = std::min<double>(places, replica.count.limit) - replica.count.inside;
    const double held_back = replica.count.serves ? std::max(0.0, std::min(free, untaken)) : 0;
    untaken -= held_back;
    commands.insert(commands.end(),
                    std::max<std::size_t>(replica.count.limit != places, std::lround(held_back)),
                    fmt::format("set maxconn server {}/{} {}", backend, server, places));
  }
  if (std::exchange(service.told_room, room) != room)
    commands.push_back(
        fmt::format("set map {} {} {}", EscapeWord(RoomsPath(config_)), backend.substr(kPrefix), room));
  std::map<std::string, std::int64_t> wanted;
  for (const auto& [kind, order] : share.orders) wanted[backend + "/" + kind] = KindValue(order);
  if (share.plain) wanted[backend] = 1;
  TellKinds(wanted, service, commands);
}

// `add map` would add a key a second time, and `set map` none at all.
void Limiter::TellKinds(const std::map<std::string, std::int64_t>& wanted, Service& service,
                        std::vector<std::string>& commands) const {
  const std::string path = EscapeWord(KindsPath(config_));
  for (const auto& [key, value] : service.told_kinds) {
    const auto now = wanted.find(key);
    if (now == wanted.end() || value == 0) commands.push_back(fmt::format("del map {} {}", path, key));
  }
  for (const auto& [key, value] : wanted) {
    const auto told = service.told_kinds.find(key);
    const std::int64_t before = told == service.told_kinds.end() ? 0 : told->second;
    if (before != value)
      commands.push_back(fmt::format("{} map {} {} {}", before == 0 ? "add" : "set", path, key, value));
  }
  service.told_kinds = wanted;
}

}  // namespace hs
