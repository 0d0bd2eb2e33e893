// Objects for the other parts of this program: bytes under a name, with copies on several boxes.
//
// Like a shared folder in which every file is either whole or absent. A name is UTF-8 text like `logs/monday.txt`;
// names below `.` are the program's own and are not listed for people.
//
// Thread-safe. Every call blocks until it is done or has failed; none may be made from within a handler of Handle()
// that holds a lock of the caller's.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"

namespace hs {

struct ObjectInfo {
  std::string name;
  std::uint64_t size = 0;
  Digest digest;             // SHA-256 of the content
  std::uint32_t copies = 0;  // asked for
  std::uint64_t stamp = 0;   // microseconds since 1970, when it was put; grows with each version of a name
  std::vector<NodeId>
      holders;  // present boxes that have a copy; only Stat() fills it. The first is the best source
  std::uint64_t first_since = 0;  // NewObject::first_since of this version; 0: a usual put
};

// A local file with the whole content. It stays as it is while this lives; closing it may remove the file.
class OpenObject {
 public:
  virtual ~OpenObject() = default;
  virtual const std::filesystem::path& path() const = 0;
  virtual const ObjectInfo& info() const = 0;
};

struct NewObject {
  std::string name;
  std::string bytes;
  std::filesystem::path file;  // the content, where not empty; it is read, not taken
  std::uint32_t copies = 2;
  // The first such put of a name wins, also between two halves of a cut cluster once they meet again.
  bool only_if_absent = false;
  // Microseconds since 1970; 0: a usual put. The first put with this number wins over later ones with it, and replaces what
  // was put before that moment. So several may try the same, and none needs to look first.
  std::uint64_t first_since = 0;
  // Too few copies are no error: the caller passes PutOutcome::copies on.
  bool accepts_fewer = false;
};

struct PutOutcome {
  Digest digest;             // of what the name has now
  bool written = true;       // false: only_if_absent or first_since, and there was one already
  std::uint32_t copies = 0;  // durable now; fewer than asked for where fewer boxes are present
};

struct DataMember {
  NodeId id;
  std::string name;
  std::string zone;
  bool present = true;   // answers, as this box sees it
  bool drained = false;  // gets no new copies and no new work
};

class Objects {
 public:
  virtual ~Objects() = default;

  // In the order of the names' bytes, from the first after `after`. Fewer than `limit`: that was all. Prefixes that
  // begin with `.` list the program's own. kRetryLater: boxes that do not answer may hide some (core/data/coverage.h).
  virtual Result<std::vector<ObjectInfo>> List(std::string_view prefix, std::string_view after,
                                               std::size_t limit) = 0;
  // The objects below `prefix` of which this box has a copy that belongs here. No other box is asked, so some may be stale.
  virtual std::vector<ObjectInfo> Held(std::string_view prefix) = 0;
  // As Stat() for many names, with one question to each box. Nothing for a name proves no absence.
  virtual std::vector<std::optional<ObjectInfo>> Peek(const std::vector<std::string>& names) = 0;
  // kFixInput: there is no such object. kRetryLater: no box that has it is present.
  virtual Result<ObjectInfo> Stat(std::string_view name) = 0;
  // Fetches it first where this box has no copy. With a digest: exactly that version, without asking other boxes where
  // this one has it.
  virtual Result<std::unique_ptr<OpenObject>> Open(std::string_view name, Digest version = {}) = 0;
  // The same with only those lines that begin in `size` bytes from `from` on. Fetches no more of it than that takes.
  virtual Result<std::unique_ptr<OpenObject>> OpenLines(std::string_view name, Digest version,
                                                        std::uint64_t from, std::uint64_t size) = 0;
  // The boxes that should have a copy and are present, by the rule alone: no other box is asked.
  virtual std::vector<NodeId> Holders(std::string_view name) const = 0;
  // Those that should have the byte at `at`, since boxes share a large object. None: it has no such version any more.
  virtual std::vector<NodeId> HoldersAt(std::string_view name, Digest version, std::uint64_t at) = 0;
  // All are durable when it returns; small ones are committed together. One that cannot be written fails all of this
  // call, of which some may be written then. So does one with too few copies (core/data/put.h).
  virtual Result<std::vector<PutOutcome>> Put(std::vector<NewObject> objects) = 0;
  // Removing what is not there is no error.
  virtual Result<void> Remove(std::string_view name) = 0;
  // Only what was put before that time, or has a `first_since` before it.
  virtual Result<void> RemoveBefore(std::string_view name, std::uint64_t before) = 0;

  virtual NodeId Self() const = 0;
  // All members, sorted by id, with this box.
  virtual std::vector<DataMember> Members() const = 0;

  // Messages between these programs. `path` begins with /jobs/. An error of the handler arrives as it is; one of the
  // way there is kReconnect. `node` may be this box.
  virtual Result<std::string> Call(NodeId node, std::string_view path, std::string_view body) = 0;
  // `from` is zero for a person (the command line, which calls the same paths). Handlers run on many threads at once;
  // the longest path that fits is called. To be set before the program serves.
  using Handler =
      std::function<Result<std::string>(NodeId from, std::string_view path, std::string_view body)>;
  virtual void Handle(std::string path, Handler handler) = 0;
};

}  // namespace hs
