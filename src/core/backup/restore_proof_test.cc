#include "core/backup/restore_proof.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

DumpMeter MeterOf(std::string_view dump) {
  DumpMeter meter;
  for (std::size_t at = 0; at < dump.size(); at += 3) meter.Take(dump.substr(at, 3));
  return meter;
}

bool IsProven(const std::string& backup, const std::string& again) {
  return ProveRestore(MeterOf(backup), MeterOf(again)).has_value();
}

std::string DumpRows(int count) {
  std::string text;
  for (int i = 0; i < count; ++i) text += std::to_string(10000 + i) + "\n";
  return text;
}

std::string DumpTable(const std::string& name, int count) {
  return "COPY " + name + " (n) FROM stdin;\n" + DumpRows(count) + "\\.\n";
}

TEST(RestoreProof, SizesMustMatchInBothDirections) {
  const std::string head(3000, '-');
  for (const int rows : {0, 1, 500, 2002})
    EXPECT_FALSE(IsProven(head + DumpRows(1001), head + DumpRows(rows)));
  EXPECT_FALSE(IsProven("r1\nr2\n", "r1\n"));
  EXPECT_FALSE(IsProven("r1\n", ""));
  EXPECT_TRUE(IsProven(head + DumpRows(1001), head + DumpRows(990)));
  EXPECT_TRUE(IsProven("-- at 9:59:59.5\nr1\n", "-- at 10:00:00.25\nr1\n"));
}

TEST(RestoreProof, RowsAreCountedByTable) {
  const std::string backup = DumpTable("a", 1000) + DumpTable("b", 500);
  EXPECT_EQ(MeterOf(backup).rows().at("b"), 500U);
  EXPECT_FALSE(IsProven(backup, DumpTable("a", 500) + DumpTable("b", 1000)));
  EXPECT_FALSE(IsProven(backup + DumpTable("c", 2), backup + DumpTable("c", 0)));
  EXPECT_FALSE(IsProven(backup + DumpTable("c", 30), backup + DumpTable("c", 60)));
  EXPECT_TRUE(IsProven(backup + DumpTable("c", 2), backup + DumpTable("c", 9)));
}

TEST(RestoreProof, ADumpThatIsCutOffProvesNothing) {
  const std::string rows = "--\n-- PostgreSQL database cluster dump\n" + DumpTable("a", 1000);
  const std::string one = rows + "-- PostgreSQL database dump complete\n";
  const std::string all = one + "-- PostgreSQL database cluster dump complete\n--\n";
  EXPECT_TRUE(IsProven(all, all));
  EXPECT_FALSE(IsProven(rows, all));
  EXPECT_FALSE(IsProven(one, all)) << "further databases are missing";
  EXPECT_TRUE(
      IsProven(rows + "-- Dump completed on 2026-01-01\n", rows + "-- Dump completed on 2026-02-02\n"));
  EXPECT_TRUE(IsProven(DumpTable("a", 1000), all)) << "it was made without comments";
}

TEST(RestoreProof, RedisKeysMayExpire) {
  const auto snapshot = [](char all, char expiring) {
    return "REDIS0010\xfa\x04name\xc0\x40\xfe\x01\xfb" + std::string{all, expiring} + DumpRows(all * 10);
  };
  EXPECT_TRUE(IsProven(snapshot(60, 40), snapshot(20, 0)));
  EXPECT_FALSE(IsProven(snapshot(60, 40), snapshot(50, 40)));
  EXPECT_FALSE(IsProven(snapshot(60, 0), snapshot(20, 0)));
  EXPECT_FALSE(IsProven(snapshot(60, 60), ""));
}

TEST(RestoreProof, GzipDoesNotHideRepeatedRows) {
  const auto packed = [](char pages) {
    return "\x1f\x8b" + std::string(100, 'x') + std::string{0, pages, 0, 0};
  };
  EXPECT_EQ(MeterOf(packed(4)).UnpackedBytes(), 1024U);
  EXPECT_TRUE(IsProven(packed(4), packed(4)));
  EXPECT_FALSE(IsProven(packed(4), packed(8)));
}

}  // namespace
}  // namespace hs
