#include "runtime/audit/audit_folder.h"

#include <gtest/gtest.h>

#include <cstdlib>

#include "runtime/os/files.h"
#include "wire/audit/audit_codec.h"

namespace hs {
namespace {

class AuditFiles : public testing::Test {
 protected:
  void SetUp() override { ASSERT_NE(::mkdtemp(dir_.data()), nullptr); }
  void TearDown() override { std::filesystem::remove_all(dir_); }

  std::string dir_ = testing::TempDir() + "audit-XXXXXX";
  const AuditEntry deploy_{
      .id = {1, 2}, .who = "token a", .address = "::1", .box = "n1", .action = "deploy", .subject = "shop"};
};

TEST_F(AuditFiles, ManyReadsStayWithinTheirSpaceAndPushOutNoChange) {
  AuditFolder folder(dir_);
  folder.Add(deploy_);
  ASSERT_TRUE(folder.Flush());
  for (WallMs at_ms = 10; at_ms <= 10'000; ++at_ms)
    folder.Add({.id = {at_ms, 0}, .kind = AuditKind::kRead, .subject = std::string(1000, 'x')});
  ASSERT_TRUE(folder.Flush());
  std::uint64_t bytes = 0;
  for (const auto& file : PathsIn(dir_ + "/audit")) bytes += std::filesystem::file_size(file);
  EXPECT_LT(bytes, kAuditKindBytes + kAuditSegmentBytes);
  EXPECT_EQ(folder.Search({.rows = 1}).value().at(0).id.at_ms, 10'000);
  EXPECT_EQ(folder.Search({.before = {100, 0}}).value(), std::vector{deploy_});
}

TEST_F(AuditFiles, AnEntryWaitsUntilTheDiskTakesIt) {
  AuditFolder folder(dir_ + "/later");
  folder.Add(deploy_);
  EXPECT_FALSE(folder.Flush());
  EXPECT_EQ(folder.Search({}).value(), std::vector{deploy_});
  std::filesystem::create_directory(dir_ + "/later");
  EXPECT_TRUE(folder.Flush());
  EXPECT_EQ(AuditFolder(dir_ + "/later").Search({}).value(), std::vector{deploy_});
}

TEST_F(AuditFiles, ACopyShowsOnlyWholeLinesAndAMessageOnlyCountsWhole) {
  const std::string line = "1\t2\t0\t0\t0\ttoken a\t::1\tn1\tdeploy\tshop\n";
  ASSERT_EQ(AuditLine(deploy_), line);
  const AuditFolder folder(dir_);
  for (const std::size_t length : {line.size() - 2, line.size()}) {
    const std::string sent = EncodeAuditPieces({{{{}, line.size(), 1}, 0, length, line.substr(0, length)}});
    for (std::size_t cut = 0; cut < sent.size(); ++cut) EXPECT_FALSE(DecodeAuditPieces(sent.substr(0, cut)));
    EXPECT_EQ(folder.Store(DecodeAuditPieces(sent).value()).value().at({}), length);
    EXPECT_EQ(folder.Search({}).value().size(), length / line.size());
  }
}

TEST_F(AuditFiles, ANameWithALineBreakStaysOneEntry) {
  AuditFolder folder(dir_);
  folder.Add({.subject = "a\n" + AuditLine(deploy_)});
  ASSERT_TRUE(folder.Flush());
  EXPECT_EQ(folder.Search({}).value().size(), 1U);
}

}  // namespace
}  // namespace hs
