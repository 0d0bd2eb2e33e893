#include "runtime/container/seeds.h"

#include <errno.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <string.h>
#include <sys/file.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <iterator>
#include <map>
#include <optional>
#include <sstream>

#include "api/json.h"
#include "core/volumes/seed_merge.h"
#include "runtime/container/seed_files.h"
#include "runtime/container/volume_folder.h"
#include "runtime/os/fd.h"
#include "runtime/os/files.h"
#include "wire/names.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

constexpr const char* kSeedAttribute = "user.homeostat.seeds";
constexpr std::size_t kRecordedSeedsMax = 24;  // ext4 has 4 KiB for the attributes of one file
constexpr std::size_t kKeptListedMax = 100;

struct Seed {
  Digest bundle;
  FileRights top{0, 0, 0755};  // of the folder itself, for which a bundle has no entry
  friend bool operator==(const Seed&, const Seed&) = default;
};

Seed SeedOf(const Mount& mount) {
  Seed seed{mount.content};
  if (mount.mode != 0) seed.top.mode = mount.mode & 07777;
  if (std::sscanf(mount.owner.c_str(), "%u:%u", &seed.top.uid, &seed.top.gid) != 2) seed.top.uid = 0;
  return seed;
}

// Names of files are bytes, and need not be UTF-8.
json::value ParseWithNames(const std::string& text, json::error_code& code) {
  json::parse_options options;
  options.allow_invalid_utf8 = true;
  return json::parse(text, code, {}, options);
}

Result<void> StoreSeedRecord(const fs::path& path, const std::string& text) {
  std::error_code ignored;
  fs::create_directories(path.parent_path(), ignored);
  return ReplaceFile(path, text, 0666);
}

// What one box keeps about the seeds of one volume.
class SeedRecords {
 public:
  SeedRecords(const fs::path& data_dir, const std::string& volume)
      : volume_(VolumeFolder(data_dir, volume)), folder_(data_dir / "seeds" / volume) {}

  const fs::path& volume() const { return volume_; }
  fs::path report() const { return folder_ / "report"; }

