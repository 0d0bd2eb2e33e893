#include "runtime/mirror/tree/draft_index.h"

#include <unistd.h>

#include <cstring>
#include <string_view>

#include "base/hash.h"
#include "runtime/os/files.h"

namespace hs::mirror {
namespace {

// Another layout needs another number.
constexpr std::uint64_t kIndexLayout = 1;

template <typename Value>
void AppendRaw(std::string& bytes, const Value& value) {
  bytes.append(reinterpret_cast<const char*>(&value), sizeof value);
}

template <typename Value>
Value TakeRaw(std::string_view& bytes) {
  Value value{};
  if (bytes.size() >= sizeof value) std::memcpy(&value, bytes.data(), sizeof value);
  bytes.remove_prefix(std::min(bytes.size(), sizeof value));
  return value;
}

// A loss of power can keep a write and lose its ctime, so no index of another boot fits.
std::uint64_t SealOfIndex(std::string_view body) {
  const std::string boot = ReadFile("/proc/sys/kernel/random/boot_id").value_or("");
  return CombineHash(CombineHash(kIndexLayout, Hash64(boot)), Hash64(body));
}

std::optional<DraftIndex> ParseDraftIndex(std::string_view bytes) {
  if (const auto seal = TakeRaw<std::uint64_t>(bytes); seal != SealOfIndex(bytes)) return std::nullopt;
  DraftIndex index;
  for (auto names = TakeRaw<std::size_t>(bytes); names > 0 && !bytes.empty(); --names) {
    const auto size = TakeRaw<std::size_t>(bytes);
    const std::string_view path = bytes.substr(0, size);
    bytes.remove_prefix(path.size());
    index.names.emplace_hint(index.names.end(), path, TakeRaw<Inode>(bytes));
  }
  while (!bytes.empty()) {
    CopiedFile& file = index.files[TakeRaw<Inode>(bytes)];
    file.changed_ns = TakeRaw<std::int64_t>(bytes);
    for (auto pieces = TakeRaw<std::size_t>(bytes); pieces > 0 && !bytes.empty(); --pieces)
      file.pieces.push_back(TakeRaw<PieceDigest>(bytes));
  }
  return index;
}

}  // namespace

Result<std::optional<DraftIndex>> TakeDraftIndex(const std::string& draft) {
  const std::string path = draft + "/index";
  const Result<std::string> bytes = ReadFile(path);
  if (::unlink(path.c_str()) != 0 && errno != ENOENT) return SystemError(path);
  if (auto synced = SyncFolder(draft); !synced) return std::unexpected(synced.error());
  return bytes ? ParseDraftIndex(*bytes) : std::nullopt;
}

Result<void> StoreDraftIndex(const std::string& draft, const DraftIndex& index) {
  std::string bytes(sizeof(std::uint64_t), '\0');
  AppendRaw(bytes, index.names.size());
  for (const auto& [path, inode] : index.names) {
    AppendRaw(bytes, path.size());
    bytes += path;
    AppendRaw(bytes, inode);
  }
  for (const auto& [inode, file] : index.files) {
    AppendRaw(bytes, inode);
    AppendRaw(bytes, file.changed_ns);
    AppendRaw(bytes, file.pieces.size());
    for (const PieceDigest& piece : file.pieces) AppendRaw(bytes, piece);
  }
  const std::uint64_t seal = SealOfIndex(std::string_view(bytes).substr(sizeof seal));
  std::memcpy(bytes.data(), &seal, sizeof seal);
  return ReplaceFile(draft + "/index", bytes, 0600, Synced::kYes);
}

}  // namespace hs::mirror
