#include "runtime/bundle/archive/pax_records.h"

#include <fmt/format.h>

#include <charconv>
#include <cstdlib>

#include "base/text.h"
#include "runtime/bundle/archive/acl_text.h"
#include "runtime/bundle/archive/tar_format.h"

namespace hs::bundle {
namespace {

constexpr std::string_view kPlainAttributeKey = "SCHILY.xattr.";
constexpr std::string_view kBase64AttributeKey = "LIBARCHIVE.xattr.";
constexpr std::pair<const char*, const char*> kAclKeys[] = {{"SCHILY.acl.access", kAccessAcl},
                                                            {"SCHILY.acl.default", kDefaultAcl}};
constexpr long kNanosecondsPerSecond = 1'000'000'000;

// GNU tar writes % and = as %25 and %3D. libarchive writes every unusual byte so.
std::string UnescapeKey(std::string_view key, bool every_byte) {
  std::string name;
  while (!key.empty()) {
    unsigned byte = 0;
    const bool escaped = key.size() >= 3 && key.front() == '%' &&
                         std::from_chars(key.data() + 1, key.data() + 3, byte, 16).ptr == key.data() + 3 &&
                         (every_byte || key.starts_with("%25") || key.starts_with("%3D"));
    name += escaped ? static_cast<char>(byte) : key.front();
    key.remove_prefix(escaped ? 3 : 1);
  }
  return name;
}

std::string DecodeBase64(std::string_view text) {
  constexpr std::string_view kDigits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  std::string bytes;
  std::size_t bits = 0;
  int count = 0;
  for (const char digit : text) {
    if (!kDigits.contains(digit)) continue;
    bits = (bits << 6 | kDigits.find(digit)) & 0xffff;
    count += 6;
    if (count < 8) continue;
    count -= 8;
    bytes += static_cast<char>(bits >> count & 0xff);
  }
  return bytes;
}

// "-1.25" is 1.25 s before 1970. libarchive means -1 s + 0.25 s by it.
std::optional<timespec> ParsePaxTime(const std::string& value, bool fraction_adds) {
  // Python writes a small number as 1e-06.
  const std::string plain =
      value.contains('e') ? fmt::format("{:.9f}", std::strtod(value.c_str(), nullptr)) : value;
  std::string_view text = plain;
  const bool negative = text.starts_with('-');
  text.remove_prefix(negative ? 1 : 0);
  const auto seconds = ParseDecimal(TakeUpTo(text, '.'));
  const auto fraction = ParseDecimal((std::string(text) + "000000000").substr(0, 9));
  if (!seconds || !fraction) return std::nullopt;
  const timespec time{static_cast<time_t>(*seconds) * (negative ? -1 : 1), static_cast<long>(*fraction)};
  if (!negative || fraction_adds || time.tv_nsec == 0) return time;
  return timespec{time.tv_sec - 1, kNanosecondsPerSecond - time.tv_nsec};
}

std::string PaxTime(const timespec& time) {
  if (time.tv_nsec == 0) return std::to_string(time.tv_sec);
  if (time.tv_sec >= 0) return fmt::format("{}.{:09}", time.tv_sec, time.tv_nsec);
  return fmt::format("-{}.{:09}", -(time.tv_sec + 1), kNanosecondsPerSecond - time.tv_nsec);
}

}  // namespace

std::string PaxRecord(std::string_view key, std::string_view value) {
  const std::size_t rest = key.size() + value.size() + 3;
  std::size_t length = rest + 1;
  while (length != rest + std::to_string(length).size()) ++length;  // it counts its own digits
  return fmt::format("{} {}={}\n", length, key, value);
}

std::string PaxRecordsOf(const FileEntry& entry) {
  std::string records = PaxRecord("mtime", PaxTime(entry.mtime.value_or(timespec{})));
  for (const auto& [name, value] : entry.attributes) {
    if (name == kAccessAcl || name == kDefaultAcl) continue;
    std::string key(kPlainAttributeKey);
    for (const char byte : name) key += byte == '%' ? "%25" : byte == '=' ? "%3D" : std::string(1, byte);
    records += PaxRecord(key, value);
  }
  for (const auto& [key, name] : kAclKeys) {
    if (entry.attributes.contains(name)) records += PaxRecord(key, AclText(entry.attributes.at(name)));
  }
  return records;
}

bool PaxRecords::Add(std::string_view text, bool by_libarchive) {
  by_libarchive_ = by_libarchive;
  while (!text.empty() && text.front() != '\0') {
    const std::size_t blank = text.find(' ');
    const auto length = ParseDecimal(text.substr(0, blank));
    if (blank == std::string_view::npos || !length || *length > text.size() || *length < blank + 3 ||
        text[*length - 1] != '\n')
      return false;
    std::string_view value = text.substr(blank + 1, *length - blank - 2);
    if (!value.contains('=')) return false;
    const std::string_view key = TakeUpTo(value, '=');
    records_.emplace_back(key, value);
    text.remove_prefix(*length);
  }
  return true;
}

const std::string* PaxRecords::Find(std::string_view key) const {
  const std::string* found = nullptr;
  for (const auto& [name, value] : records_) {
    if (name == key) found = value.empty() ? nullptr : &value;  // an empty value withdraws the record
  }
  return found;
}

// A file with holes has a stand-in as its path. libarchive shortens the other record, and gives the whole name as the path.
const std::string* PaxRecords::Name() const {
  const std::string* path = Find("path");
  const std::string* sparse = Find("GNU.sparse.name");
  const bool path_is_whole = by_libarchive_ && path != nullptr && !path->contains("GNUSparseFile.0/");
  return sparse == nullptr || path_is_whole ? path : sparse;
}

Result<void> PaxRecords::ApplyTo(FileEntry& entry) const {
  if (const std::string* time = Find("mtime")) {
    entry.mtime = ParsePaxTime(*time, by_libarchive_);
    if (!entry.mtime) return BadInput("has a time that is not valid");
  }
  for (const auto& [key, value] : records_) {
    if (key.starts_with(kPlainAttributeKey))
      entry.attributes[UnescapeKey(key.substr(kPlainAttributeKey.size()), by_libarchive_)] = value;
    if (key.starts_with(kBase64AttributeKey))
      entry.attributes[UnescapeKey(key.substr(kBase64AttributeKey.size()), true)] = DecodeBase64(value);
  }
  for (const auto& [key, name] : kAclKeys) {
    const std::string* text = Find(key);
    if (text == nullptr || entry.attributes.contains(name))
      continue;  // the attribute has numbers, the text may have names
    const auto attribute = AclAttribute(*text);
    if (!attribute) return std::unexpected(attribute.error());
    entry.attributes[name] = *attribute;
  }
  // libarchive's mode has the rights of the group where the kernel's has the mask.
  if (const auto acl = entry.attributes.find(kAccessAcl); acl != entry.attributes.end()) {
    entry.mode = (entry.mode & 07000) | ModeOfAcl(acl->second);
    if (IsMinimalAcl(acl->second)) entry.attributes.erase(acl);
  }
  return {};
}

}  // namespace hs::bundle
