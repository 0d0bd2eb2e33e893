// The copies on this box's disk.
//
//   index.db                  the list, and the bytes of objects up to kSmallObject
//   files/AB/DIGEST-NAME      the bytes of one larger object; NAME is a hash of its name
//   files/AB/DIGEST-NAME.about   its record, from which the list can be made again
//   drafts/                   what is still being written; emptied at the start
//   open/                     second names of files that somebody reads; emptied at the start
//
// Where a store is behind the cluster (backing.h), the content of what is there may leave, the coldest first. Its record
// stays.
//
// Invariants: what Store says is kept is durable, with its file's name. Of one name there is one copy, of the newest
// version that came. Thread-safe.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <shared_mutex>
#include <string>
#include <vector>

#include "core/data/rereads.h"
#include "runtime/data/index.h"

namespace hs {

inline constexpr std::uint64_t kSmallObject = 32u << 10;

// Bytes that come piece by piece: 0 at the end, -1 when they broke off.
using ByteSource = std::function<std::ptrdiff_t(char* into, std::size_t size)>;

// A file with content of an object, or its bytes. The file's name is this object's own and goes with it.
class HeldContent {
 public:
  explicit HeldContent(std::string bytes) : bytes_(std::move(bytes)) {}
  explicit HeldContent(std::filesystem::path file) : file_(std::move(file)) {}
  HeldContent(HeldContent&& other) noexcept
      : bytes_(std::move(other.bytes_)), file_(std::exchange(other.file_, {})) {}
  HeldContent& operator=(HeldContent&&) = delete;
  ~HeldContent();
  bool IsFile() const { return !file_.empty(); }
  const std::string& bytes() const { return bytes_; }
  const std::filesystem::path& file() const { return file_; }

 private:
  std::string bytes_;
  std::filesystem::path file_;
};

struct NewCopy {
  ObjectRecord record;
  std::string bytes;            // the content, up to kSmallObject
  std::filesystem::path draft;  // the content, whole and in drafts/; taken over
  std::uint64_t cached = 0;     // as HeldCopy has it
  // Written only if there is no object of this name.
  bool only_if_absent = false;
};

class LocalStore {
 public:
  static Result<std::unique_ptr<LocalStore>> Open(const std::string& dir);

  std::optional<HeldCopy> Find(std::string_view name);
  std::vector<HeldCopy> List(std::string_view prefix, std::string_view after, std::size_t limit);

  // All, with the program's own.
  std::vector<HeldCopy> All(std::string_view after, std::size_t limit);
  // Copies that belong here and are in no store behind the cluster.
  std::uint64_t CountOwn();

  // For each, in order: nothing when it is kept now, or was already; else the record that replaces it, which this box
  // has. kRetryLater: the disk or the quota is full. The content must be what its digest says: the caller's duty.
  Result<std::vector<std::optional<ObjectRecord>>> Store(std::vector<NewCopy> copies);
  // Called before and after Store keeps copies that belong here, without a lock held. To be set before this is used.
  std::function<void(const std::vector<const ObjectRecord*>&)> on_store = [](const auto&) {};
  // These versions; what was replaced meanwhile stays.
  Result<void> Drop(const std::vector<ObjectRecord>& records);

  // ---- With a store behind the cluster
  // Versions that are replaced are removed there too, while it `is_set`. While it `takes` objects, puts that find no room
  // wait for it.
  void SetStore(bool is_set, bool takes);
  // Copies that belong here and are not known to be in the store. Those that are not for it are passed over from then on.
  std::vector<HeldCopy> Unstored(std::string_view after, std::size_t limit);
  // These versions are in the store. This box knows them from now on, and keeps the content that it has while there is room.
  Result<void> NoteStored(const std::vector<ObjectRecord>& records, std::uint64_t now_us);
  // As Drop, for copies that belong elsewhere; what is in the store may stay as if it was read here.
  Result<void> Release(const std::vector<ObjectRecord>& records);
  // What is here belongs here from now on: the store has it no more, or a holder had only read it.
  Result<void> TakeBack(const ObjectRecord& record);
  // Keys in the store of versions that were replaced or removed.
  std::vector<std::string> Leftovers(std::size_t limit);
  Result<void> DropLeftovers(const std::vector<std::string>& keys);
  // The same of versions that this box never had.
  Result<void> NoteReplaced(const std::vector<ObjectRecord>& records);

