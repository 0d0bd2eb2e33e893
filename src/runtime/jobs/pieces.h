// Results on their way into parts: each box splits those that it has, and every reducer gets its range of keys.
//
// Like a sorting office: letters are sorted where they lie, once, and each town's van collects its bag from every office.
// The bags are no objects. A reducer whose office does not answer sorts copies of the same letters itself.
//
// Thread-safe. Splitting has a thread of its own, which works ahead of what was asked for.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <filesystem>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "runtime/data/objects.h"
#include "runtime/os/fd.h"
#include "wire/jobs/job_words.h"

namespace hs {

// The keys of lines that begin at or behind given places of objects. Both as tasks have their inputs: a name with a size,
// which is the place, and names alone.
Result<std::string> KeysAt(Objects& objects, std::string_view places);

class Pieces {
 public:
  // `job`: the one whose tasks are the parts. Files go to `dir`, which is there.
  Pieces(Objects& objects, std::string job, std::filesystem::path dir);
  ~Pieces();
  Pieces(const Pieces&) = delete;
  Pieces& operator=(const Pieces&) = delete;
  void End();  // calls under way fail from now on

  // For a reducer on another box. Waits until at least the first one is split.
  Result<std::string> Give(const PieceRequest& request);
  // All records of a part, in the order of the tasks whose results they are from.
  Result<std::unique_ptr<OpenObject>> Collect(std::uint32_t part);

 private:
  // Some megabytes of a result as they lie in `file_`, sorted into parts.
  struct Block {
    std::uint64_t start = 0;
    std::vector<std::uint64_t> ends;  // of the parts
  };
  using Split = Result<std::vector<Block>>;
  struct Source {
    NodeId box;
    std::vector<std::uint32_t> tasks;  // whose results it splits, in order
    std::size_t next = 0;              // of `tasks`
    std::uint64_t from = 0;            // so much of its piece is there
    std::deque<ResultPiece> here;
  };

  Result<void> Load();
  std::string NameOf(std::uint32_t task) const;  // of its result
  void Work();
  Split SplitResult(std::uint32_t task);
  Result<ResultPiece> Read(const std::vector<Block>& blocks, const PieceRequest& request,
                           std::size_t room) const;
  Result<void> Refill(std::uint32_t part, Source& source);

  Objects& objects_;
  const std::string job_;
  const std::filesystem::path dir_;

  std::mutex mutex_;
  std::condition_variable changed_;
  bool ending_ = false;
  bool loaded_ = false;
  JobSpec main_;  // whose results they are; these three stay as they are once loaded
  std::vector<TaskInput> inputs_;
  std::vector<std::string> firsts_;
  std::deque<std::uint32_t> to_split_;
  std::map<std::uint32_t, std::optional<Split>> splits_;  // nothing yet: it is in `to_split_` or at hand

  Fd file_;
  std::uint64_t file_size_ = 0;  // the thread's
  std::thread thread_;
};

}  // namespace hs