  // Containers and plain processes may prepare the same volume at one time.
  Result<Fd> Lock() const {
    std::error_code ignored;
    fs::create_directories(folder_, ignored);
    Fd lock(open(folder_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!lock || flock(lock.get(), LOCK_EX) != 0) return SystemError(folder_);
    return lock;
  }

  std::vector<Seed> Recorded() const {
    std::array<char, 4096> buffer{};
    const ssize_t length = getxattr(volume_.c_str(), kSeedAttribute, buffer.data(), buffer.size());
    const bool unsupported = length < 0 && errno == ENOTSUP;
    std::istringstream text(
        unsupported ? ReadFile(folder_ / "record").value_or("")
                    : std::string(buffer.data(), static_cast<std::size_t>(std::max<ssize_t>(length, 0))));
    std::vector<Seed> seeds;
    std::string hex;
    for (FileRights top; seeds.size() < kRecordedSeedsMax && text >> hex >> top.uid >> top.gid >> top.mode;) {
      if (const auto digest = Digest::FromHex(hex)) seeds.push_back({*digest, top});
    }
    return seeds;
  }

  Result<void> Record(const std::vector<Seed>& seeds) const {
    std::string text;
    for (std::size_t i = seeds.size() - std::min(seeds.size(), kRecordedSeedsMax); i < seeds.size(); ++i)
      text += fmt::format("{} {} {} {}\n", seeds[i].bundle.Hex(), seeds[i].top.uid, seeds[i].top.gid,
                          seeds[i].top.mode);
    const Fd folder(open(volume_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (folder && fsetxattr(folder.get(), kSeedAttribute, text.data(), text.size(), 0) == 0 &&
        fsync(folder.get()) == 0)
      return {};
    return errno == ENOTSUP ? StoreSeedRecord(folder_ / "record", text) : SystemError(volume_);
  }

  // Nothing: this box has no whole list.
  std::optional<SeedTree> Listed(const Digest& bundle) const {
    json::error_code code;
    const json::value rows = ParseWithNames(ReadFile(folder_ / bundle.Hex()).value_or(""), code);
    if (code) return std::nullopt;
    SeedTree tree;
    for (const auto& [path, value] : rows.as_object()) {
      const json::array& row = value.as_array();
      const auto number = [&](std::size_t i) { return row.at(i).to_number<std::uint32_t>(); };
      tree[std::string(path.data(), path.size())] = {static_cast<SeedKind>(number(0)),
                                                     Text(row.at(1).as_string()),
                                                     {number(2), number(3), number(4)},
                                                     static_cast<SeedFormat>(number(5)),
                                                     row.at(6).to_number<std::uint64_t>()};
    }
    return tree;
  }

  Result<SeedTree> List(const Digest& bundle, const fs::path& unpacked) const {
    auto tree = SeedFiles(unpacked).ReadAll();
    if (!tree) return tree;
    json::object rows;
    for (const auto& [path, entry] : *tree) {
      rows[path] = json::array{static_cast<int>(entry.kind),
                               JsonText(entry.content),
                               entry.rights.uid,
                               entry.rights.gid,
                               entry.rights.mode,
                               static_cast<int>(entry.format),
                               entry.bytes};
    }
    if (const auto written = StoreSeedRecord(folder_ / bundle.Hex(), json::serialize(rows)); !written)
      return std::unexpected(written.error());
    return tree;
  }

  void KeepListsOf(const std::vector<Seed>& seeds) const {
    std::error_code error;
    for (fs::directory_iterator it(folder_, error), end; !error && it != end; it.increment(error)) {
      const auto bundle = Digest::FromHex(it->path().filename().string());
      if (bundle && std::ranges::find(seeds, *bundle, &Seed::bundle) == seeds.end())
        fs::remove(it->path(), error);
    }
  }

 private:
  fs::path volume_;
  fs::path folder_;
};

json::object ReportOf(const Digest& bundle, const std::map<std::string, KeptReason>& kept,
                      std::size_t removed) {
  // A few of each reason, so that a large database hides no other file.
  json::array rows;
  std::map<KeptReason, std::size_t> listed;
  for (const auto& [path, reason] : kept) {
    if (++listed[reason] <= kKeptListedMax)
      rows.push_back(json::object{{"path", JsonText(path)}, {"why", ToString(reason)}});
  }
  const std::size_t unlisted = kept.size() - rows.size();
  return {{"seed", JsonText(bundle.Hex())},
          {"kept", std::move(rows)},
          {"unlisted", unlisted},
          {"removed", removed}};
}

// One merge of a seed into a volume.
class SeedUpdate {
 public:
  SeedUpdate(const Mount& mount, const VolumePlace& place)
      : place_(place),
        seed_(SeedOf(mount)),
        records_(place.data_dir, mount.source),
        files_(records_.volume()),
        draft_(records_.volume().parent_path() / (kSeedDraft + mount.source)) {}

  Result<void> Run() {
    const auto lock = records_.Lock();
    if (!lock) return std::unexpected(lock.error());
    const std::vector<Seed> recorded = records_.Recorded();
    Result<void> done = recorded == std::vector{seed_} ? RefreshReport() : Merge(recorded);
    std::error_code ignored;
    fs::remove_all(draft_, ignored);
    return done;
  }

 private:
  Result<void> Unpack(const Digest& bundle) {
    if (unpacked_ == bundle) return {};
    unpacked_ = {};
    std::error_code error;
    fs::remove_all(draft_, error);
    if (!fs::create_directory(draft_, error)) return SystemError(draft_);
    Result<void> done = place_.unpack(bundle, draft_);
    if (done) unpacked_ = bundle;
    return done;
  }

  Result<SeedTree> TreeOf(const Seed& seed) {
    std::optional<SeedTree> tree = seed.bundle ? records_.Listed(seed.bundle) : SeedTree{};
    if (!tree) {
      if (const auto unpacked = Unpack(seed.bundle); !unpacked) return std::unexpected(unpacked.error());
      auto listed = records_.List(seed.bundle, draft_);
      if (!listed) return listed;
      tree = *std::move(listed);
    }
    (*tree)[""] = {SeedKind::kFolder, "", seed.top};
    for (auto& [path, entry] : *tree) {
      if (place_.owner) entry.rights = {place_.owner->uid, place_.owner->gid, entry.rights.mode};
    }
    return *std::move(tree);
  }

  Result<void> Merge(const std::vector<Seed>& recorded) {
    // A seed that the cluster no longer has counts as empty: nothing is replaced, and each difference is reported.
    std::vector<SeedTree> earlier;
    for (const Seed& seed : recorded) earlier.push_back(TreeOf(seed).value_or(SeedTree{}));
    if (earlier.empty()) earlier.emplace_back();
    const auto next = TreeOf(seed_);
    if (!next) return std::unexpected(next.error());
    SeedTree volume;
    for (const std::string& path : PathsToCompare(earlier, *next)) {
      const auto entry = files_.Read(path, [&](std::uint64_t bytes) {
        const auto fits = [&](const SeedTree& tree) {
          return tree.contains(path) && tree.at(path).bytes == bytes;
        };
        return fits(*next) || std::ranges::any_of(earlier, fits);
      });
      if (!entry) return std::unexpected(entry.error());
      if (*entry) volume.emplace(path, **entry);
    }
    SeedMerge merge = MergeSeed(earlier, *next, volume);
    const auto removed = Execute(recorded, volume, merge);
    if (!removed) return std::unexpected(removed.error());
    // The report comes first: a merge that is repeated finds the same conflicts, and one that is recorded is not repeated.
    Result<void> done =
        StoreSeedRecord(records_.report(), json::serialize(ReportOf(seed_.bundle, merge.kept, *removed)));
    const std::vector<Seed> now = merge.replaces_earlier ? std::vector{seed_} : recorded;
    if (done) done = records_.Record(now);
    if (done) records_.KeepListsOf(now);
    return done;
  }

  // Returns the number of removed files.
  Result<std::size_t> Execute(std::vector<Seed> recorded, const SeedTree& volume, SeedMerge& merge) {
    std::size_t removed = 0;
    if (merge.steps.empty()) return removed;
    if (recorded.empty()) recorded.emplace_back();
    if (std::ranges::find(recorded, seed_) == recorded.end()) recorded.push_back(seed_);
    Result<void> ready = Unpack(seed_.bundle);
    if (ready) ready = records_.Record(recorded);
    if (!ready) return std::unexpected(ready.error());
    for (const SeedStep& step : merge.steps) {
      const SeedEntry* seen = EntryAt(volume, step.path);
      const auto applied = files_.Apply(step, seen, draft_);
      if (!applied) return std::unexpected(applied.error());
      const bool removes = step.action == SeedAction::kRemove;
      if (removes && seen->kind == SeedKind::kFolder)
        continue;  // it stays for what the service wrote into it
      if (!*applied) merge.kept.emplace(step.path, KeptReason::kBothChanged);
      if (*applied && removes) ++removed;
    }
    if (const auto synced = files_.Sync(); !synced) return std::unexpected(synced.error());
    return removed;
  }

  // The volume has the seed. It may have come from another box, or a person may have settled a conflict.
  // A full disk must not keep the service from starting, and neither the list nor the report is needed for that.
  Result<void> RefreshReport() {
    json::error_code code;
    const std::string before = ReadFile(records_.report()).value_or("");
    json::value report = ParseWithNames(before, code);
    if (code || report.at("seed").as_string() != seed_.bundle.Hex()) report = ReportOf(seed_.bundle, {}, 0);
    const auto tree = TreeOf(seed_);
    if (!tree) return {};
    json::array still;
    for (const json::value& row : report.at("kept").as_array()) {
      const std::string path = Text(row.at("path").as_string());
      const SeedEntry* wanted = EntryAt(*tree, path);
      const auto there =
          files_.Read(path, [&](std::uint64_t bytes) { return wanted != nullptr && wanted->bytes == bytes; });
      if (!there || !HasSameContent(wanted, *there ? &**there : nullptr)) still.push_back(row);
    }
    report.at("kept") = std::move(still);
    if (const std::string text = json::serialize(report); text != before)
      (void)StoreSeedRecord(records_.report(), text);
    return {};
  }

  const VolumePlace& place_;
  const Seed seed_;
  const SeedRecords records_;
  const SeedFiles files_;
  const fs::path draft_;
  Digest unpacked_;  // what is in the draft
};

}  // namespace

Result<void> UnpackSeed(const Mount& mount, const VolumePlace& place, const fs::path& draft) {
  if (auto unpacked = place.unpack(mount.content, draft); !unpacked) return unpacked;
  if (const auto listed = SeedRecords(place.data_dir, mount.source).List(mount.content, draft); !listed)
    return std::unexpected(listed.error());
  const auto set = SeedFiles(draft).Apply({SeedAction::kSetRights, "", SeedOf(mount).top}, nullptr, draft);
  if (!set) return std::unexpected(set.error());
  return {};
}

Result<void> RecordSeed(const Mount& mount, const VolumePlace& place) {
  const SeedRecords records(place.data_dir, mount.source);
  const std::vector seeds{SeedOf(mount)};
  records.KeepListsOf(seeds);
  if (auto recorded = records.Record(seeds); !recorded) return recorded;
  return StoreSeedRecord(records.report(), json::serialize(ReportOf(mount.content, {}, 0)));
}

bool HasSeedRecord(const fs::path& data_dir, const std::string& volume) {
  return !SeedRecords(data_dir, volume).Recorded().empty();
}

Result<void> UpdateFromSeed(const Mount& mount, const VolumePlace& place) {
  return SeedUpdate(mount, place).Run();
}

Digest SeedEqualTo(const fs::path& data_dir, const CompareFolder& folder,
                   const std::vector<std::string>& paths) {
  const SeedRecords records(data_dir, folder.volume);
  const auto lock = records.Lock();
  const std::vector<Seed> recorded = records.Recorded();
  std::optional<SeedTree> seed =
      lock && recorded.size() == 1 ? records.Listed(recorded.front().bundle) : std::nullopt;
  if (!seed) return {};
  (*seed)[""] = {SeedKind::kFolder, "", recorded.front().top};
  const SeedFiles files(records.volume());
  std::size_t matched = 0;
  for (const std::string& path : paths) {
    const SeedEntry* seeded = EntryAt(*seed, path);
    const auto found = files.Read(
        path, [seeded](std::uint64_t bytes) { return seeded != nullptr && seeded->bytes == bytes; });
    if (!found || !*found || !IsAsSeeded(folder, path, seeded, **found)) return {};
    if (seeded != nullptr) ++matched;
  }
  return matched == seed->size() ? recorded.front().bundle : Digest{};
}

void AdoptSeededVolumes(const fs::path& data_dir, const std::vector<Document>& documents) {
  std::map<std::string, std::vector<Seed>> seeds;
  for (const Document& document : documents) {
    const auto* stack = std::get_if<StackSpec>(&document.body);
    if (stack == nullptr) continue;
    for (const ServiceSpec& service : stack->services) {
      for (const Mount& mount : service.mounts) {
        if (mount.kind != MountKind::kVolume || !mount.content || !IsVolumeName(mount.source)) continue;
        std::vector<Seed>& known = seeds[mount.source];
        if (std::ranges::find(known, SeedOf(mount)) == known.end()) known.push_back(SeedOf(mount));
      }
    }
  }
  for (const auto& [volume, known] : seeds) {
    if (IsInMirror(data_dir, volume)) continue;
    const SeedRecords records(data_dir, volume);
    std::error_code ignored;
    // Without the record the next merge replaces nothing, and reports each difference.
    if (fs::is_directory(records.volume(), ignored) && records.Recorded().empty())
      (void)records.Record(known);
  }
}

std::string SeedReportOf(const fs::path& data_dir, const std::string& volume) {
  const std::string report =
      IsVolumeName(volume) ? ReadFile(SeedRecords(data_dir, volume).report()).value_or("") : "";
  return CleanText(report, report.size());
}

}  // namespace hs
