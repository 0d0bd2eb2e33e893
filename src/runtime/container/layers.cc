#include "runtime/container/layers.h"

#include <errno.h>
#include <fmt/format.h>
#include <openssl/sha.h>
#include <string.h>
#include <sys/xattr.h>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <set>
#include <string>
#include <utility>

#include "runtime/bundle/wet_sign.h"
#include "runtime/container/stacked_tree.h"
#include "runtime/os/files.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kNameDigits = 28;
// Before a folder's name.
const std::string kDraft = ".new-";
const std::string kOld = ".old-";
const std::string kWet = ".wet-";
const std::string kNeeds = ".needs-";
const std::string kStack = ".stack-";
const std::string kNoLayers = "empty";  // overlayfs wants a lower folder

std::unexpected<Error> InLayer(const Digest& digest, const Error& error) {
  return Fail(error.reaction, fmt::format("layer {}: {}", digest.Short(), error.message));
}

bool IsOnDisk(const fs::path& path) {
  std::error_code unknown;
  return fs::exists(path, unknown);
}

std::string NameOfStack(std::span<const Digest> layers) {
  std::string all = "stack";
  for (const Digest& layer : layers) all += layer.Hex();
  Digest digest;
  SHA256(reinterpret_cast<const unsigned char*>(all.data()), all.size(), digest.bytes.data());
  return LayerStore::NameOf(digest);
}

std::vector<std::string> NamesInStack(const fs::path& file) {
  std::ifstream names(file);
  return {std::istream_iterator<std::string>(names), {}};
}

// overlayfs refuses a folder that is named twice. Its highest place hides all that its lower places add.
void StackFolder(std::vector<std::string>& folders, const std::string& name) {
  std::erase(folders, name);
  folders.push_back(name);
}

bool IsPlainFolder(const StackedFile& file) {
  if (file.info.st_mode != (S_IFDIR | 0755) || file.info.st_uid != 0 || file.info.st_gid != 0) return false;
  char keys[4096];
  const ssize_t size = listxattr(file.ProcPath().c_str(), keys, sizeof keys);
  for (ssize_t at = 0; at < size; at += static_cast<ssize_t>(strlen(keys + at)) + 1) {
    const std::string_view key(keys + at);
    if (key.starts_with("user.") && !key.starts_with("user.overlay.")) return false;
  }
  return size >= 0;
}

Result<bool> NeedsHold(const fs::path& needs, const std::vector<std::string>& below) {
  std::ifstream records(needs, std::ios::binary);
  if (!records) return SystemError(needs);
  std::vector<fs::path> from_top;
  for (auto at = below.rbegin(); at != below.rend(); ++at) from_top.push_back(needs.parent_path() / *at);
  std::string absent = "/";  // nothing below it needs a look
  for (std::string record; std::getline(records, record, '\0');) {
    const auto need = static_cast<LayerNeed>(record[0]);
    if (need != LayerNeed::kPlainFolder && need != LayerNeed::kFolder && need != LayerNeed::kNothing)
      return false;
    const std::string path = record.substr(1);
    std::optional<StackedFile> lower;
    if (!path.starts_with(absent)) {
      auto found = FindInLayers(from_top, path, StackedLinks::kNotFollowed);
      if (!found) return std::unexpected(found.error());
      lower = *std::move(found);
      if (!lower) absent = path + "/";
    }
    const bool holds = need == LayerNeed::kFolder
                           ? lower && S_ISDIR(lower->info.st_mode)
                           : !lower || (need == LayerNeed::kPlainFolder && IsPlainFolder(*lower));
    if (!holds) return false;
  }
  if (records.bad()) return SystemError(needs);
  return true;
}

}  // namespace

LayerStore::LayerStore(fs::path directory, Unpack unpack)
    : directory_(std::move(directory)), unpack_(std::move(unpack)) {
  std::error_code error;
  for (fs::directory_iterator it(directory_, error), end; !error && it != end; it.increment(error)) {
    const std::string name = it->path().filename();
    std::error_code ignored;
    if (name.starts_with(kDraft) || name.starts_with(kOld)) fs::remove_all(it->path(), ignored);
    if (!name.starts_with(kWet) || !WetSign(it->path()).IsOfAnotherBoot()) continue;
    fs::remove_all(directory_ / name.substr(kWet.size()), ignored);
    WetSign(it->path()).Remove();
  }
}

std::string LayerStore::NameOf(const Digest& digest) { return digest.Hex().substr(0, kNameDigits); }

