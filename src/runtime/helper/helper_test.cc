#include "runtime/helper/helper.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <thread>

namespace hs {
namespace {

namespace fs = std::filesystem;

class Helpers : public testing::Test {
 protected:
  void TearDown() override {
    EXPECT_TRUE(Helper(options_).Stop());
    fs::remove_all(folder_);
  }
  template <typename Condition>
  static bool Soon(const Condition& holds) {
    for (int look = 0; look < 6000 && !holds(); ++look) std::this_thread::sleep_for(5ms);
    return holds();
  }

  std::string folder_ = "/tmp/hs-helper-XXXXXX";
  const Helper::Options options_{std::string(::mkdtemp(folder_.data())) + "/log", folder_ + "/lock"};
  Helper first_{options_};
};

TEST_F(Helpers, TheNextAgentAdoptsItAndReplacesItAfterAnUpgrade) {
  const std::string program = folder_ + "/sleep";
  fs::copy_file("/bin/sleep", program);
  ASSERT_TRUE(first_.StartUnderLock({.argv = {program, "100"}}));
  const pid_t pid = first_.Pid();
  ASSERT_TRUE(Soon([&] { return fs::equivalent("/proc/" + std::to_string(pid) + "/exe", program); }));
  Helper next(options_);
  EXPECT_EQ(next.Pid(), pid);
  EXPECT_FALSE(next.StartUnderLock({.argv = {program, "100"}}));
  EXPECT_FALSE(next.IsOutdated(program));
  fs::remove(program);
  EXPECT_FALSE(next.IsOutdated(program)) << "nothing could take its place";
  fs::copy_file("/bin/sleep", program);
  EXPECT_TRUE(next.IsOutdated(program));
  EXPECT_EQ(next.Look(HelperState::kUnfit), (HelperStep{.stop = true, .start = true}));
  EXPECT_TRUE(Soon([&] { return first_.Pid() == 0; }));
}

TEST_F(Helpers, AnUpdatedProgramTakesOverOnlyIfItStarts) {
  const std::string program = folder_ + "/sleep";
  fs::copy_file("/bin/sleep", program);
  ASSERT_TRUE(first_.StartUnderLock({.argv = {program, "100"}}));
  ASSERT_TRUE(
      Soon([&] { return fs::equivalent("/proc/" + std::to_string(first_.Pid()) + "/exe", program); }));
  const auto renews = [&] {
    return Helper({.pid_lock = options_.pid_lock, .renews = true}).Look(HelperState::kServing).stop;
  };
  EXPECT_FALSE(renews());
  for (const bool works : {false, true}) {
    fs::remove(program);
    fs::copy_file(works ? "/bin/sleep" : "/bin/false", program);
    EXPECT_EQ(renews(), works);
  }
}

TEST_F(Helpers, TheLogNamesTheCauseOfTheLastEndAndStaysSmall) {
  const auto last_line = [&](const std::string& script) {
    EXPECT_TRUE(first_.Start({.argv = {"/bin/sh", "-c", script}}));
    EXPECT_TRUE(Soon([&] { return first_.Pid() == 0; }));
    EXPECT_TRUE(first_.Look(HelperState::kAbsent).ended);
    return first_.LastLine();
  };
  EXPECT_EQ(last_line("echo one; echo panic: two >&2; echo trace"), "panic: two");
  EXPECT_EQ(last_line("echo one; echo three"), "three");
  EXPECT_EQ(last_line("true"), "");
  fs::resize_file(options_.log, 5 << 20);
  first_.Look(HelperState::kAbsent);
  EXPECT_EQ(fs::file_size(options_.log), 0U);
}

}  // namespace
}  // namespace hs
