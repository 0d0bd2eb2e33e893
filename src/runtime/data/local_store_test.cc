#include "runtime/data/local_store.h"

#include <gtest/gtest.h>
#include <sqlite3.h>
#include <stdlib.h>

#include <fstream>

#include "runtime/crypto/primitives.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

class LocalStoreTest : public ::testing::Test {
 protected:
  void SetUp() override {
    std::string name = (fs::temp_directory_path() / "local-store-XXXXXX").string();
    dir_ = ::mkdtemp(name.data());
    Reopen();
  }
  void TearDown() override {
    local_store_.reset();
    fs::remove_all(dir_);
  }
  void Reopen() {
    local_store_.reset();
    auto opened = LocalStore::Open(dir_);
    ASSERT_TRUE(opened) << opened.error().message;
    local_store_ = std::move(*opened);
  }

  NewCopy Copy(const std::string& name, const std::string& content, std::uint64_t at) {
    NewCopy copy{{name, {at, 0}, ObjectKind::kWhole, 2, content.size(), Sha256(content)}};
    if (content.size() <= kSmallObject) {
      copy.bytes = content;
    } else {
      copy.draft = local_store_->NewDraft();
      std::ofstream(copy.draft, std::ios::binary) << content;
    }
    return copy;
  }
  // What replaces it, or nothing.
  std::optional<ObjectRecord> Store(NewCopy copy) {
    auto stored = local_store_->Store({std::move(copy)});
    EXPECT_TRUE(stored) << stored.error().message;
    return stored ? stored->front() : std::nullopt;
  }
  std::string Read(const std::string& name) {
    const auto held = local_store_->Find(name);
    const auto content = held ? local_store_->Read(held->record) : std::nullopt;
    if (!content) return "nothing";
    if (!content->IsFile()) return content->bytes();
    std::ifstream file(content->file(), std::ios::binary);
    return {std::istreambuf_iterator<char>(file), {}};
  }

