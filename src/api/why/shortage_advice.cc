#include "api/why/shortage_advice.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>

#include "api/find.h"
#include "api/load/estimates.h"
#include "api/stacks/revisions.h"
#include "base/size_text.h"
#include "core/controller/return_rule.h"
#include "core/intent/keys.h"
#include "core/intent/quota.h"
#include "core/model/architecture.h"
#include "core/model/devices.h"
#include "core/model/host_paths.h"
#include "core/model/places.h"

namespace hs {
namespace {

std::string LimitInForce(const NodeView& view, const std::string& subject) {
  const auto it = std::ranges::find(view.documents, QuotaKey(subject), &Document::key);
  const auto* quota = it == view.documents.end() ? nullptr : std::get_if<QuotaDoc>(&it->body);
  return quota == nullptr ? "" : " (now " + QuotaWords(*quota) + ")";
}

// Services that reserve something and go before this one in a shortage: "large (x-priority 800)". Empty: there are none.
std::string KeepTheirs(const NodeView& view, const DesiredService& service) {
  std::string names;
  for (const DesiredService& other : view.services) {
    const Resources& reserve = other.spec.reserve;
    if (other.done || other.replicas == 0 || other.spec.priority <= service.spec.priority) continue;
    if (reserve.cpu_millicores == 0 && reserve.memory_bytes == 0) continue;
    if (names.size() > 80) return names + " and others";
    names +=
        fmt::format("{}{} (x-priority {})", names.empty() ? "" : ", ", other.spec.name, other.spec.priority);
  }
  return names;
}

// The files in which drivers say what they offer (wire/cdi/cdi.h).
std::vector<std::string> DeviceAdvice(const NodeView& view, const DesiredService& service,
                                      const std::string& device) {
  std::vector<std::string> advice;
  const bool offered = std::ranges::any_of(view.members, [&](const Member& member) {
    return IsPresent(member.state) && HasDevice(member.meta->labels, device);
  });
  if (!IsDeviceName(device) || (offered && !service.group.box)) return advice;
  for (const Member& member : view.members) {
    const NodeReport* report = IsPresent(member.state) ? ReportOf(view, member.id) : nullptr;
    if (report == nullptr) continue;
    for (const Condition& trouble : report->troubles) {
      if (trouble.reason.code == ReasonCode::kDeviceFile)
        advice.push_back(fmt::format("{} cannot read the CDI file that lists its devices: {}",
                                     member.meta->name, trouble.message));
    }
  }
  const std::string_view kind = KindOfDevice(device);
  std::string command = "the vendor's tool writes that file";
  if (kind == "nvidia.com/gpu") command = "nvidia-ctk cdi generate --output=/etc/cdi/nvidia.yaml";
  if (kind == "amd.com/gpu") command = "amd-ctk cdi generate --output=/etc/cdi/amd.json";
  advice.push_back(fmt::format(
      "on the box that has the device, install its driver, and generate its CDI file: {}", command));
  if (service.group.box)
    advice.push_back(
        fmt::format("or move its volume to a box that has the device: homeostat volume move {} NODE",
                    service.group.volume));
  return advice;
}

std::vector<std::string> VolumeAdvice(const NodeView& view, const DesiredService& service) {
  const auto has = [&](const std::string& key) {
    const auto document = std::ranges::find(view.documents, key, &Document::key);
    return document != view.documents.end() && !document->IsTombstone();
  };
  const std::string& volume = service.group.volume;
  if (volume.empty() || IsPathName(volume)) {
    return {"bring that box back, or let the service run there: no other box has the files at that host path",
            fmt::format("or unpin the host path, so that the service starts on another box without those "
                        "files: homeostat volume rm {}",
                        volume.empty() ? "PATH" : volume)};
  }
  const Documents documents = DocumentMap(view);
  std::string restored = service.group.volume;
  for (const VolumeOutlook& outlook : OutlookOf(documents, GroupedWith(view.services, service))) {
    if (outlook.backup != nullptr) restored = outlook.volume;
    if (outlook.Returns() || !has(VolumeKey(outlook.volume))) continue;
    return {IsRemoved(view, service.group.box)
                ? fmt::format("its box was removed: pack the content of volumes/{0} in that box's data "
                              "directory with tar, and run the homeostat commands: stop {1}; volume rm {0}; "
                              "volume import {0} FILE; start {1}",
                              outlook.volume, service.spec.name)
                : "bring that box back: no other box has the volume's data",
            fmt::format("or, if the box is gone for good, start with an empty volume: homeostat volume rm {}",
                        outlook.volume)};
  }
  if (!has(NodeKey(service.group.box))) return {};  // it was removed, and the volume comes back
  return {"bring that box back: it has the newest data",
          fmt::format("or, if the box is gone for good, remove it, and the volume {} is restored elsewhere "
                      "from its newest backup: homeostat nodes rm {}",
                      restored, NodeName(view, service.group.box))};
}

void AddMemoryAdvice(const NodeView& view, const DesiredService& service, const Shortage& shortage,
                     std::vector<std::string>& advice) {
  const std::string& name = service.spec.name;
  const std::string missing = SizeText(shortage.memory_missing_bytes);
  advice.push_back(
      service.group.box
          ? fmt::format("free {} of memory on {}, which has its data, or give that box more memory", missing,
                        NodeName(view, service.group.box))
          : fmt::format(
                "add a box, or free {} of memory for the next replica: homeostat top shows what uses it",
                missing));
  const auto is_old = [&](const ReplicaRow& row) { return row.status->spec != service.hash; };
  if (service.spec.update.order == UpdateOrder::kStartFirst &&
      std::ranges::any_of(ReplicasOf(view, name), is_old)) {
    advice.emplace_back("or let the old version stop first: remove deploy.update_config.order");
    return;
  }
  const std::uint32_t left = service.replicas - std::min(service.replicas, shortage.missing);
  // Replicas up to the minimum wait only for their usual size, whatever they reserve.
  const std::uint64_t reserved = service.spec.reserve.memory_bytes;
  if (left >= MinimumReplicasOf(service) && reserved > 0 &&
      reserved >= FootprintsIn(view).at(name).estimate.memory_bytes)
    advice.emplace_back("or reserve less in its compose file: deploy.resources.reservations");
  if (left < MinimumReplicasOf(service) && view.services.size() > 1 && service.spec.priority < kPriorityMax)
    advice.emplace_back("or raise its x-priority: it then displaces services with a lower one");
  if (left > 0 && service.fixed && !service.spec.global)
    advice.push_back(fmt::format("or run fewer replicas: homeostat scale {}={}", name, left));
  if (left == 0)
    advice.push_back(
        fmt::format("or try it anyway, although the box may run out of memory: homeostat restart {}", name));
}

}  // namespace

std::vector<std::string> ShortageAdvice(const NodeView& view, const DesiredService& service,
                                        const Shortage& shortage) {
  const std::string& name = service.spec.name;
  const std::string own = "service." + name;
  switch (shortage.of) {
    case ShortOf::kVersion:  // StoppedRollout
    case ShortOf::kMajority:
      return {};  // its reason says what is waited for
    case ShortOf::kVolume:
      return VolumeAdvice(view, service);
    case ShortOf::kQuota:
      return {fmt::format("raise the quota{}: homeostat quota set services ...; homeostat quota ls shows it",
                          LimitInForce(view, "services")),
              "or scale down services that have the same or a higher x-priority"};
    case ShortOf::kMaximum:
      if (const std::string limit = LimitInForce(view, own); !limit.empty()) {
        return {fmt::format("raise its quota{}: homeostat quota set {} --replicas {}", limit, own,
                            service.replicas)};
      }
      return {"raise the maximum replica count in its compose file"};
    case ShortOf::kFitting: {
      std::vector<std::string> asked, advice;
      for (const Constraint& one : service.spec.constraints) {
        if (one.label == kDeviceOfBox) {
          std::ranges::move(DeviceAdvice(view, service, one.value), std::back_inserter(advice));
        } else if (one.label == "node.id" && one.value == service.group.box.Hex()) {
          continue;                                         // its volume is there
        } else if (one.label.ends_with(kHostPathsLabel)) {  // nobody wrote it: it comes with the mount
          advice.emplace_back(
              "the service mounts a host path or device, so it can run only on a box that was started with "
              "--allow-host-paths");
        } else {
          const std::string label = one.label == kArchitectureOfBox ? "node.platform.arch" : one.label;
          asked.push_back(fmt::format("{} {} {}", label, one.equal ? "==" : "!=", one.value));
        }
      }
      if (asked.empty()) return advice;
      advice.push_back(
          fmt::format("its placement constraints require {}: set a box's labels with homeostat up --label or "
                      "homeostat nodes label; homeostat nodes shows them",
                      fmt::join(asked, " and ")));
      advice.emplace_back("or relax the constraints in its compose file: deploy.placement.constraints");
      return advice;
    }
    case ShortOf::kRoom: {
      std::vector<std::string> advice;
      for (const Member& member : view.members) {
        if (!IsPresent(member.state) || !IsDrained(view, member.id)) continue;
        advice.push_back(
            fmt::format("cancel the drain of {0}: homeostat drain --undo {0}", member.meta->name));
        break;
      }
      if (shortage.memory_missing_bytes > 0) {
        if (service.group.box) advice.clear();  // It cannot use another box.
        AddMemoryAdvice(view, service, shortage, advice);
        return advice;
      }
      if (const std::string before = KeepTheirs(view, service); !before.empty())
        advice.push_back("raise this service's x-priority, or scale down services with a higher priority: " +
                         before);
      advice.emplace_back("add a box");
      const std::uint32_t left = service.replicas - std::min(service.replicas, shortage.missing);
      advice.push_back(left > 0 ? fmt::format("or run fewer replicas: homeostat scale {}={}", name, left)
                                : "or reserve less in its compose file: deploy.resources.reservations");
      return advice;
    }
  }
  return {};
}

}  // namespace hs
