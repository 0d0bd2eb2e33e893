#include "runtime/network/names_files.h"

#include <gmock/gmock.h>

namespace hs {
namespace {

using testing::HasSubstr;
using testing::Not;

TEST(NamesFiles, AReplicaIsAtItsOwnAddressUnderItsNames) {
  ContainerSpec spec;
  spec.hosts = {{"docs", "10.0.0.9"}, {"box", "host-gateway"}};
  const std::string hosts = RenderHosts(IpAddress::V4(172, 30, 0, 3), "web-1", {"docs", "web", "web-1"}, spec,
                                        IpAddress::V4(172, 30, 0, 1));
  EXPECT_THAT(hosts, HasSubstr("172.30.0.3\tweb-1\n172.30.0.3\tweb\n"));
  EXPECT_THAT(hosts, HasSubstr("10.0.0.9\tdocs\n172.30.0.1\tbox\n"));
  EXPECT_THAT(hosts, Not(HasSubstr("172.30.0.3\tdocs"))) << "extra_hosts goes first";
}

std::string ShownWith(const ContainerSpec& spec, const std::string& box) {
  return RenderResolvConf(DnsKeysOf(spec), dns::ParseResolvConf(box), kResolverAddress);
}

TEST(NamesFiles, AReplicaWaitsForAllServersOfTheBoxAndHasAPlaceholderForItsDomains) {
  EXPECT_EQ(ShownWith({}, "nameserver 10.0.0.1\n"), "nameserver 127.0.0.11\noptions ndots:0\n");
  EXPECT_EQ(
      ShownWith({}, "nameserver 10.0.0.1\nnameserver ::1\nsearch a\noptions ndots:3 edns0 attempts:3\n"),
      "nameserver 127.0.0.11\nsearch search.homeostat.internal\noptions ndots:0 edns0\n"
      "options timeout:10 attempts:3\n");
}

TEST(NamesFiles, TheKeysOfAServiceAreShownAndItsOwnDomainsComeAfterServices) {
  ContainerSpec spec;
  spec.dns_search = {"b"};
  spec.dns_options = {"ndots:2", "x\nnameserver 10.0.0.9"};
  EXPECT_EQ(ShownWith(spec, "nameserver 10.0.0.1\nsearch a\n"),
            "nameserver 127.0.0.11\nsearch b\noptions ndots:2\noptions ndots:0\n");
  EXPECT_EQ(RenderHostResolvConf(DnsKeysOf(spec), "nameserver 10.0.0.1\nsearch a\noptions rotate\n"),
            "nameserver 10.0.0.1\nsearch b\noptions rotate\noptions ndots:2\n");
  EXPECT_EQ(RenderHostResolvConf({}, "# as it is\n"), "# as it is\n");
}

}  // namespace
}  // namespace hs
