#include "app/cli/times.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

constexpr WallMs kMidnight = 1'795'305'600'000;  // 2026-11-22
constexpr WallMs kMinute = 60'000;
constexpr WallMs kHour = 60 * kMinute;
constexpr WallMs kNow = kMidnight + 14 * kHour;

TEST(Times, SpansAreReadAsPeopleWriteThem) {
  const struct {
    const char* text;
    std::int64_t seconds;
  } rows[] = {{"90", 90},        {"90s", 90},      {"15m", 900},      {"15 min", 900},
              {"2h", 7200},      {"1h30m", 5400},  {"1h 30m", 5400},  {"3d", 259200},
              {"2 hours", 7200}, {"1 day", 86400}, {"1w", 7 * 86400}, {" 15M ", 15 * 60}};
  for (const auto& row : rows) EXPECT_EQ(ParseSpan(row.text).value_or(-1), row.seconds) << row.text;
  for (const auto* text :
       {"", "m", "-5s", "5y", "5 m 3", "1.5h", "99999999999999999999", "100000001", "soon", "15m ago"})
    EXPECT_FALSE(ParseSpan(text)) << text;
}

TEST(Times, TimesAreReadAsPeopleWriteThemAndAsTheyArePrinted) {
  const struct {
    const char* text;
    WallMs at;
    const char* why;
  } rows[] = {
      {"15m", kNow - 15 * kMinute, "a span"},
      {"15m ago", kNow - 15 * kMinute, "as the help has it"},
      {"2 hours ago", kNow - 2 * kHour, "in words"},
      {"now", kNow, "now"},
      {"13:02", kMidnight + 13 * kHour + 2 * kMinute, "of today"},
      {"14:02", kMidnight - 10 * kHour + 2 * kMinute, "today it is still to come"},
      {"13:02:30.25", kMidnight + 13 * kHour + 2 * kMinute + 30'250, "with a part of a second"},
      {"yesterday 14:02", kMidnight - 10 * kHour + 2 * kMinute, "a day and a time"},
      {"yesterday", kMidnight - 24 * kHour, "from its beginning"},
      {"today", kMidnight, "from its beginning"},
      {"today 14:02", kMidnight + 14 * kHour + 2 * kMinute, "today, though it is to come"},
      {"2026-11-22", kMidnight, "a date alone"},
      {"2026-11-22T08:00:00", kMidnight + 8 * kHour, "RFC 3339 without a zone"},
      {"2026-11-22T08:00:00Z", kMidnight + 8 * kHour, "in UTC"},
      {"2026-11-22t08:00:00.5z", kMidnight + 8 * kHour + 500, "small letters, as the RFC allows"},
      {"2026-11-22T08:00:00+09:00", kMidnight - kHour, "in Tokyo"},
      {"2026-11-22T08:00:00-0330", kMidnight + 11 * kHour + 30 * kMinute, "west, without a colon"},
      {"2026-11-22 08:00", kMidnight + 8 * kHour, "without seconds"},
      {"2026-11-22 08:15:02 UTC", kMidnight + 8 * kHour + 15 * kMinute + 2000, "as why prints it"},
      {"2026-11-22 08:15:02.120 UTC", kMidnight + 8 * kHour + 15 * kMinute + 2120, "as events prints it"},
      {"08:00 +09:00", kMidnight - kHour, "of the day in that zone"},
      {"1795305600000", kMidnight, "at_ms of JSON"},
      {"1795305600", kMidnight, "seconds since 1970"},
  };
  for (const auto& row : rows) {
    const auto at = ParseSince(row.text, kNow);
    ASSERT_TRUE(at) << row.text << ": " << at.error().message;
    EXPECT_EQ(*at, row.at) << row.text << ": " << row.why;
  }
  EXPECT_EQ(*ParseSince("10m", 60'000), 0) << "not before 1970";
  for (const auto* text :
       {"", "soon", "2026-13-22", "2026-02-30", "2026-11-22T25:00", "22/11/2026", "8:00", "14:02 ago",
        "14:02 CET", "2026-11-22T08", "tomorrow", "2026-11-22T08:00:00+25:00"})
    EXPECT_FALSE(ParseSince(text, kNow)) << text;
  EXPECT_NE(ParseSince("soon", kNow).error().message.find("'soon' is not a time; write 15m, 14:02"),
            std::string::npos);
}

}  // namespace
}  // namespace hs
