#include "wire/compose/own_keys.h"

#include <fmt/core.h>
#include <gmock/gmock.h>

#include <set>

#include "base/text.h"
#include "wire/compose/parse_test.h"

namespace hs {
namespace {

using ::testing::HasSubstr;

// Returns all errors or warnings of a project that has `key` at `place`.
std::string MessagesForKeyAt(std::string_view place, std::string_view key) {
  std::string text = fmt::format("{{'{}': 1}}", key);
  auto parts = Split(place, '.');
  std::ranges::reverse(parts);
  for (const std::string_view part : parts) {
    if (part.ends_with("[]")) {
      text = fmt::format("{{{}: [{}]}}", part.substr(0, part.size() - 2), text);
    } else if (!part.empty()) {
      text = fmt::format("{{{}: {}}}", part == "NAME" ? "a" : part, text);
    }
  }
  const auto file = TestProject().Parse(
      {place.contains("x-process") ? "services: {a: {command: x}}" : ImageService(""), text});
  if (!file) return file.error().message;
  std::string all;
  for (const std::string& warning : file->warnings) all += warning + "\n";
  return all;
}

std::string WordsForKeyPlace(std::string_view place) {
  return place.empty() ? "at the top of the file" : fmt::format("under {}", place);
}

TEST(ComposeOwnKeys, EachKeyIsReadInItsPlaceAndNamedInEveryOther) {
  std::map<std::string_view, std::set<std::string_view>> homes;
  std::set<std::string_view> places;
  for (const compose::OwnKeys& row : compose::OwnKeyTable()) {
    places.insert(row.place);
    for (const std::string_view key : Split(row.keys, ' ')) homes[key].insert(row.place);
  }
  std::set<std::string_view> all = places;
  all.insert({"services", "volumes", "networks.NAME", "secrets.NAME", "configs.NAME",
              "volumes.NAME.driver_opts", "volumes.NAME.labels", "services.NAME.deploy",
              "services.NAME.deploy.resources.limits", "services.NAME.healthcheck", "services.NAME.build",
              "services.NAME.logging", "services.NAME.labels", "services.NAME.environment",
              "services.NAME.networks.NAME", "services.NAME.volumes[].volume"});
  // Compose has keys of these names too.
  homes["dns"].insert("services.NAME");
  homes["protocol"].insert("services.NAME.ports[]");
  homes["target"].insert({"services.NAME.ports[]", "services.NAME.volumes[]", "services.NAME.secrets[]"});
  for (const compose::OwnKeys& row : compose::OwnKeyTable()) {
    for (const std::string_view key : Split(row.keys, ' ')) {
      for (const std::string_view place : key.starts_with("x-") ? all : places) {
        const std::string said = MessagesForKeyAt(place, key);
        EXPECT_NE(said.contains(WordsForKeyPlace(row.place)), homes[key].contains(place))
            << key << " at " << place << ": " << said;
      }
    }
  }
}

TEST(ComposeOwnKeys, EachKeyIsNamedWhenOneLetterIsOff) {
  for (const compose::OwnKeys& row : compose::OwnKeyTable()) {
    for (const std::string_view key : Split(row.keys, ' ')) {
      for (std::size_t at = 0; at < key.size(); ++at) {
        std::string swapped(key);
        std::swap(swapped[at], swapped[std::min(at + 1, key.size() - 1)]);
        for (const std::string& typo :
             {swapped, std::string(key).erase(at, 1), std::string(key).insert(at, "z"),
              std::string(key).replace(at, 1, "Z")}) {
          if (!compose::PlacesOfOwnKey(typo).empty()) continue;
          const std::string question = fmt::format("did you mean {}?", key);
          EXPECT_THAT(MessagesForKeyAt(row.place, typo), HasSubstr(question));
          EXPECT_THAT(MessagesForKeyAt("networks.NAME", typo),
                      ::testing::AllOf(HasSubstr(question), HasSubstr(WordsForKeyPlace(row.place))));
        }
      }
    }
  }
}

TEST(ComposeOwnKeys, ABackupOnAServiceNamesItsVolume) {
  const std::string text =
      ImageService("volumes: ['data:/d']\nx-copies: {every: 1h}") + "volumes: {data: , b: }";
  EXPECT_THAT(TestProject().Read({text}).warnings,
              ::testing::ElementsAre(::testing::EndsWith("volume `data`")));
}

TEST(ComposeOwnKeys, TemplatesNamesAndHeadersAreNotMisplacedKeys) {
  const ComposeFile file = TestProject().Read({R"(
x-http: &http {host: a.test, headers: {x-priority: high}}
x-priority: &priority 3
x-jobs: &jobs {image: x, x-move: never}
x-service: {x-scale: {max: 2}}
x-volumes: []
services:
  x-job: {<<: *jobs, x-http: [*http], x-priority: *priority}
  b: {image: x, depends_on: {x-job: {condition: service_started}}}
)"});
  EXPECT_THAT(file.warnings, ::testing::IsEmpty());
}

TEST(ComposeEmptyVariables, WhatTheyOpenIsNamed) {
  const std::pair<const char*, const char*> rows[] = {
      {"x-http: {host: '${V}'}", "every host"},
      {"x-http: [{host: ['${V:-}']}]", "every host"},
      {"x-http: {host: 'app.${V}'}", "incomplete"},
      {"x-http: {from: $V}", "every address"},
      {"x-http: {path: /$V}", "every path"},
      {"ports: ['${V}:81:80']", "every address"},
      {"labels: ['traefik.http.routers.a.rule=Host(`$V`)']", "every host"},
      {"labels: ['traefik.http.routers.a.rule=Host(`$V.a.test`)']", "incomplete"}};
  for (const auto& [line, words] : rows) {
    TestProject project;
    const auto named = ::testing::Contains(HasSubstr(words));
    EXPECT_THAT(project.Read({ImageService(line)}).warnings, named) << line;
    project.options.variables["V"] = "";
    EXPECT_THAT(project.Read({ImageService(line)}).warnings, named) << line;
    project.options.variables["V"] = "10.0.0.1";
    EXPECT_THAT(project.Read({ImageService(line)}).warnings, ::testing::Not(named)) << line;
  }
}

}  // namespace
}  // namespace hs
