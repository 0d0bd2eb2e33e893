// What follows when a job has ended: the service that it belongs to may be done.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "api/api.h"

namespace hs {

// `ended`: the event that a job is done. Where the job is that of a service whose replica has given up meanwhile, this is the
// document that the service is done: a person had the failed tasks run again. Pure.
std::optional<std::pair<std::string, DocumentBody>> DoneByJob(const NodeView& view, const Decision& ended);

}  // namespace hs
