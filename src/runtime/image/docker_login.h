// A `docker login` that a credential helper keeps (`credsStore` or `credHelpers` in Docker's config.json).
//
// skopeo ignores `credsStore`. This asks the helper and gives skopeo a copy of config.json that holds the answer. The
// copy exists in memory only. Log-ins of podman and skopeo keep their precedence. Blocks.
#pragma once

#include <filesystem>
#include <string>

#include "base/result.h"
#include "runtime/os/fd.h"
#include "runtime/os/run.h"

namespace hs {

class DockerLogin {
 public:
  // `folder` is made where a helper is configured. A helper that fails is no error: a public image needs no log-in.
  static Result<DockerLogin> Find(const std::string& registry, const std::filesystem::path& folder);

  // Makes skopeo use the log-in. `options` must not outlive this object.
  void ApplyTo(RunOptions& options) const;

  // Why the helper gave no answer; empty: it answered, or none is configured.
  const std::string& failure() const { return failure_; }

 private:
  std::filesystem::path folder_;
  Fd config_;
  std::string failure_;
};

}  // namespace hs
