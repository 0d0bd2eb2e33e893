// What a service needs beyond a plain process when it runs from an image.
//
// `deploy` merges the image's settings, such as its command, environment and user, into the ServiceSpec. The
// compose file takes precedence. So a box needs only the image's layers for its architecture.
//
// Plain values: no behaviour beyond comparison. The default of each field is the zero of its type (fields.h).
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"

namespace hs {

struct ImageLayers {
  std::string architecture;    // the OCI name, such as amd64 or arm64
  std::vector<Digest> layers;  // the bundles of the layers, the base layer first
  // This variant's command and environment, if they differ from those of the ServiceSpec; else empty. They
  // need format 3.
  std::vector<std::string> command;
  std::vector<std::pair<std::string, std::string>> environment;  // the whole environment, sorted by name
  friend bool operator==(const ImageLayers&, const ImageLayers&) = default;
};

enum class MountKind : std::uint8_t {
  kVolume = 0,    // A volume on one box. `source` is its name in the cluster.
  kHostPath = 1,  // A host path. `source` is the absolute path on the box.
  kContent = 2,   // Read-only files from beside the compose file. `content` is the digest of their bundle.
  kMemory = 3,    // an empty directory in memory
  // A file in memory. `source` names the encrypted secret, and `content` is the digest of its value.
  kSecret = 4,
  // A file system, such as an NFS share, that every box with a replica mounts. `source` is the volume's name.
  kNetwork = 5,
};

// The mount propagation of a bind mount: whether new mounts below it are shared between the box and the
// container (mount_namespaces(7)).
enum class Propagation : std::uint8_t {
  kPrivate = 0,  // New mounts propagate in neither direction.
  kSlave = 1,    // New mounts propagate from the box into the container.
  kShared = 2,   // New mounts propagate in both directions.
  kRecursiveSlave = 3,
  kRecursiveShared = 4,
};

struct Mount {
  MountKind kind = MountKind::kVolume;
  std::string source;
  Digest content;
  // The part of the source to mount: a file for kContent, or a folder for kVolume and kNetwork. If it is
  // empty, the whole source is mounted.
  std::string file;
  std::string target;  // The absolute path in the container.
  bool read_only = false;
  bool no_copy = false;          // A new kVolume is not filled with the image's files at `target`.
  std::uint64_t size_bytes = 0;  // the size limit of kMemory; 0: half of the box's memory
  // The permission bits. 0 means 1777 for kMemory, 0444 for kSecret, and the packed mode for kContent with
  // `file`.
  std::uint32_t mode = 0;
  std::string owner;  // The UID:GID of a kSecret, or of a kContent with `file`. Empty means 0:0.
  // The following fields are the arguments of mount(8) for a network volume.
  std::string type;     // The file system type, such as nfs, cifs or ext4.
  std::string device;   // The device or share, such as 10.0.0.9:/export/media, //nas/docs or /dev/sdb1.
  std::string options;  // comma-separated mount options, without passwords
  // Names the secret with the remaining mount options, whose digest is `content`. Empty if there is none.
  std::string secret;
  Propagation propagation = Propagation::kPrivate;  // Applies to kHostPath, and needs format 3.
  std::string variable{};  // The environment variable that also has a kSecret's value. It needs format 6.
  friend bool operator==(const Mount&, const Mount&) = default;
};

struct Device {
  std::string host;
  std::string target;
  std::string access;  // any of r (read), w (write) and m (mknod); empty: all
  friend bool operator==(const Device&, const Device&) = default;
};

struct ContainerSpec {
  std::string image;                // the name in the compose file, such as redis:7
  Digest digest;                    // the image's digest in the registry at deploy time; zero: unknown
  std::vector<ImageLayers> layers;  // The layers for each architecture, sorted by architecture.
  std::uint16_t port = 0;  // The container's port for the door and health checks, or 0 if there is none.
  std::vector<std::string> cap_add;
  std::vector<std::string> cap_drop;
  bool privileged = false;
  bool read_only = false;
  bool init = false;  // Run a small init process that reaps children and forwards signals.
  bool tty = false;
  bool no_new_privileges = false;
  bool seccomp_off = false;  // If false, Docker's default seccomp profile applies.
  bool host_pid = false;
  bool host_ipc = false;
  std::vector<Device> devices;
  std::vector<std::pair<std::string, std::string>> sysctls;  // The list is sorted by name.
  std::uint64_t shm_bytes = 0;                               // The size of /dev/shm. 0 means 64 MiB.
  std::string hostname;  // If it is empty, the replica's name is the host name.
  // The name and address of each entry of `extra_hosts`.
  std::vector<std::pair<std::string, std::string>> hosts;
  std::vector<std::string> dns;
  std::vector<std::string> dns_search;
  std::vector<std::string> dns_options;
  std::vector<std::string> groups;  // The supplementary groups from `group_add`.
  bool host_cgroup = false;         // The container sees the box's cgroups. Needs format 3.
  friend bool operator==(const ContainerSpec&, const ContainerSpec&) = default;
};

}  // namespace hs
