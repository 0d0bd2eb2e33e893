#include "core/model/mounts.h"

#include <algorithm>
#include <string_view>

#include "core/model/places.h"
#include "core/model/sleep.h"

namespace hs {
namespace {

constexpr std::string_view kOfServers[] = {"nfs", "nfs4", "cifs", "smb3", "ceph"};

}  // namespace

bool IsOfTheBox(const Mount& mount) {
  if (mount.kind == MountKind::kHostPath) return true;
  return mount.kind == MountKind::kNetwork &&
         std::ranges::find(kOfServers, mount.type) == std::end(kOfServers);
}

const std::string& SecretOf(const Mount& mount) {
  static const std::string kNone;
  if (mount.kind == MountKind::kSecret) return mount.source;
  return mount.kind == MountKind::kNetwork ? mount.secret : kNone;
}

bool IsSecretVariable(std::string_view name) {
  constexpr std::string_view kLetters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.-";
  return !name.empty() && name.size() <= 255 && !name.starts_with("HOMEOSTAT_") &&
         name.find_first_not_of(kLetters) == std::string_view::npos;
}

std::string NetworkOwnerOf(const ServiceSpec& spec) {
  return spec.network_mode.starts_with(kNetworkOf) ? spec.network_mode.substr(kNetworkOf.size()) : "";
}

bool WritesAlone(const ServiceSpec& spec) {
  return spec.replicas <= 1 && !ScalesOut(spec) && WrittenPlace(spec);
}

}  // namespace hs
