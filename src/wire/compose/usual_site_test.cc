// The keys and warnings of a site that has no proxy of its own.
#include <gmock/gmock.h>

#include "core/model/fields.h"
#include "core/model/format.h"
#include "wire/compose/parse_test.h"

namespace hs {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr const char* kOneSecret = "secrets: {pw: {external: true}}\n";

TEST(UsualSite, EachNewKeyNeedsFormat6AndIsKeptWhole) {
  const TestProject project(TestFiles{{"sorry.html", "<p>später</p>\n"}});
  for (const char* lines :
       {"x-http: {deny: [192.0.2.0/24]}", "x-http: {compress: true}", "x-http: {access_log: true}",
        "x-http: {error_page: sorry.html}", "x-http: [{host: a.test, port: 1}, {host: b.test, port: 2}]",
        "x-health: {http: /, host: a.test}", "secrets: [{source: pw, x-variable: PW}]"}) {
    const ComposeFile file = project.Read({ImageService(lines) + kOneSecret});
    EXPECT_THAT(file.warnings, IsEmpty()) << lines;
    EXPECT_EQ(FormatOf(DocumentBody(file.stack)), 6U) << lines;
    const ServiceSpec& spec = ServiceOf(file, "a");
    ServiceSpec again{.name = "a", .http = spec.http, .health = spec.health};
    again.health.host.clear();
    ASSERT_TRUE(SetLaterFields(LaterFields(spec), again)) << lines;
    EXPECT_EQ(again, spec) << lines;
  }
}

TEST(UsualSite, APortThatOneRouteNamesStaysThatOfAll) {
  const ComposeFile file = TestProject().Read(
      {ImageService("x-http: [{host: a.test, port: 81}, {host: b.test}, {path: /c, port: 81}]")});
  EXPECT_EQ(ServiceOf(file, "a").container->port, 81);
  EXPECT_THAT(ServiceOf(file, "a").route_rules, IsEmpty());
}

TEST(UsualSite, TraefiksLabelsSayTheSame) {
  const ComposeFile labelled = TestProject().Read({ImageService(R"(labels:
  traefik.http.routers.api.rule: Host(`s3.test`) && !ClientIP(`192.0.2.7`)
  traefik.http.routers.api.service: api
  traefik.http.routers.api.observability.accessLogs: "true"
  traefik.http.services.api.loadbalancer.server.port: 9000
  traefik.http.routers.ui.rule: Host(`ui.test`)
  traefik.http.routers.ui.service: ui@docker
  traefik.http.routers.ui.middlewares: small
  traefik.http.middlewares.small.compress: "true"
  traefik.http.services.ui.loadbalancer.server.port: 9001)")});
  const ComposeFile written = TestProject().Read({ImageService(R"(x-http:
  - {host: s3.test, port: 9000, deny: 192.0.2.7, access_log: true}
  - {host: ui.test, port: 9001, compress: true})")});
  EXPECT_THAT(labelled.warnings, IsEmpty());
  EXPECT_EQ(labelled.stack, written.stack);
  EXPECT_EQ(ServiceOf(written, "a").route_rules.at(0).port, 9000);
  EXPECT_EQ(ServiceOf(written, "a").container->port, 9001);
}

TEST(UsualSite, ARouterWithoutAServiceKeepsTheLastPort) {
  const ComposeFile file = TestProject().Read({ImageService(R"(labels:
  - traefik.http.routers.site.rule=Host(`a.test`)
  - traefik.http.routers.stats.rule=Host(`b.test`)
  - traefik.http.routers.stats.service=stats
  - traefik.http.services.stats.loadbalancer.server.port=9100
  - traefik.http.services.site.loadbalancer.server.port=80)")});
  EXPECT_EQ(ServiceOf(file, "a").container->port, 80);
  EXPECT_THAT(ServiceOf(file, "a").route_rules,
              testing::ElementsAre(RouteRule{.route = {"b.test", "/"}, .port = 9100}));
}

TEST(UsualSite, AddressesThatAnotherRouterTakesAreNotRefusedWithoutAWord) {
  const ComposeFile file = TestProject().Read({ImageService(R"(labels:
  traefik.http.routers.out.rule: Host(`a.test`) && !ClientIP(`10.0.0.0/8`)
  traefik.http.routers.in.rule: Host(`a.test`) && ClientIP(`10.0.0.0/8`))")});
  EXPECT_FALSE(file.warnings.empty());
  for (const RouteRule& rule : ServiceOf(file, "a").route_rules) EXPECT_THAT(rule.deny, IsEmpty());
}

TEST(UsualSite, AHealthCheckTakesTheFirstWholeHostOfTheRoutes) {
  const ComposeFile file = TestProject().Read(
      {ImageService("x-health: {http: /up, host: true}\nx-http: {host: ['*.shop.test', Shop.test]}")});
  EXPECT_EQ(ServiceOf(file, "a").health.host, "shop.test");
}

TEST(UsualSite, WhatCannotWorkIsRefusedWithItsCause) {
  const TestProject project(
      TestFiles{{"large.html", std::string(15'000, 'x')}, {"latin1.html", "sp\xe4ter"}, {"empty.html", ""}});
  const std::pair<const char*, const char*> cases[] = {
      {"x-http: {deny: [nobody]}", "neither an address nor a network"},
      {"x-http: {error_page: none.html}", "none.html"},
      {"x-http: {error_page: large.html}", "at most 14 KB"},
      {"x-http: {error_page: latin1.html}", "UTF-8"},
      {"x-http: {error_page: empty.html}", "is empty"},
      {"x-http: [{path: /a, compress: true}, {path: /b, compress: false}]", "the whole service"},
      {"x-http: [{path: /a, error_page: {content: a}}, {path: /b, error_page: {content: b}}]", "one page"},
      {"x-health: {http: /, host: true}", "no route of the service has a host"},
      {"x-health: {http: /, host: 'a b'}", "must be a host name"},
      {"x-health: {tcp: true, host: a.test}", "needs `http: /path`"},
      {"secrets: [{source: pw, x-variable: HOMEOSTAT_HIDE}]", "the name of a variable"},
      {"secrets: [{source: pw, x-variable: 'A=B'}]", "the name of a variable"},
      {"secrets: [{source: pw, x-variable: PW}]\nenvironment: {PW: open}", "from another place too"},
  };
  for (const auto& [lines, cause] : cases)
    EXPECT_THAT(project.Why(ImageService(lines) + kOneSecret), HasSubstr(cause)) << lines;
}

TEST(UsualSite, WhatHasNoEffectOrHidesClientsIsSaidInOneLineForEachKind) {
  const std::pair<std::string, const char*> cases[] = {
      {ImageService("volumes: ['v:/v']") + "volumes: {v: {x-copy: {every: 1h}}}", "did you mean x-copies?"},
      {ImageService("volumes: ['v:/v']") + "volumes: {v: {x-backup: true}}", "did you mean x-copies?"},
      {ImageService("x-scaling: {max: 3}"), "did you mean x-scale?"},
      {ImageService("") +
           "networks: {default: {ipam: {config: [{subnet: 172.22.1.0/24}, {subnet: 'fd00::/64'}]}}}",
       "that range (also fd00::/64)"},
      {ImageService("ports: ['25:25']"), "`mode: host`"},
      {ImageService("ports: ['80:80', '443:443']"), "(also port 443)"},
      {ImageService("environment: {A: $ONE, B: $TWO, C: $ONE$THREE}"),
       "ONE is not set; an empty string is used (also TWO, THREE)"},
      {ImageService("environment: [ONE, TWO]"), "(also TWO)"},
  };
  for (const auto& [text, words] : cases)
    EXPECT_THAT(TestProject().Read({text}).warnings, ElementsAre(HasSubstr(words))) << text;
  for (const char* ports :
       {"['8080:80']", "['127.0.0.1:80:80']", "[{target: 25, published: 25, mode: host}]"})
    EXPECT_THAT(TestProject().Read({ImageService(std::string("ports: ") + ports)}).warnings, IsEmpty())
        << ports;
}

}  // namespace
}  // namespace hs
