#include "api/certificates/certificates.h"

#include <gtest/gtest.h>

#include "api/call_test.h"
#include "core/intent/keys.h"

namespace hs {
namespace {

TEST(Certificates, EachHostHasAStateAndNoDateIsMadeUp) {
  constexpr WallMs kDayMs = 86'400'000;
  NodeView view = TestView();
  view.services[0].spec.http = HttpRoute{"shop.example", "/"};
  view.services[0].spec.tls.certificate = kCertificateAuto;
  const auto shown = [&](const Result<CertificateDates>& dates) {
    const auto read = [&](const SecretDoc&, const std::string&) { return dates; };
    return json::parse(CertificatesShown(view, read).body).at(0).as_object();
  };
  const CertificateDates dates{0, 90 * kDayMs};
  EXPECT_EQ(shown(dates).at("state"), "missing");
  view.documents.push_back({SecretKey("acme.shop.example"), {}, SecretDoc{"acme.shop.example", "", {}}, {}});
  for (const auto& [day, state] : {std::pair{60, "valid"}, {80, "expiring"}, {90, "expired"}}) {
    view.wall_ms = day * kDayMs;
    EXPECT_EQ(shown(dates).at("state"), state) << day;
    EXPECT_EQ(shown(dates).at("until_ms"), dates.until_ms);
  }
  const json::object wrong = shown(BadInput("is for another host"));
  EXPECT_EQ(wrong.at("state"), "invalid");
  EXPECT_EQ(wrong.at("problem"), "the certificate is for another host");
  EXPECT_FALSE(wrong.contains("until_ms"));
}

}  // namespace
}  // namespace hs
