// Finds floating addresses, pools, engines, stored objects and destinations of alerts that do not work.
#include <fmt/format.h>

#include "api/address/addresses.h"
#include "api/alerting/notify_state.h"
#include "api/conditions/findings.h"
#include "api/data/backing_trouble.h"
#include "api/data/data_trouble.h"
#include "api/engines/engine_views.h"
#include "api/pool/pool_views.h"
#include "api/recovery/cluster_backup.h"
#include "core/node/engine_facts.h"

namespace hs {
namespace {

// Returns 0 if no event is about the subject.
WallMs LastEventMs(const NodeView& view, const std::string& subject) {
  const auto last = EventsAbout(view, {subject}, 1);
  return last.empty() ? 0 : last.front()->at_ms;
}

void AddAddresses(Findings& found) {
  for (const AddressStatus& status : AddressStatuses(found.view)) {
    if (status.IsWell()) continue;
    const std::string ip = status.address.ip.ToString();
    if (status.state == "unheld" || status.state == "unattended")
      found.troubles.push_back({status.says, {"address " + ip}});
    found.Add({.type = ConditionType::kAddressFails,
               .subject = ip,
               .message = fmt::format("the address {} (a floating IP) may be unreachable", ip),
               .cause = status.says,
               .advice = status.advice.empty() ? "" : status.advice.front(),
               .since_ms = LastEventMs(found.view, ip),
               .related = {status.address.ToString()}});
  }
}

void AddEngines(Findings& found) {
  if (RegionsHideEngines(found.view)) return;
  for (const auto& [name, health] : EnginesInUse(found.view)) {
    // Two boxes have no etcd, and `deploy` has said so.
    if (!health.needed || health.serves || (health.absent && name == "etcd")) continue;
    found.Add({ConditionType::kEngineDown, name,
               fmt::format("{} is unavailable", name == "etcd" ? name : "the " + name), health.why,
               "homeostat status  shows its members"});
  }
}

void AddStoredObjects(Findings& found) {
  for (NodesSaying& trouble : BackingTroubles(found.view)) {
    const std::string& box = trouble.nodes.front();
    found.Add(
        {.type = ConditionType::kBackingFails,
         .subject = box,
         .message = "objects cannot be uploaded to the backing store (S3)",
         .cause = ToText(trouble),
         .advice = "nothing is lost, and the upload is retried: homeostat data backing  shows the progress",
         .since_ms = EventLastsSince(found.view, box, "object.store-failed", "object.store-works"),
         .related = trouble.nodes});
    found.troubles.push_back(std::move(trouble));
  }
  for (NodesSaying& trouble : ObjectTroubles(found.view)) {
    const std::string& box = trouble.nodes.front();
    found.Add({ConditionType::kObjectsShort, box, "stored objects have fewer copies than desired",
               ToText(trouble), "free disk space with homeostat data rm, or add a box",
               EventLastsSince(found.view, box, "object.short", "object.whole")});
    found.troubles.push_back(std::move(trouble));
  }
}

void AddFailingDestinations(Findings& found) {
  for (const FailingAddress& address : FailingOf(found.view)) {
    const char* what = address.name.starts_with(kHeartbeatPrefix) ? "heartbeats" : "alerts";
    found.troubles.push_back(
        {fmt::format("has not accepted {} since {}: {}; 'homeostat notify test' tries again", what,
                     WhenText(address.since_ms), address.error),
         {"notify " + address.name}});
    found.Add({ConditionType::kNotifyFails, address.name,
               fmt::format("{} has not accepted {}", address.name, what), address.error,
               "homeostat notify test  tries again", address.since_ms});
  }
}

}  // namespace

void FindClusterConditions(Findings& found) {
  AddAddresses(found);
  for (const auto& [spec, ledger] : PoolStatuses(found.view)) {
    if (ledger.trouble.empty()) continue;
    found.AddWithTrouble(
        {ConditionType::kPoolFails, spec.name,
         fmt::format("the pool {} cannot order or delete a machine", spec.name), ledger.trouble,
         "homeostat pool ls  shows each machine", LastEventMs(found.view, spec.name)},
        "pool " + spec.name);
  }
  AddEngines(found);
  AddStoredObjects(found);
  AddClusterBackupCondition(found);
  AddFailingDestinations(found);
}

}  // namespace hs
