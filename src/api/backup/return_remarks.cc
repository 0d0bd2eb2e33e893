#include "api/backup/return_remarks.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "api/find.h"
#include "api/stacks/revisions.h"
#include "core/model/architecture.h"
#include "core/model/devices.h"
#include "core/model/host_paths.h"
#include "core/placement/fleet.h"

namespace hs {
namespace {

// "/data in db"
std::string WhereMounted(const GroupedServices& services, const std::string& volume) {
  for (const DesiredService* service : services) {
    for (const Mount& mount : service->spec.mounts) {
      if (mount.kind == MountKind::kVolume && mount.source == volume)
        return mount.target + " in " + service->spec.name;
    }
  }
  return {};
}

void AddReturnRemarks(const NodeView& view, const Documents& documents, const GroupedServices& services,
                      std::vector<std::string>& remarks) {
  std::vector<std::string> names;
  for (const DesiredService* service : services) names.push_back(service->spec.name);
  const std::string lost =
      fmt::format("if the box that runs {} is lost, the data ", fmt::join(names, " and "));
  const std::string stays = lost + "is not restored automatically, since ";
  for (const VolumeOutlook& outlook : OutlookOf(documents, services)) {
    const std::string at = WhereMounted(services, outlook.volume);
    switch (outlook.way) {
      case ReturnWay::kFromBackup:
      case ReturnWay::kNoBackupYet:
      case ReturnWay::kBackupsGone:
        break;  // a backup is due
      case ReturnWay::kNoBack:
        remarks.push_back(stays + WhyNoReturn(outlook));
        break;
      case ReturnWay::kFolderChanged:
        remarks.push_back(
            fmt::format("{}{}: add x-copies to the mount of {}", stays, WhyNoReturn(outlook), at));
        break;
      case ReturnWay::kNoPlan:
        remarks.push_back(fmt::format("{}{}: mount a volume with x-copies, or a tmpfs, at {}", stays,
                                      WhyNoReturn(outlook), at));
        break;
      case ReturnWay::kFromDeployedFiles:
      case ReturnWay::kFolderUnknown:
        remarks.push_back(
            fmt::format("{}is restored only if no service has changed the folder {}, which has no x-copies: "
                        "add :ro to {}, or give that mount x-copies",
                        lost, outlook.volume, at));
    }
  }
  if (const std::string why = WhyNoOtherBox(view, services); !why.empty()) remarks.push_back(stays + why);
}

}  // namespace

std::string ConstraintInWords(const Constraint& need) {
  if (need.label == kDeviceOfBox) return "the device " + need.value;
  if (need.label.ends_with(kHostPathsLabel)) return "host paths (--allow-host-paths)";
  const std::string label = need.label == kArchitectureOfBox ? "node.platform.arch" : need.label;
  return fmt::format("{} {} {}", label, need.equal ? "==" : "!=", need.value);
}

std::string WhyNoOtherBox(const NodeView& view, const GroupedServices& services) {
  const NodeId home = services.front()->group.box;
  std::vector<const Member*> boxes;
  for (const Member& member : view.members) {
    if (IsPresent(member.state)) boxes.push_back(&member);
  }
  if (boxes.size() < 2) return {};
  std::erase_if(boxes, [&](const Member* box) {
    return box->id == home || !box->meta->roles.worker || IsDrained(view, box->id);
  });
  const auto suffice = [&](const ServiceSpec& spec) {
    const auto fits = [&](const Member* box) { return Fleet::Matches(*box, spec); };
    return std::ranges::count_if(boxes, fits) >= (home ? 1 : 2);
  };
  const ServiceSpec needs = NeedsOf(services);
  if (suffice(needs)) return {};
  if (!suffice(ServiceSpec())) return "no other box is available to run services";
  std::set<std::string> all, scarce;
  for (const Constraint& need : needs.constraints) {
    ServiceSpec one;
    one.constraints = {need};
    (suffice(one) ? all : scarce).insert(ConstraintInWords(need));
  }
  return fmt::format("no other box can run it: it needs {}",
                     fmt::join(scarce.empty() ? all : scarce, " and "));
}

std::vector<std::string> ReturnRemarks(const NodeView& view, const Writes& writes, std::string_view stack) {
  const auto has_backups = [](const DocumentBody& body) {
    const auto* spec = std::get_if<StackSpec>(&body);
    return spec != nullptr && std::ranges::any_of(spec->services, [](const ServiceSpec& service) {
             return !service.copies.empty();
           });
  };
  if (std::ranges::none_of(writes, has_backups, &Writes::value_type::second) &&
      std::ranges::none_of(view.documents, has_backups, &Document::body))
    return {};
  const Documents documents = DocumentsAfter(view, writes);
  const std::vector<DesiredService> after = DesiredServices(documents);
  std::vector<std::string> remarks;
  std::set<std::string> groups;
  for (const DesiredService& service : after) {
    if (service.stack != stack || service.group.name.empty() || !groups.insert(service.group.name).second)
      continue;
    const GroupedServices in_group = GroupedWith(after, service);
    if (AsksForBackups(in_group)) AddReturnRemarks(view, documents, in_group, remarks);
  }
  return remarks;
}

}  // namespace hs