Result<std::string> LayerStore::FolderOf(std::span<const Digest> layers,
                                         const std::vector<std::string>& below) const {
  const std::string alone = NameOf(layers.back());
  // Version 0.2 wrote no needs.
  if (!IsOnDisk(directory_ / (kNeeds + alone))) return alone;
  const auto hold = NeedsHold(directory_ / (kNeeds + alone), below);
  if (!hold) return std::unexpected(hold.error());
  return *hold ? alone : NameOfStack(layers);
}

Result<std::vector<std::string>> LayerStore::FoldersOf(const std::vector<Digest>& layers) const {
  if (layers.empty()) return std::vector{kNoLayers};
  std::vector<std::string> folders;
  for (std::size_t count = 1; count <= layers.size(); ++count) {
    const auto name = FolderOf(std::span(layers).first(count), folders);
    if (!name) return std::unexpected(name.error());
    // A replica that version 0.2 started runs on the layer alone.
    StackFolder(folders, IsOnDisk(directory_ / *name) ? *name : NameOf(layers[count - 1]));
  }
  std::ranges::reverse(folders);
  return folders;
}

bool LayerStore::HasAll(const std::vector<Digest>& layers) const {
  std::vector<std::string> folders;
  for (std::size_t count = 1; count <= layers.size(); ++count) {
    if (!IsOnDisk(directory_ / (kNeeds + NameOf(layers[count - 1])))) return false;
    const auto name = FolderOf(std::span(layers).first(count), folders);
    if (!name || !IsOnDisk(directory_ / *name)) return false;
    StackFolder(folders, *name);
  }
  return true;
}

Result<void> LayerStore::Ensure(const std::vector<Digest>& layers) {
  for (const std::lock_guard lock(released_mutex_); const Digest& layer : layers) released_.erase(layer);
  if (layers.empty()) {
    std::error_code error;
    fs::create_directories(directory_ / kNoLayers, error);
    if (error) return SystemError(directory_, error.value());
  }
  std::vector<std::string> folders;
  for (std::size_t count = 1; count <= layers.size(); ++count) {
    const auto stack = std::span(layers).first(count);
    if (auto alone = EnsureAlone(stack, folders); !alone) return InLayer(stack.back(), alone.error());
    const auto name = FolderOf(stack, folders);
    if (!name) return InLayer(stack.back(), name.error());
    if (*name != NameOf(stack.back())) {
      if (auto applied = EnsureOnTop(stack, folders); !applied) return InLayer(stack.back(), applied.error());
    }
    StackFolder(folders, *name);
    if (folders.size() > kLayersMax)
      return BadInput(fmt::format("it has {} layers, at most {} can be stacked", layers.size(), kLayersMax));
  }
  return {};
}

// Afterwards its needs are known, and where they hold its folder is there.
Result<void> LayerStore::EnsureAlone(std::span<const Digest> layers, const std::vector<std::string>& below) {
  const std::string name = NameOf(layers.back());
  const BusyNames::Hold own = unpacking_.Take(name);
  const fs::path needs = directory_ / (kNeeds + name);
  const bool is_unpacked = IsOnDisk(directory_ / name);
  if (IsOnDisk(needs)) {
    const auto hold = is_unpacked ? Result<bool>(false) : NeedsHold(needs, below);
    if (!hold) return std::unexpected(hold.error());
    if (!*hold) return {};
  }
  const LayerTask task{.kind = is_unpacked ? LayerTask::Kind::kNeedsOnly : LayerTask::Kind::kAlone,
                       .into = directory_ / (kDraft + name),
                       .needs = directory_ / (kDraft + name + kNeeds)};
  const auto unpack = [&]() -> Result<void> {
    if (auto made = MakeDraft(name); !made) return made;
    if (!std::ofstream(task.needs)) return SystemError(task.needs);
    if (auto unpacked = unpack_(layers.back(), task); !unpacked) return unpacked;
    if (rename(task.needs.c_str(), needs.c_str()) != 0) return SystemError(needs);
    const auto hold = NeedsHold(needs, below);
    if (!hold) return std::unexpected(hold.error());
    return *hold && !is_unpacked ? KeepDraft(name) : Result<void>();
  };
  Result<void> done = unpack();
  RemoveDraft(name);
  // What version 0.2 unpacked serves as it is while its archive cannot be read.
  if (is_unpacked) return {};
  return done;
}

