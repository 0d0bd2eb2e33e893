#include "app/cli/load/report_page.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace hs {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

Report Small() {
  Report report{.from_ms = 1'000'000, .to_ms = 1'100'000, .cluster = "c0ffee", .headline = "All runs"};
  report.services = {
      {"web", "1 of 1", {{"Replicas", {{"run", {{1'000'000, 1}, {1'010'000, 2}, {1'080'000, 2}}}}}}}};
  return report;
}

TEST(ReportPage, WhatServicesCallThemselvesStaysText) {
  Report report = Small();
  report.services[0].name = "<img onerror=x>";
  report.events = {{1'000'000, {}, "plan.start", "<img onerror=x>", "\"><script>alert(1)</script>"}};
  const std::string page = ReportPage(report);
  EXPECT_THAT(page, Not(HasSubstr("<img")));
  EXPECT_THAT(page, Not(HasSubstr("<script")));
  EXPECT_THAT(page, HasSubstr("&lt;img onerror=x&gt;"));
}

TEST(ReportPage, NothingComesFromElsewhere) {
  const std::string page = ReportPage(Small());
  for (const char* outside : {"http:", "https:", "src=", "href=", "url("})
    EXPECT_THAT(page, Not(HasSubstr(outside)));
}

TEST(ReportPage, AnAxisHasNumbersAsPeopleWriteThem) {
  Report report = Small();
  report.services[0].charts[0].curves[0].points[0].second = 1600;
  const std::string page = ReportPage(report);
  EXPECT_THAT(page, HasSubstr(">2k</text>"));
  EXPECT_THAT(page, HasSubstr(">1k</text>"));
}

TEST(ReportPage, ALineHasAGapWhereNothingWasMeasured) {
  const std::string page = ReportPage(Small());
  const std::size_t line = page.find("<path");
  const std::string path = page.substr(line, page.find("/>", line) - line);
  EXPECT_EQ(std::count(path.begin(), path.end(), 'M'), 2) << path;
}

}  // namespace
}  // namespace hs
