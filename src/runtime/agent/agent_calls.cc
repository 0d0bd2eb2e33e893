// Calls between services: the agent has them counted, and tells the proxy which replicas of this box are busy.
#include <algorithm>
#include <set>

#include "core/door/near_replicas.h"
#include "runtime/agent/agent_impl.h"
#include "runtime/door/call_telemetry.h"

namespace hs {
namespace {

// A container calls from its own address. Plain processes all call from the gateway's, which names a service only where
// this box runs one such service.
CallerNames CallersAmong(const std::vector<ReplicaStatus>& replicas,
                         const std::vector<DesiredService>& services, const IpAddress& gateway) {
  CallerNames callers;
  std::set<std::string> plain;
  for (const ReplicaStatus& replica : replicas) {
    const auto service =
        std::ranges::lower_bound(services, replica.service, {},
                                 [](const DesiredService& of) -> const std::string& { return of.spec.name; });
    if (service == services.end() || service->spec.name != replica.service) continue;
    const ServiceSpec& spec = service->spec;
    if (spec.networks.empty() || !spec.network_mode.empty()) continue;
    if (spec.container) {
      callers[replica.address.ip.ToString()] = spec.name;
    } else {
      plain.insert(spec.name);
    }
  }
  callers[gateway.ToString()] = plain.size() == 1 ? *plain.begin() : "";
  return callers;
}

}  // namespace

void Agent::LookAtCalls(Time now) {
  NamesProxy& proxy = names_->proxy();
  if (calls_ == nullptr) {
    CallTelemetry::Sources sources;
    sources.table = [&proxy]() -> const NamesTable& { return proxy.table(); };
    sources.callers = [this, &proxy] {
      return CallersAmong(node_->OwnReplicas(), node_->Services(), proxy.table().gateway);
    };
    calls_ = std::make_shared<CallTelemetry>(loop_, directory_.PathOf("names"), std::move(sources));
  }
  calls_->Look(now);
  call_totals_ = calls_->totals();
  if (!proxy.table().gateway.IsUnspecified())
    proxy.SetBusy(BusyServices(proxy.table().busy, ToServiceLoads(*load_), node_->Services()));
}

void Agent::AddCallsTo(LoadReport& own, Time now) const {
  const std::vector<CallLoad>* rates = calls_ == nullptr ? nullptr : calls_->Rates(now);
  own.nodes.front().counts_calls = rates != nullptr;
  if (rates != nullptr) own.calls = *rates;
}

}  // namespace hs