Result<void> LayerStore::EnsureOnTop(std::span<const Digest> layers, const std::vector<std::string>& below) {
  const std::string name = NameOfStack(layers);
  const BusyNames::Hold own = unpacking_.Take(name);
  const fs::path stack = directory_ / (kStack + name);
  if (IsOnDisk(directory_ / name)) return {};
  // First, so that Remove of a lower layer finds it. The helper's sync covers it.
  std::ofstream names(stack);
  for (const Digest& layer : layers) names << NameOf(layer) << '\n';
  names.close();
  Result<void> done = names ? MakeDraft(name) : SystemError(stack);
  if (done)
    done = unpack_(layers.back(),
                   {.kind = LayerTask::Kind::kOnTop, .into = directory_ / (kDraft + name), .below = below});
  if (done) done = KeepDraft(name);
  RemoveDraft(name);
  std::error_code ignored;
  if (!done) fs::remove(stack, ignored);
  return done;
}

Result<void> LayerStore::MakeDraft(const std::string& name) const {
  RemoveDraft(name);
  const fs::path draft = directory_ / (kDraft + name);
  std::error_code error;
  fs::create_directories(draft, error);
  if (!error) fs::permissions(draft, static_cast<fs::perms>(0755), error);
  if (error) return SystemError(draft, error.value());
  return {};
}

Result<void> LayerStore::KeepDraft(const std::string& name) const {
  if (auto hung = WetSign(directory_ / (kWet + name)).Hang(true); !hung) return hung;
  std::error_code error;
  fs::rename(directory_ / (kDraft + name), directory_ / name, error);
  if (error) return SystemError(directory_ / name, error.value());
  return {};
}

void LayerStore::RemoveDraft(const std::string& name) const {
  std::error_code ignored;
  for (const char* suffix : {"", kLayerWorkSuffix, kNeeds.c_str()})
    fs::remove_all(directory_ / (kDraft + name + suffix), ignored);
}

void LayerStore::Settle() {
  std::error_code error;
  std::vector<fs::path> signs;
  for (fs::directory_iterator it(directory_, error), end; !error && it != end; it.increment(error)) {
    if (it->path().filename().string().starts_with(kWet)) signs.push_back(it->path());
  }
  for (const fs::path& sign : signs) WetSign(sign).Dry(directory_);
}

void LayerStore::KeepOnly(const std::function<std::vector<Digest>()>& wanted) {
  const auto all = unpacking_.TakeAll();
  std::set<std::string> names{kNoLayers};
  for (const Digest& digest : wanted()) names.insert(NameOf(digest));
  const auto is_wanted = [&](const std::string& name) { return names.contains(name); };
  std::error_code error;
  std::vector<fs::path> surplus;
  for (fs::directory_iterator it(directory_, error), end; !error && it != end; it.increment(error)) {
    std::string name = it->path().filename();
    for (const std::string& prefix : {kWet, kNeeds, kStack}) {
      if (name.starts_with(prefix)) name.erase(0, prefix.size());
    }
    if (is_wanted(name)) continue;
    const fs::path stack = directory_ / (kStack + name);
    if (!IsOnDisk(stack) || !std::ranges::all_of(NamesInStack(stack), is_wanted))
      surplus.push_back(it->path());
  }
  for (const fs::path& path : surplus) {
    // A folder that is half removed must not keep its name.
    const fs::path old = directory_ / (kOld + path.filename().string());
    fs::rename(path, old, error);
    fs::remove_all(error ? path : old, error);
  }
}

void LayerStore::Release(const Digest& digest) {
  const std::lock_guard lock(released_mutex_);
  released_.insert(digest);
}

void LayerStore::Remove(const Digest& digest) {
  Release(digest);
  RemoveReleased(digest);
}

void LayerStore::RemoveReleased(const Digest& digest) {
  const BusyNames::Hold own = unpacking_.Take(NameOf(digest));
  if (const std::lock_guard lock(released_mutex_); released_.erase(digest) == 0) return;
  RemoveFolder(NameOf(digest));
  std::error_code error;
  std::vector<std::string> above;
  for (fs::directory_iterator it(directory_, error), end; !error && it != end; it.increment(error)) {
    const std::string name = it->path().filename();
    if (name.starts_with(kStack) && std::ranges::count(NamesInStack(it->path()), NameOf(digest)) > 0)
      above.push_back(name.substr(kStack.size()));
  }
  for (const std::string& name : above) {
    const BusyNames::Hold stack = unpacking_.Take(name);
    RemoveFolder(name);
  }
}

void LayerStore::RemoveFolder(const std::string& name) {
  std::error_code error;
  const fs::path old = directory_ / (kOld + name);
  fs::rename(directory_ / name, old, error);
  if (!error) fs::remove_all(old, error);
  for (const std::string& prefix : {kWet, kNeeds, kStack}) fs::remove(directory_ / (prefix + name), error);
}

}  // namespace hs
