// Turns the problems that boxes report themselves into findings, by their reason codes.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "api/address/addresses.h"
#include "api/certificates/certificates.h"
#include "api/conditions/findings.h"
#include "api/stacks/numbered_sets.h"
#include "core/certificates/expiry.h"
#include "core/door/door_errors.h"
#include "core/intent/keys.h"
#include "core/model/hosts.h"

namespace hs {
namespace {

constexpr std::size_t kTroubledBoxesNamed = 5;

// Returns when one of the boxes last began to report the trouble, or 0.
WallMs ReportedSince(const NodeView& view, const NodesSaying& trouble) {
  if (!trouble.reason) return 0;
  for (const Event* event : EventsAbout(view, trouble.nodes, view.events.size())) {
    if (event->reason.Is(trouble.reason.code, trouble.reason.about)) return event->at_ms;
  }
  return 0;
}

std::string SomeOf(const std::vector<std::string>& boxes) {
  const std::size_t named = std::min(boxes.size(), kTroubledBoxesNamed);
  return fmt::format("{}{}",
                     fmt::join(boxes.begin(), boxes.begin() + static_cast<std::ptrdiff_t>(named), ", "),
                     named == boxes.size() ? "" : fmt::format(" and {} more", boxes.size() - named));
}

// Boxes that report the same words have one finding, under the name of the first.
ConditionFinding OtherTrouble(const NodesSaying& trouble) {
  return {.type = ConditionType::kBoxTrouble,
          .subject = trouble.nodes.front(),
          .message = "a problem on " + SomeOf(trouble.nodes),
          .cause = trouble.what,
          .advice = "homeostat doctor  checks the box",
          .related = trouble.nodes};
}

ConditionFinding CertificateFinding(const NodeView& view, const NodesSaying& trouble) {
  const std::string& host = trouble.reason.about;
  // A failed order names its next attempt. An expired certificate is reported beside it.
  const bool is_served = trouble.reason.other == kCertificateStillValid ||
                         (!trouble.reason.other.empty() && HasLive(view, SecretKey(IssuedSecretOf(host))));
  return {
      .type = is_served ? ConditionType::kCertificateExpiring : ConditionType::kCertificateInvalid,
      .subject = host,
      .message = is_served ? fmt::format("the certificate of {} is about to run out", host)
                           : fmt::format("{} has no valid certificate", host),
      .cause = trouble.what,
      .advice = trouble.reason.other.empty() || trouble.reason.other == kCertificateStillValid
                    ? "replace the certificate's secret, or fix its renewal"
                    : "check that the host name resolves to a box of the cluster, and that port 80 is open"};
}

// Returns the finding of a trouble whose subject is not a box, or that all its boxes share.
ConditionFinding SharedFinding(const NodeView& view, const NodesSaying& trouble) {
  const auto& [code, about, other] = trouble.reason;
  ConditionFinding finding = OtherTrouble(trouble);
  const auto about_is = [&](ConditionType type, std::string message, std::string advice) {
    return ConditionFinding{type, trouble.reason.about, std::move(message), trouble.what, std::move(advice)};
  };
  const auto is_failing_address = [&](const AddressStatus& status) {
    return !status.IsWell() && status.address.ip.ToString() == trouble.reason.about;
  };
  if (code == ReasonCode::kCertificate) return CertificateFinding(view, trouble);
  if (code == ReasonCode::kPathFails && ServiceOrNumber(view, about) != nullptr)
    return about_is(ConditionType::kPathFails,
                    fmt::format("{}: the requests to {} keep failing", about, other),
                    fmt::format("homeostat logs {} --requests  shows those requests", about));
  if (code == ReasonCode::kVolumeUnprotected)
    return about_is(ConditionType::kUnprotected,
                    fmt::format("the volume {} is not protected by a mirror", about),
                    fmt::format("homeostat why {}  says what can be done", about));
  if (code >= ReasonCode::kAddressTrouble && code <= ReasonCode::kAddressCommandFails &&
      std::ranges::any_of(AddressStatuses(view), is_failing_address))
    return about_is(ConditionType::kAddressFails, {}, {});  // It joins the finding of that address.
  if (code == ReasonCode::kSyslogAway) {
    finding.type = ConditionType::kSyslogOverdue;
    finding.message = "the logs of " + SomeOf(trouble.nodes) + " do not reach the syslog receiver";
    finding.advice = "check the receiver, and the option syslog of those boxes";
  }
  return finding;
}

ConditionFinding SheddingFinding(const NodeView& view, const std::string& box, const Reason& reason) {
  ConditionFinding finding{
      .type = ConditionType::kDoorSheds,
      .subject = box,
      .message = fmt::format("the door of {} is overloaded", box),
      .advice = reason.about == "memory"
                    ? "give that box more memory, or spread the clients over more boxes"
                    : "give that box more cores or door-threads, or spread the clients over more boxes"};
  for (const DesiredService& service : view.services) {
    if (service.spec.http) finding.related.push_back(service.spec.name);
  }
  return finding;
}

// Returns nothing for a trouble that is not about one box's own resources.
std::optional<ConditionFinding> OwnFinding(const NodeView& view, const Member& box,
                                           const NodesSaying& trouble) {
  const std::string& name = box.meta->name;
  const std::string& place = trouble.reason.about;
  switch (trouble.reason.code) {
    case ReasonCode::kDiskFault:
    case ReasonCode::kDiskLow:
      return DiskFinding(box);
    case ReasonCode::kDiskFills:
      if (place.empty()) return DiskFinding(box);
      return ConditionFinding{
          .type = ConditionType::kDiskLow,
          .subject = name,
          .message = fmt::format("{} on {} is filling up", place, name),
          .advice = "stop the process that fills the disk, delete files, or enlarge the disk",
          .id = box.id.Hex() + "/" + place,
          .related = {place}};
    case ReasonCode::kMemoryShort:
      return ConditionFinding{.type = ConditionType::kBoxMemory,
                              .subject = name,
                              .message = fmt::format("the box {} is short of memory", name),
                              .advice = "stop a process there, lower the number of replicas, or add a box"};
    case ReasonCode::kDoorSheds:
      return SheddingFinding(view, name, trouble.reason);
    case ReasonCode::kNextKernel:
      return ConditionFinding{
          .type = ConditionType::kNextKernel,
          .subject = name,
          .message = fmt::format("{} cannot mirror volumes after its next reboot", name),
          .advice = "install the kernel module on that box; homeostat doctor  then checks it"};
    default:
      return std::nullopt;
  }
}

void AddReportedTrouble(const NodesSaying& trouble, Findings& found) {
  const NodeView& view = found.view;
  const WallMs since_ms = ReportedSince(view, trouble);
  bool is_shared = true;
  for (const Member& box : view.members) {
    if (!IsPresent(box.state) || !std::ranges::binary_search(trouble.nodes, box.meta->name)) continue;
    std::optional<ConditionFinding> own = OwnFinding(view, box, trouble);
    if (!own) break;
    is_shared = false;
    own->cause = trouble.what;
    own->since_ms = since_ms;
    found.Add(*std::move(own));
  }
  if (!is_shared) return;
  ConditionFinding shared = SharedFinding(view, trouble);
  shared.since_ms = since_ms;
  found.Add(std::move(shared));
}

// A door that fails counts no requests, so nothing else would report the service.
void AddDoorTrouble(const NodesSaying& trouble, Findings& found) {
  const NodeView& view = found.view;
  const auto box = FindNode(view, trouble.nodes.front());
  const NodeReport* report = box ? ReportOf(view, (*box)->id) : nullptr;
  std::vector<std::string> services;
  for (const DesiredService& service : view.services) {
    if ((service.spec.http || !service.spec.ports.empty()) && report != nullptr &&
        DoorErrorConcerns(*report, service.spec.name))
      services.push_back(service.spec.name);
  }
  if (services.empty()) return found.Add(OtherTrouble(trouble));
  ConditionFinding finding{.type = ConditionType::kDoorFails,
                           .subject = services.front(),
                           .message = fmt::format("{}: the door of {} cannot route traffic to this service",
                                                  services.front(), SomeOf(trouble.nodes)),
                           .cause = trouble.what,
                           .advice = "homeostat doctor  checks the doors",
                           .since_ms = EventLastsSince(view, trouble.nodes.front(), "door.failed", "door.ok"),
                           .related = services};
  for (const std::string& name : trouble.nodes) {
    finding.related.push_back(name);
    finding.needs.push_back({SubjectKind::kBox, name});
  }
  found.Add(std::move(finding));
}

}  // namespace

void FindReportedConditions(Findings& found) {
  for (NodesSaying& trouble : DoorTroubles(found.view)) {
    AddDoorTrouble(trouble, found);
    found.troubles.push_back(std::move(trouble));
  }
  for (NodesSaying& trouble : WithNextAttempts(found.view, ReportedTroubles(found.view))) {
    AddReportedTrouble(trouble, found);
    found.troubles.push_back(std::move(trouble));
  }
}

}  // namespace hs
