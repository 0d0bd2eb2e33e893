#include "runtime/bundle/archive/tar_format.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text.h"

namespace hs::bundle {

std::string TarBlock::Text(TarField field) const {
  const std::string_view text = bytes().substr(field.at, field.size);
  return std::string(text.substr(0, text.find('\0')));
}

std::optional<std::int64_t> TarBlock::Number(TarField field) const {
  std::string_view text = bytes().substr(field.at, field.size);
  std::int64_t number = 0;
  if ((text.front() & 0x80) != 0) {
    number = (text.front() & 0x3f) - (text.front() & 0x40);
    for (const char byte : text.substr(1)) {
      if (__builtin_mul_overflow(number, 256, &number)) return std::nullopt;
      number += static_cast<unsigned char>(byte);
    }
    return number;
  }
  constexpr std::string_view kBlank(" \0", 2);
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(kBlank)));
  for (const char digit : text.substr(0, text.find_first_of(kBlank))) {
    if (digit < '0' || digit > '7') return std::nullopt;
    number = number * 8 + (digit - '0');
  }
  return number;
}

template <typename Byte>
std::int64_t TarBlock::Sum() const {
  const char* const all = bytes_.data();
  std::int64_t sum = 0;
  for (std::size_t i = 0; i < kTarBlockBytes; ++i)
    sum += i - kChecksum.at < kChecksum.size ? ' ' : static_cast<Byte>(all[i]);
  return sum;
}

// Some old programs added signed bytes.
bool TarBlock::HasRightChecksum() const {
  const auto stated = Number(kChecksum);
  return stated == Sum<unsigned char>() || stated == Sum<signed char>();
}

void TarBlock::SetText(TarField field, std::string_view text) { text.copy(data() + field.at, field.size); }

void TarBlock::SetNumber(TarField field, std::uint64_t number) {
  const std::size_t digits = field.size - 1;
  if (number >> (3 * digits) == 0) return SetText(field, fmt::format("{:0{}o}", number, digits));
  for (std::size_t i = digits; i > 0; --i, number >>= 8)
    bytes_[field.at + i] = static_cast<char>(number & 0xff);
  bytes_[field.at] = '\x80';
}

void TarBlock::SetChecksum() { SetText(kChecksum, fmt::format("{:06o}{} ", Sum<unsigned char>(), '\0')); }

TarBlock TarHeader(char type, std::string_view name, std::uint64_t size) {
  TarBlock block;
  block.SetText(TarBlock::kName, name);
  block.SetText(TarBlock::kType, {&type, 1});
  block.SetText(TarBlock::kMagic, TarBlock::kUstar);
  block.SetNumber(TarBlock::kSize, size);
  for (const TarField field : {TarBlock::kMode, TarBlock::kUid, TarBlock::kGid, TarBlock::kMtime})
    block.SetNumber(field, 0);
  return block;
}

TarBlock SealBlock(std::uint64_t digest) {
  TarBlock block = TarHeader('g', fmt::format("{}{:016x}", kSealStart, digest), 0);
  block.SetChecksum();
  return block;
}

std::optional<std::uint64_t> ParseDecimal(std::string_view text) {
  std::uint64_t number = 0;
  if (!ReadInteger(text, number) || number > INT64_MAX) return std::nullopt;
  return number;
}

}  // namespace hs::bundle
