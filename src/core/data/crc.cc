#include "core/data/crc.h"

#include <bit>
#include <cstring>

namespace hs {

const Crc& Crc::Ieee32() {
  static const Crc kCrc(32, 0xedb88320);
  return kCrc;
}

const Crc& Crc::Castagnoli32() {
  static const Crc kCrc(32, 0x82f63b78);
  return kCrc;
}

const Crc& Crc::Nvme64() {
  static const Crc kCrc(64, 0x9a6c9329ac4bc9b5);
  return kCrc;
}

Crc::Crc(unsigned bits, std::uint64_t polynomial) : bits_(bits), polynomial_(polynomial) {
  for (std::size_t byte = 0; byte < 256; ++byte) {
    std::uint64_t value = byte;
    for (auto& table : tables_) {
      for (int bit = 0; bit < 8; ++bit) value = TimesX(value);
      table[byte] = value;
    }
  }
}

std::uint64_t Crc::Extend(std::uint64_t crc, std::string_view bytes) const {
  const std::uint64_t ones = ~std::uint64_t{0} >> (64 - bits_);
  crc ^= ones;
  for (; std::endian::native == std::endian::little && bytes.size() >= 8; bytes.remove_prefix(8)) {
    std::uint64_t word = 0;
    std::memcpy(&word, bytes.data(), 8);
    word ^= crc;
    crc = tables_[7][word & 0xff] ^ tables_[6][(word >> 8) & 0xff] ^ tables_[5][(word >> 16) & 0xff] ^
          tables_[4][(word >> 24) & 0xff] ^ tables_[3][(word >> 32) & 0xff] ^
          tables_[2][(word >> 40) & 0xff] ^ tables_[1][(word >> 48) & 0xff] ^ tables_[0][word >> 56];
  }
  for (const char byte : bytes)
    crc = tables_[0][(crc ^ static_cast<unsigned char>(byte)) & 0xff] ^ (crc >> 8);
  return crc ^ ones;
}

// The product modulo the generator. The highest bit is the coefficient of x^0.
std::uint64_t Crc::Multiply(std::uint64_t a, std::uint64_t b) const {
  std::uint64_t product = 0;
  for (std::uint64_t bit = std::uint64_t{1} << (bits_ - 1); bit != 0; bit >>= 1, b = TimesX(b)) {
    if ((a & bit) != 0) product ^= b;
  }
  return product;
}

// Appending n bytes multiplies the first check by x^(8n).
std::uint64_t Crc::Combine(std::uint64_t first, std::uint64_t second, std::uint64_t second_bytes) const {
  std::uint64_t power = std::uint64_t{1} << (bits_ - 9);  // x^8
  for (; second_bytes != 0; second_bytes >>= 1, power = Multiply(power, power)) {
    if ((second_bytes & 1) != 0) first = Multiply(first, power);
  }
  return first ^ second;
}

}  // namespace hs
