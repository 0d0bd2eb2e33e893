#include "api/volumes/slot_remarks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/model/numbered.h"

namespace hs {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

std::vector<DesiredService> SlotsWith(Mount mount, std::uint32_t count,
                                      Numbering first = Numbering::kFromOne) {
  ServiceSpec stored;
  stored.name = "db";
  stored.container.emplace();
  stored.numbering = first;
  mount.kind = MountKind::kVolume;
  stored.mounts = {std::move(mount)};
  std::vector<DesiredService> services;
  for (ServiceSpec& spec : NumbersOf(stored, count)) {
    services.emplace_back().spec = std::move(spec);
    services.back().stack = "shop";
  }
  return services;
}

TEST(SlotRemarksTest, NameAVolumeThatSeveralSlotsWrite) {
  const auto remarks = [](const Mount& mount, std::uint32_t count) {
    return SlotRemarks({}, SlotsWith(mount, count), "shop");
  };
  EXPECT_THAT(remarks({.source = "data"}, 3), ElementsAre(HasSubstr("all write to the volume data")));
  EXPECT_THAT(remarks({.source = "data"}, 1), IsEmpty());
  EXPECT_THAT(remarks({.source = "data", .read_only = true}, 3), IsEmpty());
  EXPECT_THAT(remarks({.source = "data-{{.Task.Slot}}"}, 3), IsEmpty());
  EXPECT_THAT(remarks({.source = "data", .file = "{{.Task.Slot}}"}, 3), IsEmpty());
}

TEST(SlotRemarksTest, NameTheVolumesThatAnotherFirstSlotAddsAndLeaves) {
  const Mount own{.source = "data-{{.Task.Slot}}"};
  EXPECT_THAT(SlotRemarks(SlotsWith(own, 3), SlotsWith(own, 3, Numbering::kFromZero), "shop"),
              ElementsAre(AllOf(HasSubstr("gets data-0,"), HasSubstr("no longer mounts data-3."),
                                HasSubstr("set x-first-slot: 1"))));
  EXPECT_THAT(SlotRemarks(SlotsWith(own, 3), SlotsWith(own, 4), "shop"), IsEmpty()) << "it only scales";
  EXPECT_THAT(SlotRemarks(SlotsWith({.source = "data"}, 1),
                          SlotsWith({.source = "data"}, 1, Numbering::kFromZero), "shop"),
              IsEmpty());
}

}  // namespace
}  // namespace hs
