#include <gtest/gtest.h>

#include "wire/codec.h"

namespace hs {
namespace {

TEST(ConvertAnswers, SamplesComeBackAndImpossibleOnesAreRefused) {
  AnswerReport report{{{ReplicaId{1}, "web", SpecHash{3}, {9, 2, 1, {4, 0, 3}}, 5, true}}};
  const std::string bytes = EncodeLinkMessage(report);
  EXPECT_EQ(HexOf(reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size()),
            "3a310a2f09010000000000000012037765621903000000000000002009280230013a0c04000300000000000000000040"
            "054801");
  EXPECT_EQ(std::get<AnswerReport>(DecodeLinkMessage(bytes).value()), report);
  report.samples[0].counts.errors = 10;
  EXPECT_FALSE(DecodeLinkMessage(EncodeLinkMessage(report)));
}

TEST(ConvertAnswers, TheTimesOfABoundedNumberOfKindsComeBack) {
  AnswerReport report{{{.replica = ReplicaId{1}, .service = "web", .kinds = {{7, {0, 2}}, {9, {5}}}}}};
  EXPECT_EQ(std::get<AnswerReport>(DecodeLinkMessage(EncodeLinkMessage(report)).value()), report);
  report.samples[0].kinds.resize(kSampledKindsMax + 1);
  EXPECT_FALSE(DecodeLinkMessage(EncodeLinkMessage(report)));
}

TEST(ConvertAnswers, AnEjectionTravelsWithItsReplica) {
  NodeReport report;
  report.replicas = {{.id = ReplicaId{1},
                      .service = "web",
                      .outlier = {OutlierState::kEjected, Symptom::kSlow, 2, 3, 4, 5, 60, 46}}};
  Record record{.version = {1, 1}, .body = std::make_shared<const RecordBody>(report)};
  record.key.owner.bytes.fill(1);
  const LinkMessage back = DecodeLinkMessage(EncodeLinkMessage(RecordPush{{record}})).value();
  EXPECT_EQ(std::get<NodeReport>(*std::get<RecordPush>(back).records.at(0).body), report);
}

}  // namespace
}  // namespace hs
