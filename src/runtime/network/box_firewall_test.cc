#include "runtime/network/box_firewall.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(BoxFirewall, AWarningAboutIptablesDoesNotHideWhyAListingFailed) {
  ProgramEnd end;
  end.exit_code = 1;
  end.error = "# Warning: table ip nat is managed by iptables-nft, do not touch!\n";
  EXPECT_EQ(WhyListingFailed(end), "it ended with code 1");
  end.error += "Error: cache initialization failed\nlist ruleset\n";
  EXPECT_EQ(WhyListingFailed(end), "Error: cache initialization failed");
  end.truncated = true;
  EXPECT_EQ(WhyListingFailed(end), "it lists too many rules");
  end.signal = 9;
  EXPECT_EQ(WhyListingFailed(end), "it ended with signal 9");
  end.timed_out = true;
  EXPECT_EQ(WhyListingFailed(end), "it took longer than 20 s");
}

}  // namespace
}  // namespace hs
