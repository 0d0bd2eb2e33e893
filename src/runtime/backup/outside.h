// Copies of volumes outside the cluster: in a bucket of any store that speaks S3, or in a folder of a box, such as a
// mounted disk. Below the place they are named VOLUME/TIME.dump, or .tar.zst.
//
// curl speaks HTTP and signs requests. It reads address and keys from a file, so that no list of processes shows them.
// All calls block.
#pragma once

#include <filesystem>
#include <stop_token>
#include <string>
#include <vector>

#include "runtime/backup/inside.h"

namespace hs {

class OutsideCopies {
 public:
  // `place`: s3://BUCKET/PREFIX or an absolute path. `keys`: the text of the secret. `scratch`: a folder of the agent's own.
  OutsideCopies(std::string place, std::string keys, std::filesystem::path scratch);

  // Full names: the place, and what follows it. The oldest first.
  Result<std::vector<Backup>> List(const std::string& volume, std::stop_token stop) const;
  // `name`: of the copy inside the cluster. The oldest ones go once there is a new one.
  Result<void> Put(const std::string& name, const std::filesystem::path& file, const CopyPlan& plan,
                   std::stop_token stop) const;
  // `name`: as List gives it, or as the copy is called in the cluster.
  Result<void> Get(const std::string& name, const std::filesystem::path& file, std::stop_token stop) const;

 private:
  bool IsStore() const { return place_.starts_with("s3://"); }
  Result<void> Remove(const std::string& name, std::stop_token stop) const;
  Result<std::vector<Backup>> ListFolder(const std::string& volume) const;
  Result<std::vector<Backup>> ListBucket(const std::string& volume, std::stop_token stop) const;
  // `path`: below the endpoint, with a query. `options`: further lines of curl's configuration.
  Result<void> Curl(const std::string& path, const std::string& options, std::stop_token stop) const;

  std::string place_;  // without a slash at its end
  std::string keys_;
  std::filesystem::path scratch_;
};

}  // namespace hs
