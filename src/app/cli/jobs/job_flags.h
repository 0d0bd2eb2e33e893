// What `run` and x-job say of a job: options, and the command of its tasks.
#pragma once

#include <string>
#include <vector>

#include "wire/jobs/job_words.h"

namespace CLI {
class App;
}

namespace hs {

struct JobFlags {
  std::vector<std::string> command;
  std::string over;
  std::uint32_t tasks = 0;
  std::vector<std::string> lines;
  std::string to;
  bool adds = false;
  std::vector<std::string> environment;
  std::string reduce;
  bool by_key = false;
  std::uint32_t parts = 1;
  std::int32_t priority = 0;
  std::uint32_t workers_max = 0;
  std::uint32_t retries = 2;
  std::uint32_t copies = 2;
  std::string timeout;
  std::string output_max = "1g";
  std::string split;
  bool worker = false;
};

void AddJobFlags(CLI::App& verb, JobFlags& flags);

// Throws CliError where they make no sense. `over_lines`: `lines` are the tasks, even where there are none.
JobRequest RequestOf(const JobFlags& flags, bool over_lines);

// Of the command of a service with x-job (core/jobs/job.h). Nothing in it makes this program read a file of the box.
JobRequest RequestOfService(const std::vector<std::string>& command);

}  // namespace hs
