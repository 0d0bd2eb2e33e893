#include "core/backup/restore_proof.h"

#include <algorithm>

namespace hs {
namespace {

constexpr std::size_t kDumpHeadKept = 4096;
constexpr std::size_t kDumpLineKept = 512;
constexpr std::size_t kDumpTablesMax = 100'000;
constexpr std::uint64_t kGzipUnwrappedMax = 4'000'000;  // deflate packs at most 1032 to 1
constexpr std::uint64_t kGzipBytesMin = 18;

bool IsAboutSameSize(std::uint64_t saved, std::uint64_t found) {
  const std::uint64_t allowed = std::max(saved / 20, std::min<std::uint64_t>(saved / 4, 128));
  return std::max(saved, found) - std::min(saved, found) <= allowed;
}

bool IsAboutSameRows(std::uint64_t saved, std::uint64_t found) {
  if (found < saved) return saved - found <= saved / 20;
  return found - saved <= std::max<std::uint64_t>(saved / 2, 20);
}

// The first database of a Redis snapshot. All zero: it has none, or this is another format.
struct RdbKeys {
  std::uint64_t database = 0;
  std::uint64_t lasting = 0;
  std::uint64_t expiring = 0;
};

// Reads the start of an RDB file, as rdb.h of Redis defines it.
class RdbHead {
 public:
  explicit RdbHead(std::string_view head) : rest_(head) {}

  RdbKeys Keys() {
    constexpr std::uint64_t kAux = 0xfa, kResizeDb = 0xfb, kSelectDb = 0xfe;
    if (!rest_.starts_with("REDIS")) return {};
    Cut(9);
    std::uint64_t code = Number(1);
    for (; code == kAux; code = Number(1)) {
      SkipString();
      SkipString();
    }
    const std::uint64_t database = Length(Number(1));
    if (code != kSelectDb || Number(1) != kResizeDb) return {};
    const std::uint64_t all = Length(Number(1));
    const std::uint64_t expiring = Length(Number(1));
    if (rest_.empty() || expiring > all) return {};
    return {database, all - expiring, expiring};
  }

 private:
  std::string_view Cut(std::uint64_t count) {
    const std::string_view part = rest_.substr(0, count);
    rest_.remove_prefix(part.size());
    return part;
  }
  std::uint64_t Number(std::uint64_t width) {
    std::uint64_t number = 0;
    for (const char byte : Cut(width)) number = number << 8 | static_cast<unsigned char>(byte);
    return number;
  }
  std::uint64_t Length(std::uint64_t first) {
    if (first < 0x40) return first;
    if (first < 0x80) return (first & 0x3f) << 8 | Number(1);
    return Number(first == 0x80 ? 4 : 8);
  }
  void SkipString() {
    const std::uint64_t first = Number(1);
    if (first < 0xc3) {  // from 0xc0: an integer of 1, 2 or 4 bytes
      Cut(first < 0xc0 ? Length(first) : std::uint64_t{1} << (first & 3));
      return;
    }
    const std::uint64_t packed = Length(Number(1));
    Length(Number(1));  // the unpacked size
    Cut(packed);
  }

  std::string_view rest_;
};

}  // namespace

void DumpMeter::Take(std::string_view piece) {
  bytes_ += piece.size();
  head_ += piece.substr(0, kDumpHeadKept - head_.size());
  tail_ += piece.substr(piece.size() - std::min<std::size_t>(piece.size(), 4));
  tail_.erase(0, tail_.size() - std::min<std::size_t>(tail_.size(), 4));
  while (!piece.empty()) {
    const std::size_t end = piece.find('\n');
    line_ += piece.substr(0, std::min(end, kDumpLineKept - line_.size()));
    if (end == std::string_view::npos) return;
    EndLine();
    line_.clear();
    piece.remove_prefix(end + 1);
  }
}

void DumpMeter::EndLine() {
  constexpr std::string_view kCopy = "COPY ";
  constexpr std::string_view kComplete = "ump complete";
  if (table_.empty() && line_.starts_with("-- ")) {
    const std::size_t at = line_.find(kComplete);
    closing_ = at == std::string::npos ? "" : line_.substr(0, at + kComplete.size());
  } else if (table_.empty()) {
    // A long list of columns is cut off.
    const bool opens = line_.ends_with(" FROM stdin;") || line_.size() == kDumpLineKept;
    if (!line_.starts_with(kCopy) || !opens || rows_.size() >= kDumpTablesMax) return;
    const std::size_t end = std::min(line_.find(" ("), line_.rfind(" FROM stdin;"));
    if (end > kCopy.size()) table_ = line_.substr(kCopy.size(), end - kCopy.size());
  } else if (line_ == "\\.") {
    table_.clear();
  } else {
    ++rows_[table_];
  }
}

std::optional<std::uint64_t> DumpMeter::UnpackedBytes() const {
  if (!head_.starts_with("\x1f\x8b") || bytes_ < kGzipBytesMin || bytes_ > kGzipUnwrappedMax)
    return std::nullopt;
  std::uint64_t size = 0;
  for (auto byte = tail_.rbegin(); byte != tail_.rend(); ++byte)
    size = size << 8 | static_cast<unsigned char>(*byte);
  return size;
}

Result<void> ProveRestore(const DumpMeter& backup, const DumpMeter& again) {
  const auto differs = [&](const std::string& detail) {
    return BadInput("the restored data differs from the backup: the backup has " +
                    std::to_string(backup.bytes()) + " bytes, and `by` writes " +
                    std::to_string(again.bytes()) + " bytes after `back`" + detail);
  };
  const auto amounts = [](std::uint64_t saved, std::uint64_t found) {
    return std::to_string(found) + " instead of " + std::to_string(saved);
  };
  if (!again.closing().empty() && backup.closing() != again.closing() && backup.head().contains("\n-- "))
    return BadInput("the backup is cut off: it lacks the closing line that `by` writes");
  for (const auto& [table, saved] : backup.rows()) {
    const auto row = again.rows().find(table);
    const std::uint64_t found = row == again.rows().end() ? 0 : row->second;
    if (!IsAboutSameRows(saved, found))
      return differs("; " + table + " has " + amounts(saved, found) + " rows");
  }
  if (const RdbKeys keys = RdbHead(backup.head()).Keys();
      keys.expiring > 0 && again.head().starts_with("REDIS")) {
    const RdbKeys restored = RdbHead(again.head()).Keys();
    const std::uint64_t lasting = restored.database == keys.database ? restored.lasting : 0;
    if (!IsAboutSameRows(keys.lasting, lasting))
      return differs("; it has " + amounts(keys.lasting, lasting) + " keys without an expiry");
    if (again.bytes() <= backup.bytes()) return {};
  }
  if (!IsAboutSameSize(backup.bytes(), again.bytes())) return differs("");
  const auto saved = backup.UnpackedBytes(), found = again.UnpackedBytes();
  if (saved && found && !IsAboutSameSize(*saved, *found))
    return differs("; unpacked, that is " + amounts(*saved, *found) + " bytes");
  return {};
}

}  // namespace hs
