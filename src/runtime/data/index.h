// The list of copies that this box has, in SQLite, with the bytes of small objects.
//
// Thread-safe. Writes that come at the same time are committed together, so that many small objects cost one sync of the
// disk; a write is durable when its call returns. Only a cache of what lies in files (LocalStore) apart from the small ones:
// those come back from other boxes after a loss.
#pragma once

#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "core/data/backing.h"

struct sqlite3;
struct sqlite3_stmt;

namespace hs {

// A copy that belongs here, or one that is only kept because it was read here.
struct HeldCopy {
  ObjectRecord record;
  std::uint64_t cached =
      0;                   // 0: belongs here by the rule; else when it was last used, microseconds since 1970
  std::int64_t small = 0;  // where its bytes are in the index; 0: in a file, or it has none
  InStore store = InStore::kNo;
  // Kept because it was read here, and known to nobody.
  bool IsCached() const { return cached > 0 && store == InStore::kNo; }
};

// One connection to the file, for one thread at a time.
class IndexConnection {
 public:
  static Result<std::unique_ptr<IndexConnection>> Open(const std::string& path, bool& damaged);
  ~IndexConnection();
  IndexConnection(const IndexConnection&) = delete;
  IndexConnection& operator=(const IndexConnection&) = delete;

  std::optional<HeldCopy> Find(std::string_view name);
  // In the order of names, behind `after`.
  std::vector<HeldCopy> List(std::string_view prefix, std::string_view after, std::size_t limit);
  std::string ReadSmall(std::int64_t id);
  // Least recently used first.
  std::vector<HeldCopy> Cached(std::size_t limit);
  std::uint64_t Bytes();
  // How many belong here and are in no store.
  std::uint64_t CountOwn();
  // Those that belong here and may have to go to the store, behind `after`. After PrepareStore().
  std::vector<HeldCopy> Unstored(std::string_view after, std::size_t limit);
  // Keys in the store that belong to nothing any more.
  std::vector<std::string> Leftovers(std::size_t limit);

  // Within Change. Takes the place of what has this name.
  Result<void> Put(const HeldCopy& copy, std::string_view small_bytes);
  Result<void> Drop(const HeldCopy& copy);
  Result<void> Touch(std::string_view name, std::uint64_t now_us);
  Result<void> PrepareStore();
  // The content stays, and what the store has of it is known now.
  Result<void> SetStore(const HeldCopy& copy, InStore store, std::uint64_t cached);
  // The content goes, the record stays.
  Result<void> Empty(const HeldCopy& copy);
  // `name`: of the object. The key stays until the store has what is here under this name.
  Result<void> AddLeftover(std::string_view key, std::string_view name);
  // The store may have `old`, which `next` replaces. Parts that both have stay.
  Result<void> AddLeftovers(const ObjectRecord& old, const ObjectRecord& next);
  Result<void> DropLeftover(std::string_view key);
  Result<void> Run(const char* sql);
  void Rollback();

 private:
  explicit IndexConnection(sqlite3* database) : database_(database) {}
  sqlite3_stmt* Prepare(int which);
  std::unexpected<Error> Failure() const;
  Result<void> Step(sqlite3_stmt* statement);
  std::vector<HeldCopy> Rows(sqlite3_stmt* statement);
  sqlite3* database_;
  std::vector<sqlite3_stmt*> statements_;
};

class Index {
 public:
  // `damaged`: the file was, is set aside, and the index is empty now.
  static Result<std::unique_ptr<Index>> Open(const std::string& path, bool& damaged);

  template <typename Function>
  auto Read(Function&& function) {
    auto connection = TakeReader();
    auto result = function(*connection);
    GiveBack(std::move(connection));
    return result;
  }

  // An error undoes all that is committed with it, and arrives at every caller of it.
  using Change = std::function<Result<void>(IndexConnection&)>;
  Result<void> Write(Change change);

 private:
  struct Waiting {
    Change change;
    Result<void> result;
    bool done = false;
  };
  Index(std::string path, std::unique_ptr<IndexConnection> writer)
      : path_(std::move(path)), writer_(std::move(writer)) {}
  std::unique_ptr<IndexConnection> TakeReader();
  void GiveBack(std::unique_ptr<IndexConnection> connection);
  Result<void> Commit(const std::vector<Waiting*>& batch);

  const std::string path_;
  std::mutex mutex_;
  std::condition_variable done_;
  std::vector<Waiting*> queue_;
  bool writing_ = false;
  std::unique_ptr<IndexConnection> writer_;
  std::mutex readers_mutex_;
  std::vector<std::unique_ptr<IndexConnection>> readers_;
};

}  // namespace hs
