#include "app/cli/folder_removals.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <fstream>
#include <optional>
#include <set>
#include <sstream>

#include "app/cli/scratch_dir.h"
#include "app/cli/volume_talk.h"
#include "app/cli/words.h"
#include "core/volumes/seed_removals.h"
#include "runtime/bundle/helper.h"
#include "runtime/container/seed_files.h"
#include "runtime/os/fd.h"
#include "runtime/os/run.h"

namespace hs {
namespace {

constexpr std::size_t kRemovedFilesShown = 3;

// Nothing: the cluster no longer has the bundle, or it cannot be unpacked here.
std::optional<SeedTree> FilesOfSeed(CliContext& context, const Digest& seed, std::filesystem::path bundle) {
  const ScratchDir scratch("/var/tmp");
  if (bundle.empty()) {
    bundle = scratch.path() / "bundle";
    std::ofstream file(bundle, std::ios::binary);
    try {
      context.Stream("/v1/bundles/" + seed.Hex(), [&](std::string_view bytes) {
        return file.write(bytes.data(), static_cast<std::streamsize>(bytes.size())).good();
      });
    } catch (const CliError&) {
      return std::nullopt;
    }
    if (!file.flush()) return std::nullopt;
  }
  const std::filesystem::path files = scratch.path() / "files";
  std::filesystem::create_directory(files);
  const Fd packed(open(bundle.c_str(), O_RDONLY | O_CLOEXEC));
  if (!packed || !RunBundleHelper(DefaultBundleHelper(), {"unpack", files.string()}, packed.get()))
    return std::nullopt;
  auto tree = SeedFiles(files).ReadAll();
  return tree ? std::optional(*std::move(tree)) : std::nullopt;
}

// Nothing: git failed. Exit code 1 means that no path matched.
std::optional<std::set<std::string>> PathsFromGit(const std::filesystem::path& folder,
                                                  std::vector<std::string> words, std::string input = {}) {
  words.insert(words.begin(), {"git", "-C", folder.string()});
  const auto end = hs::Run(words, {.input = std::move(input), .timeout = std::chrono::seconds(20)});
  if (!end || end->exit_code > 1 || end->truncated) return std::nullopt;
  std::set<std::string> paths;
  std::istringstream out(end->out);
  for (std::string path; std::getline(out, path, '\0');) paths.insert(path);
  return paths;
}

// A file that was committed and is not ignored is missing by intent, and git can bring it back.
void LeaveOutCommitted(const std::filesystem::path& folder, std::vector<std::string>& files) {
  if (folder.empty() || files.empty()) return;
  std::string list;
  for (const std::string& file : files) list.append(file).push_back('\0');
  const auto committed = PathsFromGit(
      folder, {"log", "-z", "--format=", "--name-only", "--no-renames", "--relative", "--", "."});
  const auto ignored = PathsFromGit(folder, {"check-ignore", "-z", "--no-index", "--stdin"}, list);
  if (!committed || !ignored) return;
  std::erase_if(
      files, [&](const std::string& file) { return committed->contains(file) && !ignored->contains(file); });
}

// `report`: of the last merge into the volume; null: there is none.
std::optional<FolderRemoval> RemovalBy(CliContext& context, const NextSeed& next, const json::value* report) {
  const Digest merged =
      report == nullptr ? Digest{} : Digest::FromHex(Word(*report, "seed")).value_or(Digest{});
  std::set<Digest> seeds{merged, next.present};
  std::erase_if(seeds, [&](const Digest& seed) { return !seed || seed == next.seed; });
  if (seeds.empty()) return std::nullopt;
  FolderRemoval removal{next.volume, {}, 0};
  const std::optional<SeedTree> coming = FilesOfSeed(context, next.seed, next.bundle);
  if (!coming) return removal;
  if (IsEmptySeed(*coming)) return std::nullopt;
  std::vector<SeedTree> earlier;
  bool was_empty = false;
  for (const Digest& seed : seeds) {
    std::optional<SeedTree> files = FilesOfSeed(context, seed, {});
    if (!files) return removal;
    was_empty = was_empty || (seed == merged && IsEmptySeed(*files));
    earlier.push_back(*std::move(files));
  }
  // After an empty seed the box goes on from the one before, whose files the report lists.
  std::set<std::string> kept;
  SeedTree before;
  if (report != nullptr) {
    for (const json::value& row : report->at("kept").as_array()) {
      if (was_empty) before[Word(row, "path")] = {.content = "?", .rights = {}, .format = SeedFormat::kText};
      if (!was_empty) kept.insert(Word(row, "path"));
    }
  }
  if (was_empty) earlier.push_back(std::move(before));
  removal.files = FilesLostBy(earlier, *coming, kept);
  LeaveOutCommitted(next.folder, removal.files);
  removal.count = removal.files.size() + (was_empty ? report->at("unlisted").to_number<std::uint64_t>() : 0);
  removal.files.resize(std::min(removal.files.size(), kRemovedFilesShown));
  return removal.count == 0 ? std::nullopt : std::optional(removal);
}

}  // namespace

std::string ToString(const FolderRemoval& removal) {
  if (removal.count == 0)
    return fmt::format(
        "files may be removed from the volume {}: those of its earlier deploy cannot be listed",
        removal.volume);
  return fmt::format("{} file{} of an earlier deploy would be removed from the volume {}: {}{}",
                     removal.count, removal.count == 1 ? "" : "s", removal.volume,
                     fmt::join(removal.files, ", "), removal.count > removal.files.size() ? " and more" : "");
}

std::vector<FolderRemoval> FolderRemovals(CliContext& context, const std::vector<NextSeed>& seeds) {
  std::vector<FolderRemoval> removals;
  if (seeds.empty()) return removals;
  const json::value rows = ParseBody(context.Get("/v1/volumes"));
  for (const NextSeed& next : seeds) {
    const json::value* report = nullptr;
    bool stored = false;
    for (const json::value& row : rows.as_array()) {
      if (Word(row, "volume") != next.volume) continue;
      stored = true;
      report = row.as_object().if_contains("folder");
    }
    if (!next.seed || (!stored && !next.present)) continue;
    if (auto removal = RemovalBy(context, next, report)) removals.push_back(*std::move(removal));
  }
  return removals;
}

std::vector<FolderRemoval> RemovalsOfRollback(CliContext& context, const std::string& stack,
                                              std::uint64_t revision) {
  HttpCall call;
  call.target = "/v1/stacks/" + PercentEncode(stack) + "/revisions";
  const HttpReply reply = context.Raw(call);
  if (reply.status == 404) return {};  // the rollback says so
  if (reply.status != 200) throw CliError(ErrorText(reply));
  const json::value rows = ParseBody(reply.body);
  std::vector<NextSeed> seeds;
  for (const json::value& row : rows.as_array()) {
    const auto* folders = row.as_object().if_contains("folders");
    if (folders == nullptr) continue;  // an earlier version answers
    if (revision == 0 ? !row.at("rollback").as_bool() : Word(row, "revision") != std::to_string(revision))
      continue;
    const json::object& present = rows.at(0).at("folders").as_object();
    const auto digest = [](const json::value* hex) {
      return hex == nullptr ? Digest{} : Digest::FromHex(TextOf(*hex)).value_or(Digest{});
    };
    for (const auto& folder : folders->as_object()) {
      seeds.push_back({std::string(folder.key().data(), folder.key().size()),
                       digest(&folder.value()),
                       digest(present.if_contains(folder.key())),
                       {},
                       {}});
    }
  }
  return FolderRemovals(context, seeds);
}

void ConfirmRemovals(const std::vector<FolderRemoval>& removals, bool yes) {
  for (const FolderRemoval& removal : removals) PrintError(fmt::format("homeostat: {}\n", ToString(removal)));
  if (!removals.empty() && !yes) AskToGoOn("These files are deleted, unless the service has changed them");
}

}  // namespace hs
