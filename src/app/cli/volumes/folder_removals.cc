#include "app/cli/volumes/folder_removals.h"

#include <fmt/format.h>

#include <chrono>
#include <fstream>
#include <optional>
#include <set>
#include <sstream>

#include "app/cli/scratch_dir.h"
#include "app/cli/words.h"
#include "base/encoding.h"
#include "core/model/format.h"
#include "runtime/container/preload_bundle.h"
#include "runtime/os/run.h"

namespace hs {
namespace {

// Nothing: the cluster no longer has the bundle, or it cannot be unpacked here.
std::optional<PreloadTree> FilesOfPreload(CliContext& context, const Digest& preload,
                                          std::filesystem::path bundle) {
  const ScratchDir scratch("/var/tmp");
  if (bundle.empty()) {
    bundle = scratch.path() / "bundle";
    std::ofstream file(bundle, std::ios::binary);
    try {
      context.Stream("/v1/bundles/" + preload.Hex(), [&](std::string_view bytes) {
        return file.write(bytes.data(), static_cast<std::streamsize>(bytes.size())).good();
      });
    } catch (const CliError&) {
      return std::nullopt;
    }
    if (!file.flush()) return std::nullopt;
  }
  return FilesOfPreloadBundle(bundle, scratch.path() / "files");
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

}  // namespace

std::vector<FolderRemoval> FolderRemovals(CliContext& context, const std::vector<NextPreload>& preloads) {
  std::vector<FolderRemoval> removals;
  if (preloads.empty()) return removals;
  const std::string volumes = context.Get("/v1/volumes");
  for (const NextPreload& next : preloads) {
    const PreloadSources sources{
        [&](const Digest& preload) {
          return FilesOfPreload(context, preload,
                                preload == next.preload ? next.bundle : std::filesystem::path());
        },
        [&](std::vector<std::string>& files) { LeaveOutCommitted(next.folder, files); }};
    if (auto removal = RemovalBy({next.volume, next.preload, next.present}, volumes, sources))
      removals.push_back(*std::move(removal));
  }
  return removals;
}

std::vector<FolderRemoval> RemovalsOfRollback(CliContext& context, const std::string& stack,
                                              std::uint64_t revision) {
  HttpCall call;
  call.target = "/v1/stacks/" + PercentEncoded(stack) + "/revisions";
  const HttpReply reply = context.Raw(call);
  if (reply.status == 404) return {};  // the rollback says so
  if (reply.status != 200) throw CliError(ErrorText(reply));
  const json::value rows = ParseBody(reply.body);
  std::vector<NextPreload> preloads;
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
      preloads.push_back({std::string(folder.key().data(), folder.key().size()),
                          digest(&folder.value()),
                          digest(present.if_contains(folder.key())),
                          {},
                          {}});
    }
  }
  return FolderRemovals(context, preloads);
}

std::string RemovalsCheckedQuery(const std::string& version) {
  return FormatOfVersion(version) > kFormatThird ? "&remove_files=1" : "";
}

}  // namespace hs