  std::string dir_;
  std::unique_ptr<LocalStore> local_store_;
  const std::string large_ = std::string(100'000, 'l');
};

TEST_F(LocalStoreTest, KeepsSmallAndLargeOverARestart) {
  EXPECT_FALSE(Store(Copy("a", "small", 1)));
  EXPECT_FALSE(Store(Copy("b", large_, 1)));
  EXPECT_FALSE(Store(Copy("empty", "", 1)));
  Reopen();
  EXPECT_EQ(Read("a"), "small");
  EXPECT_EQ(Read("b"), large_);
  EXPECT_EQ(Read("empty"), "");
  EXPECT_EQ(local_store_->bytes(), 100'005u);
}

TEST_F(LocalStoreTest, TheNewerVersionStaysInWhateverOrderTheyCome) {
  EXPECT_FALSE(Store(Copy("a", large_, 5)));
  EXPECT_EQ(Store(Copy("a", "older", 4))->version.major, 5u);
  EXPECT_EQ(Read("a"), large_);
  EXPECT_FALSE(Store(Copy("a", "newer", 6)));
  EXPECT_EQ(Read("a"), "newer");
  EXPECT_EQ(local_store_->bytes(), 5u) << "the large file is gone";
}

TEST_F(LocalStoreTest, AFirstPutIsRefusedWhereThereIsOne) {
  NewCopy first = Copy("result", "one", 1);
  first.only_if_absent = true;
  EXPECT_FALSE(Store(first));
  EXPECT_FALSE(Store(first)) << "the same again, after a lost answer";
  NewCopy second = Copy("result", "two", 2);
  second.only_if_absent = true;
  EXPECT_TRUE(Store(second));
  EXPECT_EQ(Read("result"), "one");
}

TEST_F(LocalStoreTest, TheIndexIsMadeAgainFromFiles) {
  EXPECT_FALSE(Store(Copy("logs/big", large_, 1)));
  local_store_.reset();
  std::ofstream(dir_ + "/index.db", std::ios::trunc) << "no database at all, but long enough to look at";
  fs::remove(dir_ + "/index.db-wal");
  Reopen();
  EXPECT_EQ(Read("logs/big"), large_);
}

TEST_F(LocalStoreTest, ListsInOrderAndKeepsOwnNamesApart) {
  for (const char* name : {"a/2", "a/1", "b", ".own/1", "-x"}) EXPECT_FALSE(Store(Copy(name, name, 1)));
  const auto names = [&](const std::string& prefix, const std::string& after, std::size_t limit) {
    std::string out;
    for (const HeldCopy& copy : local_store_->List(prefix, after, limit)) out += copy.record.name + " ";
    return out;
  };
  EXPECT_EQ(names("", "", 10), "-x a/1 a/2 b ");
  EXPECT_EQ(names("", "-x", 2), "a/1 a/2 ");
  EXPECT_EQ(names("a/", "a/1", 10), "a/2 ");
  EXPECT_EQ(names("a/1", "", 10), "a/1 ") << "a prefix may be a whole name";
  EXPECT_EQ(names(".own", "", 10), ".own/1 ");
}

TEST_F(LocalStoreTest, TheQuotaHoldsAndOnlyReadCopiesGiveWay) {
  local_store_->SetLimits(250'000);
  NewCopy read = Copy("read", large_, 1);
  read.cached = 1;
  EXPECT_FALSE(Store(read));
  EXPECT_FALSE(Store(Copy("own1", large_, 1)));
  EXPECT_FALSE(Store(Copy("own2", large_, 1))) << "takes the place of what was only read";
  EXPECT_EQ(Read("read"), "nothing");
  const auto full = local_store_->Store({Copy("own3", large_, 1)});
  ASSERT_FALSE(full);
  EXPECT_EQ(full.error().reaction, Reaction::kRetryLater);
  EXPECT_TRUE(fs::is_empty(dir_ + "/drafts"));
  EXPECT_EQ(Read("own1"), large_);
}

TEST_F(LocalStoreTest, SmallOnesOfOtherBoxesAreKeptWhenTheyAreReadAgain) {
  constexpr int kObjects = 200;  // as many as are written at once
  const auto read_all = [&] {
    for (int i = 0; i < kObjects; ++i) {
      const NewCopy copy = Copy("set/" + std::to_string(i), "content " + std::to_string(i), 1);
      std::string_view left = copy.bytes;
      const auto source = [&](char* into, std::size_t size) {
        const std::size_t taken = left.copy(into, size);
        left.remove_prefix(taken);
        return static_cast<std::ptrdiff_t>(taken);
      };
      ASSERT_TRUE(local_store_->Keep(copy.record, source, 7));
    }
  };
  read_all();
  EXPECT_EQ(local_store_->List("set/", "", 1000).size(), 0u) << "most are never read again";
  read_all();
  EXPECT_EQ(local_store_->List("set/", "", 1000).size(), std::size_t{kObjects});
  EXPECT_EQ(Read("set/7"), "content 7");
  EXPECT_TRUE(local_store_->Find("set/7")->IsCached()) << "it leaves when room is needed";
}

TEST_F(LocalStoreTest, AnOpenFileStaysWhenItsObjectGoes) {
  EXPECT_FALSE(Store(Copy("a", large_, 1)));
  const auto held = local_store_->Find("a");
  const auto content = local_store_->Read(held->record);
  ASSERT_TRUE(local_store_->Drop({held->record}));
  EXPECT_EQ(Read("a"), "nothing");
  EXPECT_EQ(fs::file_size(content->file()), large_.size());
}

TEST_F(LocalStoreTest, OnlyWhatIsInTheStoreLeavesAndItsRecordStays) {
  local_store_->SetStore(true, false);
  local_store_->SetLimits(250'000);
  EXPECT_FALSE(Store(Copy("cold", large_, 1)));
  EXPECT_FALSE(Store(Copy("new", large_, 1)));
  EXPECT_FALSE(Store(Copy(".own", "never", 1)));
  EXPECT_EQ(local_store_->Unstored("", 10).size(), 2u) << "what the program keeps for itself stays";
  EXPECT_FALSE(local_store_->Store({Copy("more", large_, 1)})) << "nothing is in the store yet";
  const ObjectRecord cold = local_store_->Find("cold")->record;
  ASSERT_TRUE(local_store_->NoteStored({cold}, 7));
  EXPECT_EQ(Read("cold"), large_) << "there is room";
  EXPECT_FALSE(Store(Copy("more", large_, 1)));
  EXPECT_EQ(Read("cold"), "nothing");
  EXPECT_EQ(local_store_->Find("cold")->store, InStore::kOnly);
  EXPECT_EQ(local_store_->bytes(), 200'005u);

  // It comes back when it is read, and leaves again before what is not in the store.
  ASSERT_TRUE(local_store_->NoteStored({local_store_->Find("more")->record}, 8));
  NewCopy again = Copy("cold", large_, 1);
  again.cached = 9;
  EXPECT_FALSE(Store(again));
  EXPECT_EQ(Read("cold"), large_);
  EXPECT_EQ(Read("more"), "nothing") << "the coldest goes first";
  Reopen();
  EXPECT_EQ(local_store_->Find("cold")->store, InStore::kYes);
  ASSERT_TRUE(local_store_->TakeBack(cold));
  EXPECT_EQ(local_store_->Find("cold")->store, InStore::kNo);
}

TEST_F(LocalStoreTest, AReplacedVersionIsRemovedFromTheStoreAndNoOther) {
  local_store_->SetStore(true, true);
  EXPECT_FALSE(Store(Copy("a", "one", 1)));
  const ObjectRecord one = local_store_->Find("a")->record;
  EXPECT_FALSE(Store(Copy("a", "two", 2)));
  EXPECT_TRUE(local_store_->Leftovers(10).empty()) << "the store has nothing newer yet";
  ASSERT_TRUE(local_store_->NoteStored({local_store_->Find("a")->record}, 6));
  EXPECT_EQ(local_store_->Leftovers(10), KeysInStore(one));
  ASSERT_TRUE(local_store_->DropLeftovers(KeysInStore(one)));
  ASSERT_TRUE(local_store_->NoteStored({one}, 7)) << "a box that was slow brought it just now";
  EXPECT_EQ(local_store_->Leftovers(10), KeysInStore(one));
  EXPECT_EQ(Read("a"), "two");
  const ObjectRecord three = Copy("a", "three", 3).record;
  ASSERT_TRUE(local_store_->NoteStored({three}, 8)) << "another box put it, and brought it";
  EXPECT_EQ(local_store_->Find("a")->record, three);
  EXPECT_EQ(local_store_->Leftovers(10).size(), 2u);
}

TEST_F(LocalStoreTest, AnIndexOfAnEarlierReleaseGoesOn) {
  EXPECT_FALSE(Store(Copy("a", "small", 1)));
  local_store_.reset();
  sqlite3* database = nullptr;
  ASSERT_EQ(sqlite3_open((dir_ + "/index.db").c_str(), &database), SQLITE_OK);
  ASSERT_EQ(sqlite3_exec(database, "ALTER TABLE copies DROP COLUMN stored; DROP TABLE replaced", nullptr,
                         nullptr, nullptr),
            SQLITE_OK);
  sqlite3_close(database);
  Reopen();
  EXPECT_EQ(Read("a"), "small");
  local_store_->SetStore(true, true);
  EXPECT_EQ(local_store_->Unstored("", 10).size(), 1u);
}

}  // namespace
}  // namespace hs
