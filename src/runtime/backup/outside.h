// Copies of volumes outside the cluster: in a bucket of any store that speaks S3, or in a folder of a box, such as a
// mounted disk. Below the place they are named VOLUME/TIME.dump, or .tar.zst. Other files there are left alone.
//
// All calls block.
#pragma once

#include <filesystem>
#include <stop_token>
#include <string>
#include <vector>

#include "base/result.h"
#include "core/backup/backups.h"

namespace hs {

class S3Client;

class OutsideBackups {
 public:
  // `place`: s3://BUCKET/PREFIX or an absolute path. `keys`: the text of the secret.
  OutsideBackups(std::string place, std::string keys);

  // Full names: the place, and what follows it. By date.
  Result<std::vector<Backup>> List(const std::string& volume, const std::stop_token& stop) const;
  // The same for the volume and its namesakes (core/backup/unused_backups.h).
  Result<std::vector<Backup>> ListNamesakes(const std::string& volume, const std::stop_token& stop) const;
  // `name`: of the copy inside the cluster. Succeeds only after all bytes were read back and found equal.
  Result<void> Put(const std::string& name, const std::filesystem::path& file, const std::stop_token& stop,
                   const std::string& provenance) const;
  // `name`: as List gives it, or as the copy is called in the cluster.
  Result<void> Get(const std::string& name, const std::filesystem::path& file,
                   const std::stop_token& stop) const;
  // `name`: as List gives it.
  Result<void> Remove(const std::string& name, const std::stop_token& stop) const;

 private:
  bool IsStore() const { return place_.starts_with("s3://"); }
  std::string BucketName() const;
  std::string KeyOf(const std::string& full_name) const;
  Result<S3Client> Client(const std::stop_token& stop) const;
  // Returns the backups and the files of their records (record_files.h).
  Result<std::vector<Backup>> ListFiles(const std::string& volume, const std::stop_token& stop) const;
  Result<void> PutRecord(const std::string& name, const std::stop_token& stop) const;
  Result<void> RemoveFile(const std::string& name, const std::stop_token& stop) const;
  Result<std::vector<Backup>> ListFolder(const std::string& volume) const;
  Result<std::vector<Backup>> ListBucket(const std::string& volume, const std::stop_token& stop) const;
  Result<void> PutInFolder(const std::filesystem::path& to, const std::filesystem::path& file,
                           const std::stop_token& stop) const;
  Result<void> PutInBucket(const std::string& key, const std::filesystem::path& file,
                           const std::stop_token& stop) const;

  std::string place_;  // without a slash at its end
  std::string keys_;
};

}  // namespace hs
