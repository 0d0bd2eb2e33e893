// Turns facts into findings: what is wrong, and what mends it. What is fine gives no finding.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/doctor/facts.h"

namespace hs::doctor {

enum class Severity : std::uint8_t {
  kWrong,
  kUnchecked,  // a check could not be made
  kNote,       // a limit that follows from how the box is set up
};

struct Finding {
  Severity severity = Severity::kWrong;
  std::string check;    // program, kernel, disk, port, firewall, path, mtu or clock
  std::string subject;  // a program, feature, directory, port or box
  std::string problem;
  std::string remedy;
};
using Findings = std::vector<Finding>;

Findings JudgeBox(const BoxFacts& box);
// No other check can be made on such a box.
Finding HungDiskFinding(const std::string& data_dir);
Findings JudgeMirrorFitness(const BoxFacts& box);  // a part of JudgeBox
Findings JudgePaths(const ClusterFacts& cluster);

// 1: something is wrong. 2: nothing is, as far as it could be checked. 0: all was checked and is fine.
int ExitCodeOf(const Findings& findings);

const char* ToString(Severity severity);  // wrong, unchecked, note

}  // namespace hs::doctor
