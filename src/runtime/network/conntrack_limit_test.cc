#include "runtime/network/conntrack_limit.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>

#include "runtime/os/files.h"

namespace hs {
namespace {

TEST(ConntrackLimit, ItGrowsWithMemoryAndIsNeverLowered) {
  const std::string folder = testing::TempDir() + "conntrack-" + std::to_string(getpid());
  std::filesystem::create_directory(folder);
  EXPECT_FALSE(RaiseConntrackLimit(1 << 30, folder)) << "the module is not loaded yet";
  const struct {
    const char* why;
    std::uint64_t memory_gb;
    std::string before, after;
  } rows[] = {
      {"a small box", 1, "8192", "131072"},
      {"the operator has set more", 1, "500000", "500000"},
      {"the operator has set no limit", 1, "0", "0"},
      {"a large box keeps the kernel's choice", 64, "262144", "262144"},
  };
  for (const auto& row : rows) {
    const std::string paths[] = {folder + "/nf_conntrack_max", folder + "/nf_conntrack_buckets"};
    for (const std::string& path : paths) ASSERT_TRUE(ReplaceFile(path, row.before));
    EXPECT_TRUE(RaiseConntrackLimit(row.memory_gb << 30, folder));
    for (const std::string& path : paths) EXPECT_EQ(ReadFile(path).value_or(""), row.after) << row.why;
  }
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace hs
