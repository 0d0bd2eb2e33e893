#include "runtime/bundle/archive/tar_reader.h"

#include <fmt/format.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "wire/names.h"

namespace hs::bundle {
namespace {

constexpr std::uint64_t kPreambleBytesMax = 64 << 20;  // of one entry; also of its map of holes
constexpr std::uint64_t kOwnerMax = 0xfffffffe;        // chown(2) takes the next for "as it is"
constexpr const char* kCutShort = "it is cut short";

std::optional<mode_t> TypeOfFlag(char flag) {
  switch (flag) {
    case '\0':
    case '0':
    case '7':
    case 'S':
      return S_IFREG;
    case '1':
      return kHardLinkType;
    case '2':
      return S_IFLNK;
    case '3':
      return S_IFCHR;
    case '4':
      return S_IFBLK;
    case '5':
    case 'D':
      return S_IFDIR;
    case '6':
      return S_IFIFO;
    default:
      return std::nullopt;
  }
}

std::string NameInHeader(const TarBlock& header) {
  const std::string prefix = header.Text(TarBlock::kMagic) == "ustar" ? header.Text(TarBlock::kPrefix) : "";
  return (prefix.empty() ? "" : prefix + "/") + header.Text(TarBlock::kName);
}

// A record overrides the field of the header.
std::optional<std::uint64_t> CountOf(const TarBlock& header, TarField field,
                                     const std::string* record = nullptr) {
  if (record != nullptr) return ParseDecimal(*record);
  const auto number = header.Number(field);
  if (!number || *number < 0) return std::nullopt;
  return static_cast<std::uint64_t>(*number);
}

// `map`: OFFSET,BYTES,OFFSET,BYTES. Nothing: they overlap, lie beyond `size`, or are not `stored` bytes together.
std::optional<std::vector<Extent>> ParseExtents(std::string_view map, std::uint64_t size,
                                                std::uint64_t stored) {
  std::vector<Extent> extents;
  std::uint64_t sum = 0;
  for (std::uint64_t end = 0; !map.empty();) {
    const auto offset = ParseDecimal(TakeUpTo(map, ','));
    const auto bytes = ParseDecimal(TakeUpTo(map, ','));
    if (!offset || !bytes) return std::nullopt;
    if (*bytes == 0) continue;
    if (*offset < end || *offset + *bytes > size) return std::nullopt;
    extents.push_back({*offset, *bytes});
    end = *offset + *bytes;
    sum += *bytes;
  }
  if (sum != stored) return std::nullopt;
  return extents;
}

}  // namespace

Result<const FileEntry*> TarReader::Next() {
  if (const auto skipped = SkipRest(); !skipped) return std::unexpected(skipped.error());
  for (Preambles preambles;;) {
    TarBlock header;
    const auto found = ReadHeader(header, !preambles.any);
    if (!found) return std::unexpected(found.error());
    if (!*found) return nullptr;
    const bool is_preamble = std::string_view("xXgLKV").contains(header.type());
    const auto taken = is_preamble ? ReadPreamble(header, preambles) : Describe(header, preambles);
    if (!taken) return std::unexpected(taken.error());
    if (is_preamble) continue;
    sealed_ = preambles.sealed;
    content_read_ = false;
    digest_.Add(entry_);
    return &entry_;
  }
}

Result<void> TarReader::ReadContent(const TakePiece& take) {
  if (std::exchange(content_read_, true)) return {};
  return ForEachPiece(entry_, [&](std::uint64_t offset, std::size_t size) {
    piece_.resize(size);
    if (auto filled = Fill(piece_.data(), size); !filled) return filled;
    unread_ -= size;
    digest_.Add(piece_);
    return take(offset, piece_);
  });
}

Result<void> TarReader::Fill(char* bytes, std::size_t size) {
  const auto got = in_.Read(bytes, size);
  if (!got) return Damaged(got.error().message);
  return *got == size ? Result<void>() : Damaged(kCutShort);
}

Result<void> TarReader::SkipRest() {
  if (auto content = ReadContent([](std::uint64_t, std::string_view) { return Result<void>(); }); !content)
    return content;
  TarBlock ignored;
  while (unread_ > 0) {
    const std::size_t size = std::min<std::uint64_t>(unread_, kTarBlockBytes);
    if (auto filled = Fill(ignored.data(), size); !filled) return filled;
    unread_ -= size;
  }
  // If the input ends here, the next header says whether it may.
  const auto padded = in_.Read(ignored.data(), std::exchange(padding_, 0));
  return padded ? Result<void>() : Damaged(padded.error().message);
}

// False: the end.
Result<bool> TarReader::ReadHeader(TarBlock& header, bool may_end) {
  const auto got = in_.Read(header.data(), kTarBlockBytes);
  if (!got) return Damaged(got.error().message);
  if (header.IsEmpty() && may_end && end_ == TarEnd::kAfterAnyEntry) return false;
  if (header.IsEmpty() && may_end && *got == kTarBlockBytes) {
    if (const auto ended = CheckEnd(); !ended) return std::unexpected(ended.error());
    return false;
  }
  if (*got == kTarBlockBytes && header.HasRightChecksum()) {
    begun_ = true;
    return true;
  }
  if (!begun_ && end_ == TarEnd::kProven)
    return BadInput("this is not a tar archive: it does not begin with a tar header");
  return Damaged(*got < kTarBlockBytes ? kCutShort : "a header has a wrong checksum");
}

Result<void> TarReader::ReadPreamble(const TarBlock& header, Preambles& preambles) {
  const auto size = CountOf(header, TarBlock::kSize);
  if (!size || *size > kPreambleBytesMax - preambles.bytes) return Damaged("an extended header is too large");
  preambles.bytes += *size;
  std::string text(*size + TarPadding(*size), '\0');
  if (auto filled = Fill(text.data(), text.size()); !filled) return filled;
  text.resize(*size);
  if (header.type() == 'g' || header.type() == 'V') return {};  // a comment or a label of the whole archive
  preambles.any = true;
  if (header.type() == 'L' || header.type() == 'K') {
    (header.type() == 'L' ? preambles.name : preambles.target) = text.substr(0, text.find('\0'));
    return {};
  }
  const std::string name = NameInHeader(header);
  preambles.sealed = name == kSealedEntry;
  // A user's folder may have that name too, but GNU tar ends no number with a blank.
  const bool by_libarchive =
      ("/" + name).contains("/PaxHeader/") && header.Text(TarBlock::kMode).ends_with(' ');
  return preambles.records.Add(text, by_libarchive) ? Result<void>()
                                                    : Damaged("an extended header is not valid");
}

Result<void> TarReader::Describe(const TarBlock& header, const Preambles& preambles) {
  const PaxRecords& records = preambles.records;
  const auto text = [&](std::string_view key, const std::string& otherwise) {
    const std::string* record = records.Find(key);
    return record != nullptr ? *record : otherwise;
  };
  entry_ = {};
  entry_.name = records.Name() != nullptr ? *records.Name() : preambles.name.value_or(NameInHeader(header));
  user_name_ = text("uname", header.Text(TarBlock::kUser));
  const auto type = TypeOfFlag(header.type());
  if (!type) return Refuse(entry_.name, "is of an unknown kind");
  entry_.type = *type == S_IFREG && entry_.name.ends_with('/') ? S_IFDIR : *type;
  while (entry_.name.size() > 1 && entry_.name.ends_with('/')) entry_.name.pop_back();
  if (*type == S_IFLNK || *type == kHardLinkType)
    entry_.target = text("linkpath", preambles.target.value_or(header.Text(TarBlock::kLink)));
  if (entry_.name.contains('\0') || entry_.target.contains('\0'))
    return Refuse(entry_.name, "has a zero byte in a name");

  const auto mode = CountOf(header, TarBlock::kMode);
  const auto uid = CountOf(header, TarBlock::kUid, records.Find("uid"));
  const auto gid = CountOf(header, TarBlock::kGid, records.Find("gid"));
  const auto stored = CountOf(header, TarBlock::kSize, records.Find("size"));
  const auto mtime = header.Number(TarBlock::kMtime);
  if (!mode || !stored || !mtime) return Damaged("a header has a number that is not valid");
  if (!uid || !gid || std::max(*uid, *gid) > kOwnerMax)
    return Refuse(entry_.name, fmt::format("has an owner or group above {}", kOwnerMax));
  entry_.mode = static_cast<mode_t>(*mode & 07777);
  entry_.owner = TreeOwner{static_cast<std::uint32_t>(*uid), static_cast<std::uint32_t>(*gid)};
  entry_.mtime = timespec{*mtime, 0};
  if (*type == S_IFCHR || *type == S_IFBLK)
    entry_.device = makedev(
        static_cast<unsigned>(CountOf(header, TarBlock::kMajor, records.Find("SCHILY.devmajor")).value_or(0)),
        static_cast<unsigned>(
            CountOf(header, TarBlock::kMinor, records.Find("SCHILY.devminor")).value_or(0)));
  if (const auto applied = records.ApplyTo(entry_); !applied)
    return Refuse(entry_.name, applied.error().message);

  // Other kinds have no data, whatever size they state.
  unread_ = *type == S_IFREG || header.type() == 'D' ? *stored : 0;
  padding_ = TarPadding(unread_);
  return entry_.type == S_IFREG ? FindExtents(header, records) : Result<void>();
}

Result<void> TarReader::FindExtents(const TarBlock& header, const PaxRecords& records) {
  constexpr TarField kOldRealSize{483, 12};
  std::optional<std::uint64_t> size = unread_;
  Result<std::string> map = fmt::format("0,{}", unread_);
  if (header.type() == 'S') {
    size = CountOf(header, kOldRealSize);
    map = ReadOldSparseMap(header);
  } else if (const std::string* version = records.Find("GNU.sparse.major");
             version != nullptr && *version != "0") {
    const std::string* real_size = records.Find("GNU.sparse.realsize");
    size = *version == "1" && real_size != nullptr ? ParseDecimal(*real_size) : std::nullopt;
    map = ReadSparseMap();
  } else if (const std::string* whole_size = records.Find("GNU.sparse.size")) {  // formats 0.0 and 0.1
    size = ParseDecimal(*whole_size);
    map->clear();
    for (const auto& [key, value] : records.all()) {
      if (key == "GNU.sparse.map" || key == "GNU.sparse.offset" || key == "GNU.sparse.numbytes")
        *map += value + ',';
    }
  }
  if (!map) return std::unexpected(map.error());
  auto extents = size ? ParseExtents(*map, *size, unread_) : std::nullopt;
  if (!extents)
    return Refuse(entry_.name, "is damaged: its sparse file header is not valid. Create the archive again");
  entry_.size = *size;
  entry_.extents = *std::move(extents);
  return {};
}

// Pairs of numbers in the header, and in further blocks while the byte after the pairs is set.
Result<std::string> TarReader::ReadOldSparseMap(const TarBlock& header) {
  constexpr std::size_t kNumberBytes = 12;
  std::string map;
  TarBlock block = header;
  for (TarField pairs{386, 8 * kNumberBytes}; map.size() < kPreambleBytesMax;
       pairs = {0, 42 * kNumberBytes}) {
    for (std::size_t at = pairs.at; at < pairs.at + pairs.size; at += kNumberBytes)
      map += fmt::format("{},", block.Number({at, kNumberBytes}).value_or(-1));
    if (block.bytes()[pairs.at + pairs.size] == '\0') return map;
    if (const auto filled = Fill(block.data(), kTarBlockBytes); !filled)
      return std::unexpected(filled.error());
  }
  return Refuse(entry_.name,
                "is a sparse file that has too many holes (empty ranges). Create the archive without tar's "
                "--sparse option");
}

// Lines before the content, in whole blocks: the number of pairs, then the pairs.
Result<std::string> TarReader::ReadSparseMap() {
  std::string map;
  std::optional<std::uint64_t> numbers_left;
  for (TarBlock block; unread_ >= kTarBlockBytes && map.size() < kPreambleBytesMax;) {
    if (const auto filled = Fill(block.data(), kTarBlockBytes); !filled)
      return std::unexpected(filled.error());
    unread_ -= kTarBlockBytes;
    for (const char byte : block.bytes()) {
      map += byte == '\n' ? ',' : byte;
      if (byte != '\n') continue;
      if (numbers_left) {
        --*numbers_left;
      } else {
        map.pop_back();
        numbers_left = 2 * ParseDecimal(std::exchange(map, {})).value_or(INT64_MAX);
      }
      if (*numbers_left == 0) return map;
    }
  }
  return Refuse(entry_.name, "is damaged: its sparse file header is not valid. Create the archive again");
}

// One empty block has been read.
Result<void> TarReader::CheckEnd() {
  TarBlock block;
  if (auto filled = Fill(block.data(), kTarBlockBytes); !filled) return filled;
  if (!block.IsEmpty()) return Damaged("it has an empty block between its entries");
  for (bool first = true;; first = false) {
    block = {};
    const auto got = in_.Read(block.data(), kTarBlockBytes);
    if (!got) return Damaged(got.error().message);
    if (first && (sealed_ || block.bytes().starts_with(kSealStart))) {
      if (*got < kTarBlockBytes || !block.bytes().starts_with(kSealStart))
        return Damaged(
            "it is cut short, or entries were deleted from it: the checksum after its end is missing");
      if (block.bytes() != SealBlock(digest_.value()).bytes())
        return Damaged("its files differ from those that were packed");
    } else if (!block.IsEmpty()) {
      return Damaged(
          "more data follows its end marker. If it is several concatenated archives, unpack it with tar -i, "
          "and pack the files as one archive");
    }
    if (*got < kTarBlockBytes) return {};
  }
}

std::unexpected<Error> TarReader::Damaged(const std::string& why) const {
  return BadInput(fmt::format("the {} is damaged: {}", noun_, why));
}

std::unexpected<Error> TarReader::Refuse(const std::string& name, const std::string& why) const {
  return BadInput(fmt::format("the {}'s entry \"{}\" {}", noun_, CleanText(name, 256), why));
}

}  // namespace hs::bundle
