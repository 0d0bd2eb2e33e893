#include "runtime/jobs/job_store.h"

#include <algorithm>
#include <chrono>
#include <iterator>

#include "runtime/os/clock.h"
#include "runtime/os/files.h"
#include "wire/jobs/job_words.h"

namespace hs {
namespace {

std::vector<OutputObject> AsOutput(std::vector<ObjectInfo> rows) {
  std::vector<OutputObject> output;
  output.reserve(rows.size());
  for (ObjectInfo& row : rows) output.push_back({std::move(row.name), row.stamp, row.first_since});
  return output;
}

}  // namespace

const JobFormat& JobStore::Format() const { return kJobFormat; }

std::vector<NodeId> JobStore::Present() const {
  std::vector<NodeId> present;
  for (const DataMember& member : objects_.Members()) {
    if (member.present) present.push_back(member.id);
  }
  return present;
}

Time JobStore::Now() const { return MonotonicNow(); }

std::uint64_t JobStore::NowUs() const {
  return static_cast<std::uint64_t>(std::chrono::system_clock::now().time_since_epoch() / 1us);
}

Async<Result<std::vector<OutputObject>>> JobStore::List(const std::string& prefix) {
  auto rows = ListEvery(objects_, prefix);
  if (!rows) co_return std::unexpected(rows.error());
  co_return AsOutput(*std::move(rows));
}

std::vector<OutputObject> JobStore::Held(const std::string& prefix) {
  return AsOutput(objects_.Held(prefix));
}

Async<std::vector<std::uint64_t>> JobStore::Peek(const std::vector<std::string>& names) {
  std::vector<std::uint64_t> stamps;
  for (const auto& info : objects_.Peek(names)) stamps.push_back(info ? info->stamp : 0);
  co_return stamps;
}

Async<Result<std::string>> JobStore::Read(const std::string& name) {
  const auto open = objects_.Open(name);
  if (!open) co_return std::unexpected(open.error());
  co_return ReadFile((*open)->path());
}

Async<Result<bool>> JobStore::Put(std::vector<JobWrite>& writes) {
  std::vector<NewObject> objects;
  objects.reserve(writes.size());
  for (JobWrite& write : writes)
    objects.push_back({std::move(write.name), std::move(write.bytes), write.file, write.copies,
                       write.only_if_absent, write.first_since});
  const auto put = objects_.Put(std::move(objects));
  if (!put) co_return std::unexpected(put.error());
  co_return put->front().written;
}

Async<Result<void>> JobStore::Call(NodeId box, std::string_view path, const std::string& id) {
  const auto answer = objects_.Call(box, path, id);
  if (!answer) co_return std::unexpected(answer.error());
  co_return {};
}

Async<> JobStore::Pause(Duration span) {
  wait_(span);
  co_return;
}

Result<JobSpec> LoadJob(Objects& objects, const std::string& id) {
  JobStore store(objects);
  return LoadJob(store, id).Get();
}

Result<std::vector<TaskInput>> LoadInputs(Objects& objects, const std::string& id) {
  JobStore store(objects);
  return LoadInputs(store, id).Get();
}

Result<std::vector<ObjectInfo>> ListEvery(Objects& objects, std::string_view prefix) {
  std::vector<ObjectInfo> all;
  while (true) {
    auto rows = objects.List(prefix, all.empty() ? std::string() : all.back().name, kJobRowsMax);
    if (!rows) return rows;
    std::ranges::move(*rows, std::back_inserter(all));
    if (rows->size() < kJobRowsMax) return all;
  }
}

}  // namespace hs
