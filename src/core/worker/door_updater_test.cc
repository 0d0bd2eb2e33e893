#include "core/worker/door_updater.h"

#include <gtest/gtest.h>

#include "core/intent/keys.h"
#include "core/network/peers.h"

namespace hs {
namespace {

// Whether `db` and `other`, which run one image, are peers while the volume of `db` is in this state.
bool ArePeersWhile(VolumeState state, bool other_has_volume, const std::string& backup = "") {
  std::vector<DesiredService> wanted;
  std::vector<DoorService> services;
  for (const std::string name : {"db", "other"}) {
    DesiredService& one = wanted.emplace_back();
    one.spec.name = name;
    one.spec.container.emplace().image = "postgres:17";
    one.spec.networks = {{"default", {}, false}};
    if (name == "db" || other_has_volume) one.spec.mounts = {{.source = name, .target = "/data"}};
    one.replicas = 1;
    services.emplace_back().name = name;
    services.back().networks = one.spec.networks;
  }
  wanted[0].spec.copies.emplace_back().volume = "db";
  VolumeDoc volume;
  volume.name = "db";
  volume.state = state;
  volume.copy = backup;
  Documents documents;
  documents[VolumeKey("db")].body = volume;
  ConnectPeers(wanted, services);
  HideFillingServices(documents, wanted, services);
  return ArePeers(services[0], services[1]);
}

TEST(DoorUpdaterTest, AClientWithTheSameImageDoesNotReachADatabaseThatReadsItsDump) {
  EXPECT_TRUE(ArePeersWhile(VolumeState::kHere, false));
  EXPECT_FALSE(ArePeersWhile(VolumeState::kReading, false));
  EXPECT_FALSE(ArePeersWhile(VolumeState::kComing, false, "backups/db/1.dump")) << "after a failed load";
  EXPECT_TRUE(ArePeersWhile(VolumeState::kReading, true)) << "members start only together";
}

}  // namespace
}  // namespace hs
