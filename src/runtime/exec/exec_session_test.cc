#include "runtime/exec/exec_session.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/asio/io_context.hpp>
#include <map>

#include "api/exec/exec_frames.h"
#include "runtime/http/collector.h"
#include "runtime/http/stream_queue.h"
#include "runtime/os/spawn.h"

namespace hs {
namespace {

using ::testing::HasSubstr;

class ExecSessionTest : public ::testing::Test {
 protected:
  // All that the program said, by kind of frame.
  std::map<char, std::string> Run(const std::vector<std::string>& command, const std::string& frames,
                                  std::optional<TerminalSize> terminal = {}) {
    std::string all;
    auto out = std::make_shared<Collector>([&](std::string text) { all = std::move(text); });
    SpawnRequest request;
    request.argv = command;
    request.environment = {"PATH=/usr/bin:/bin"};
    const auto in = StartExec(loop_, request, terminal, out);
    in->Write(frames);
    loop_.run_for(std::chrono::seconds(20));
    std::map<char, std::string> said;
    ExecFrameReader reader;
    EXPECT_TRUE(reader.Take(all, [&](char kind, std::string_view text) { said[kind] += text; }));
    return said;
  }

  boost::asio::io_context loop_;
};

TEST_F(ExecSessionTest, InputOutputErrorsAndTheExitCodeAreApart) {
  const auto said = Run({"/bin/sh", "-c", "cat; echo wrong >&2; exit 7"},
                        ExecFrame('i', "one ") + ExecFrame('i', "two") + ExecFrame('e', ""));
  EXPECT_EQ(said, (std::map<char, std::string>{{'o', "one two"}, {'r', "wrong\n"}, {'x', "7"}}));
}

TEST_F(ExecSessionTest, WithATerminalTheProgramSeesItsSize) {
  const auto said = Run({"/bin/sh", "-c", "tty; stty size; read word; echo got $word"},
                        ExecFrame('i', "yes\n"), TerminalSize{33, 111});
  EXPECT_THAT(said.at('o'), HasSubstr("/dev/pts/"));
  EXPECT_THAT(said.at('o'), HasSubstr("33 111"));
  EXPECT_THAT(said.at('o'), HasSubstr("got yes"));
  EXPECT_EQ(said.at('x'), "0");
}

TEST_F(ExecSessionTest, WhatCannotBeStartedIsTold) {
  EXPECT_THAT(Run({"/no/such/program"}, "").at('f'), HasSubstr("No such file"));
}

TEST_F(ExecSessionTest, AProgramEndsWithThePersonWhoStartedIt) {
  auto out = std::make_shared<StreamQueue>(loop_.get_executor());
  SpawnRequest request;
  request.argv = {"/bin/sleep", "1000"};
  const auto in = StartExec(loop_, request, {}, out);
  out->Close();  // the connection has gone
  loop_.run_for(std::chrono::seconds(20));
  EXPECT_FALSE(in->Write(ExecFrame('i', "x"))) << "it has ended";
}

}  // namespace
}  // namespace hs
