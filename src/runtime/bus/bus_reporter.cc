#include "runtime/bus/bus_reporter.h"

#include <algorithm>
#include <boost/json/serialize.hpp>

#include "api/json.h"
#include "core/model/bus_subject.h"
#include "runtime/http/answer_filter.h"

namespace hs {
namespace {

constexpr Duration kPublishWait = 2s;

}  // namespace

void BusReporting::Look(const NodeView& view, const BusSettings& settings, bool has_server, bool reports) {
  const std::string address = BusAddressesOf(view.self).clients;
  if (!has_server || !HasListeners(settings)) {
    tail_.reset();
  } else if (!tail_) {
    tail_.emplace("", 0).Next(view);
  } else {
    for (Event& event : tail_->Next(view)) {
      // The box that reported until now may have published these, but not the news of its own loss.
      if (reports && (reported_ || event.kind.starts_with("member."))) unsent_.push_back(std::move(event));
    }
    Publish(address, LoginOfReporter(settings));
  }
  reported_ = reports;

  std::map<std::string, SubjectCounter> counters;
  for (const BusStack& stack : settings.stacks) {
    for (const BusUser& user : stack.users) {
      if (!reports || user.counted.empty()) continue;
      const BusLogin login = LoginOfCounter(stack);
      auto kept = counters_.extract(user.service);
      if (kept && kept.mapped().Counts(login, user.counted)) counters.insert(std::move(kept));
      counters.try_emplace(user.service, address, login, user.counted);
    }
  }
  counters_.swap(counters);
}

// At most once: what the server may have taken is not sent again.
void BusReporting::Publish(const std::string& address, const BusLogin& login) {
  sending_.Take();
  if (sending_.busy() || unsent_.empty()) return;
  sending_.Start([address, login, events = std::exchange(unsent_, {})] {
    const tunnel::Deadline deadline = tunnel::Clock::now() + kPublishWait;
    auto client = NatsClient::Connect(address, login, deadline);
    if (!client) return false;
    for (const Event& event : events) {
      const std::string subject = std::string(kEventSubjects) + event.kind;
      if (IsSubject(subject))
        client->Publish(subject, AnswerFilter().Json(boost::json::serialize(EventJson(event))));
    }
    return client->Flush(deadline).has_value();
  });
}

std::vector<ServiceLoad> BusReporting::TakeLoads() {
  std::vector<ServiceLoad> loads;
  for (auto& [service, counter] : counters_) {
    if (const auto rate = counter.TakeRate())
      loads.push_back({.service = service, .metric = static_cast<float>(*rate), .metric_replicas = 1});
  }
  return loads;
}

}  // namespace hs
