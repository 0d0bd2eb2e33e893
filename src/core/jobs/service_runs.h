// When a deploy makes a service with x-job run again.
//
// The id of a service's job follows from its version (JobOfService), and a job with a known id does not run twice. A
// version can come back: after `rm`, after a rollback, or when a file has the service again. Its generation then has to
// differ from that of every earlier time.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/model/workload.h"

namespace hs {

// ServiceSpec::generation of `asked` in a new revision of its stack. `running`: what the present revision has under that
// name; null: nothing. `last_revision`: the greatest number that the stack ever had, also of removed revisions.
// An unchanged service keeps its generation, and so does every service without x-job or with a schedule.
std::uint32_t JobGeneration(const ServiceSpec& asked, const ServiceSpec* running,
                            std::uint64_t last_revision);

// Raises the generation of each unchanged job that waits for the end of a job that runs again, also through other jobs.
// `asked`: the services of the new revision, with their JobGeneration(). `running`: those of the present one.
// Returns the names of the raised ones. A job with a schedule keeps to it.
std::vector<std::string> RerunDependentJobs(std::vector<ServiceSpec>& asked,
                                            const std::vector<ServiceSpec>& running,
                                            std::uint64_t last_revision);

}  // namespace hs
