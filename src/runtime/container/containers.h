// Runs images: from a service to what the shim starts.
//
// A container's file system is an overlay of the image's layers below a directory of the replica. The shim
// mounts it where only it and the container see it, so that the mount goes with them, whatever ends them, and
// a data directory can always be removed. runc makes the container out of config.json and is gone; the shim
// is then the parent of its process 1.
//
// In the replica's directory: upper/ and overlay/ (what the container wrote; kept over restarts), root/
// (where it is mounted), config.json, runc/ (the state of runc), hosts, hostname, resolv.conf, content/.
//
// It starts nothing itself. Prepare blocks on the disk; all else does not. Any thread may call.
#pragma once

#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "base/endpoint.h"
#include "base/ids.h"
#include "base/result.h"
#include "core/model/replica_text.h"
#include "core/model/workload.h"
#include "runtime/container/config.h"
#include "runtime/container/layers.h"
#include "runtime/container/secrets.h"

namespace hs {

// Where a container is in the network. All empty: it shares the box's own.
struct ContainerNetwork {
  std::filesystem::path netns;        // a namespace that is there already
  IpAddress address;                  // where the box reaches it
  std::filesystem::path hosts;        // to be its /etc/hosts
  std::filesystem::path resolv_conf;  // to be its /etc/resolv.conf
};
// Blocks. Again for the same replica: the same network.
using AttachContainer =
    std::function<Result<ContainerNetwork>(ReplicaId, const ServiceSpec&, const std::string& hostname)>;

struct ContainerOptions {
  std::filesystem::path data_dir;
  std::filesystem::path shim;
  NodeId node;
  std::string node_name;
  LayerStore::Unpack unpack_layer;
  std::function<Result<void>(const Digest&, const std::filesystem::path& into)> unpack;  // bundles
  OpenSecretDoc open_secret;
  AttachContainer attach;  // empty: all share the box's network
  bool allow_host_paths = false;
  std::uint64_t open_files = 0;  // soft limit of a container; 0: as the agent's
};

// What Prepare found out, for the start that follows.
struct PreparedContainer {
  std::string overlay;  // options of its mount
  std::string mounts;   // what the shim mounts beside it (network_mounts.h)
  ContainerPlace place;
  ContainerNetwork network;
};

// What programs are told of the terminal that a person has.
inline constexpr const char* kTerminalKind = "TERM=xterm-256color";

class ContainerRunner {
 public:
  explicit ContainerRunner(ContainerOptions options);

  // Empty: images can run here. Else why not, and what to do.
  std::string WhyNot() const;

  LayerStore& layers() { return layers_; }
  static std::vector<Digest> LayersOf(const ServiceSpec& spec);  // for this box; the lowest first

  // `secrets`: that the service mounts.
  Result<PreparedContainer> Prepare(const std::filesystem::path& dir, ReplicaId id, const ServiceSpec& spec,
                                    const std::vector<SecretDoc>& secrets = {});

  // Of a plain process, which shares the box's network: only `resolv_conf`, where it is on networks with
  // others.
  ContainerNetwork NamesOf(ReplicaId id, const ServiceSpec& spec) const;

  struct Launch {
    std::vector<std::string> argv;  // of the shim
    std::vector<std::string> environment;
  };
  // Writes the last files, and says what to start.
  Result<Launch> LaunchOf(const std::filesystem::path& dir, ReplicaId id, const ServiceSpec& spec,
                          PreparedContainer prepared) const;

  // UID:GID of a user of the container that runs there, by name or number: runc takes numbers alone. None for none.
  Result<std::string> UserIn(const std::filesystem::path& dir, const ServiceSpec& spec,
                             const std::string& user) const;
  // A further process in a container that runs. `user`: UID:GID, empty: the container's. `terminal`: it gets the
  // caller's.
  std::vector<std::string> ExecWords(const std::filesystem::path& dir, ReplicaId id,
                                     const std::vector<std::string>& command, const std::string& user = {},
                                     bool terminal = false) const;

  std::filesystem::path CgroupOf(ReplicaId id) const;  // in the v2 hierarchy; empty: there is none
  // After its end: removes its groups and secrets.
  void Clear(ReplicaId id) const;

 private:
  TemplateValues NamesIn(const ServiceSpec& spec, ReplicaId id) const;
  std::string OverlayOf(ReplicaId id, const std::vector<std::string>& folders) const;
  Result<void> CopyFromImage(const std::string& overlay, const std::string& target,
                             const std::filesystem::path& into) const;

  ContainerOptions options_;
  LayerStore layers_;
  BusyNames filling_;
  std::string runc_;  // empty: not installed
};

}  // namespace hs
