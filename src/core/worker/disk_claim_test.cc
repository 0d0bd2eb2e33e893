#include "core/worker/disk_claim.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

class DiskClaiming : public ::testing::Test {
 protected:
  using Status = DiskClaim::Status;
  static NodeId Box() {
    NodeId id;
    id.bytes.fill(1);
    return id;
  }
  static std::vector<Document> Stored(const StartNote& note) {
    return {{.key = StartNoteOf(Box()).Key(), .body = StartNoteOf(Box()).Body(note)}};
  }
  // The status so long after a start, once the documents are compared.
  static Status After(Duration running, const DiskStart& disk, const Endpoint& address,
                      const StartNote& noted) {
    DiskClaim claim(disk, address, Time(1h), 3s);
    claim.Step({Time(1h), noted, true, true});
    claim.Step({Time(1h) + running, noted, true, true});
    return claim.status();
  }

  const Endpoint home_{IpAddress::V4(10, 0, 0, 1), 7700};
  const Endpoint away_{IpAddress::V4(10, 0, 0, 2), 7700};
  const StartNote fifth_{5, BootId{50}, home_};
  const StartNote sixth_{6, BootId{50}, home_};
  const DiskStart disk_ = NextDiskStart({Box(), BootId{50}, {}}, Box(), BootId{60}, Stored(fifth_));
};

TEST_F(DiskClaiming, OnlyAnOldDiskAtAnotherAddressNeedsAPerson) {
  EXPECT_EQ(After(0s, disk_, home_, fifth_), Status::kAccepted);
  EXPECT_EQ(After(kMovedWait - 1s, disk_, away_, fifth_), Status::kMoved);
  EXPECT_EQ(After(kMovedWait, disk_, away_, fifth_), Status::kAccepted);
  EXPECT_EQ(After(kRestoredWait - 1s, disk_, home_, sixth_), Status::kRestored);
  EXPECT_EQ(After(kRestoredWait, disk_, home_, sixth_), Status::kAccepted);
  EXPECT_EQ(After(1000h, disk_, away_, sixth_), Status::kOldCopy);
}

TEST_F(DiskClaiming, ACopyStaysOldWhenItRestartsWithTheNoteThatItReceived) {
  const DiskStart again = NextDiskStart(ParseDiskStart(ToText(disk_)), Box(), BootId{70}, Stored(sixth_));
  EXPECT_EQ(After(1000h, again, away_, sixth_), Status::kOldCopy);
}

TEST_F(DiskClaiming, ADiskThatLostItsDocumentsIsNotOld) {
  EXPECT_EQ(After(0s, NextDiskStart({Box(), BootId{50}, {}}, Box(), BootId{60}, {}), home_, sixth_),
            Status::kAccepted);
}

TEST_F(DiskClaiming, ANodeThatIsAloneStartsAndWritesNoNote) {
  DiskClaim claim(disk_, home_, Time(1h), 3s);
  EXPECT_EQ(claim.Step({Time(1h), fifth_, false, true}), std::nullopt);
  EXPECT_EQ(claim.status(), Status::kUncompared);
  EXPECT_EQ(claim.Step({claim.NextDeadline(), fifth_, false, true}), std::nullopt);
  EXPECT_EQ(claim.status(), Status::kAccepted);
  const StartNote own{6, BootId{60}, home_};
  EXPECT_EQ(claim.Step({Time(2h), fifth_, true, true}), own);
  EXPECT_EQ(claim.Step({Time(2h), own, true, true}), std::nullopt);
  EXPECT_EQ(claim.NextDeadline(), Time(2h) + kStartRenewal);
}

TEST_F(DiskClaiming, ABoxThatShutsDownWritesOneMoreNote) {
  DiskClaim claim(disk_, home_, Time(1h), 3s);
  const auto first = claim.Step({Time(1h), fifth_, true, true});
  const auto last = claim.Step({Time(1h) + 1min, first, true, true, true});
  EXPECT_EQ(last, (StartNote{7, BootId{60}, home_}));
  EXPECT_EQ(claim.Step({Time(1h) + 1min, last, true, true, true}), std::nullopt);
}

}  // namespace
}  // namespace hs
