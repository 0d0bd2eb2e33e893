#include "core/intent/document_news.h"

#include <algorithm>

#include "core/intent/closed_ports.h"
#include "core/intent/holds.h"
#include "core/model/mounts.h"
#include "core/model/notes.h"
#include "core/model/rerun.h"

namespace hs {
namespace {

// `stop` and `start` write or remove a note right after the scale override.
std::string ScaleInWords(const DocumentChanged& change, const std::string& name, const Documents& documents,
                         const std::vector<DesiredService>& services) {
  const auto* scale = std::get_if<ScaleOverride>(&change.after.body);
  for (const DesiredService& service : services) {
    if (service.spec.name != name) continue;
    const auto note = documents.find(StopNote(service.stack, name).Key());
    if (note != documents.end() && note->second.stamp >= change.after.stamp)
      return note->second.IsTombstone() ? "the stopped service may run again" : "asked to stop";
  }
  return scale == nullptr ? "the scale override was removed"
                          : "asked for " + std::to_string(scale->replicas) + " replicas";
}

Decision NewsOfNodeKey(const DocumentChanged& change, NodeId node, const std::string& subject) {
  if (!change.after.IsTombstone()) return {"intent.node-admitted", subject, "its key is trusted from now on"};
  // After a power cut, only the key of a lost box has its name.
  const auto* box = change.before ? std::get_if<NodeDoc>(&change.before->body) : nullptr;
  const bool named_by_key = box != nullptr && !box->name.empty() && subject == node.Short();
  return {"intent.node-removed", named_by_key ? box->name : subject, "its key is no longer trusted"};
}

Decision NewsOfVolumeLock(const DocumentChanged& change, const std::string& volume) {
  const auto* lock = std::get_if<VolumeDoc>(&change.after.body);
  if (lock == nullptr)
    return {"volume.free", volume, "the volume transfer finished or was cancelled; its services start again"};
  if (lock->copied_ms == 0)
    return {"volume.held", volume, "it is being copied; its services are stopped meanwhile"};
  return {"volume.held",
          volume,
          "it is being restored from a backup; its services are stopped meanwhile",
          {ReasonCode::kStoppedFor, "restore"}};
}

std::optional<Decision> NewsOfSilence(const Silence& silence, const Document& after) {
  const std::string alerts = silence.type.empty() ? "its alerts" : "its alerts of type " + silence.type;
  if (!after.IsTombstone())
    return Decision{"notify.silenced", silence.subject, alerts + " were silenced by " + silence.person};
  // An expired silence is deleted some time after its end.
  if (after.stamp.wall_ms >= silence.until_ms) return std::nullopt;
  return Decision{"notify.silence-removed", silence.subject, "the silence of " + alerts + " was removed"};
}

}  // namespace

std::vector<std::string> ServicesThatMount(const std::vector<DesiredService>& services,
                                           const std::string& secret) {
  std::vector<std::string> names;
  for (const DesiredService& service : services) {
    if (std::ranges::count(service.spec.mounts, secret, SecretOf) > 0) names.push_back(service.spec.name);
  }
  return names;
}

std::optional<Decision> NewsOf(const DocumentChanged& change, const ParsedKey& key,
                               const std::string& subject, const Documents& documents,
                               const std::vector<DesiredService>& services) {
  if (change.before && change.before->body == change.after.body) return std::nullopt;
  const bool gone = change.after.IsTombstone();
  const auto either = [&](const char* kind_gone, const char* kind, const char* words_gone,
                          const char* words) {
    return Decision{gone ? kind_gone : kind, subject, gone ? words_gone : words};
  };
  switch (key.kind) {
    case KeyKind::kStack:
      return Decision{gone ? "intent.remove" : "intent.deploy", subject,
                      "revision " + std::to_string(key.revision) + (gone ? " was removed" : " was deployed")};
    case KeyKind::kScale: {
      if (change.key == ClosedPortsKey()) return std::nullopt;
      const auto* scale = std::get_if<ScaleOverride>(&change.after.body);
      const bool stops = scale != nullptr && scale->replicas == 0;
      return Decision{"intent.scale", subject, ScaleInWords(change, subject, documents, services),
                      stops ? Reason{ReasonCode::kStoppedFor, "command"} : Reason{}};
    }
    case KeyKind::kDrain:
      return either("intent.undrain", "intent.drain", "the node is no longer drained, and accepts work again",
                    "a drain was requested: the node's work moves to other nodes");
    case KeyKind::kToken:
      return either("intent.token-revoked", "intent.token", "a token was revoked", "a token was created");
    case KeyKind::kNode:
      return NewsOfNodeKey(change, key.node, subject);
    case KeyKind::kQuota:
      return either("intent.quota-removed", "intent.quota", "the quota was removed", "a quota was set");
    case KeyKind::kVolume:
      // Of copies and of what they are used for tells the one who does it.
      if (IsVolumeNote(subject)) return std::nullopt;
      if (const auto* volume = std::get_if<VolumeDoc>(&change.after.body);
          volume != nullptr && !volume->copy.empty())
        return std::nullopt;
      if (IsHold(subject)) return NewsOfVolumeLock(change, subject.substr(1));
      return either("volume.removed", "volume.placed", "the volume is no longer assigned to a box",
                    "it is placed on the box that runs its service");
    case KeyKind::kSecret:
      if (const auto target = TypedNote<AlertTarget>::About(change.key))
        return Decision{gone ? "notify.removed" : "notify.added", target->name,
                        gone ? "it gets no more notifications" : "it gets notifications from now on"};
      if (const auto silence =
              TypedNote<Silence>::Read(gone && change.before ? &*change.before : &change.after))
        return NewsOfSilence(*silence, change.after);
      if (const auto given = TypedNote<GivenLabels>::Read(&change.after))
        return Decision{"intent.labels", given->box_name, "its labels were changed"};
      if (const auto token =
              TypedNote<TokenName>::Read(gone && change.before ? &*change.before : &change.after))
        return Decision{"intent.token-name", token->id,
                        (gone ? "its name was '" : "its name is '") + token->name + "'"};
      if (const auto hold =
              TypedNote<HoldOrder>::Read(gone && change.before ? &*change.before : &change.after))
        return Decision{
            gone ? "intent.hold-removed" : "intent.hold", SubjectOfHold(*hold),
            gone ? "the hold set by 'homeostat hold' was removed" : "it was put on hold by 'homeostat hold'"};
      if (const std::string service(ServiceInMaintenance(change.key)); !service.empty())
        return gone ? Decision{"intent.maintenance-ended", service, "its routes serve all clients again"}
                    : Decision{"intent.maintenance", service, "its routes answer 503 for maintenance"};
      if (TypedNote<PushedImage>::About(change.key))
        return either("image.forgotten", "image.pushed", "a pushed image was removed",
                      "an image was pushed: services on any box can use it by name");
      if (IsNote(subject)) return std::nullopt;
      return either("secret.removed", "secret.kept", "the secret was removed",
                    ServicesThatMount(services, subject).empty()
                        ? "a secret was created or changed"
                        : "a secret was created or changed; services that use it are restarted");
    case KeyKind::kFallback: {
      const auto* fallback = std::get_if<FallbackDoc>(&change.after.body);
      if (fallback == nullptr) return std::nullopt;
      return Decision{"rollout.back", subject, "rolled back to the previous version: " + fallback->cause};
    }
    case KeyKind::kRun: {
      const auto* before = change.before ? std::get_if<RunDoc>(&change.before->body) : nullptr;
      const auto* run = std::get_if<RunDoc>(&change.after.body);
      if (run == nullptr || IsRerun(*run) || (before != nullptr && before->due_ms == run->due_ms))
        return std::nullopt;  // left out
      return Decision{"cron.run", subject, "a scheduled run is due"};
    }
    case KeyKind::kAccess:
      return either("intent.token-revoked", "intent.token", "a token was revoked", "a token was created");
    case KeyKind::kDone:
      return gone ? std::nullopt
                  : std::optional(Decision{"service.done", subject, "the service completed successfully"});
  }
  return std::nullopt;
}

Decision NewsOf(const DocumentHeldBack& held) {
  return {"intent.held-back", held.key,
          "this change is dated too far ahead of the members' clocks, and is not applied until that time; "
          "check the clock of the box that wrote it"};
}

Decision NewsOf(const DocumentRestamped& restamped) {
  const WallMs ahead_ms = restamped.before.wall_ms - restamped.after.wall_ms;
  return {"intent.restamped", restamped.key,
          "written here while the clock of this box was " + std::to_string(ahead_ms / 60'000) +
              " min ahead of the other members' clocks: its timestamp was corrected"};
}

Decision NewsOf(const DocumentConflict& conflict) {
  return {"intent.conflict", conflict.loser.key,
          "it was changed twice concurrently; the later change takes effect, and the other is listed under "
          "conflicts"};
}

}  // namespace hs
