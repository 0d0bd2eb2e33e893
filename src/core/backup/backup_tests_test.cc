#include "core/backup/backup_tests.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "core/backup/database_dumps.h"

namespace hs {
namespace {

constexpr WallMs kBackupTestHour = 3'600'000;
constexpr WallMs kBackupTestNow = 480'000 * kBackupTestHour;

TEST(BackupTestRules, IsDueOnceInAPeriodAndSoonerAfterAFailure) {
  BackupPlan plan;
  EXPECT_FALSE(IsBackupTestDue(plan, true, {}, kBackupTestNow)) << "no schedule";
  plan.test_every = 24h;
  EXPECT_FALSE(IsBackupTestDue(plan, false, {}, kBackupTestNow)) << "no copy yet";
  EXPECT_TRUE(IsBackupTestDue(plan, true, {}, kBackupTestNow));
  const auto due = [&](BackupTestOutcome outcome, WallMs hours_ago) {
    return IsBackupTestDue(plan, true,
                           BackupTestResult{outcome, "", "", kBackupTestNow - hours_ago * kBackupTestHour},
                           kBackupTestNow);
  };
  EXPECT_FALSE(due(BackupTestOutcome::kPassed, 23));
  EXPECT_TRUE(due(BackupTestOutcome::kUnchecked, 24));
  EXPECT_FALSE(due(BackupTestOutcome::kFailed, 0));
  EXPECT_TRUE(due(BackupTestOutcome::kFailed, 1));
  EXPECT_TRUE(due(BackupTestOutcome::kPassed, -1)) << "a clock was wrong";
}

TEST(BackupTestRules, OnlyACheckThatAsksTheServicePasses) {
  HealthCheck check;
  for (const HealthKind kind : {HealthKind::kNone, HealthKind::kTcp}) {
    check.kind = kind;
    EXPECT_EQ(JudgeBackupTest(check, "a/b", {}, 1).outcome, BackupTestOutcome::kUnchecked);
  }
  check.kind = HealthKind::kCommand;
  EXPECT_EQ(JudgeBackupTest(check, "a/b", {}, 1), (BackupTestResult{BackupTestOutcome::kPassed, "b", "", 1}));
  EXPECT_EQ(JudgeBackupTest(check, "a/b", BadInput("why"), 1),
            (BackupTestResult{BackupTestOutcome::kFailed, "b", "why", 1}));
}

TEST(BackupTestRules, ANoteKeepsTheResult) {
  BackupTestResult result{BackupTestOutcome::kFailed, "", "there is no copy", 7};
  VolumeDoc note = NoteOfBackupTest("v", {}, result);
  EXPECT_EQ(BackupTestInNote(&note), result);
  result.cause = "step\n" + std::string(900, '\xc3') + "words";
  note = NoteOfBackupTest("v", {}, result);
  EXPECT_EQ(note.copy.size(), 253U);
  EXPECT_TRUE(note.copy.starts_with("failed  step??") && note.copy.ends_with("?words")) << note.copy;
}

TEST(BackupTestRules, AnOlderCopyDoesNotPassForTheNewest) {
  const auto copy = [](WallMs hours_ago, std::uint64_t size) {
    const WallMs at_ms = kBackupTestNow - hours_ago * kBackupTestHour;
    return Backup{BackupName("v", at_ms, true), size, at_ms};
  };
  BackupPlan plan;
  EXPECT_FALSE(BackupToTry({copy(1, 900)}, plan, kBackupTestNow)) << "nothing reads it";
  plan.back = {"psql"};
  EXPECT_FALSE(BackupToTry({}, plan, kBackupTestNow));
  EXPECT_EQ(BackupToTry({copy(2, 900), copy(1, 800)}, plan, kBackupTestNow).value(), copy(1, 800));
  EXPECT_FALSE(BackupToTry({copy(2, 900), copy(1, 20)}, plan, kBackupTestNow));
}

TEST(BackupTestRules, PackedNothingIsEmpty) {
  const std::string gzip = std::string("\x1f\x8b\x08\0\0\0\0\0\0\x03\x03\0", 12);
  EXPECT_TRUE(IsEmptyDump(gzip + std::string(8, '\0')));
  EXPECT_FALSE(IsEmptyDump(gzip + std::string("abcd\1\0\0\0", 8)));
  EXPECT_TRUE(IsEmptyDump("\n"));
  EXPECT_FALSE(IsEmptyDump("1"));
}

TEST(BackupTestRules, TheServiceLosesItsWaysOut) {
  ServiceSpec spec;
  spec.container.emplace().privileged = true;
  spec.network_mode = "host";
  const auto add = [&](MountKind kind, const char* source, bool read_only) {
    Mount& mount = spec.mounts.emplace_back();
    mount.kind = kind;
    mount.source = source;
    mount.read_only = read_only;
  };
  add(MountKind::kNetwork, "nas", false);
  add(MountKind::kHostPath, "/dev/sdb", false);
  add(MountKind::kVolume, "tried", true);
  add(MountKind::kVolume, "written", false);
  add(MountKind::kVolume, "read", true);
  const ServiceSpec backup_test = BackupTestSpec(spec);
  EXPECT_FALSE(backup_test.container->privileged);
  EXPECT_EQ(backup_test.network_mode, "");
  ASSERT_EQ(backup_test.mounts.size(), 4U);
  EXPECT_EQ(backup_test.mounts[0].kind, MountKind::kMemory);
  EXPECT_EQ(VolumesReadInBackupTest(backup_test, "tried"), std::set<std::string>{"read"});
}

TEST(BackupTestRules, ARestoreHasNoPortsAndOnlyHandwrittenCommandsHaveANetwork) {
  ServiceSpec spec;
  spec.container.emplace();
  spec.ports.emplace_back();
  spec.networks = {{"default", {}, false}};
  spec.singleton = Singleton::kPause;
  BackupPlan plan;
  plan.volume = "data";
  const ServiceSpec handwritten = RestoreSpec(spec, plan);
  EXPECT_TRUE(handwritten.ports.empty());
  EXPECT_EQ(handwritten.singleton, Singleton::kNone);
  EXPECT_EQ(handwritten.networks, spec.networks);
  plan.dump = "postgres";
  EXPECT_TRUE(RestoreSpec(spec, plan).networks.empty());
  spec.mounts.emplace_back().kind = MountKind::kNetwork;
  EXPECT_TRUE(RestoreUsesNetwork(spec, plan)) << "it could not mount its file server";
}

TEST(BackupTestRules, DatabasesAreEmptiedOnlyBeforeAHandwrittenPsqlReadsAWholeDump) {
  ServiceSpec spec;
  spec.mounts = {{.source = "data", .target = "/var/lib/postgresql/data"}};
  const auto empties = [&](const char* by, const char* back, const char* volume = "data") {
    BackupPlan plan;
    plan.volume = volume;
    plan.by = {"sh", "-c", by};
    plan.back = {"sh", "-c", back};
    const std::vector<std::string> words = BackOnNewVolume(spec, plan);
    return std::ranges::any_of(words, [](const std::string& word) { return word.contains("DROP DATABASE"); });
  };
  EXPECT_TRUE(empties("pg_dumpall -U postgres", "psql -U postgres"));
  EXPECT_TRUE(empties("pg_dumpall -U postgres | gzip -r", "gunzip | psql -U postgres"));
  EXPECT_FALSE(empties("pg_dumpall --data-only", "psql")) << "the init script makes the tables";
  EXPECT_FALSE(empties("pg_dump app", "psql app"));
  EXPECT_FALSE(empties("pg_dumpall", "cat >/data/dump"));
  EXPECT_FALSE(empties("pg_dumpall", "psql", "other"));
}

TEST(BackupTestRules, ARestoreFailsIfItsDataWentIntoAnotherVolume) {
  EXPECT_FALSE(JudgeRestoredBytes({9000, 0, {{"inner", 9000}}}));
  EXPECT_FALSE(JudgeRestoredBytes({9000, 50, {{"inner", 2000}}}));
  EXPECT_TRUE(JudgeRestoredBytes({10240, 50, {{"logs", 300}}})) << "a tar archive of one small file";
  EXPECT_TRUE(JudgeRestoredBytes({9000, 2000, {{"logs", 90000}}}).value().ends_with(": logs"));
  EXPECT_EQ(JudgeRestoredBytes({9000, 0, {{"unused", 0}}}).value(), "")
      << "`back` may write into another service";
}

TEST(BackupTestRules, HealthMustLast) {
  const Time start{};
  BackupTestHealth health(HealthCheck{}, start);
  EXPECT_FALSE(health.Probed(start, true, ""));
  EXPECT_FALSE(health.Probed(start + 1s, false, "restarts"));
  EXPECT_FALSE(health.Probed(start + 2s, true, ""));
  EXPECT_TRUE(health.Probed(start + 4s, true, "").value());
  EXPECT_FALSE(health.Probed(start + 12s, false, "no").value());
}

}  // namespace
}  // namespace hs
