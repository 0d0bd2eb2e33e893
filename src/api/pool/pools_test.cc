#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "api/call_test.h"
#include "api/pool/pool_views.h"

namespace hs {
namespace {

class PoolRoutes : public testing::Test {
 protected:
  void Store(const std::pair<std::string, DocumentBody>& write) {
    view_.documents.push_back({write.first, {}, write.second});
  }

  NodeView view_ = TestView();
};

TEST_F(PoolRoutes, BadInputWritesNothing) {
  for (const char* body :
       {"", R"({"by":"true"})", R"({"max":1})", R"({"max":-1,"by":"true"})", R"({"max":1,"by":" "})",
        R"({"max":1,"min":2,"by":"true"})", R"({"max":1,"by":"true","orders_per_hour":0})",
        R"({"max":1,"by":"true","labels":{"a":"b\nname = c"}})",
        R"({"max":1,"by":"true","labels":{"homeostat.pool":"other"}})"})
    EXPECT_EQ(StatusOf(Ask(view_, "PUT", "/v1/pools/burst", body)), 400) << body;
  view_.members[0].meta.Edit().name = "web-1";
  EXPECT_EQ(StatusOf(Ask(view_, "PUT", "/v1/pools/web", R"({"max":1,"by":"true"})")), 400);
}

TEST_F(PoolRoutes, AChangeKeepsWhatItDoesNotNameAndEndsARemoval) {
  Store(PoolNote("burst").Write({.name = "burst", .max = 5, .min = 2, .keeps_data = true, .removing = true}));
  const auto written = std::get<WriteCommand>(Ask(view_, "PUT", "/v1/pools/burst", R"({"max":9})"));
  ASSERT_EQ(written.documents.size(), 1U);
  const Document note{written.documents[0].first, {}, written.documents[0].second};
  EXPECT_EQ(TypedNote<PoolSpec>::Read(&note),
            (PoolSpec{.name = "burst", .max = 9, .min = 2, .keeps_data = true}));
}

}  // namespace
}  // namespace hs
