// How a task ended, for the coordinator and for people.
#pragma once

#include <string>

#include "core/jobs/job.h"
#include "runtime/jobs/task_slot.h"

namespace hs {

EndedTask EndOf(const SlotAnswer& answer, const JobSpec& spec);

// What is kept of it beside its result: how it ended, where that was no success, and the end of what it said. Empty:
// nothing.
std::string LogText(const SlotAnswer& answer, const EndedTask& ended);
std::string LogName(const std::string& job, std::uint32_t task);  // sorts as the number does

}  // namespace hs
