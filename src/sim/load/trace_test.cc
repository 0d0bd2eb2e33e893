#include "sim/load/trace.h"

#include <gtest/gtest.h>

namespace hs::sim {
namespace {

// Three minutes, of which the first row is as it is.
const std::string kClean = "second,requests_per_second\n0,10.5\n60,1234.5\n120,30\n";

std::string Utf16(const std::string& text, bool big_endian, bool mark) {
  std::string out = !mark ? "" : big_endian ? "\xfe\xff" : "\xff\xfe";
  for (const char c : text) {
    if (big_endian) out += '\0';
    out += c;
    if (!big_endian) out += '\0';
  }
  return out;
}

TEST(Trace, IsReadAsDashboardsAndSpreadsheetsSaveIt) {
  const struct {
    std::string text;
    const char* why;
  } rows[] = {
      {"\xef\xbb\xbf" + kClean, "a byte-order mark"},
      {Utf16(kClean, false, true), "UTF-16, as Excel saves Unicode text"},
      {Utf16(kClean, true, false), "UTF-16 without a mark"},
      {"second,requests_per_second\r\n0,10.5\r\n60,1234.5\r\n120,30\r\n\r\n\r\n",
       "line ends of Windows, blank last lines"},
      {"second\trequests_per_second\r0\t10.5\r60\t1234.5\r120\t30",
       "tabs, line ends of old Macs, none at the end"},
      {"second;requests_per_second\n0;10,5\n60;1.234,5\n120;30\n", "semicolons and decimal commas"},
      {"second;requests_per_second\n0;10,5\n60;1\xc2\xa0"
       "234,5\n120;30\n",
       "blanks between thousands"},
      {"second,requests_per_second\n0,10.5\n60,\"1,234.5\"\n120,30\n", "thousands in quotes"},
      {"sep=;\n\"second\";\"requests_per_second\"\n\"0\";\"10.5\"\n\"60\";\"1234.5\"\n\"120\";\"30\"\n",
       "quotes, and a line for Excel"},
      {"requests_per_second,second\n10.5,0\n1234.5,60\n30,120\n", "columns in another order"},
      {"Load of the shop\n\nsecond,requests_per_second,Remarks\ns,req/s\n0,10.5,\n60,1234.5,sale\n120,30\n",
       "a title, units, and a column of words"},
      {"second,requests_per_second\n0,10.5 req/s\n60,1.2345K req/s\n120,30 req/s\n",
       "Grafana's formatted values"},
      {"\"Time\",\"web\"\n2026-12-01 23:59:00,10.5\n2026-12-02 00:00:00,1234.5\n2026-12-02 00:01:00,30\n",
       "dates"},
      {"Time,web\n1764633540000,10.5\n1764633600000,1234.5\n1764633660000,30\n", "milliseconds since 1970"},
      {"Time,web\n1764633540,10.5\n1764633600,1234.5\n1764633660,30\n", "seconds since 1970"},
      {"Time,web\n30/11/2026 23:59,10.5\n01/12/2026 00:00,1234.5\n01/12/2026 00:01,30\n", "the day first"},
      {"Time,web\n11/30/26 11:59 PM,10.5\n12/1/26 12:00 AM,1234.5\n12/1/26 12:01 AM,30\n",
       "the month first, AM and PM"},
      {"Zeit;web\n30.11.2026 23:59:00;10,5\n01.12.2026 00:00:00;1234,5\n01.12.2026 00:01:00;30\n", "German"},
      {"Time,web\n30 Nov 2026 23:59,10.5\n1 Dec 2026 00:00,1234.5\n\"Dec 1, 2026, 00:01\",30\n",
       "names of months"},
      {"Time,web\n46357.9993055556,10.5\n46358,1234.5\n46358.0006944444,30\n",
       "days as spreadsheets count them"},
      {"Time,web\n23:59:00,10.5\n00:00:00,1234.5\n00:01:00,30\n", "times of day over midnight"},
      {"Time,web\n2026-12-01T23:59:00.000+01:00,10.5\n2026-12-01T23:00:00Z,1234.5\n2026-12-01T23:01:00Z,30\n",
       "zones"},
  };
  const auto clean = ParseTrace(kClean, {});
  ASSERT_TRUE(clean) << clean.error().message;
  ASSERT_EQ(clean->size(), 180U);
  for (const auto& row : rows) {
    const auto read = ParseTrace(row.text, {});
    ASSERT_TRUE(read) << row.why << read.error().message;
    EXPECT_EQ(*read, *clean) << row.why;
  }
}

TEST(Trace, WhatCannotBeReadIsNamedWithItsLineAndNotGuessed) {
  const struct {
    std::string text;
    const char* says;
  } rows[] = {
      {"", ": holds no load"},
      {"second,requests_per_second\n", ": holds no load"},
      {"second,requests_per_second\n0,1\n1,many\n", ":3: requests_per_second 'many' is not a number"},
      {"second,requests_per_second\n0,1\n1,#REF!\n", ":3: requests_per_second '#REF!' is not a number"},
      {"second,requests_per_second\n0,\n1,5\n2,5\n", ":2: requests_per_second has no value (--fill-gaps"},
      {"second,requests_per_second\n0,1\n1,NaN\n2,1\n", ":3: requests_per_second has no value"},
      {"second,requests_per_second\n0,1\n1,-4\n", ":3: requests_per_second is negative"},
      {"second,requests_per_second\n1,1\n0,1\n", ":3: second '0' does not follow"},
      {"second,requests_per_second\n0,1\n1,1\n4,1\n", ":4: a gap: seconds 2 to 3 are missing"},
      {"second,requests_per_second\n0,1\n2,1\n5,1\n", ":4: comes 3 s after"},
      {"second,requests_per_second\n0,10,5\n60,11,5\n", ":2: has 3 cells, and the columns have 2 names"},
      {"second,requests_per_second\n0,1\n1,1\nTotal,2\n", ":4: second 'Total' is not a number"},
      {"Time,api,web\n0,1,2\n1,1,2\n",
       ": has several columns of numbers: choose one with --column: api, web"},
      {"second;web\n0;1.234\n1;2.345\n", ":2: '1.234' may be thousands or a fraction"},
      {"second;web\n0;1,5\n1;2.25\n", ":3: '2.25' has another sign before its fraction"},
      {"Time,web\n01/02/2026,1\n02/02/2026,1\n04/02/2026,1\n", "may begin with the day or with the month"},
      {"PK\x03\x04 and more", ": is a spreadsheet: save it as CSV"},
  };
  for (const auto& row : rows) {
    const auto read = ParseTrace(row.text, {});
    ASSERT_FALSE(read) << row.says;
    EXPECT_NE(read.error().message.find(row.says), std::string::npos)
        << row.says << " is not in" << read.error().message;
  }
}

TEST(Trace, OfSeveralSeriesOneIsChosenAndGapsAreFilledOnDemand) {
  const std::string text = "Time,api,web\n0,1,2\n1,1,\n2,1,4\n3,1,4\n";
  EXPECT_EQ(*ParseTrace(text, {true, "web"}), (std::vector<double>{2, 3, 4, 4}));
  EXPECT_EQ(*ParseTrace(text, {false, "api"}), (std::vector<double>{1, 1, 1, 1}));
  EXPECT_NE(ParseTrace(text, {false, "db"}).error().message.find("there are: api, web"), std::string::npos);
}

}  // namespace
}  // namespace hs::sim
