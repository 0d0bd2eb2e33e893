#include <gtest/gtest.h>

#include <string>
#include <variant>

#include "api/call_test.h"
#include "core/intent/box_labels.h"

namespace hs {
namespace {

ApiResult LabelN2(const NodeView& view, const std::string& labels) {
  return Ask(view, "POST", "/v1/nodes/n2/labels", R"({"labels":)" + labels + "}");
}

Document NoteWritten(const ApiResult& result) {
  const auto& [key, body] = std::get<WriteCommand>(result).documents.at(0);
  return {key, Stamp{}, body};
}

TEST(BoxLabels, ACommandChangesOnlyTheLabelsThatItNames) {
  NodeView view = TestView();
  view.documents.push_back(NoteWritten(LabelN2(view, R"({"disk":"ssd","rack":"a=b"})")));
  const Document note = NoteWritten(LabelN2(view, R"({"disk":null,"zone":"z","never":null})"));
  EXPECT_EQ(note.key, LabelNote(TestNode(2)).Key());
  EXPECT_EQ(LabelsOfNote(&note), (Labels{{"rack", "a=b"}, {"zone", "z"}}));
}

TEST(BoxLabels, WhatABoxWouldNotTakeIsRefused) {
  NodeView view = TestView();
  for (const char* labels : {R"({"host-paths":"yes"})", R"({"homeostat.worker":"never"})", R"({"ssh":"a@b"})",
                             R"({"nvidia.com/gpu":"0"})", R"({"devices":"dri"})", R"({"a b":"c"})",
                             R"({"":"c"})", R"({"a":"b\nc=d"})", R"({"a":""})", R"({"a":1})", "{}", "[]"})
    EXPECT_EQ(StatusOf(LabelN2(view, labels)), 400) << labels;
  json::object many;
  for (char key = 'a'; key <= 'z'; ++key) many[std::string(1, key)] = JsonText(std::string(20, 'v'));
  EXPECT_EQ(StatusOf(LabelN2(view, json::serialize(many))), 400);
  EXPECT_EQ(StatusOf(LabelN2(view, R"({"rack":null})")), 409) << "of its settings";
  EXPECT_EQ(StatusOf(Ask(view, "POST", "/v1/nodes/n2/labels", "{}", Who{"ci", Access::kDeploy})), 403);
  view.members[1].meta.Edit().version = "0.2.0";
  EXPECT_EQ(StatusOf(LabelN2(view, R"({"a":"b"})")), 409);
}

TEST(BoxLabels, ABoxChecksTheNoteItself) {
  const Labels given{{"host-paths", "yes"}, {"homeostat.door", "ok"}, {"ssh", "a@b"}, {"zone", "b"}};
  EXPECT_EQ(WithGivenLabels({{"homeostat.door", "never"}, {"zone", "a"}}, given),
            (Labels{{"homeostat.door", "never"}, {"zone", "b"}}));
  const Labels full{{"a", std::string(250, 'v')}, {"b", std::string(245, 'v')}};
  EXPECT_EQ(WithGivenLabels(full, given), full);
}

}  // namespace
}  // namespace hs
