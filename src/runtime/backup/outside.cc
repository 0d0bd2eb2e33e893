#include "runtime/backup/outside.h"

#include <errno.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <string.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <utility>

#include "core/volumes/paths.h"
#include "runtime/backup/record_files.h"
#include "runtime/backup/side_work.h"
#include "runtime/os/fd.h"
#include "runtime/os/files.h"
#include "runtime/s3/client.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kStore = "s3://";
constexpr std::string_view kInside = "backups/";  // BackupFolder
constexpr const char* kReadBackDiffers = "the data that was read back differs from the backup";

std::string TailOf(const std::string& name) { return name.substr(name.find('/') + 1); }  // VOLUME/TIME.dump

std::string VolumeOfFile(const std::string& name) { return fs::path(name).parent_path().filename(); }

std::unexpected<Error> FolderError(const fs::path& path, const std::string& why) {
  return Fail(Reaction::kRetryLater, fmt::format("{}: {}", path.string(), why));
}

// Syncs `written`, and compares what its disk then gives with `original`.
Result<void> SyncAndCompare(const fs::path& written, const fs::path& original, const std::stop_token& stop) {
  const Fd file(open(written.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file || fsync(file.get()) != 0) return FolderError(written, strerror(errno));
  posix_fadvise(file.get(), 0, 0, POSIX_FADV_DONTNEED);
  std::ifstream theirs(written, std::ios::binary);
  std::ifstream ours(original, std::ios::binary);
  const auto next = [](std::ifstream& in) {
    std::string piece(kS3Piece, '\0');
    in.read(piece.data(), static_cast<std::streamsize>(piece.size()));
    piece.resize(static_cast<std::size_t>(in.gcount()));
    return piece;
  };
  while (ours && theirs && !stop.stop_requested()) {
    if (next(ours) != next(theirs)) return FolderError(written, kReadBackDiffers);
  }
  if (!ours.eof() || !theirs.eof()) return FolderError(written, "it cannot be read back");
  return {};
}

}  // namespace

OutsideBackups::OutsideBackups(std::string place, std::string keys)
    : place_(std::move(place)), keys_(std::move(keys)) {
  while (place_.size() > 1 && place_.ends_with('/')) place_.pop_back();
}

std::string OutsideBackups::BucketName() const {
  const std::string rest = place_.substr(kStore.size());
  return rest.substr(0, rest.find('/'));
}

std::string OutsideBackups::KeyOf(const std::string& full_name) const {
  return full_name.substr(kStore.size() + BucketName().size() + 1);
}

Result<S3Client> OutsideBackups::Client(const std::stop_token& stop) const {
  return S3Client::Open(keys_, BucketName(), {.stop = stop});
}

Result<std::vector<Backup>> OutsideBackups::List(const std::string& volume,
                                                 const std::stop_token& stop) const {
  auto files = ListFiles(volume, stop);
  if (!files) return files;
  return BackupsAmong(*std::move(files));
}

Result<std::vector<Backup>> OutsideBackups::ListFiles(const std::string& volume,
                                                      const std::stop_token& stop) const {
  return IsStore() ? ListBucket(volume, stop) : ListFolder(volume);
}

Result<std::vector<Backup>> OutsideBackups::ListFolder(const std::string& volume) const {
  std::error_code error;
  if (!fs::is_directory(place_, error))
    return Fail(Reaction::kRetryLater, place_ + " is not a directory on this box: is the disk mounted?");
  const fs::path folder = fs::path(place_) / volume;
  std::vector<Backup> rows;
  fs::directory_iterator it(folder, error);
  if (error == std::errc::no_such_file_or_directory) return rows;
  for (; !error && it != fs::directory_iterator(); it.increment(error)) {
    const std::string name = it->path().string();
    const WallMs at_ms = BackupTime(name);
    if (at_ms == 0) {
      rows.push_back({name});
      continue;
    }
    const std::uint64_t size = it->file_size(error);
    if (!error) rows.push_back({name, size, at_ms});
    if (error && error != std::errc::no_such_file_or_directory) return FolderError(name, error.message());
  }
  if (error) return FolderError(folder, error.message());
  return rows;
}

Result<std::vector<Backup>> OutsideBackups::ListBucket(const std::string& volume,
                                                       const std::stop_token& stop) const {
  const auto client = Client(stop);
  if (!client) return std::unexpected(client.error());
  const std::string folder = place_ + "/" + volume + "/";
  const std::string prefix = KeyOf(folder);
  const auto objects = client->List(prefix);
  if (!objects) return std::unexpected(objects.error());
  std::vector<Backup> rows;
  for (const BucketRow& object : *objects) {
    const std::string file = object.key.substr(prefix.size());
    if (file == BackupFileName(file)) rows.push_back({folder + file, object.size});
  }
  return rows;
}

