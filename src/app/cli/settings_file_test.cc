#include "app/cli/settings_file.h"

#include <gmock/gmock.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <fstream>

namespace hs {
namespace {

using testing::ElementsAre;

// A verb with a flag of each kind, after a command line and a file.
struct Verb {
  std::string name;
  std::vector<std::string> labels;
  bool quiet = false;
  FlagPlaces places;
  std::vector<std::string> problems;

  Verb(const std::string& command_line, const std::string& text) {
    CLI::App app("", "homeostat");
    CLI::App* up = app.add_subcommand("up", "");
    up->add_option("--name", name, "");
    up->add_option("--label", labels, "")->allow_extra_args(false);
    up->add_flag("--quiet", quiet, "");
    up->add_option("--config", "");
    app.parse("up " + command_line);
    const std::string path = testing::TempDir() + "settings." + std::to_string(::getpid());
    std::ofstream(path) << text;
    problems = ReadSettings(path, *up, places);
    for (std::string& problem : problems) {
      if (problem.starts_with(path)) problem.replace(0, path.size(), "F");
    }
    ::unlink(path.c_str());
  }
};

TEST(SettingsFile, EachLineIsAFlag) {
  const Verb verb("",
                  "# the first box\n\n  name = box1 \r\nlabel = zone=a   # where it stands\n"
                  "label=note=#1 of [a,b]\nquiet = yes");
  EXPECT_THAT(verb.problems, ElementsAre());
  EXPECT_EQ(verb.name, "box1");
  EXPECT_THAT(verb.labels, ElementsAre("zone=a", "note=#1 of [a,b]"));
  EXPECT_TRUE(verb.quiet);
}

TEST(SettingsFile, ARepeatedLineIsHarmless) {
  const Verb verb("",
                  "name = box1\nquiet = yes\nlabel = a=1\nname=box1  # again\nquiet = yes\nlabel = a=1\n");
  EXPECT_THAT(verb.problems, ElementsAre());
  EXPECT_EQ(verb.name, "box1");
  EXPECT_THAT(verb.labels, ElementsAre("a=1"));
}

TEST(SettingsFile, TheCommandLineWinsForEachFlagAsAWhole) {
  const Verb verb("--label rack=r1 --quiet", "name = box1\nlabel = zone=a\nquiet = no\n");
  EXPECT_THAT(verb.problems, ElementsAre());
  EXPECT_EQ(verb.name, "box1");
  EXPECT_THAT(verb.labels, ElementsAre("rack=r1"));
  EXPECT_TRUE(verb.quiet);
}

TEST(SettingsFile, EveryWrongLineIsNamedWithFileLineAndSetting) {
  const Verb verb("",
                  "nome = box1\nname\nname = a\nname = b\nquiet = perhaps\nlabel =\n= x\nconfig = other\n");
  EXPECT_THAT(verb.problems,
              ElementsAre("F:1: nome: there is no such setting; 'homeostat help up' lists them as flags",
                          "F:2: name: is not a setting: write NAME = VALUE",
                          "F:4: name: is set already in line 3", "F:5: quiet: must be yes or no",
                          "F:6: label: has no value; write one, or take the line out",
                          "F:7: : is not a setting: write NAME = VALUE",
                          "F:8: config: there is no such setting; 'homeostat help up' lists them as flags"));
}

TEST(SettingsFile, AValueIsKnownByItsLine) {
  const Verb verb("--name box1", "label = zone=a\n\nlabel = x\n");
  EXPECT_EQ(verb.places.Of("--name"), "--name");
  EXPECT_TRUE(verb.places.Of("--label", 1).ends_with(":3: label")) << verb.places.Of("--label", 1);
}

TEST(SettingsFile, WhatCannotBeReadIsAProblem) {
  CLI::App up("", "up");
  FlagPlaces places;
  for (const char* path : {"/nonexistent/homeostat.conf", "/tmp", "/dev/zero"}) {
    const auto problems = ReadSettings(path, up, places);
    ASSERT_EQ(problems.size(), 1U) << path;
    EXPECT_NE(problems[0].find(path), std::string::npos) << problems[0];
  }
}

}  // namespace
}  // namespace hs
