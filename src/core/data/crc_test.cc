#include "core/data/crc.h"

#include <gtest/gtest.h>

#include <utility>

namespace hs {
namespace {

TEST(Crc, HasThePublishedCheckValuesHoweverTheBytesAreSplit) {
  constexpr std::string_view kDigits = "123456789";
  const std::pair<const Crc*, std::uint64_t> rows[] = {
      {&Crc::Ieee32(), 0xcbf43926}, {&Crc::Castagnoli32(), 0xe3069283}, {&Crc::Nvme64(), 0xae8b14860a799888}};
  for (const auto& [crc, check] : rows) {
    for (std::size_t cut = 0; cut <= kDigits.size(); ++cut) {
      const std::uint64_t first = crc->Extend(0, kDigits.substr(0, cut));
      EXPECT_EQ(crc->Extend(first, kDigits.substr(cut)), check);
      EXPECT_EQ(crc->Combine(first, crc->Extend(0, kDigits.substr(cut)), kDigits.size() - cut), check);
    }
  }
}

}  // namespace
}  // namespace hs
