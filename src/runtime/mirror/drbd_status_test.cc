#include "runtime/mirror/drbd_status.h"

#include <gtest/gtest.h>

namespace hs::mirror {
namespace {

// Lines that DRBD 8.4.11 wrote.
constexpr const char* kProcDrbd = R"(version: 8.4.11 (api:1/proto:86-101)
srcversion: 059B1B470318F053F5077D5
 1: cs:SyncSource ro:Primary/Secondary ds:UpToDate/Inconsistent C r-----
    ns:6144 nr:0 dw:274344 dr:34173 al:10 bm:0 lo:0 pe:4 ua:0 ap:1 ep:1 wo:f oos:234496
	[>...................] sync'ed:  8.1% (234496/251904)K
	finish: 0:00:13 speed: 17,408 (17,408) K/sec

20000: cs:Unconfigured
20001: cs:StandAlone ro:Primary/Unknown ds:Failed/DUnknown   s-----
    ns:24049 nr:0 dw:41813 dr:255421 al:21 bm:0 lo:1 pe:1 ua:0 ap:1 ep:1 wo:f oos:0
20002: cs:VerifyT ro:Secondary/Primary ds:UpToDate/UpToDate C r-----
    ns:2600 nr:0 dw:304498 dr:214274 al:32 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:8
20003: cs:WFConnection ro:Secondary/Unknown ds:Consistent/DUnknown C r-----
    ns:0 nr:0 dw:0 dr:0 al:21 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:0
)";

TEST(DrbdStatus, EachMinorIsReadFromItsOwnLines) {
  EXPECT_EQ(ParseDrbdStatus(kProcDrbd, 1),
            (Device{.up = true,
                    .primary = true,
                    .disk = Disk::kUpToDate,
                    .link = Link::kSyncing,
                    .peer_disk = Disk::kInconsistent,
                    .out_of_sync_bytes = std::uint64_t{234496} * 1024,
                    .sends = true,
                    .traffic = {.disk_read_bytes = std::uint64_t{34173} * 1024},
                    .busy_at_bytes = std::uint64_t{274344 + 34173} * 1024}));
  EXPECT_EQ(ParseDrbdStatus(kProcDrbd, 20000), Device{.up = true});
  EXPECT_EQ(
      ParseDrbdStatus(kProcDrbd, 20001),
      (Device{
          .up = true, .primary = true, .held = true, .busy_at_bytes = std::uint64_t{41813 + 255421} * 1024}));
  EXPECT_EQ(ParseDrbdStatus(kProcDrbd, 20002), (Device{.up = true,
                                                       .disk = Disk::kUpToDate,
                                                       .link = Link::kVerifying,
                                                       .peer_disk = Disk::kUpToDate,
                                                       .peer_primary = true,
                                                       .out_of_sync_bytes = 8192}));
  EXPECT_EQ(ParseDrbdStatus(kProcDrbd, 20003),
            (Device{.up = true, .disk = Disk::kConsistent, .link = Link::kConnecting}));
  EXPECT_EQ(ParseDrbdStatus(kProcDrbd, 2), Device{});
}

}  // namespace
}  // namespace hs::mirror
