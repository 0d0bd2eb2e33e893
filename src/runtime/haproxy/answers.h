// How quickly each replica of this box answers, and which of its answers are still on their way.
//
// HAProxy counts answers in one stick table, by replica, kind and time until the headers came. The lines that fill
// the table and the reader of `show table` are both here. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"
#include "core/control/lasting.h"

namespace hs {

inline constexpr std::string_view kAnswersTable = "answers";

std::string RenderAnswersTable();
// Lines of a backend of replicas.
std::string RenderAnswerCounting();

struct AnswerCount {
  std::uint64_t all = 0;   // since HAProxy made the row
  std::uint64_t open = 0;  // now
};
// By class of time, and whether the body is open-ended (LastingTick).
using ReplicaAnswers = std::map<std::pair<int, bool>, AnswerCount>;

// Reads the answer to `show table`. Keys are BACKEND/SERVER. A row that cannot be read is an error.
Result<std::map<std::string, ReplicaAnswers>> ParseAnswers(std::string_view text);

// What happened between two looks, as far as the table tells.
LastingTick AnswersSince(const ReplicaAnswers& before, const ReplicaAnswers& now);

}  // namespace hs
