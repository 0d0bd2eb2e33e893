// The effects of core/jobs on a simulated box, over the real ObjectDriver.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/jobs/job_effects.h"
#include "sim/data/object_client.h"

namespace hs::sim {

struct JobMessage {
  std::string path;  // as runtime/jobs/job_handler.h has them
  std::string id;
  BoxReport report;
};
// Answers a message on a box.
using JobPages = std::function<Async<Result<BoxOrder>>(HostIndex host, const JobMessage& message)>;

class JobClient : public JobEffects {
 public:
  JobClient(ObjectBoxes& boxes, const JobPages& pages, HostIndex host)
      : boxes_(boxes), pages_(pages), host_(host), objects_(boxes, host) {}

  const JobFormat& Format() const override;
  NodeId Self() const override { return boxes_.world().host(host_).disk.node; }
  std::vector<NodeId> Present() const override { return PresentBoxes(*boxes_.ViewOf(host_)); }
  Time Now() const override { return boxes_.world().now(); }
  std::uint64_t NowUs() const override { return boxes_.NowUs(); }
  Async<Result<std::vector<OutputObject>>> List(const std::string& prefix) override;
  std::vector<OutputObject> Held(const std::string& prefix) override;
  Async<std::vector<std::uint64_t>> Peek(const std::vector<std::string>& names) override;
  Async<Result<std::string>> Read(const std::string& name) override;
  Async<Result<bool>> Put(std::vector<JobWrite>& writes) override;
  Async<Result<void>> Remove(const std::string& name) override;
  Async<Result<void>> RemoveBefore(const std::string& name, std::uint64_t before) override;
  Async<Result<void>> Call(NodeId box, std::string_view path, const std::string& id) override;
  bool Cancelled() const override { return cancelled && cancelled(); }
  Async<> Pause(Duration span) override;

  // The other box answers on a thread of its own, which goes on if this box ends.
  Async<Result<BoxOrder>> Send(NodeId box, const JobMessage& message);
  // The combined outcome of all lists so far.
  const ObjectCall& lists() const { return lists_; }

  std::function<bool()> cancelled;

 private:
  using Reply = std::shared_ptr<std::optional<Result<BoxOrder>>>;
  static Async<> Serve(const JobPages& pages, HostIndex host, JobMessage message, Reply reply);

  ObjectBoxes& boxes_;
  const JobPages& pages_;
  const HostIndex host_;
  ObjectClient objects_;  // for what no checker judges
  ObjectCall lists_ = objects_.call();
};

}  // namespace hs::sim
