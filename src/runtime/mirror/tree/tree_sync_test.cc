#include "runtime/mirror/tree/tree_sync.h"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <linux/magic.h>
#include <sys/mman.h>
#include <sys/vfs.h>
#include <sys/xattr.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <functional>

#include "base/hash.h"
#include "base/prng.h"
#include "runtime/os/clock.h"
#include "runtime/os/files.h"

namespace hs::mirror {
namespace {

namespace fs = std::filesystem;

// All that a copy must keep, read without the code under test.
std::map<std::string, std::string> DescribeTree(const std::string& top) {
  std::vector<std::string> paths{top};
  for (const auto& entry : fs::recursive_directory_iterator(top)) paths.push_back(entry.path());
  std::ranges::sort(paths);
  std::map<ino_t, std::string> first_names;
  std::map<std::string, std::string> all;
  for (const std::string& path : paths) {
    struct stat about {};
    EXPECT_EQ(::lstat(path.c_str(), &about), 0);
    std::array<char, 16> attribute{};
    ::lgetxattr(path.c_str(), "user.a", attribute.data(), attribute.size() - 1);
    const std::string name = path.substr(top.size());
    all[name] = fmt::format("{:o} {}:{} {}.{} links {} as {} '{}' {}", about.st_mode, about.st_uid,
                            about.st_gid, about.st_mtim.tv_sec, about.st_mtim.tv_nsec, about.st_nlink,
                            first_names.try_emplace(about.st_ino, name).first->second, attribute.data(),
                            S_ISREG(about.st_mode)   ? std::to_string(Hash64(ReadFile(path).value()))
                            : S_ISLNK(about.st_mode) ? fs::read_symlink(path).string()
                                                     : "");
  }
  return all;
}

class TreeSyncTest : public testing::Test {
 protected:
  static constexpr Duration kTick = 20ms;
  static constexpr std::size_t kLargeBytes = 2 << 20;

  void SetUp() override {
    ASSERT_NE(::mkdtemp(top_.data()), nullptr);
    fs::create_directory(In(""));
  }
  void TearDown() override { fs::remove_all(top_); }

  std::string In(const std::string& name) const { return top_ + "/source/" + name; }
  void Put(const std::string& name, std::size_t offset, const std::string& bytes) const {
    const Fd file(::open(In(name).c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_NONBLOCK, 0644));
    (void)!::pwrite(file.get(), bytes.data(), bytes.size(), static_cast<off_t>(offset));
  }
  static void Rest() {
    for (const WallMs until_ms = WallNow() + ToMs(kTick) + 2; WallNow() < until_ms;) ::sched_yield();
  }
  bool TrustsTimes() const {
    struct statfs system {};
    return ::statfs(top_.c_str(), &system) == 0 &&
           (system.f_type == EXT4_SUPER_MAGIC || system.f_type == XFS_SUPER_MAGIC);
  }
  Result<TreeSynced> Try(TreePass pass, std::uint64_t left_free_bytes = 0) const {
    return SyncTree(top_ + "/source", top_ + "/draft", {pass, left_free_bytes, kTick});
  }
  TreeSynced Sync(TreePass pass) const {
    const Result<TreeSynced> synced = Try(pass);
    EXPECT_TRUE(synced) << synced.error().message;
    EXPECT_EQ(DescribeTree(top_ + "/draft/tree"), DescribeTree(top_ + "/source"));
    return synced.value_or(TreeSynced{});
  }

