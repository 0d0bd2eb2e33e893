#include "runtime/logs/syslog/backlog.h"

#include <gtest/gtest.h>
#include <stdlib.h>

#include <fstream>
#include <optional>

#include "base/text.h"
#include "runtime/logs/log_pruner.h"
#include "runtime/process/replica_dir.h"

namespace hs {
namespace {

class SyslogBacklogTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(::mkdtemp(data_.data()), nullptr);
    std::ofstream(data_ + "/syslog") << "1\n";  // the box has had a receiver for long
    Restart();
  }
  void TearDown() override { std::filesystem::remove_all(data_); }

  ReplicaDir Replica() const { return {data_, ReplicaId{7}}; }
  std::filesystem::path File(const char* name = "out.log") const { return Replica().path() / name; }
  void Restart() {
    backlog_.emplace(data_, "box1", [](const std::string&) { return "shop"; });
  }
  void Print(const std::string& text) {
    std::filesystem::create_directories(Replica().path());
    std::ofstream(File(), std::ios::app) << "2020-01-01T00:00:00." << ++ms_ << "Z o " << text << "\n";
  }
  // The texts of all messages that wait, joined. A report of a loss is "!".
  std::string Texts() {
    std::string texts;
    backlog_->FindReplicas();
    for (std::string batch; !(batch = backlog_->Read()).empty();) {
      for (std::string_view rest = batch; !rest.empty();) {
        const std::size_t size = ParseInteger<std::size_t>(TakeUpTo(rest, ' ')).value();
        const std::string_view message = rest.substr(0, size);
        texts += message.starts_with("<28>") ? "!" : message.substr(message.find("] ") + 2);
        rest = rest.substr(size);
      }
    }
    return texts;
  }
  std::string Deliver() {
    std::string texts = Texts();
    losses_ += backlog_->Confirm().size();
    backlog_->Settle(true);
    return texts;
  }

  std::string data_ = testing::TempDir() + "syslog-XXXXXX";
  std::optional<SyslogBacklog> backlog_;
  int ms_ = 100;
  std::size_t losses_ = 0;
};

TEST_F(SyslogBacklogTest, ConfirmedLinesCanBeRepeatedUntilTheSecondSettling) {
  for (const char* text : {"a", "b"}) {
    Print(text);
    EXPECT_EQ(Texts(), text);
    backlog_->Confirm();
    backlog_->Settle(false);
  }
  backlog_->Unconfirm();
  backlog_->Rewind();
  EXPECT_EQ(Deliver(), "b");
}

TEST_F(SyslogBacklogTest, OnlyUnconfirmedLinesAreRepeatedAcrossRotationsEndsAndRestarts) {
  Print("a");
  EXPECT_EQ(Deliver(), "a");
  Print("b");
  EXPECT_EQ(Texts(), "b");
  backlog_->Rewind();
  EXPECT_EQ(Texts(), "b");
  std::filesystem::rename(File(), File("out.log.1"));
  Print("c");
  Replica().Retire("web");
  Restart();
  EXPECT_EQ(Deliver(), "bc");
  Print("d");
  Replica().Retire("web");
  Print("e");
  EXPECT_EQ(Deliver(), "de") << "the replica came back twice";
  Replica().Retire("web");
  EXPECT_EQ(Deliver(), "");
  EXPECT_EQ(std::filesystem::file_size(data_ + "/syslog"), 2u) << "an ended replica needs no position";
  Restart();
  EXPECT_EQ(Deliver(), "");
}

TEST_F(SyslogBacklogTest, DeletedOutputIsReportedOnceUnlessItWasForwarded) {
  const auto prune_all = [&] { PruneLogs(data_, {{20, 0}, {10, 0}}); };
  Print("a");
  std::filesystem::rename(File(), File("out.log.0000000000001"));
  std::filesystem::last_write_time(File("out.log.0000000000001"),
                                   std::filesystem::last_write_time(data_) - 2min);
  Print("b");
  EXPECT_EQ(Deliver(), "ab");
  prune_all();
  Print("c");
  EXPECT_EQ(Deliver(), "c");
  Print("never read");
  std::filesystem::last_write_time(File(), std::filesystem::last_write_time(data_) - 1min);
  std::filesystem::rename(File(), File("out.log.0000000000002"));
  Print("d");
  prune_all();
  EXPECT_EQ(Deliver(), "!d");
  Print("never read");
  Replica().Retire("web");
  backlog_->FindReplicas();
  prune_all();
  Restart();
  EXPECT_EQ(Deliver(), "!");
  EXPECT_EQ(Deliver(), "");
  EXPECT_EQ(losses_, 2u);
}

TEST_F(SyslogBacklogTest, APowerCutRepeatsLinesAndSkipsNone) {
  Print("a");
  const auto synced = std::filesystem::file_size(File());
  Print("b");
  EXPECT_EQ(Deliver(), "ab");
  std::filesystem::resize_file(File(), synced);
  Print("c");
  std::filesystem::resize_file(File(), 200'000);
  Print("d");
  Restart();
  EXPECT_EQ(Deliver(), "acd");
  std::filesystem::resize_file(data_ + "/syslog", 0);
  Restart();
  EXPECT_EQ(Deliver(), "acd");
  EXPECT_NE(backlog_->TakeTrouble(), "");
}

}  // namespace
}  // namespace hs
