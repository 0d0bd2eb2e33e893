#include "sim/sites/site_run.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <utility>

#include "core/intent/desired.h"
#include "sim/alerting/ask_api.h"
#include "sim/alerting/pager.h"
#include "sim/sites/site_memory.h"
#include "sim/sites/site_programs.h"

namespace hs::sim {
namespace {

constexpr Duration kSiteFormsIn = 5s, kSiteStartsIn = 15s;
constexpr Duration kSiteSlowAnswer = 3s;
constexpr Duration kSiteTraceStep = 5s;

class SiteRun : public Watcher {
 public:
  SiteRun(const Site& site, bool reflexes)
      : site_(site),
        reflexes_(reflexes),
        world_({.seed = site.seed, .hosts = site.boxes}),
        start_time_(site.habits.listens_after + site.habits.unavailable_for),
        onset_(world_.now() + kSiteFormsIn + kSiteStartsIn + start_time_ + site.lead),
        programs_(world_, site, reflexes, onset_),
        memory_(world_, site, reflexes, onset_),
        pager_(world_),
        arrivals_(Mix64(~site.seed)),
        sessions_(site.users) {
    world_.Watch(this);
  }

  SiteOutcome Run() {
    for (HostIndex i = 0; i < world_.size(); ++i) world_.StartAgent(i);
    world_.RunFor(kSiteFormsIn);
    if (reflexes_) pager_.Subscribe(0);
    Deploy(false);
    world_.RunUntil(onset_ - site_.lead);
    SendRequest();
    TraceUsers();
    world_.RunUntil(onset_);
    if (site_.change != SiteChange::kNone) Deploy(true);
    if (site_.sickness == SiteSickness::kWorkerCrashes)
      world_.At(onset_ + kOutageSpan, [this] { RecordOutage(); });
    world_.RunFor(site_.sequel);
    while (open_ > 0 || world_.now() <= reported_by_) world_.RunFor(1s);

    for (const auto& sent : pager_.messages()) {
      if (sent.message.kind == AlertMessage::Kind::kBegun)
        outcome_.alerts.push_back(sent.message.alert.title);
    }
    outcome_.reverted |= StatusHas({"failed"});
    outcome_.users_logged_out = static_cast<std::uint32_t>(logged_out_.size());
    outcome_.work_lost = programs_.work_lost() + memory_.database_kills();
    outcome_.digest = world_.digest();
    return std::move(outcome_);
  }

  void OnOutput(Time, const Host& host, const Output& output) override {
    const auto* emit = std::get_if<EmitEvent>(&output);
    if (emit == nullptr) return;
    outcome_.reverted |= emit->event.kind == "version.worse";
    Trace(fmt::format("{}: {} {}: {}", host.meta.name, emit->event.kind, emit->event.subject,
                      emit->event.cause));
  }

 private:
  void Trace(const std::string& text) {
    outcome_.trace.push_back(fmt::format("{:8.2f} {}", ToSeconds(world_.now() - onset_), text));
  }

  void TraceUsers() {
    world_.At(world_.now() + kSiteTraceStep, [this] { TraceUsers(); });
    std::string text;
    for (const auto& [status, count] : std::exchange(statuses_, {}))
      text += fmt::format("  {} x {}", count,
                          status == kUserGaveUp         ? "timeout"
                          : status == kConnectionClosed ? "closed"
                                                        : std::to_string(status));
    if (!text.empty()) Trace("users:" + text);
  }

  void Deploy(bool changed) {
    Trace("the operator deploys");
    world_.Write(0,
                 DeployWrites(world_.host(0).node->AllDocuments(), StackOfSite(site_, reflexes_, changed),
                              world_.tunables().revisions_kept),
                 [](const Result<Stamp>& written) { HS_CHECK(written.has_value()); });
  }

