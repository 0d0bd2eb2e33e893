// The layout of a tar header: "ustar Interchange Format" in POSIX pax(1), and "Tar Internals" in GNU tar's manual.
//
// An archive of ours is sealed. The pax header of each entry is named kSealedEntry. One more block follows the two empty
// ones at which tar stops: a pax header without records, whose name has the EntryDigest of all entries.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace hs::bundle {

inline constexpr std::size_t kTarBlockBytes = 512;
inline constexpr std::string_view kSealedEntry = "PaxHeaders/homeostat-sealed";
inline constexpr std::string_view kSealStart = "PaxHeaders/homeostat-seal-";

struct TarField {
  std::size_t at;
  std::size_t size;
};

class TarBlock {
 public:
  static constexpr TarField kName{0, 100}, kMode{100, 8}, kUid{108, 8}, kGid{116, 8}, kSize{124, 12},
      kMtime{136, 12}, kChecksum{148, 8}, kType{156, 1}, kLink{157, 100}, kMagic{257, 8}, kUser{265, 32},
      kMajor{329, 8}, kMinor{337, 8}, kPrefix{345, 155};
  static constexpr std::string_view kUstar{
      "ustar\0"
      "00",
      8};

  char* data() { return bytes_.data(); }
  std::string_view bytes() const { return {bytes_.data(), bytes_.size()}; }
  char type() const { return bytes_[kType.at]; }
  bool IsEmpty() const { return bytes_ == decltype(bytes_){}; }

  // Up to the first zero byte.
  std::string Text(TarField field) const;
  // Octal, or GNU's base 256. Nothing: it is neither.
  std::optional<std::int64_t> Number(TarField field) const;
  bool HasRightChecksum() const;

  // Cuts what does not fit.
  void SetText(TarField field, std::string_view text);
  void SetNumber(TarField field, std::uint64_t number);
  void SetChecksum();

 private:
  template <typename Byte>
  std::int64_t Sum() const;

  std::array<char, kTarBlockBytes> bytes_{};
};

// The bytes that fill up the last block of `size` bytes.
constexpr std::size_t TarPadding(std::uint64_t size) {
  return (kTarBlockBytes - size % kTarBlockBytes) % kTarBlockBytes;
}

// A header with the fields that every kind has. It lacks its checksum.
TarBlock TarHeader(char type, std::string_view name, std::uint64_t size);
TarBlock SealBlock(std::uint64_t digest);

// Nothing: it is not all digits, or it is above the largest size of a file.
std::optional<std::uint64_t> ParseDecimal(std::string_view text);

}  // namespace hs::bundle