Result<void> OutsideBackups::Put(const std::string& name, const fs::path& file, const std::stop_token& stop,
                                 const std::string& provenance) const {
  const std::string full = place_ + "/" + TailOf(name);
  const std::string record = RecordFileOf(full, provenance);
  const auto taken = Fail(Reaction::kRetryLater, "another cluster has a backup with the name " + full);
  auto files = ListFiles(VolumeOfFile(name), stop);
  if (files && !provenance.empty() && RecordFilesOf(*files, full).empty()) {
    if (std::ranges::count(*files, full, &Backup::name) > 0) return taken;
    // Each cluster lists after it has written its record. So two clusters never both upload under one name.
    if (auto put = PutRecord(record, stop); !put) return put;
    files = ListFiles(VolumeOfFile(name), stop);
  }
  if (!files) return std::unexpected(files.error());
  if (IsBackupNameTaken(*files, full, provenance)) {
    (void)RemoveFile(record, stop);
    return taken;
  }
  // What an agent left that ended in the middle. Another cluster's upload may still be under way.
  const auto is_abandoned = [&](const std::string& other) {
    return BackupTime(other) != 0 && !IsBackupNameTaken(*files, other, provenance);
  };
  for (const Backup& other : *files) {
    if (!IsStore() && other.name.ends_with(".part") && is_abandoned(fs::path(other.name).replace_extension()))
      (void)RemoveFile(other.name, stop);
  }
  if (auto put = IsStore() ? PutInBucket(KeyOf(full), file, stop) : PutInFolder(full, file, stop); !put)
    return put;
  for (const std::string& orphan : OrphanedRecordFiles(*files, full, provenance))
    (void)RemoveFile(orphan, stop);
  std::error_code unknown;
  if (!IsStore() || fs::file_size(file, unknown) <= kS3PartSize) return {};
  // The keys need not have the right to list uploads.
  const std::string folder = full.substr(0, full.rfind('/') + 1);
  if (const auto client = Client(stop)) {
    (void)client->AbortUploads(KeyOf(folder), [&](const std::string& key) {
      const std::string other = folder + std::string(BackupFileName(key));
      return key == KeyOf(other) && is_abandoned(other);
    });
  }
  return {};
}

Result<void> OutsideBackups::PutRecord(const std::string& name, const std::stop_token& stop) const {
  if (IsStore()) {
    const auto client = Client(stop);
    if (!client) return std::unexpected(client.error());
    return client->Put(KeyOf(name), "/dev/null");
  }
  const fs::path folder = fs::path(name).parent_path();
  std::error_code error;
  fs::create_directory(folder, error);
  if (error) return FolderError(folder, error.message());
  const Fd record(open(name.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600));
  if (!record || fsync(record.get()) != 0) return FolderError(name, strerror(errno));
  (void)SyncFolder(folder);
  return {};
}

Result<void> OutsideBackups::PutInBucket(const std::string& key, const fs::path& file,
                                         const std::stop_token& stop) const {
  const auto client = Client(stop);
  if (!client) return std::unexpected(client.error());
  if (auto put = client->Put(key, file); !put) return put;
  const auto equal = client->Equals(key, file);
  if (!equal) return Fail(equal.error().reaction, "the backup cannot be read back: " + equal.error().message);
  if (!*equal) {
    (void)client->Remove(key);  // a restore would take it for the newest
    return Fail(Reaction::kRetryLater, kReadBackDiffers);
  }
  return {};
}

Result<void> OutsideBackups::PutInFolder(const fs::path& to, const fs::path& file,
                                         const std::stop_token& stop) const {
  // The place itself is not made: where it is missing, a disk is not mounted.
  std::error_code error;
  fs::create_directory(to.parent_path(), error);
  if (error) return FolderError(to.parent_path(), error.message());
  const fs::path part = to.string() + ".part";
  Result<void> done = RunToEnd({.argv = {"/bin/cp", "--", file.string(), part.string()}}, stop);
  if (done) done = SyncAndCompare(part, file, stop);
  if (done && rename(part.c_str(), to.c_str()) != 0) done = FolderError(to, strerror(errno));
  if (!done) {
    fs::remove(part, error);
    return done;
  }
  for (const fs::path& each : {to.parent_path(), fs::path(place_)}) {
    const Fd folder(open(each.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (folder) fsync(folder.get());
  }
  return {};
}

Result<void> OutsideBackups::Get(const std::string& copy, const fs::path& file,
                                 const std::stop_token& stop) const {
  const std::string name = copy.starts_with(kInside) ? place_ + "/" + TailOf(copy) : copy;
  if (!name.starts_with(place_ + "/") || HasDotDot(name))
    return BadInput(name + " is not a backup in " + place_);
  if (!IsStore()) return RunToEnd({.argv = {"/bin/cp", "--", name, file.string()}}, stop);
  const auto client = Client(stop);
  if (!client) return std::unexpected(client.error());
  return client->Get(KeyOf(name), file);
}

Result<void> OutsideBackups::Remove(const std::string& name, const std::stop_token& stop) const {
  if (auto removed = RemoveFile(name, stop); !removed) return removed;
  // The next upload deletes a record that stays.
  const auto files = ListFiles(VolumeOfFile(name), stop);
  if (!files) return {};
  for (const std::string& record : RecordFilesOf(*files, name)) (void)RemoveFile(record, stop);
  return {};
}

Result<void> OutsideBackups::RemoveFile(const std::string& name, const std::stop_token& stop) const {
  if (IsStore()) {
    const auto client = Client(stop);
    if (!client) return std::unexpected(client.error());
    return client->Remove(KeyOf(name));
  }
  std::error_code error;
  fs::remove(name, error);
  if (error) return FolderError(name, error.message());
  return {};
}

}  // namespace hs