  // Nothing: this box has no content of that version. It may be damaged.
  std::optional<HeldContent> Read(const ObjectRecord& record);
  // Its content was looked at within the last minutes.
  bool WasVerified(const ObjectRecord& record);
  void NoteVerified(const ObjectRecord& record);
  // Damaged: moved to damaged/, as if this box did not have it. The answer: HeldCopy::cached of what it was.
  std::uint64_t SetAside(const ObjectRecord& record);
  // Verifies what comes from another box, and keeps it here as well where there is room: a small one when it is read again.
  // `cached`: as HeldCopy has it.
  Result<HeldContent> Keep(const ObjectRecord& record, const ByteSource& source, std::uint64_t cached);
  // A copy that is only kept goes later when it is used. NoteUse remembers, KeepUses writes it down.
  void NoteUse(const std::string& name);
  Result<void> KeepUses(std::uint64_t now_us);

  // The path of a new, empty name in drafts/.
  std::filesystem::path NewDraft();
  std::filesystem::path NewOpenName();

  // Bytes that all copies may take; 0: all but the reserve, a tenth of the disk and 10 GB at most.
  void SetLimits(std::uint64_t quota) { quota_ = quota; }
  // Room for so many bytes more, after copies that are only kept because they were read have gone.
  // `draft`: of the disk alone, since drafts do not count against the quota.
  // `patient`: it may wait for the store.
  Result<void> MakeRoom(std::uint64_t bytes, bool draft = false, bool patient = true);
  // Why MakeRoom would refuse now; empty where it would not. Nothing changes.
  std::string FullFor(std::uint64_t bytes);
  std::uint64_t bytes() const { return bytes_; }

 private:
  explicit LocalStore(std::string dir) : dir_(std::move(dir)) {}
  std::filesystem::path PathOf(const ObjectRecord& record) const;
  Result<void> KeepFile(const NewCopy& copy);
  void RemoveFile(const ObjectRecord& record);
  void KeepIfReadAgain(NewCopy copy);
  Result<void> LetGo(const std::vector<HeldCopy>& copies);
  Result<void> RebuildIndex();
  Result<std::uint64_t> Lacking(std::uint64_t bytes, bool draft) const;

  const std::string dir_;
  std::unique_ptr<Index> index_;
  std::atomic<std::uint64_t> bytes_ = 0;
  std::atomic<std::uint64_t> next_name_ = 0;
  // Shared while files come, so that none goes which has just come again.
  std::shared_mutex files_mutex_;
  // Taken before it by everybody: without it, those who share would pass by one who waits for it alone.
  std::mutex turn_mutex_;
  std::mutex used_mutex_;
  std::set<std::string> used_;
  struct Verified {
    std::chrono::steady_clock::time_point at;
    std::filesystem::file_time_type written;  // a file that was written since is looked at again
  };
  std::mutex verified_mutex_;
  std::map<std::string, Verified> verified_;  // by the file's name
  std::mutex rereads_mutex_;
  Rereads rereads_;
  std::vector<NewCopy> read_again_;  // small; to be written together
  Time read_again_since_{};
  std::atomic<std::uint64_t> quota_ = 0;
  bool AwaitStored(std::chrono::steady_clock::time_point give_up);
  std::atomic<bool> has_store_ = false;
  std::mutex stored_mutex_;
  std::condition_variable stored_;
  std::uint64_t stored_count_ = 0;  // how often something got there
  bool store_takes_ = false;
};

// Not in the index.
inline bool IsInFile(const ObjectRecord& record) {
  return record.kind == ObjectKind::kWhole && record.size > kSmallObject;
}

// Bytes of content that it takes here.
inline std::int64_t SizeOf(const ObjectRecord& record, InStore store = InStore::kNo) {
  return record.kind == ObjectKind::kWhole && store != InStore::kOnly ? static_cast<std::int64_t>(record.size)
                                                                      : 0;
}

// Makes a file's content and its name durable.
Result<void> SyncFile(const std::filesystem::path& file);

}  // namespace hs
