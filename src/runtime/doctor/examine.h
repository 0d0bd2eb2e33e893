// Checks this box and its paths to the others: gathers the facts, and has core/doctor judge them. Blocks.
#pragma once

#include <functional>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "base/endpoint.h"
#include "base/result.h"
#include "core/doctor/verdicts.h"
#include "runtime/http/client.h"

namespace hs::doctor {

// How the node of this box is set up. What a running node says of itself goes before it.
struct Setup {
  std::string data_dir;  // absolute
  Endpoint listen;
  Endpoint door;  // port 0: none
  bool dials_out = false;
  bool discovery = true;
};

struct Examination {
  Findings findings;
  bool node_runs = false;  // on this box
  std::size_t boxes_tried = 0;
};

// `boxes`: names of those whose paths are tried; empty: 32 at most. An error: the cluster has no box of such a name.
Result<Examination> Examine(const Setup& setup, const HttpTarget& node,
                            const std::vector<std::string>& boxes);

// For a node that has just started. Tells what is wrong with the box, and 5 s later with the paths to 3 other boxes.
// It writes nothing to the disk. A node on a loopback address is spared the checks of the network.
void ExamineAtStart(const Setup& setup, const std::stop_token& stop,
                    const std::function<void(const Finding&)>& tell);

}  // namespace hs::doctor
