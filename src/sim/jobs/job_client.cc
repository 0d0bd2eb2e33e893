#include "sim/jobs/job_client.h"

#include <utility>

#include "wire/jobs/job_words.h"

namespace hs::sim {
namespace {

constexpr Duration kCallPatience = 10s;

OutputObject OutputOf(const ObjectRecord& record) {
  return {record.name, PutTime(record.version), record.version.minor == 0 ? 0 : record.version.major};
}

}  // namespace

const JobFormat& JobClient::Format() const { return kJobFormat; }

Async<Result<std::vector<OutputObject>>> JobClient::List(const std::string& prefix) {
  ObjectClient client(boxes_, host_);
  const auto rows = co_await client.List(prefix);
  if (!rows) co_return std::unexpected(rows.error());
  lists_.unheard.insert(client.call().unheard.begin(), client.call().unheard.end());
  lists_.views.insert(lists_.views.end(), client.call().views.begin(), client.call().views.end());
  std::vector<OutputObject> output;
  for (const SeenObject& seen : *rows) output.push_back(OutputOf(seen.record));
  co_return output;
}

std::vector<OutputObject> JobClient::Held(const std::string& prefix) {
  std::vector<OutputObject> held;
  for (const auto& [name, record] : boxes_.DiskOf(host_)) {
    if (name.starts_with(prefix) && record.kind != ObjectKind::kRemoved) held.push_back(OutputOf(record));
  }
  return held;
}

Async<std::vector<std::uint64_t>> JobClient::Peek(const std::vector<std::string>& names) {
  std::set<NodeId> unheard;
  const auto found = co_await objects_.driver().LookAll(names, false, unheard);
  std::vector<std::uint64_t> stamps;
  for (const auto& seen : found)
    stamps.push_back(seen && seen->record.kind != ObjectKind::kRemoved ? PutTime(seen->record.version) : 0);
  co_return stamps;
}

Async<Result<std::string>> JobClient::Read(const std::string& name) {
  const auto seen = co_await objects_.driver().Look(name);
  if (!seen) co_return std::unexpected(seen.error());
  co_return seen->record.about;
}

Async<Result<bool>> JobClient::Put(std::vector<JobWrite>& writes) {
  std::vector<Placing> placings;
  for (const JobWrite& write : writes) {
    placings.push_back({.record = {.name = write.name, .copies = write.copies, .about = write.bytes},
                        .only_if_absent = write.only_if_absent,
                        .first_since = write.first_since});
  }
  ObjectClient client(boxes_, host_);
  const auto put = co_await client.Put(placings);
  if (!put) co_return std::unexpected(put.error());
  for (const PutResult& result : *put) {
    if (!result.record.name.starts_with('.')) client.Checker().OnResult(result.record);
  }
  co_return put->front().written;
}

Async<Result<void>> JobClient::Remove(const std::string& name) {
  ObjectClient client(boxes_, host_);
  co_return co_await client.Remove(name);
}

Async<Result<void>> JobClient::RemoveBefore(const std::string& name, std::uint64_t before) {
  ObjectClient client(boxes_, host_);
  const auto removed = co_await client.Remove(name, before);
  if (removed) boxes_.Count("stale results removed");
  co_return removed;
}

Async<> JobClient::Pause(Duration span) {
  const auto pause = boxes_.SleepFor(host_, span);
  co_await pause;
}

Async<> JobClient::Serve(const JobPages& pages, HostIndex host, JobMessage message, Reply reply) {
  auto answer = co_await pages(host, message);
  *reply = std::move(answer);
}

Async<Result<BoxOrder>> JobClient::Send(NodeId box, const JobMessage& message) {
  const auto at = co_await objects_.Send(box);
  if (!at) co_return Fail(Reaction::kReconnect, "the box is not reached");
  const Reply reply = std::make_shared<Reply::element_type>();
  boxes_.Run(*at, Serve(pages_, *at, message, reply));
  const Time give_up = Now() + kCallPatience;
  for (Duration wait = 30ms; !*reply && Now() < give_up; wait *= 2) co_await Pause(wait);
  const bool heard = co_await objects_.Receive(box, *at);
  if (!heard || !*reply) co_return Fail(Reaction::kReconnect, "no answer");
  co_return **reply;
}

Async<Result<void>> JobClient::Call(NodeId box, std::string_view path, const std::string& id) {
  const JobMessage message{.path = std::string(path), .id = id};
  const auto answer = co_await Send(box, message);
  if (!answer) co_return std::unexpected(answer.error());
  co_return {};
}

}  // namespace hs::sim
