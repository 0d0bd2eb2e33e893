#include "core/intent/origin.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace hs {
namespace {

// "web:80": a service with a published port. "db=blog": one with a variable.
StackSpec Project(const std::string& name, const std::vector<std::string>& services) {
  StackSpec stack{name, {}};
  for (const std::string& words : services) {
    const std::size_t colon = words.find_first_of(":=");
    ServiceSpec& spec = stack.services.emplace_back(ServiceSpec{.name = words.substr(0, colon)});
    if (words.contains('=')) spec.environment = {{"NAME", words.substr(colon + 1)}};
    if (words.contains(':')) spec.ports = {{static_cast<std::uint16_t>(std::stoi(words.substr(colon + 1)))}};
  }
  return stack;
}

TEST(Origin, AnotherProjectIsRefusedAndAnotherCloneIsNot) {
  struct Row {
    const char* why;
    Origin before, after;
    std::vector<std::string> services;  // in place of db and web:80
    bool same;
    const char* name = "docker";
  };
  const Origin shop{"/srv/shop/docker"}, blog{"/srv/blog/docker"};
  const Origin in_git{"/srv/shop/docker", "aaa", "us/shop", "docker/"};
  const Row kRows[] = {
      {"the same folder may change everything", shop, shop, {"blog"}, true},
      {"other services", shop, blog, {"blog", "db"}, false},
      {"the same names on another port", shop, blog, {"db", "web:81"}, false},
      {"a part of the same names", shop, blog, {"db"}, false},
      {"a copy under another name", shop, {"/tmp/42/docker"}, {"db", "web:80", "worker"}, true},
      {"a copy of the project's folder", shop, {"/home/me/shop/docker"}, {"db", "web:81"}, true},
      {"only the folder between is the same",
       {"/shop/deploy/docker"},
       {"/blog/deploy/docker"},
       {"db"},
       false},
      {"a clone", in_git, {"/ci/1/docker", "aaa", "", "docker/"}, {"blog"}, true},
      {"a shallow clone", in_git, {"/ci/1/docker", "", "us/shop", "docker/"}, {"blog"}, true},
      {"another repository in the same folder",
       in_git,
       {"/srv/shop/docker", "bbb", "us/blog", "docker/"},
       {"db", "web:80"},
       false},
      {"another folder of one repository",
       in_git,
       {"/srv/shop/blog/docker", "aaa", "us/shop", "blog/docker/"},
       {"db", "web:80"},
       false},
      {"deployed by version 0.2, and changed", {}, shop, {"db"}, true},
      {"deployed by version 0.2, and replaced", {}, blog, {"blog", "db"}, false},
      {"a folder that names the project",
       {"/releases/1/shop"},
       {"/releases/2/shop"},
       {"web:80"},
       true,
       "shop"},
      {"two such folders with other ports", {"/anna/site"}, {"/bert/site"}, {"db", "web:81"}, false, "site"},
      {"the same names with other variables", shop, blog, {"db=blog", "web:80"}, false},
      {"two such folders", {"/anna/site"}, {"/bert/site"}, {"blog", "db"}, false, "site"},
  };
  for (const Row& row : kRows) {
    const auto same = CheckSameProject(Project(row.name, {"db", "web:80"}), row.before,
                                       Project(row.name, row.services), row.after);
    EXPECT_EQ(same.has_value(), row.same) << row.why;
    if (!same) {
      EXPECT_THAT(same.error().message, ::testing::HasSubstr("--name NAME")) << row.why;
    }
    const Document note{.body = OriginNote(row.name).Body(row.after)};
    EXPECT_EQ(TypedNote<Origin>::Read(&note), row.after) << row.why;
  }
}

}  // namespace
}  // namespace hs
