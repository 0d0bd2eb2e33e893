// Volumes: where they are, who uses them, and what may be copied where.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "api/backup/backup_test_results.h"
#include "api/backup/dump_order.h"
#include "api/backup/file_restore_orders.h"
#include "api/backup/namesake_order.h"
#include "api/backup/restore_views.h"
#include "api/find.h"
#include "api/handlers.h"
#include "api/json.h"
#include "api/mirror/mirror_commands.h"
#include "api/mirror/mirror_views.h"
#include "api/nodes/box_loss.h"
#include "api/recovery/cluster_backup.h"
#include "api/stacks/revisions.h"
#include "api/volumes/place_users.h"
#include "core/backup/backup_provenance.h"
#include "core/backup/backup_request.h"
#include "core/backup/backups.h"
#include "core/backup/restic_place.h"
#include "core/intent/affinity_groups.h"
#include "core/intent/folder_notes.h"
#include "core/intent/keys.h"
#include "core/intent/path_notes.h"
#include "core/model/format.h"
#include "core/model/pool_label.h"
#include "core/placement/fleet.h"
#include "core/placement/host_path_refusal.h"
#include "core/volumes/kept_volumes.h"

namespace hs {
namespace {

constexpr const char* kWorks[] = {"read",   "replace", "put",  "move",  "receive",
                                  "copies", "fetch",   "test", "remove"};

const VolumeDoc* FindVolume(const NodeView& view, const std::string& name) {
  const auto found = std::ranges::find(view.documents, VolumeKey(name), &Document::key);
  return found == view.documents.end() ? nullptr : std::get_if<VolumeDoc>(&found->body);
}

bool CanBeAsked(const NodeView& view, NodeId box) {
  const Member* member = FindMember(view, box);
  return member != nullptr &&
         (member->state == MemberState::kAlive || member->state == MemberState::kSuspect);
}

std::string StateOf(const NodeView& view, NodeId box) {
  const Member* member = FindMember(view, box);
  return member == nullptr ? WordForAbsentBox(view, box) : ToString(member->state);
}

std::vector<std::string> UsersOfVolume(const NodeView& view, const std::string& volume) {
  std::vector<std::string> users;
  for (const DesiredService& service : view.services) {
    if (MountsVolume(service.spec, volume)) users.push_back(service.spec.name);
  }
  return users;
}

// Volumes that boxes mount from elsewhere have no document: a volume is what its services say. By name, with who uses it.
std::map<std::string, std::pair<const Mount*, std::set<std::string>>> VolumesOutside(const NodeView& view) {
  std::map<std::string, std::pair<const Mount*, std::set<std::string>>> volumes;
  for (const DesiredService& service : view.services) {
    for (const Mount& mount : service.spec.mounts) {
      if (mount.kind != MountKind::kNetwork) continue;
      auto& [first, users] = volumes.try_emplace(mount.source, &mount, std::set<std::string>()).first->second;
      users.insert(service.spec.name);
    }
  }
  return volumes;
}

ApiResponse NoVolume(const NodeView& view, const std::string& name) {
  const auto outside = VolumesOutside(view);
  if (const auto found = outside.find(name); found != outside.end())
    return ErrorResponse(
        409, fmt::format("{} is on external storage ({}), which is mounted while {} runs; manage its files "
                         "on that storage",
                         name, found->second.first->device, fmt::join(found->second.second, ", ")));
  return ErrorResponse(404, fmt::format("no volume '{}'; homeostat volume ls lists them", name));
}

ApiResponse UsedByFormerVersion(const std::string& volume, const PlaceUsers& users) {
  return ErrorResponse(
      409, fmt::format("{} is used by the old version of {}, which still runs: finish the deploy or "
                       "roll it back; nothing was changed",
                       volume, fmt::join(users.former, ", ")));
}

// ------------------------------------------------------------------------------------------------ copies

class CopyBody {
 public:
  explicit CopyBody(const std::string& text) {
    boost::system::error_code code;
    value_ = json::parse(text, code);
    if (code || !value_.is_object()) value_ = json::object{};
  }
  std::string Text(const char* key) const {
    const auto* value = value_.get_object().if_contains(key);
    return value != nullptr && value->is_string() ? hs::Text(value->get_string()) : "";
  }
  bool Flag(const char* key) const {
    const auto* value = value_.get_object().if_contains(key);
    return value != nullptr && value->is_bool() && value->get_bool();
  }
  std::vector<std::string> List(const char* key) const {
    std::vector<std::string> words;
    const auto* value = value_.get_object().if_contains(key);
    if (value == nullptr || !value->is_array()) return words;
    for (const auto& word : value->get_array()) {
      if (word.is_string()) words.push_back(hs::Text(word.get_string()));
    }
    return words;
  }

