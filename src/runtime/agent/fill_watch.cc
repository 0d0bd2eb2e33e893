#include "runtime/agent/fill_watch.h"

#include <sys/stat.h>

#include <algorithm>
#include <system_error>
#include <thread>
#include <utility>

#include "base/text.h"
#include "runtime/agent/disk_survey.h"
#include "runtime/container/network_mounts.h"
#include "runtime/os/files.h"
#include "runtime/process/file_tree.h"

namespace hs {
namespace {

constexpr const char* kFillHistory = "fill-history";
constexpr std::size_t kFillHistoryBytesMax = 16 << 20;
constexpr Duration kSameDiskRest = 10min;
constexpr Duration kUnusedPlaceKept = 5min;
constexpr Duration kFillSaveEvery = 15min;
constexpr Duration kFillSaveWhileWarning = 5min;
constexpr std::uint64_t kUnsavedChangeBytes = 1 << 20;

// Unlike that of std::async, this future does not wait in its destructor. It is not valid if the box has no thread to spare.
template <typename Work>
auto RunDetached(Work work) -> std::future<decltype(work())> {
  std::packaged_task<decltype(work())()> task(std::move(work));
  auto result = task.get_future();
  try {
    std::thread(std::move(task)).detach();
  } catch (const std::system_error&) {
    return {};
  }
  return result;
}

template <typename Value>
bool HasResult(const std::future<Value>& future) {
  return future.valid() && future.wait_for(0s) == std::future_status::ready;
}

// By name. A mirrored volume is not in DATA/volumes, so its mount is never touched. `replica`: null if none runs.
void AddWrittenPaths(const std::filesystem::path& data_dir, const RunningReplica* replica,
                     const ServiceSpec& spec, std::map<std::string, std::filesystem::path>& paths) {
  for (std::size_t i = 0; i < spec.mounts.size(); ++i) {
    const Mount& mount = spec.mounts[i];
    const std::string place = FillPlaceOf(mount);
    if (place.empty()) continue;
    if (mount.kind == MountKind::kVolume) paths[place] = data_dir / "volumes" / mount.source;
    if (mount.kind == MountKind::kHostPath) paths[place] = mount.source;
    if (mount.kind != MountKind::kNetwork || replica == nullptr) continue;
    // It is mounted in the namespace of the shim.
    const std::filesystem::path inside = ReplicaDir(data_dir, replica->id).path() / MountPointOf(i);
    paths[place] = "/proc/" + std::to_string(replica->pids.shim.pid) + "/root" + inside.string();
  }
}

}  // namespace

FillWatch::Place& FillWatch::PlaceNamed(const std::string& name) {
  auto found = places_.find(name);
  if (found == places_.end()) found = places_.emplace(name, Place{FillingDisk(name)}).first;
  return found->second;
}

bool FillWatch::Look(Time now, const ProcessHost& processes) {
  if (due_ == kNever) {
    if (!loading_.valid())
      loading_ = RunDetached(
          [file = data_dir_ / kFillHistory] { return ReadFile(file, kFillHistoryBytesMax).value_or(""); });
    if (!HasResult(loading_)) return false;
    Load(now, loading_.get());
  }
  for (auto& [name, place] : places_) {
    if (HasResult(place.reading)) TakeReading(now, name, place);
  }
  if (now + 500ms >= due_) {
    due_ = std::max(due_, now - 1s) + kFillSampleEvery;
    BeginReadings(now, processes);
  }
  LookAtSurvey(now);
  Save(now);
  std::vector<Condition> troubles;
  for (const auto& [name, place] : places_) {
    if (!place.disk.trouble().empty())
      troubles.push_back({place.disk.trouble(), {ReasonCode::kDiskFills, name}});
  }
  if (troubles == troubles_) return false;
  troubles_ = std::move(troubles);
  return true;
}

void FillWatch::Load(Time now, const std::string& text) {
  for (const std::string_view line : Split(text, '\n')) {
    const std::size_t tab = line.find('\t');
    if (tab == std::string_view::npos) continue;
    Place& place = PlaceNamed(std::string(line.substr(0, tab)));
    place.disk.Load(line.substr(tab + 1));
    place.used_at = now;
    saved_warning_ = saved_warning_ || place.disk.warns();
  }
  due_ = saved_at_ = now;
}

void FillWatch::BeginReadings(Time now, const ProcessHost& processes) {
  const std::filesystem::path data_dir = std::filesystem::absolute(data_dir_);
  std::map<std::string, std::filesystem::path> paths{{"", data_dir}};
  const auto& services = box_.node().Services();
  for (const RunningReplica& replica : processes.Running()) {
    const auto service =
        std::ranges::find(services, replica.service,
                          [](const DesiredService& one) -> const std::string& { return one.spec.name; });
    if (service != services.end()) AddWrittenPaths(data_dir, &replica, service->spec, paths);
  }
  std::map<std::string, std::filesystem::path> wanted;
  for (const DesiredService& service : services) {
    if (KeepsFillPlaces(service)) AddWrittenPaths(data_dir, nullptr, service.spec, wanted);
  }
  std::erase_if(wanted, [&](const auto& entry) { return !places_.contains(entry.first); });
  paths.merge(wanted);
  for (const auto& [name, path] : paths) {
    Place& place = PlaceNamed(name);
    place.used_at = now;
    if (place.reading.valid() || now < place.rests_until) continue;
    place.reading = RunDetached([path] {
      struct stat folder {};
      return stat(path.c_str(), &folder) == 0 && S_ISDIR(folder.st_mode)
                 ? Reading{RoomAt(path), folder.st_dev}
                 : Reading{};
    });
  }
  std::erase_if(places_, [&](const auto& entry) { return now > entry.second.used_at + kUnusedPlaceKept; });
}

void FillWatch::TakeReading(Time now, const std::string& name, Place& place) {
  const Reading reading = place.reading.get();
  if (reading.room.total.bytes == 0) return;
  place.device = reading.device;
  const auto first =
      std::ranges::find(places_, reading.device, [](const auto& entry) { return entry.second.device; });
  if (first->first != name) {
    place.disk = FillingDisk(name);
    place.rests_until = now + kSameDiskRest;
    return;
  }
  const auto sample = [&](const std::string& of, const DiskRoom& room) {
    Place& sampled = PlaceNamed(of);
    sampled.used_at = now;
    sampled.free_bytes = room.free.bytes;
    saved_free_.try_emplace(of, room.free.bytes);
    sampled.disk.Sample(now, room);
  };
  sample(name, reading.room);
  if (!name.empty()) return;
  for (const auto& [of, mirror] : OwnMirrors()) sample(of, RoomOfMirror(reading.room, mirror));
}

std::map<std::string, MirrorSpace> FillWatch::OwnMirrors() {
  if (box_.node().MirrorOrders().empty()) return {};
  const NodeView view = box_.View();
  std::map<NodeId, std::span<const MirrorStatus>> sides;
  for (const auto& [box, report] : view.reports) sides[box] = std::get<NodeReport>(*report).mirrors;
  return MirrorSpacesOn(view.self, box_.node().MirrorOrders(), sides);
}

void FillWatch::LookAtSurvey(Time now) {
  FillingDisk& disk = PlaceNamed("").disk;
  if (HasResult(survey_)) {
    Survey survey = survey_.get();
    for (const auto& [name, mirror] : OwnMirrors()) survey.users.push_back({name, {mirror.used_bytes, 0}});
    disk.Surveyed(now, survey.took, std::move(survey.users));
  }
  if (survey_.valid() || !disk.WantsSurvey(now)) return;
  survey_ = RunDetached([data_dir = data_dir_, stop = stop_] {
    const Time began = ReadClocks().mono;
    std::vector<DiskUser> users = SurveyDisk(data_dir, *stop);
    return Survey{std::move(users), ReadClocks().mono - began};
  });
}

// An idle box writes nothing.
void FillWatch::Save(Time now) {
  const bool warning =
      std::ranges::any_of(places_, [](const auto& entry) { return entry.second.disk.warns(); });
  if (warning == saved_warning_ && now < saved_at_ + (warning ? kFillSaveWhileWarning : kFillSaveEvery))
    return;
  if (saving_.valid() && !HasResult(saving_)) return;
  const auto has_moved = [this](const auto& entry) {
    const std::uint64_t then = saved_free_[entry.first], free = entry.second.free_bytes;
    return std::max(then, free) - std::min(then, free) >= kUnsavedChangeBytes;
  };
  saved_at_ = now;
  if (std::exchange(saved_warning_, warning) == warning && std::ranges::none_of(places_, has_moved)) return;
  std::string text;
  saved_free_.clear();
  for (const auto& [name, place] : places_) {
    saved_free_[name] = place.free_bytes;
    if (place.rests_until == Time{}) text += name + "\t" + place.disk.Save() + "\n";
  }
  saving_ = RunDetached([file = data_dir_ / kFillHistory, text = std::move(text)] {
    return ReplaceFile(file, text).has_value();
  });
}

std::vector<FillMeasure> FillWatch::Measures() const {
  std::vector<FillMeasure> measures;
  for (const auto& [name, place] : places_) place.disk.AddMeasures(measures);
  return measures;
}

}  // namespace hs
