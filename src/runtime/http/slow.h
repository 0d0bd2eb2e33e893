// Commands whose whole answer comes from the backend, after a while.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "api/api.h"
#include "api/volumes/volume_checks.h"
#include "runtime/http/backend.h"
#include "runtime/http/collector.h"
#include "runtime/http/pending.h"
#include "runtime/http/task.h"

namespace hs {

inline bool IsSlow(const ApiResult& result) {
  return std::holds_alternative<PlanCommand>(result) || std::holds_alternative<TestNotifyCommand>(result) ||
         std::holds_alternative<ReadComposeCommand>(result) ||
         std::holds_alternative<BackupCommand>(result) || std::holds_alternative<ReadAuditCommand>(result) ||
         std::holds_alternative<CopyAuditCommand>(result) ||
         std::holds_alternative<ReadRecordCommand>(result) ||
         std::holds_alternative<SearchRecordCommand>(result) ||
         std::holds_alternative<CopyRecordCommand>(result) ||
         std::holds_alternative<ListCertificatesCommand>(result) ||
         std::holds_alternative<AskDataCommand>(result) || std::holds_alternative<ChangeKeysCommand>(result);
}

inline Task<ApiResponse> DoSlowly(ApiBackend& backend, boost::asio::any_io_executor executor,
                                  ApiResult command) {
  Pending<ApiResponse> done(std::move(executor));
  Duration patience = 30s;
  if (auto* plan = std::get_if<PlanCommand>(&command)) backend.Plan(std::move(*plan), done.Setter());
  if (auto* ask = std::get_if<AskDataCommand>(&command)) backend.AskData(std::move(*ask), done.Setter());
  if (std::holds_alternative<TestNotifyCommand>(command)) backend.TestNotify(done.Setter());
  if (auto* compose = std::get_if<ReadComposeCommand>(&command)) {
    patience = 30min;  // registries may be far away
    backend.ReadCompose(std::move(*compose), done.Setter());
  }
  if (auto* keys = std::get_if<ChangeKeysCommand>(&command))
    backend.ChangeKeys(std::move(*keys), done.Setter());
  if (const auto* backups = std::get_if<BackupCommand>(&command))
    backend.WorkOnBackups(*backups, done.Setter());
  if (std::holds_alternative<ListCertificatesCommand>(command)) done.Setter()(backend.Certificates());
  if (const auto* read = std::get_if<ReadAuditCommand>(&command)) backend.ReadAudit(*read, done.Setter());
  if (const auto* copy = std::get_if<CopyAuditCommand>(&command)) backend.CopyAudit(*copy, done.Setter());
  if (const auto* read = std::get_if<ReadRecordCommand>(&command)) backend.ReadRecord(*read, done.Setter());
  if (const auto* search = std::get_if<SearchRecordCommand>(&command))
    backend.SearchRecord(*search, done.Setter());
  if (const auto* copy = std::get_if<CopyRecordCommand>(&command)) backend.CopyRecord(*copy, done.Setter());
  auto answer = co_await done.Wait(patience, "the agent timed out while processing the request");
  ApiResponse response = answer ? *std::move(answer) : ErrorResponse(answer.error());
  co_return response;
}

// Volumes with their sizes, as each box says them. `other_boxes`: ask them too.
inline Task<ApiResponse> AskVolumes(ApiBackend& backend, boost::asio::any_io_executor executor,
                                    ListVolumesCommand command, bool other_boxes, Duration patience) {
  const auto until = std::chrono::steady_clock::now() + patience;  // for all of them together
  std::vector<Pending<std::string>> answers;
  for (const NodeId box : other_boxes || command.answer ? command.boxes : std::vector<NodeId>{}) {
    answers.emplace_back(executor);
    backend.FetchFrom(box, "/v1/volumes", std::make_shared<Collector>(answers.back().Setter()));
  }
  Pending<VolumeSizes> own(executor);
  backend.MeasureVolumes(own.Setter());
  VolumeSizes sizes;
  const auto measured =
      co_await own.Wait(until - std::chrono::steady_clock::now(), "timed out while measuring volumes");
  for (const auto& [volume, box] : command.places) {
    if (measured && box == command.self && measured->contains(volume)) sizes[volume] = measured->at(volume);
    if (box == command.self)
      command.rows = WithFolderReport(command.rows, volume, backend.FolderReport(volume));
  }
  for (Pending<std::string>& answer : answers) {
    const auto told =
        co_await answer.Wait(until - std::chrono::steady_clock::now(), "it does not answer in time");
    if (told) sizes.merge(SizesIn(*told));
    if (told) command.rows = WithFolderReports(command.rows, *told);
  }
  co_return VolumesShown(command, sizes);
}

}  // namespace hs
