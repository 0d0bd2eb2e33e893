// Jobs as bytes: their definition as it is stored, and what boxes and coordinators say to each other.
//
// What is stored has named fields, so that another release reads it; messages are between boxes of one cluster, which
// may differ in release too, so they are built the same way. Bytes that are no such thing give nothing.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/jobs/job_effects.h"

namespace hs {

std::string JobText(const JobSpec& spec);
std::optional<JobSpec> ReadJob(std::string_view bytes);

std::string InputsText(const std::vector<TaskInput>& inputs);
std::optional<std::vector<TaskInput>> ReadInputs(std::string_view bytes);

struct JobReport {
  std::string job;
  BoxReport report;
};
std::string ReportText(const JobReport& report);
std::optional<JobReport> ReadReport(
    std::string_view bytes);  // `report.box` is for the caller: a box proves who it is

struct JobOrder {
  BoxOrder order;
  std::vector<TaskInput> inputs;  // of `order.run`; empty where tasks are numbers
  std::uint64_t retried = 0;      // as JobState has it: what a box has from before that is to end
};
std::string OrderText(const JobOrder& order);
std::optional<JobOrder> ReadOrder(std::string_view bytes);

// Of the records that a part consists of: those from the results of these tasks, as much as fits into an answer.
struct PieceRequest {
  std::string job;  // whose tasks the parts are
  std::uint32_t part = 0;
  std::uint64_t from = 0;            // so much of the first one is there already
  std::vector<std::uint32_t> tasks;  // in order
};
std::string PieceRequestText(const PieceRequest& request);
std::optional<PieceRequest> ReadPieceRequest(std::string_view bytes);
// From one result. The last one of an answer may be cut short.
struct ResultPiece {
  std::uint64_t size = 0;  // of the whole
  std::string bytes;
};
std::string PiecesText(const std::vector<ResultPiece>& pieces);
std::optional<std::vector<ResultPiece>> ReadPieces(std::string_view bytes);

std::string StateText(const JobState& state);
std::optional<JobState> ReadState(std::string_view bytes);

inline constexpr JobFormat kJobFormat{JobText, ReadJob, InputsText, ReadInputs, StateText, ReadState};

// What people ask for, and what they get. `spec` has no id yet when a job is submitted; `inputs` only for lines.
struct JobRequest {
  JobSpec spec;
  std::vector<TaskInput> inputs;
};
std::string RequestText(const JobRequest& request);
std::optional<JobRequest> ReadRequest(std::string_view bytes);

struct ShownJob {
  JobSpec spec;
  JobState state;
};
// Without the environment, in which passwords stand, and without what only a retry needs.
std::string ShownText(const std::vector<ShownJob>& jobs);
std::optional<std::vector<ShownJob>> ReadShown(std::string_view bytes);

}  // namespace hs
