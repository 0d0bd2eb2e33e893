#include "visitors.h"

#include <algorithm>
#include <string>

namespace storm {
namespace {

constexpr double kReloadPause = 1;  // seconds that a person looks at an error

}  // namespace

Visitors::Visitors(Run& run) : run_(run), random_(run.options.seed) { ScheduleArrival(0); }

double Visitors::LateShare() const {
  return static_cast<double>(late_arrivals_) / static_cast<double>(std::max<std::size_t>(arrivals_, 1));
}

// Poisson arrivals have no memory, so a gap that crosses the end of a phase is drawn again from there.
void Visitors::ScheduleArrival(double after) {
  double end = 0;
  for (const Phase& phase : run_.options.phases) {
    const double from = std::max(after, end);
    end += phase.seconds;
    if (from >= end || phase.rate == 0) continue;
    const double due = from + std::exponential_distribution(phase.rate)(random_);
    if (due >= end) continue;
    run_.loop.At(due, [this, due] { Arrive(due); });
    return;
  }
}

void Visitors::Arrive(double due) {
  const double delay = run_.loop.Now() - due;
  if (delay > kLate) ++late_arrivals_;
  Second& second = run_.tally.At(due);
  ++second.arrived;
  second.late_ms = std::max(second.late_ms, delay * 1000);

  Visitor& visitor = present_[arrivals_];
  visitor.number = arrivals_++;
  visitor.arrived_at = due;
  for (std::size_t i = 0; i < run_.options.connections; ++i)
    visitor.connections.emplace_back(run_, visitor.number);
  LoadPage(visitor);
  ScheduleArrival(due);
}

void Visitors::LoadPage(Visitor& visitor) {
  const Options& options = run_.options;
  visitor.assets_asked = visitor.assets_loaded = 0;
  run_.loop.At(run_.loop.Now() + options.patience,
               [this, number = visitor.number, failures = visitor.failures] {
                 const auto found = present_.find(number);
                 if (found != present_.end() && found->second.failures == failures)
                   EndAttempt(found->second, &Second::gave_up);
               });
  std::string path = options.page;
  if (const std::size_t place = path.find("{n}"); place != std::string::npos)
    path.replace(place, 3, std::to_string(visitor.number));
  if (const std::size_t place = path.find("{word}"); place != std::string::npos) {
    std::string word = std::to_string(visitor.number);
    for (char& digit : word) digit = static_cast<char>(digit - '0' + 'a');
    path.replace(place, 6, word);
  }
  if (const std::size_t place = path.find("{letter}"); place != std::string::npos)
    path.replace(place, 8, 1, static_cast<char>('a' + visitor.number % 26));
  visitor.connections.front().Get(path, options.page_headers, [this, &visitor](const Answer& answer) {
    const Outcome outcome = answer.Judge(200, answer.body.contains(run_.options.marker));
    if (outcome != &Second::served) return EndAttempt(visitor, outcome);
    ++run_.tally.At(run_.loop.Now()).pages;
    LoadAssets(visitor);
  });
}

void Visitors::LoadAssets(Visitor& visitor) {
  const std::vector<Asset>& assets = run_.options.assets;
  if (visitor.assets_loaded == assets.size()) return EndAttempt(visitor, &Second::served);
  for (Connection& connection : visitor.connections) {
    if (connection.Busy() || visitor.assets_asked == assets.size()) continue;
    const Asset& asset = assets[visitor.assets_asked++];
    connection.Get(asset.path, "", [this, &visitor, &asset](const Answer& answer) {
      const Outcome outcome = answer.Judge(200, answer.body.size() == asset.bytes);
      if (outcome != &Second::served) return EndAttempt(visitor, outcome);
      ++visitor.assets_loaded;
      LoadAssets(visitor);
    });
  }
}

void Visitors::EndAttempt(Visitor& visitor, Outcome outcome) {
  const double now = run_.loop.Now();
  ++(run_.tally.At(now).*outcome);
  if (outcome == &Second::served && visitor.failures == 0) {
    Second& arrival = run_.tally.At(visitor.arrived_at);
    ++arrival.first_try;
    arrival.slowest_ms = std::max(arrival.slowest_ms, (now - visitor.arrived_at) * 1000);
  }
  if (outcome == &Second::served || ++visitor.failures > run_.options.reloads) {
    present_.erase(present_.find(visitor.number));
    return;
  }
  for (Connection& connection : visitor.connections) {
    if (connection.Busy()) connection.Close();
  }
  run_.loop.At(outcome == &Second::gave_up ? now : now + kReloadPause,
               [this, &visitor] { LoadPage(visitor); });
}

}  // namespace storm
