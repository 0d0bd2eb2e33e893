#include "runtime/sense/box_limits.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

namespace hs {
namespace {

// A machine of 4,096,000 bytes and 8 cores with cgroup v2, in a folder.
class BoxLimitsTest : public ::testing::Test {
 protected:
  BoxLimitsTest() {
    EXPECT_NE(mkdtemp(root_.data()), nullptr);
    Put("meminfo", "MemTotal: 4000 kB\nMemAvailable: 3000 kB\nSwapFree: 100 kB");
    Put("self/mountinfo", "1 0 0:1 / " + root_ + "/v2 rw - cgroup2 cgroup2 rw");
    Put("self/cgroup", "0::/system/agent");
  }
  ~BoxLimitsTest() override {
    std::error_code ignored;
    std::filesystem::remove_all(root_, ignored);
  }

  void Put(const std::string& name, const std::string& text) const {
    const std::filesystem::path path = root_ + "/" + name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text << "\n";
  }
  BoxLimits& Sensor() { return limits_ ? *limits_ : limits_.emplace("/work", root_); }
  LocalLoad Measure(bool has_containers = true) {
    LocalLoad load;
    load.interval_s = 10;
    load.cpu.cores = 8;
    load.cpu.used_cores = 6;
    load.agent.used_cores = 0.125;
    Sensor().Apply(now_ += 10s, has_containers, load);
    return load;
  }

  std::string root_ = (std::filesystem::temp_directory_path() / "hs_limits_XXXXXX").string();
  std::optional<BoxLimits> limits_;
  Time now_{};
};

TEST_F(BoxLimitsTest, AGuestHasWhatItsMeminfoSays) {
  Put("v2/cpu.max", "max 100000");
  Put("v2/memory.max", "max");
  EXPECT_EQ(Sensor().ReadCapacity(true).memory_bytes, 4'096'000U);
  EXPECT_EQ(Measure().memory, (MemoryMeasure{4'096'000, 3'072'000, {}, 102'400}));
  EXPECT_EQ(Measure().cpu.used_cores, 6);
}

TEST_F(BoxLimitsTest, TheCacheOfZfsIsAvailable) {
  Put("spl/kstat/zfs/arcstats", "c_min 4 1000\nsize 4 9000");
  EXPECT_EQ(Measure().memory.available_bytes, 3'080'000U);
}

TEST_F(BoxLimitsTest, TheCacheOfAGuestsHostIsNotAvailable) {
  Put("spl/kstat/zfs/arcstats", "c_min 4 1000\nsize 4 9000\nmemory_all_bytes 4 64000000");
  EXPECT_EQ(Measure().memory.available_bytes, 3'072'000U);
}

TEST_F(BoxLimitsTest, LimitsSetLaterCountAndEachGivesItsLeast) {
  Measure();
  Put("v2/work/memory.max", "1000");
  Put("v2/work/memory.stat", "anon 100\nfile 800\nshmem 50");
  Put("v2/work/memory.swap.max", "0");
  EXPECT_EQ(Measure().memory, (MemoryMeasure{1000, 850, {}, 0}));
  Put("v2/memory.max", "2000");
  Put("v2/memory.stat", "anon 1900");
  EXPECT_EQ(Measure().memory, (MemoryMeasure{1000, 100, {}, 0}));
}

TEST_F(BoxLimitsTest, ALimitOfTheAgentAloneDoesNotSizeContainers) {
  Put("v2/system/memory.max", "1000");
  Put("v2/system/memory.stat", "anon 100");
  Put("v2/system/agent/cpu.max", "50000 100000");
  EXPECT_EQ(Sensor().ReadCapacity(false), (Capacity{500, 1000}));
  EXPECT_EQ(Measure(false).memory.total_bytes, 1000U);
  EXPECT_EQ(Measure(true).memory.total_bytes, 4'096'000U);
  EXPECT_EQ(Measure(true).cpu.cores, 8);
}

TEST_F(BoxLimitsTest, UnderAQuotaOnlyTheGroupsCpuTimeCounts) {
  Put("v2/cpu.max", "200000 100000");
  Put("v2/cpu.stat", "usage_usec 90000000");
  EXPECT_EQ(Measure().cpu.used_cores, 0.125);
  Put("v2/cpu.stat", "usage_usec 105000000");
  const CpuMeasure cpu = Measure().cpu;
  EXPECT_EQ(cpu.cores, 2);
  EXPECT_EQ(cpu.used_cores, 1.5);
}

TEST_F(BoxLimitsTest, ReadsVersionOneInAContainerThatSeesOnlyItsOwnGroup) {
  Put("self/mountinfo", "1 0 0:1 /c " + root_ + "/set rw - cgroup cgroup rw,cpuset\n" + "2 0 0:2 /c " +
                            root_ + "/cpu rw - cgroup cgroup rw,cpu,cpuacct\n" + "3 0 0:3 /c " + root_ +
                            "/memory rw - cgroup cgroup rw,memory");
  Put("cpu/work/cpu.cfs_quota_us", "-1");
  Put("cpu/cpu.cfs_quota_us", "25000");
  Put("cpu/cpu.cfs_period_us", "50000");
  Put("memory/memory.limit_in_bytes", "1000");
  Put("memory/memory.stat", "total_cache 700\ntotal_rss 200");
  EXPECT_EQ(Sensor().ReadCapacity(true), (Capacity{500, 1000}));
  EXPECT_EQ(Measure().memory.available_bytes, 800U);
  Put("memory/memory.usage_in_bytes", "50");
  EXPECT_EQ(Measure().memory.available_bytes, 950U) << "the statistics are late";
}

TEST_F(BoxLimitsTest, TheGroupsBelowCorrectLateStatistics) {
  const auto mib = [](std::uint64_t count) { return std::to_string(count << 20); };
  const auto used_mib = [this] { return 700 - (Measure().memory.available_bytes >> 20); };
  Put("meminfo", "MemTotal: 4000000 kB\nMemAvailable: 3000000 kB");
  Put("v2/work/memory.max", mib(700));
  Put("v2/work/memory.stat", "anon " + mib(310) + "\nfile " + mib(200));
  Put("v2/work/db/memory.stat", "anon " + mib(300));
  Put("v2/work/web/memory.stat", "anon " + mib(150));
  Put("v2/work/memory.current", mib(650));
  EXPECT_EQ(used_mib(), 450U) << "web has grown";
  Put("v2/work/web/memory.stat", "anon " + mib(10));
  EXPECT_EQ(used_mib(), 310U) << "the page cache has grown";
  Put("v2/work/memory.stat", "anon " + mib(450) + "\nfile " + mib(200));
  Put("v2/work/memory.current", mib(510));
  EXPECT_EQ(used_mib(), 310U) << "web has shrunk";
  Put("v2/work/web/memory.stat", "anon " + mib(150));
  EXPECT_EQ(used_mib(), 450U) << "the page cache has shrunk";
}

}  // namespace
}  // namespace hs
