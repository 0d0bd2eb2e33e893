#include "runtime/process/preparation.h"

#include <errno.h>
#include <fmt/format.h>
#include <string.h>

#include <exception>

#include "runtime/process/process_host.h"

namespace hs {

ContainerOptions ContainersOf(const ProcessHostOptions& options) {
  return ContainerOptions{.data_dir = options.data_dir,
                          .shim = options.shim,
                          .node = options.node,
                          .node_name = options.node_name,
                          .unpack_layer = options.unpack_layer,
                          .unpack = options.unpack,
                          .open_secret = options.open_secret,
                          .attach = options.attach,
                          .allow_host_paths = options.allow_host_paths,
                          .open_files = options.open_files};
}

std::shared_ptr<ProcessBinds> BindsFor(const ProcessHostOptions& options) {
  return std::make_shared<ProcessBinds>(options.data_dir, options.node, options.unpack, options.open_secret);
}

Prepared PrepareOnDisk(const ReplicaDir& dir, const StartReplica& order, const std::string& encoded,
                       const std::string& user, ProcessBinds& binds, ContainerRunner& containers) {
  Prepared prepared;
  const bool image = order.spec->container.has_value();
  // The user of an image is one of its own.
  const Result<RunAs> run_as = image ? RunAs{} : ResolveUser(user);
  if (!run_as) return {.error = run_as.error().message};
  prepared.run_as = *run_as;
  try {
    const Result<void> done =
        dir.Prepare(encoded, order.restarts, order.spec->bundle, binds.unpack(), run_as->uid, run_as->gid);
    if (!done) return {.error = done.error().message};
    if (image) {
      auto container = containers.Prepare(dir.path(), order.id, *order.spec, order.secrets);
      if (!container) return {.error = container.error().message, .code = container.error().code};
      prepared.container = *std::move(container);
    } else {
      prepared.names = containers.NamesOf(order.id, *order.spec).resolv_conf;
      auto lines = binds.Prepare(dir.path(), order, *run_as);
      if (!lines) return {.error = lines.error().message, .code = lines.error().code};
      prepared.binds = *std::move(lines);
    }
  } catch (const std::exception& error) {
    return {.error = fmt::format("{}: {}", dir.path().string(), error.what())};
  }
  prepared.lock = Fd(dir.TakeLock());
  if (!prepared.lock) {
    prepared.error = errno == EWOULDBLOCK
                         ? "a previous process of this replica is still running and holds its lock file"
                         : fmt::format("{}/lock: {}", dir.path().string(), strerror(errno));
  }
  return prepared;
}

}  // namespace hs
