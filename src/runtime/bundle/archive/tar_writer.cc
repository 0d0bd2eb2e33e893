#include "runtime/bundle/archive/tar_writer.h"

#include <fmt/format.h>
#include <sys/sysmacros.h>

#include <algorithm>

#include "runtime/bundle/archive/pax_records.h"
#include "runtime/bundle/archive/tar_format.h"

namespace hs::bundle {
namespace {

char TypeFlagOf(mode_t type) {
  switch (type) {
    case kHardLinkType:
      return '1';
    case S_IFLNK:
      return '2';
    case S_IFCHR:
      return '3';
    case S_IFBLK:
      return '4';
    case S_IFDIR:
      return '5';
    case S_IFIFO:
      return '6';
    default:
      return '0';
  }
}

std::string InWholeBlocks(std::string bytes) {
  bytes.append(TarPadding(bytes.size()), '\0');
  return bytes;
}

// An entry that says more about the next one.
std::string Preamble(char type, std::string_view name, const std::string& text) {
  TarBlock header = TarHeader(type, name, text.size());
  header.SetChecksum();
  return std::string(header.bytes()) + InWholeBlocks(text);
}

std::string LongName(char type, const std::string& name) {
  return name.size() <= TarBlock::kName.size ? "" : Preamble(type, "././@LongLink", name + '\0');
}

// GNU's format 1.0. A last extent without bytes makes tar extend the file to its size.
std::string SparseMap(const FileEntry& entry) {
  std::string map = fmt::format("{}\n", entry.extents.size() + 1);
  for (const Extent& extent : entry.extents) map += fmt::format("{}\n{}\n", extent.offset, extent.bytes);
  return InWholeBlocks(map + fmt::format("{}\n0\n", entry.size));
}

std::string HeadersOf(const FileEntry& entry, std::uint64_t content_bytes) {
  std::string records = PaxRecordsOf(entry);
  std::string name = entry.type == S_IFDIR ? entry.name + '/' : entry.name;
  std::string map;
  if (content_bytes != entry.size) {
    records += PaxRecord("GNU.sparse.major", "1") + PaxRecord("GNU.sparse.minor", "0") +
               PaxRecord("GNU.sparse.realsize", std::to_string(entry.size));
    map = SparseMap(entry);
  }
  // A reader that knows no holes should not put the map under the file's name. But only ASCII is safe in a record.
  if (!map.empty() && std::ranges::all_of(name, [](unsigned char byte) { return byte < 0x80; })) {
    records += PaxRecord("GNU.sparse.name", name);
    name = ("GNUSparseFile.0/" + name.substr(name.rfind('/') + 1)).substr(0, TarBlock::kName.size);
  }
  TarBlock header = TarHeader(TypeFlagOf(entry.type), name, map.size() + content_bytes);
  header.SetText(TarBlock::kLink, entry.target);
  header.SetNumber(TarBlock::kMode, entry.mode);
  header.SetNumber(TarBlock::kUid, entry.owner.value_or(TreeOwner{}).uid);
  header.SetNumber(TarBlock::kGid, entry.owner.value_or(TreeOwner{}).gid);
  header.SetNumber(TarBlock::kMtime,
                   static_cast<std::uint64_t>(std::max<time_t>(0, entry.mtime.value_or(timespec{}).tv_sec)));
  header.SetNumber(TarBlock::kMajor, major(entry.device));
  header.SetNumber(TarBlock::kMinor, minor(entry.device));
  header.SetChecksum();
  return Preamble('x', kSealedEntry, records) + LongName('K', entry.target) + LongName('L', name) +
         std::string(header.bytes()) + map;
}

}  // namespace

Result<void> TarWriter::Add(const FileEntry& entry, const Content& content) {
  std::uint64_t content_bytes = 0;
  for (const Extent& extent : entry.extents) content_bytes += extent.bytes;
  digest_.Add(entry);
  Result<void> done = out_.Write(HeadersOf(entry, content_bytes));
  if (done)
    done = content([this](std::uint64_t, std::string_view piece) {
      digest_.Add(piece);
      return out_.Write(piece);
    });
  return done ? out_.Write(std::string(TarPadding(content_bytes), '\0')) : done;
}

Result<void> TarWriter::Close() {
  const Result<void> ended =
      out_.Write(std::string(2 * kTarBlockBytes, '\0').append(SealBlock(digest_.value()).bytes()));
  return ended ? out_.Close() : ended;
}

}  // namespace hs::bundle
