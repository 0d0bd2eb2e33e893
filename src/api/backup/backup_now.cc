#include "api/backup/backup_now.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "api/backup/restore_views.h"
#include "api/find.h"
#include "api/json.h"
#include "api/recovery/cluster_backup.h"
#include "core/backup/backup_request.h"
#include "core/backup/backups.h"
#include "core/intent/affinity_groups.h"
#include "core/intent/keys.h"
#include "core/model/format.h"
#include "core/model/sleep.h"

namespace hs {
namespace {

constexpr Format kFormatOfRequests = 4;

class BackupSubject {
 public:
  BackupSubject(const NodeView& view, std::string volume) : view_(view), volume_(std::move(volume)) {
    if (const Document* document = DocumentOf(volume_); document != nullptr && !IsHold(volume_))
      place_ = std::get_if<VolumeDoc>(&document->body);
    for (const DesiredService& service : view.services) {
      const auto plan = std::ranges::find(service.spec.copies, volume_, &BackupPlan::volume);
      if (plan == service.spec.copies.end()) continue;
      service_ = &service;
      plan_ = &*plan;
    }
  }

  std::optional<ApiResponse> Unknown() const {
    if (plan_ != nullptr) return std::nullopt;
    if (place_ == nullptr)
      return ErrorResponse(404, fmt::format("no volume '{}'; homeostat volume ls lists them", volume_));
    return ErrorResponse(
        409, fmt::format("{0} has no x-copies (backup settings) in a deployed stack. Add x-copies and "
                         "deploy, or save the volume to a file: homeostat volume export {0} -o FILE",
                         volume_));
  }

  // Why its box cannot work on a request; empty: it can.
  std::string WhyBoxCannot() const {
    if (place_ == nullptr) return fmt::format("no box has {} yet", volume_);
    const Member* box = FindMember(view_, place_->box);
    if (box == nullptr || !IsPresent(box->state))
      return fmt::format("{} is on {}, which is {}: only that box can make a backup", volume_,
                         NodeName(view_, place_->box),
                         box == nullptr ? WordForAbsentBox(view_, place_->box) : ToString(box->state));
    if (FormatOfVersion(box->meta->version) < kFormatOfRequests)
      return fmt::format("{} is on {}, which runs version {}: backup now needs {} there. Upgrade that box",
                         volume_, box->meta->name, box->meta->version, VersionOf(kFormatOfRequests));
    return place_->state == VolumeState::kHere ? "" : volume_ + " is being restored: try again after that";
  }

  std::string Refusal() const {
    if (IsDrill(view_)) return kDrillRefusal;
    if (std::string why = WhyBoxCannot(); !why.empty()) return why;
    if (BackupStateFiles(*plan_) || IsOnCall(*service_) || IsHeldNow()) return {};
    return fmt::format(
        "the service {0} must be running to back up {1}, but it is stopped: homeostat start {0}",
        service_->spec.name, volume_);
  }

  json::array Stops() const {
    json::array names;
    for (const DesiredService& service : view_.services) {
      const bool uses = std::ranges::count(BindingVolumes(service.spec), volume_) > 0;
      if (BackupStateFiles(*plan_) && !plan_->keeps_running && uses && (service.replicas > 0 || IsHeldNow()))
        names.push_back(JsonText(service.spec.name));
    }
    return names;
  }

  // One that its box cannot answer any more has failed.
  BackupRequest LastRequest() const {
    BackupRequest request = BackupRequestIn(DocumentOf(BackupRequestOf(volume_)),
                                            DocumentOf(BackupAnswerOf(volume_)), view_.wall_ms);
    std::string why = request.IsOpen() ? WhyBoxCannot() : "";
    if (request.IsOpen() && why.empty() && request.box != place_->box)
      why = "the volume has moved to another box";
    if (request.state == RequestState::kVoid)
      why = fmt::format("{} did not accept the backup request within {} s", NodeName(view_, request.box),
                        ToMs(kRequestLife) / 1000);
    if (why.empty()) return request;
    return {RequestState::kFailed, request.stamp, request.box, std::move(why)};
  }

  NodeId box() const { return place_->box; }

 private:
  const Document* DocumentOf(const std::string& name) const {
    const auto found = std::ranges::find(view_.documents, VolumeKey(name), &Document::key);
    return found == view_.documents.end() || found->IsTombstone() ? nullptr : &*found;
  }
  // Its services are stopped only for a copy.
  bool IsHeldNow() const {
    return std::ranges::any_of(BindingVolumes(service_->spec),
                               [&](const std::string& name) { return DocumentOf(HoldOf(name)) != nullptr; });
  }

  const NodeView& view_;
  const std::string volume_;
  const VolumeDoc* place_ = nullptr;
  const DesiredService* service_ = nullptr;
  const BackupPlan* plan_ = nullptr;
};

}  // namespace

ApiResult PostBackupNow(const RouteCall& call) {
  const std::string& volume = call.path.at("volume");
  const BackupSubject subject(call.view, volume);
  if (const auto unknown = subject.Unknown()) return *unknown;
  if (const std::string why = subject.Refusal(); !why.empty()) return ErrorResponse(409, why);
  WriteCommand command;
  command.documents.emplace_back(
      VolumeKey(BackupRequestOf(volume)),
      VolumeDoc{.name = BackupRequestOf(volume), .box = subject.box(), .copied_ms = call.view.wall_ms});
  command.note = fmt::format("{} will make a backup of {}", NodeName(call.view, subject.box()), volume);
  return command;
}

ApiResult GetBackupNow(const RouteCall& call) {
  const std::string& volume = call.path.at("volume");
  const BackupSubject subject(call.view, volume);
  if (const auto unknown = subject.Unknown()) return *unknown;
  const BackupRequest request = subject.LastRequest();
  json::object out{{"volume", SafeText(volume)}, {"state", request.IsOpen() ? "running" : "none"}};
  if (request.state != RequestState::kNone) out["began_ms"] = request.stamp.wall_ms;
  if (request.state == RequestState::kDone) {
    out["state"] = "done";
    out["backup"] = SafeText(request.text);
    out["text"] = SafeText(fmt::format("{} is backed up as {}", volume, request.text));
  } else if (request.state == RequestState::kFailed) {
    out["state"] = "failed";
    out["text"] = SafeText(fmt::format("the backup of {} failed: {}", volume, request.text));
  }
  AddRestoredJson(call.view, volume, out);
  out["stops"] = subject.Stops();
  if (const std::string why = subject.Refusal(); !why.empty()) out["refusal"] = SafeText(why);
  return ApiResponse{200, json::serialize(out)};
}

}  // namespace hs
