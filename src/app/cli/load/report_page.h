// What `homeostat report` writes: one HTML file with charts and a timeline, which needs nothing else.
//
// Charts are drawn here, as SVG, so that the file holds no program. Whatever services call themselves stays text. Pure.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "core/model/event.h"

namespace hs {

struct ReportCurve {
  std::string label;
  std::vector<std::pair<WallMs, double>> points;  // oldest first; where one is missing, the line has a gap
};
struct ReportChart {
  std::string title;  // with its unit
  std::vector<ReportCurve> curves;
};
struct ReportService {
  std::string name;
  std::string state;  // 2 of 2 replicas are healthy
  std::vector<ReportChart> charts;
};
struct Report {
  WallMs from_ms = 0;
  WallMs to_ms = 0;
  std::string cluster;
  std::string headline;              // is everything running
  std::vector<std::string> remarks;  // what does not, and why
  std::vector<ReportService> services;
  std::vector<Event> events;  // oldest first
};

std::string ReportPage(const Report& report);

}  // namespace hs
