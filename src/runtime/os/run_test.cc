#include "runtime/os/run.h"

#include <gtest/gtest.h>
#include <signal.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>

#include "runtime/os/run_async.h"

namespace hs {
namespace {

ProgramEnd RunShell(const std::string& script, const RunOptions& options = {}) {
  return Run({"sh", "-c", script}, options).value();
}

ProgramEnd RunShellAsync(const std::string& script, Duration timeout) {
  boost::asio::io_context loop;
  auto end = boost::asio::co_spawn(loop, RunAsync({"sh", "-c", script}, timeout), boost::asio::use_future);
  loop.run();
  return end.get().value();
}

TEST(RunProgram, PassesInputAndEnvironmentAndKeepsTheOutputsApart) {
  const std::string input(1 << 20, 'x');
  const ProgramEnd end = RunShell("cat; echo $WORD$HOME >&2; exit 3",
                                  {.input = input, .environment = std::vector<std::string>{"WORD=hello"}});
  EXPECT_TRUE(end.out == input);
  EXPECT_EQ(end.error, "hello\n");
  EXPECT_EQ(end.exit_code, 3);
}

TEST(RunProgram, TellsAMissingProgramASignalAndATimeoutApart) {
  EXPECT_EQ(hs::Run({"homeostat-no-such-program"}).error().reaction, Reaction::kFixInput);
  EXPECT_EQ(RunShell("exit 137").signal, 0);
  const ProgramEnd killed = RunShell("kill -KILL $$");
  EXPECT_EQ(killed.signal, SIGKILL);
  EXPECT_FALSE(killed.timed_out);
  EXPECT_TRUE(RunShell("exec sleep 1000", {.timeout = 50ms}).timed_out);
  EXPECT_TRUE(RunShell("exec sleep 1000 >&- 2>&-", {.timeout = 50ms}).timed_out) << "with closed outputs";
}

TEST(RunProgram, KeepsTheStartOfTheOutputAndTheEndOfTheErrors) {
  const ProgramEnd end = RunShell("seq 99999; seq 99999 >&2", {.out_bytes_max = 4, .error_bytes_max = 6});
  EXPECT_EQ(end.out, "1\n2\n");
  EXPECT_EQ(end.error, "99999\n");
  EXPECT_EQ(end.exit_code, 0);
  EXPECT_FALSE(end.ok());
}

TEST(RunProgram, AStopKillsIt) {
  std::stop_source stop;
  stop.request_stop();
  EXPECT_EQ(RunShell("sleep 1000; :", {.group = ProcessGroup::kOwn, .stop = stop.get_token()}).signal,
            SIGKILL);
}

TEST(RunProgram, ACheckedFailureHasTheProgramsWordsOrItsCode) {
  EXPECT_TRUE(RunChecked({"true"}));
  EXPECT_EQ(RunChecked({"sh", "-c", "echo no >&2; exit 1"}).error().message, "no");
  EXPECT_EQ(RunChecked({"sh", "-c", "exit 2"}).error().message, "sh ended with code 2");
}

TEST(RunProgram, OnALoopItReadsMoreThanAPipeHoldsAndTimesOut) {
  const ProgramEnd end = RunShellAsync("echo first >&2; seq 99999; exit 3", 60s);
  EXPECT_TRUE(end.out.starts_with("first\n1\n") && end.truncated);
  EXPECT_EQ(end.exit_code, 3);
  EXPECT_TRUE(RunShellAsync("exec sleep 1000", 50ms).timed_out);
}

}  // namespace
}  // namespace hs