  void SendRequest() {
    const Time now = world_.now();
    if (now >= onset_ + site_.sequel) return;
    // The owner of an app that sleeps has accepted that users wait for its start.
    SiteRequest request{.user = static_cast<std::uint32_t>(arrivals_.Below(site_.users)),
                        .repeatable = arrivals_.Chance(0.8),
                        .effort = std::exp2(2 * arrivals_.Unit() - 1),
                        .gives_up_at = now + site_.patience + (site_.idle > 0s ? start_time_ + 5s : 0s)};
    if (arrivals_.Chance(site_.habits.missing_share)) request.due_status = 404;
    if (arrivals_.Chance(site_.habits.error_share)) request.due_status = 500;
    if (request.user == 1) request.gives_up_at += site_.habits.long_polls;
    request.polls = request.user == 1 && site_.habits.long_polls > 0s;
    request.resets = site_.seed % 5 == 0;
    request.cookie = sessions_[request.user].replica;
    const auto gap = std::chrono::duration_cast<Duration>(-std::log(1 - arrivals_.Unit()) / site_.rate * 1s);
    world_.At(now + gap, [this] { SendRequest(); });
    ++open_;
    programs_.door().Send(request.user % world_.size(),
                          site_.reach == SiteReach::kName ? kSiteFront : kSiteApp, request,
                          [this, request, now](SiteResponse response) {
                            RecordResponse(request, world_.now() - now, response);
                          });
  }

  void RecordResponse(const SiteRequest& request, Duration took, const SiteResponse& response) {
    --open_;
    ++outcome_.requests;
    ++statuses_[response.status];
    const bool failed = response.status != request.due_status;
    const bool may_be_slow = site_.idle > 0s || (request.user == 0 && site_.habits.heavy_reports > 0s) ||
                             (request.user == 1 && site_.habits.long_polls > 0s);
    if (failed) ++outcome_.failed;
    if (failed && response.changed && response.status == 500) ++outcome_.failed_by_version;
    if (!failed && !may_be_slow && took > kSiteSlowAnswer) ++outcome_.slow;
    // After the last arrival only the longest requests end, which are no fair sample.
    if (!outcome_.outage && world_.now() <= onset_ + site_.sequel + site_.patience &&
        outages_.RecordRequest(world_.now(), failed))
      RecordOutage();
    SiteResponse& session = sessions_[request.user];
    if (!site_.sticky || response.pid == 0 || request.cookie != session.replica) return;
    if (session.pid != 0 && session.pid != response.pid && session.pid != programs_.sick_pid())
      logged_out_.insert(request.user);
    session = response;
  }

  bool StatusHas(std::initializer_list<const char*> lists) {
    const boost::json::value status = AskApi(world_, world_.size() - 1, "/v1/status");
    return std::ranges::any_of(lists, [&](const char* list) {
      const boost::json::value* rows = status.as_object().if_contains(list);
      return rows != nullptr && !rows->as_array().empty();
    });
  }

  void RecordOutage() {
    outcome_.outage = true;
    reported_by_ = world_.now() + kOutageReportedWithin;
    for (const Time at : {world_.now(), reported_by_}) world_.At(at, [this] { LookForReports(); });
  }

  void LookForReports() {
    int open_alerts = 0;
    for (const auto& sent : pager_.messages())
      open_alerts += sent.message.kind == AlertMessage::Kind::kBegun ? 1 : -1;
    outcome_.outage_alerted |= open_alerts > 0;
    outcome_.outage_in_status |= StatusHas({"down", "failed", "sick"});
    Trace(fmt::format("OUTAGE of two minutes; alerted: {}, in status: {}", outcome_.outage_alerted,
                      outcome_.outage_in_status));
  }

  const Site& site_;
  const bool reflexes_;
  World world_;
  const Duration start_time_;
  const Time onset_;
  SitePrograms programs_;
  SiteMemory memory_;
  Pager pager_;
  Prng arrivals_;
  std::vector<SiteResponse> sessions_;  // by user
  std::set<std::uint32_t> logged_out_;
  std::map<int, std::uint32_t> statuses_;  // since the last line of the trace
  std::uint32_t open_ = 0;
  OutageDetector outages_;
  Time reported_by_{};
  SiteOutcome outcome_;
};

}  // namespace

SiteOutcome RunSite(const Site& site, bool reflexes) { return SiteRun(site, reflexes).Run(); }

}  // namespace hs::sim
