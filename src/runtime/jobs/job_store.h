// The effects of core/jobs on a real box. Every call blocks, so the coroutines of core/jobs have ended when they return.
#pragma once

#include <functional>
#include <string_view>
#include <vector>

#include "core/jobs/job_output.h"
#include "core/jobs/job_records.h"
#include "runtime/data/objects.h"

namespace hs {

inline constexpr std::size_t kJobRowsMax = 10'000;  // objects that are listed at a time

class JobStore : public JobEffects {
 public:
  // `wait`: for so long at most; true: cancelled. Only what pauses needs one.
  explicit JobStore(Objects& objects, std::function<bool(Duration)> wait = {})
      : objects_(objects), wait_(std::move(wait)) {}

  const JobFormat& Format() const override;
  NodeId Self() const override { return objects_.Self(); }
  std::vector<NodeId> Present() const override;
  Time Now() const override;
  std::uint64_t NowUs() const override;
  Async<Result<std::vector<OutputObject>>> List(const std::string& prefix) override;
  std::vector<OutputObject> Held(const std::string& prefix) override;
  Async<std::vector<std::uint64_t>> Peek(const std::vector<std::string>& names) override;
  Async<Result<std::string>> Read(const std::string& name) override;
  Async<Result<bool>> Put(std::vector<JobWrite>& writes) override;
  Async<Result<void>> Remove(const std::string& name) override { co_return objects_.Remove(name); }
  Async<Result<void>> RemoveBefore(const std::string& name, std::uint64_t before) override {
    co_return objects_.RemoveBefore(name, before);
  }
  Async<Result<void>> Call(NodeId box, std::string_view path, const std::string& id) override;
  bool Cancelled() const override { return wait_(0s); }
  Async<> Pause(Duration span) override;

 private:
  Objects& objects_;
  std::function<bool(Duration)> wait_;
};

// All pages of a list.
Result<std::vector<ObjectInfo>> ListEvery(Objects& objects, std::string_view prefix);

// As job_records.h has them.
Result<JobSpec> LoadJob(Objects& objects, const std::string& id);
Result<std::vector<TaskInput>> LoadInputs(Objects& objects, const std::string& id);

}  // namespace hs
