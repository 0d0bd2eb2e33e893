// What of this box a container sees at its mounts: DATA/volumes/NAME, files that came with the stack, paths
// of the box.
//
// A volume outlives its replicas: nothing here removes one. A new one starts with what the image has at that
// place, as with Docker, or with the files that the stack gives it, and gets its name only when it is
// complete. Later changes of these files arrive before the first start of each replica (preloads.h).
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "core/model/workload.h"
#include "runtime/bundle/busy_names.h"
#include "runtime/container/config.h"

namespace hs {

struct Owner {
  uid_t uid = 0;
  gid_t gid = 0;
};

struct VolumePlace {
  std::filesystem::path data_dir;
  std::filesystem::path replica_dir;
  // Unpacks a bundle into an empty directory.
  std::function<Result<void>(const Digest&, const std::filesystem::path& into)> unpack;
  // Copies what the image has at `target`, with owners; nothing when it has nothing there. None: there is no image.
  std::function<Result<void>(const std::string& target, const std::filesystem::path& into)> copy_image;
  BusyNames& filling;  // names of volumes, of all that are filled at this moment
  // Of a plain process: its user, who owns new volumes and files that came with the stack. None: it is a container.
  std::optional<Owner> owner = {};
};

// Whether it can be the name of a directory in DATA/volumes.
bool IsVolumeName(const std::string& name);

// So that the next replica does not find it. Returns where it is then: volumes/.aside-NAME-N; empty: there was none.
std::filesystem::path SetVolumeAside(const std::filesystem::path& data_dir, const std::string& name);

Result<std::vector<Bind>> BindsOf(const ServiceSpec& spec, const VolumePlace& place);

// What the shim mounts for the binds of `shared` and `rshared` paths (app/shim/binds.h); empty: there are none.
std::string SharedOrders(const ServiceSpec& spec);

}  // namespace hs