  void ChangeAtRandom(Prng& prng) const {
    const auto draw = [&] {
      std::string name(1, static_cast<char>('a' + prng.Below(4)));
      while (prng.Chance(0.35)) name += fmt::format("/{}", static_cast<char>('a' + prng.Below(3)));
      return name;
    };
    const std::string name = draw();
    const std::string path = In(name);
    const std::string other = In(draw());
    const std::string word = std::to_string(prng.Below(1000));
    std::error_code ignored;
    const std::array<std::function<void()>, 12> changes{
        [&] { Put(name, prng.Below(200'000), std::string(prng.Below(70'000), word.back())); },
        [&] { Put(name, 0, word); },
        [&] { fs::create_directory(path, ignored); },
        [&] { fs::rename(path, other, ignored); },
        [&] { ::renameat2(AT_FDCWD, path.c_str(), AT_FDCWD, other.c_str(), RENAME_EXCHANGE); },
        [&] { fs::create_hard_link(path, other, ignored); },
        [&] { fs::remove_all(path, ignored); },
        [&] { fs::create_symlink("nowhere/" + word, path, ignored); },
        [&] { fs::resize_file(path, prng.Below(200'000), ignored); },
        [&] { ::lsetxattr(path.c_str(), "user.a", word.data(), word.size(), 0); },
        [&] { ::lremovexattr(path.c_str(), "user.a"); },
        [&] {
          (void)!::lchown(path.c_str(), static_cast<uid_t>(prng.Below(3)), 7);
          ::chmod(path.c_str(), 04750);
        }};
    changes.at(prng.Below(changes.size()))();
  }

  std::string top_ = testing::TempDir() + "tree-sync-XXXXXX";
};

TEST_F(TreeSyncTest, TheLastPassReadsOnlyChangedFilesAndWritesOnlyChangedPages) {
  fs::create_directory(In("old"));
  Put("old/still", 0, std::string(kLargeBytes, 's'));
  Put("table", 0, std::string(kLargeBytes, 't'));
  Rest();
  EXPECT_EQ(Sync(TreePass::kFirst).written_bytes, 2 * kLargeBytes);
  Put("table", 100'000, "row");
  fs::rename(In("old"), In("new"));
  const TreeSynced last = Sync(TreePass::kLast);
  EXPECT_EQ(last.written_bytes, 4096U);
  EXPECT_EQ(last.read_bytes, TrustsTimes() ? kLargeBytes : 2 * kLargeBytes);
}

TEST_F(TreeSyncTest, AWriteToAMappedPageThatWasDirtyAlreadyIsFound) {
  Put("mapped", 0, std::string(4096, 'a'));
  const Fd file(::open(In("mapped").c_str(), O_RDWR));
  auto* const page = static_cast<char*>(::mmap(nullptr, 4096, PROT_WRITE, MAP_SHARED, file.get(), 0));
  page[0] = 'b';
  Rest();
  // In memory, so that the sync of the draft does not write the source back.
  std::string draft = "/dev/shm/tree-sync-XXXXXX";
  ASSERT_NE(::mkdtemp(draft.data()), nullptr);
  EXPECT_TRUE(SyncTree(In(""), draft, {TreePass::kFirst, 0, kTick}));
  page[1] = 'c';
  ::munmap(page, 4096);
  EXPECT_TRUE(SyncTree(In(""), draft, {TreePass::kLast, 0, kTick}));
  EXPECT_EQ(ReadFile(draft + "/tree/mapped").value_or("").substr(0, 3), "bca");
  fs::remove_all(draft);
}

TEST_F(TreeSyncTest, AFileThatChangedWithinATickIsReadAgain) {
  Put("young", 0, "one");
  ASSERT_TRUE(SyncTree(In(""), top_ + "/draft", {TreePass::kFirst, 0, 1h}));
  EXPECT_EQ(Sync(TreePass::kLast).read_bytes, 3U);
}

TEST_F(TreeSyncTest, HolesStayHolesAndNewOnesAreMade) {
  Put("sparse", 0, std::string(kLargeBytes, 'x'));
  Put("sparse", 8 * kLargeBytes, "end");
  ::mkfifo(In("pipe").c_str(), 0640);
  Sync(TreePass::kFirst);
  const Fd file(::open(In("sparse").c_str(), O_RDWR));
  ASSERT_EQ(::fallocate(file.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 4096, kLargeBytes), 0);
  Sync(TreePass::kLast);
  struct stat about {};
  ASSERT_EQ(::stat((top_ + "/draft/tree/sparse").c_str(), &about), 0);
  EXPECT_LT(about.st_blocks * 512, 64 << 10);
}

TEST_F(TreeSyncTest, APassThatFailedIsResumedWithoutWritingAgain) {
  Put("a", 0, std::string(kLargeBytes, 'a'));
  Sync(TreePass::kFirst);
  Put("b", 0, "new");
  const Result<TreeSynced> failed = Try(TreePass::kNext, UINT64_MAX);
  ASSERT_FALSE(failed);
  EXPECT_EQ(failed.error().message, "./b: No space left on device");
  EXPECT_EQ(Sync(TreePass::kFirst).written_bytes, 3U);
}

TEST_F(TreeSyncTest, TheDraftEqualsTheSourceAfterAnyChanges) {
  Prng prng(46);
  for (int round = 0; round < 40 && !HasFailure(); ++round) {
    for (std::uint64_t changes = prng.Below(40); changes > 0; --changes) ChangeAtRandom(prng);
    if (prng.Chance(0.7)) Rest();
    Sync(prng.Chance(0.15) ? TreePass::kLast : TreePass::kNext);
  }
}

}  // namespace
}  // namespace hs::mirror