 private:
  json::value value_;
};

// Orders that a request names by a word of their own, so that a box that does not know them refuses them.
struct NamedOrder {
  const char* word;
  VolumeWork work;
  const char* pack;
};
constexpr NamedOrder kNamedOrders[] = {{kRestoreWork, VolumeWork::kReplace, kDumpPack},
                                       {kRestoreWork, VolumeWork::kReplace, kLenientDumpPack},
                                       {kSnapshotPack, VolumeWork::kReplace, kSnapshotPack},
                                       {kSnapshotPack, VolumeWork::kReplace, kLenientSnapshotPack},
                                       {kPathPack, VolumeWork::kPut, kPathPack},
                                       {kNamesakesPack, VolumeWork::kCopies, kNamesakesPack}};

Result<TransferVolumeCommand> TransferIn(const CopyBody& body, const std::string& volume) {
  TransferVolumeCommand command;
  const std::string word = body.Text("work");
  if (const auto* named = std::ranges::find(kNamedOrders, word, &NamedOrder::word);
      named != std::end(kNamedOrders)) {
    command.work = named->work;
    command.pack = named->pack;
    if (body.Flag("accept_errors") && IsDumpOrder(command)) command.pack = kLenientDumpPack;
    if (body.Flag("accept_errors") && IsSnapshotOrder(command)) command.pack = kLenientSnapshotPack;
  } else if (const auto* work = std::ranges::find(kWorks, word); work != std::end(kWorks)) {
    command.work = static_cast<VolumeWork>(work - std::begin(kWorks));
    if (command.work != VolumeWork::kReplace) command.pack = body.Text("pack");
    if (command.work == VolumeWork::kReplace && body.Flag("keep")) command.pack = kKeepingPack;
    if (IsSnapshotOrder(command)) return BadInput("\"pack\" must be gzip, zstd or xz");
  } else {
    return BadInput(
        "the request's field \"work\" must be read, replace, put, move, copies, fetch, test, remove or "
        "restore");
  }
  command.volumes = {volume};
  command.path = body.Text("path").empty() ? "." : body.Text("path");
  if (IsSnapshotOrder(command) && !IsSnapshot(command.path))
    return BadInput("\"path\" must name a backup of files in a restic repository");
  if (IsPathOrder(command)) {
    auto path = PathToRestore(command.path);
    if (!path) return std::unexpected(path.error());
    command.path = *std::move(path);
  }
  command.archive = body.Flag("archive");
  command.replace = body.Flag("replace");
  command.contents = body.Flag("contents");
  command.backup = body.Text("backup");
  if (ParseProvenance(body.Text("provenance"))) command.provenance = body.Text("provenance");
  command.running = body.Flag("running") && command.work == VolumeWork::kRead;
  return command;
}

// Returns why the volume's box cannot carry out the restore, or an empty string.
std::string WhyNotRestored(const NodeView& view, const VolumeDoc& volume,
                           const TransferVolumeCommand& command) {
  const MemberMeta& box = *FindMember(view, volume.box)->meta;
  const Format format = FormatOfVersion(box.version);
  const bool is_other = volume.box != view.self;
  if ((IsDumpOrder(command) || IsSnapshotOrder(command)) && format <= kFormatThird)
    return fmt::format("{} is on {}, which runs version {}: upgrade that box, or run the command there",
                       volume.name, box.name, box.version);
  const Format last_strict = IsSnapshotOrder(command) ? kFormatFifth : kFormatFourth;
  const char* lacked = AcceptsErrors(command) && format <= last_strict  ? "--accept-errors"
                       : IsPathOrder(command) && format <= kFormatFifth ? "--path"
                                                                        : nullptr;
  if (lacked != nullptr && is_other)
    return fmt::format("{} is on {}, whose version {} lacks {}: upgrade that box", volume.name, box.name,
                       box.version, lacked);
  if (IsPathOrder(command) && volume.state != VolumeState::kHere)
    return volume.name + " has no data yet, or is being restored: omit --path to restore the whole volume";
  return {};
}

// Why a box cannot take the volumes; empty: it can.
std::string WhyNotOn(const NodeView& view, const Member& box, const std::vector<std::string>& volumes) {
  if (box.state != MemberState::kAlive) return fmt::format("{} is {}", box.meta->name, ToString(box.state));
  if (IsDrained(view, box.id)) return box.meta->name + " is drained";
  if (!box.meta->roles.worker) return box.meta->name + " does not accept replicas";
  if (box.meta->roles.disk != DiskFault::kNone)
    return fmt::format("the disk of {} is {}", box.meta->name, ToString(box.meta->roles.disk));
  if (KeepsNoData(*box.meta))
    return box.meta->name + " belongs to a pool that does not allow persistent data";
  for (const DesiredService& service : view.services) {
    const bool uses = std::ranges::any_of(BindingVolumes(service.spec), [&](const std::string& volume) {
      return std::ranges::find(volumes, volume) != volumes.end();
    });
    if (!uses) continue;
    ServiceSpec spec = service.spec;
    for (const PathRecord& record : BindingRecords(PathRecords(DocumentMap(view)), spec)) {
      if (record.box == box.id || service.group.survives) continue;
      return fmt::format(
          "{0} also has data in the host path {1} on {2}, which does not move with the volume: stop {0}, "
          "copy those files, and run homeostat volume rm {1} --box {2}",
          spec.name, record.path, NodeName(view, record.box));
    }
    if (service.group.box) spec.constraints.pop_back();  // to the box where it is now
    if (!Fleet::Matches(box, spec))
      return fmt::format("{} may not run on {}: {}", spec.name, box.meta->name,
                         RefusesHostPaths(box.meta->labels, spec)
                             ? "that box does not allow host paths (--allow-host-paths)"
                             : "its placement constraints exclude that box");
  }
  return {};
}

// For a volume that is not there yet: the box with the most room of those that can take it.
Result<NodeId> ChooseBox(const NodeView& view, const std::string& volume) {
  const Member* best = nullptr;
  std::uint64_t most = 0;
  std::string why;
  for (const Member& member : view.members) {
    const std::string not_here = WhyNotOn(view, member, {volume});
    if (!not_here.empty()) {
      why += (why.empty() ? "" : "; ") + not_here;
      continue;
    }
    const auto load = view.loads.find(member.id);
    const std::uint64_t room = load == view.loads.end() ? 0 : load->second.disk_free_bytes;
    if (best != nullptr && room <= most) continue;
    best = &member;
    most = room;
  }
  if (best == nullptr) return BadInput("no box can take the volume: " + why);
  return best->id;
}

Result<void> CheckMove(const NodeView& view, const std::string& to, TransferVolumeCommand& command) {
  const auto found = FindNode(view, to);
  if (!found) return std::unexpected(found.error());
  const Member& box = **found;
  command.to = box.id;
  if (box.id == command.box)
    return BadInput(fmt::format("{} is on {} already", command.volumes.front(), box.meta->name));
  command.volumes = VolumesBeside(view.services, command.volumes.front());
  std::erase_if(command.volumes, [&](const std::string& name) { return FindVolume(view, name) == nullptr; });
  for (const std::string& name : command.volumes) {
    if (IsVolumeMirrored(view, name))
      return BadInput(fmt::format(
          "{0} is mirrored: to move it, run homeostat volume move {0} with a CLI of version 0.3.0 or later",
          name));
  }
  if (const std::string why = WhyNotOn(view, box, command.volumes); !why.empty()) return BadInput(why);
  for (const std::string& name : command.volumes) {
    for (const DesiredService& service : view.services) {
      if (service.spec.global && MountsVolume(service.spec, name))
        return BadInput(fmt::format("the global service {} has a volume {} on each box, so it cannot move",
                                    service.spec.name, name));
    }
    const NodeId place = FindVolume(view, name)->box;
    if (place != command.box)
      return BadInput(fmt::format(
          "{} must be on the same box as the service's other volumes, but is on {}: move that volume first",
          name, NodeName(view, place)));
  }
  return {};
}

}  // namespace

std::vector<std::string> VolumesMovedWith(const NodeView& view, const std::string& volume, NodeId to) {
  const VolumeDoc* stored = FindVolume(view, volume);
  if (stored == nullptr) return {};
  TransferVolumeCommand command;
  command.box = stored->box;
  command.volumes = {volume};
  return CheckMove(view, to.Hex(), command) ? command.volumes : std::vector<std::string>();
}

ApiResult GetVolumes(const RouteCall& call) {
  ListVolumesCommand command;
  command.self = call.view.self;
  json::array out;
  std::set<NodeId> boxes;
  const std::vector<MirrorHealth> mirrors = HealthOfMirrors(call.view);
  std::vector<std::string> mirrored;
  for (const MirrorHealth& mirror : mirrors)
    mirrored.insert(mirrored.end(), mirror.volumes.begin(), mirror.volumes.end());
  const std::set<std::string> backed_up =
      mirrors.empty() ? std::set<std::string>() : WithBackups(call.view, mirrored);
  for (const Document& document : call.view.documents) {
    const auto* volume = std::get_if<VolumeDoc>(&document.body);
    if (volume == nullptr || IsHold(volume->name)) continue;
    json::array users;
    for (const std::string& user : UsersOfVolume(call.view, volume->name)) users.push_back(JsonText(user));
    out.push_back(json::object{{"volume", JsonText(volume->name)},
                               {"node", JsonText(NodeName(call.view, volume->box))},
                               {"state", JsonText(StateOf(call.view, volume->box))},
                               {"services", std::move(users)}});
    AddRestoredJson(call.view, volume->name, out.back().as_object());
    if (const auto backup_test = LastBackupTest(call.view, volume->name))
      out.back().as_object()["last_test"] = json::parse(BackupTestJson(volume->name, *backup_test));
    if (const MirrorHealth* mirror = HealthOfVolume(mirrors, volume->name)) {
      out.back().as_object()["mirror"] = MirrorJson(*mirror);
      out.back().as_object()["has_backup"] = backed_up.contains(volume->name);
      // No box walks a mirror's file system, because that blocks while writes are held.
      if (mirror->has_writer && mirror->volumes.size() == 1)
        out.back().as_object()["bytes"] = mirror->used_bytes;
    }
    command.places.emplace_back(volume->name, volume->box);
    if (volume->box != call.view.self && CanBeAsked(call.view, volume->box)) boxes.insert(volume->box);
  }
  for (const auto& [name, volume] : VolumesOutside(call.view)) {
    json::array users;
    for (const std::string& user : volume.second) users.push_back(JsonText(user));
    out.push_back(json::object{{"volume", JsonText(name)},
                               {"node", ""},
                               {"state", "outside"},
                               {"services", std::move(users)},
                               {"type", JsonText(volume.first->type)},
                               {"device", JsonText(volume.first->device)}});
  }
  command.boxes.assign(boxes.begin(), boxes.end());
  command.rows = json::serialize(out);
  return command;
}

VolumeSizes SizesIn(const std::string& answer) {
  VolumeSizes sizes;
  boost::system::error_code code;
  const json::value rows = json::parse(answer, code);
  if (code || !rows.is_array()) return sizes;
  for (const auto& row : rows.get_array()) {
    const auto* object = row.if_object();
    const auto* name = object == nullptr ? nullptr : object->if_contains("volume");
    const auto* bytes = object == nullptr ? nullptr : object->if_contains("bytes");
    if (name == nullptr || !name->is_string() || bytes == nullptr) continue;
    if (const auto* number = bytes->if_int64(); number != nullptr && *number >= 0)
      sizes[Text(name->get_string())] = static_cast<std::uint64_t>(*number);
  }
  return sizes;
}

ApiResponse VolumesShown(const ListVolumesCommand& command, const VolumeSizes& sizes) {
  if (command.answer) return command.answer(sizes);
  boost::system::error_code code;
  json::value rows = json::parse(command.rows, code);
  for (auto& row : rows.as_array()) {
    json::object& object = row.as_object();
    const auto size = sizes.find(Text(object.at("volume").as_string()));
    if (size != sizes.end()) object["bytes"] = size->second;
  }
  return ApiResponse{200, json::serialize(rows), "application/json"};
}

ApiResult DeleteVolume(const RouteCall& call) {
  const std::string& name = call.path.at("volume");
  const bool names_box = call.query.contains("box");
  const std::string only = names_box ? call.query.at("box") : "";
  if (names_box && only.empty())
    return ErrorResponse(400, "the box parameter is empty: give the name of a box");
  if (IsPathName(name)) return ReleasePath(call.view, name, only);
  // A person could mean one side of a mirror by it.
  if (names_box)
    return ErrorResponse(
        400, "--box applies only to host paths. A volume is removed on all boxes; nothing was changed");
  const VolumeDoc* volume = FindVolume(call.view, name);
  if (volume == nullptr || IsHold(name)) return NoVolume(call.view, name);
  const NodeId box = volume->box;
  const Member* member = FindMember(call.view, box);
  const PlaceUsers users = UsersOfPlace(call.view, WholeVolume(name), box);
  // One whose box is gone for good may be given up while a service waits for it.
  const bool gone =
      (member == nullptr || member->state == MemberState::kDead || member->state == MemberState::kLeft) &&
      !HasLivingCopy(call.view, name);
  if (!users.asked.empty() && !gone) {
    return ErrorResponse(
        409, fmt::format("{} is used by {}: remove the services that use it first; nothing was changed", name,
                         fmt::join(users.asked, ", ")));
  }
  if (!users.former.empty()) return UsedByFormerVersion(name, users);
  if (!gone && member != nullptr && OneOffUses(member->meta->labels, name))
    return ErrorResponse(409, fmt::format("{} is used by a one-off command; nothing was changed", name));
  // A box that does not answer erases the volume only after these replicas have ended.
  if (!users.ending.empty() && CanBeAsked(call.view, box))
    return ErrorResponse(503,
                         fmt::format("{} is still stopping, and may use {}: try again; nothing was changed",
                                     users.ending.front(), name));
  if (!gone && FindVolume(call.view, HoldOf(name)) != nullptr)
    return ErrorResponse(409, fmt::format("{} is being copied: try again when the copy has finished", name));
  WriteCommand command;
  command.documents.emplace_back(VolumeKey(name), std::monostate{});
  for (const std::string& note :
       {BackupNoteOf(name), GoodBackupNoteOf(name), BackupTestNoteOf(name), RunningTestNoteOf(name),
        RestoreHistoryNoteOf(name), AutomaticTestNoteOf(name), FolderNoteOf(name), BackupRequestOf(name),
        BackupAnswerOf(name), BackupTurnNoteOf(name)}) {
    if (FindVolume(call.view, note) != nullptr)
      command.documents.emplace_back(VolumeKey(note), std::monostate{});
  }
  // Its backups stay, and must not count for the next volume of this name.
  const auto exists = [&](const std::string& note) { return FindVolume(call.view, note) != nullptr; };
  if (exists(BackupNoteOf(name)) || exists(GoodBackupNoteOf(name)) || exists(LifeNoteOf(name)) ||
      !users.asked.empty() || HasLive(call.view, FormerVolumeNote(name).Key())) {
    for (const VolumeDoc& note : NotesOfNewLife(name, box, {LifeStart::kMade}))
      command.documents.emplace_back(VolumeKey(note.name), note);
  }
  command.note = fmt::format("{} is removed, including its data on {}", name, NodeName(call.view, box));
  if (const auto out = RemoveFromMirror(call.view, name, command); !out)
    return ErrorResponse(409, out.error().message);
  return command;
}

ApiResult PostVolumeTransfer(const RouteCall& call) {
  const NodeView& view = call.view;
  const std::string& name = call.path.at("volume");
  const CopyBody body(call.request.body);
  auto ordered = TransferIn(body, name);
  if (!ordered) return ErrorResponse(400, ordered.error().message);
  TransferVolumeCommand command = *std::move(ordered);
  const bool restores = IsDumpOrder(command) || RunsRestic(command);
  if (!IsLongName(name))
    return ErrorResponse(400, fmt::format("'{}' is not valid as the name of a volume", name));
  if (command.work == VolumeWork::kReceive) {
    if (!call.request.who->node)
      return ErrorResponse(403, "this request is internal: only a box that moves a volume may send it");
    command.box = view.self;
    command.volumes = body.List("volumes");
    command.print = body.Text("print");
    if (command.volumes.empty() || !std::ranges::all_of(command.volumes, IsLongName))
      return ErrorResponse(400, "\"volumes\" must list one or more valid volume names");
    return command;
  }
  const VolumeDoc* volume = FindVolume(view, name);
  const auto copies_it = [&](const DesiredService& service) {
    return std::ranges::count(service.spec.copies, name, &BackupPlan::volume) > 0;
  };
  if ((command.work == VolumeWork::kTest || restores) && std::ranges::none_of(view.services, copies_it))
    return ErrorResponse(404,
                         fmt::format("no deployed service has a volume '{}' with x-copies (backups)", name));
  if (command.work == VolumeWork::kRemove && IsDrill(view)) return ErrorResponse(409, kDrillRefusal);
  if (command.work >= VolumeWork::kCopies) {
    command.box = volume != nullptr && CanBeAsked(view, volume->box) ? volume->box : view.self;
    if (const Member* box = command.work == VolumeWork::kRemove ? FindMember(view, command.box) : nullptr;
        box != nullptr && box->id != view.self && FormatOfVersion(box->meta->version) <= kFormatFifth)
      return ErrorResponse(409, fmt::format("{} is on {}, whose version {} lacks backup rm: upgrade that box",
                                            name, box->meta->name, box->meta->version));
    return command;
  }
  const std::string wanted = body.Text("box");
  if (volume == nullptr &&
      (command.work != VolumeWork::kReplace || restores || VolumesOutside(view).contains(name)))
    return NoVolume(view, name);
  if (!wanted.empty()) {
    const auto box = FindNode(view, wanted);
    if (!box) return ErrorResponse(box.error());
    command.box = (*box)->id;
    const std::string why = volume == nullptr ? WhyNotOn(view, **box, {name}) : "";
    if (!why.empty()) return ErrorResponse(409, why);
  } else if (volume == nullptr) {
    const auto box = ChooseBox(view, name);
    if (!box) return ErrorResponse(box.error());
    command.box = *box;
  }
  if (volume != nullptr) {
    if (command.box && command.box != volume->box)
      return ErrorResponse(409, fmt::format("{0} is on {1}; to move it, run: homeostat volume move {0} {2}",
                                            name, NodeName(view, volume->box), NodeName(view, command.box)));
    command.box = volume->box;
  }
  if (!CanBeAsked(view, command.box))
    return ErrorResponse(409, fmt::format("{} is on {}, which is {}: only that box has its data", name,
                                          NodeName(view, command.box), StateOf(view, command.box)));
  if (const std::string why = volume == nullptr ? "" : WhyNotRestored(view, *volume, command); !why.empty())
    return ErrorResponse(409, why);
  if (command.work == VolumeWork::kMove) {
    if (const auto fits = CheckMove(view, body.Text("to"), command); !fits)
      return ErrorResponse(fits.error());
  }
  // A hold stops only services whose wanted version mounts the volume.
  for (const std::string& copied : command.volumes) {
    const PlaceUsers users = UsersOfPlace(view, WholeVolume(copied), command.box);
    if (!command.running && !users.former.empty()) return UsedByFormerVersion(copied, users);
  }
  return command;
}

std::string TransferVolumeText(const TransferVolumeCommand& order) {
  json::array volumes;
  for (const std::string& volume : order.volumes) volumes.push_back(JsonText(volume));
  const char* work = kWorks[static_cast<std::size_t>(order.work)];
  for (const NamedOrder& named : kNamedOrders) {
    if (order.work == named.work && order.pack == named.pack) work = named.word;
  }
  return json::serialize(json::object{{"work", work},
                                      {"box", order.box ? JsonText(order.box.Hex()) : json::string()},
                                      {"to", order.to ? JsonText(order.to.Hex()) : json::string()},
                                      {"volumes", std::move(volumes)},
                                      {"path", JsonText(order.path)},
                                      {"pack", JsonText(order.pack)},
                                      {"archive", order.archive},
                                      {"backup", JsonText(order.backup)},
                                      {"provenance", JsonText(order.provenance)},
                                      {"print", JsonText(order.print)},
                                      {"replace", order.replace},
                                      {"keep", order.pack == kKeepingPack},
                                      {"accept_errors", AcceptsErrors(order)},
                                      {"contents", order.contents},
                                      {"running", order.running}});
}

}  // namespace hs
