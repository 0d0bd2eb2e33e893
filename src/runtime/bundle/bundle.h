// Bundles: a service's files in one archive, named by the SHA-256 of its bytes.
//
// A bundle is immutable and checks itself: whoever holds bytes with the right digest holds the right bundle,
// wherever they came from. The store keeps DIRECTORY/<64 hex digits>.tar.zst and drafts of them.
//
// Invariants: a file has its final name only after its bytes were verified and synced; a bundle is verified
// again before it is unpacked, and a damaged one is removed, so that it will be fetched afresh.
//
// All functions block on the disk; call them on a disk thread. Distinct objects of one directory may work at
// once. It does not fetch, and does not decide what may be forgotten.
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string_view>
#include <vector>

#include "base/check.h"
#include "base/ids.h"
#include "base/result.h"
#include "runtime/bundle/helper.h"
#include "runtime/bundle/layer_task.h"

namespace hs {

// Of what PackBundle makes. Layers of images may be as large as the disk allows.
inline constexpr std::uint64_t kBundleBytesMax = std::uint64_t{4} << 30;

struct PackedBundle {
  Digest digest;
  std::filesystem::path path;
  std::uint64_t bytes = 0;
};

// Packs `directory` into `out_file`: sorted, without times and owners, so that equal trees give equal
// digests. An error names the entry and why: missing, a device, a link to outside.
Result<PackedBundle> PackBundle(const std::filesystem::path& directory, const std::filesystem::path& out_file,
                                const std::filesystem::path& helper = DefaultBundleHelper());

// The same with owners and modes: what a volume receives.
Result<PackedBundle> PackPreload(const std::filesystem::path& directory,
                                 const std::filesystem::path& out_file);

// SHA-256 of a file; nothing when it cannot be read.
Result<Digest> DigestOfFile(const std::filesystem::path& file);

class BundleStore {
 public:
  // Makes the directory (0700) and removes what an earlier run left half-written.
  // `patience`: for unpacking something small; each MiB adds a second.
  static Result<BundleStore> Open(std::filesystem::path directory,
                                  std::filesystem::path helper = DefaultBundleHelper(),
                                  Duration patience = 2min);

  bool Has(const Digest& digest) const;
  std::vector<Digest> List() const;  // sorted
  std::filesystem::path Path(const Digest& digest) const;
  // For bytes that are not verified yet: another name at each call, and the next Open removes what has one.
  std::filesystem::path DraftPath(const Digest& digest) const;

  // Bytes as they arrive. Destroyed without Commit, it leaves nothing behind.
  class Incoming {
   public:
    ~Incoming();
    Incoming(Incoming&&) noexcept;
    Incoming& operator=(Incoming&&) noexcept;
    Result<void> Write(std::string_view bytes);
    // Refused when the bytes do not have the digest that was announced.
    Result<void> Commit();

   private:
    friend class BundleStore;
    struct State;
    explicit Incoming(std::unique_ptr<State> state);
    std::unique_ptr<State> state_;
  };
  Result<Incoming> Receive(const Digest& announced) const;

  // Copies a file in, verified. Adding what is there already does nothing.
  Result<void> AddFile(const std::filesystem::path& file, const Digest& announced) const;
  // The same without a copy: `draft` has a name of DraftPath, which it loses.
  Result<void> AddDraft(const std::filesystem::path& draft, const Digest& announced) const;
  Result<void> Remove(const Digest& digest) const;

  // What its files take on a disk with blocks of 4 KiB. Reads all of it.
  Result<std::uint64_t> UnpackedBytes(const Digest& digest) const;
  // Into `target`, which must exist and be empty. On failure what is in it is to be removed by the caller.
  Result<void> Unpack(const Digest& digest, const std::filesystem::path& target) const;
  // The same for a layer of an image, with owners and all: for overlayfs. Needs root.
  Result<void> UnpackLayer(const Digest& digest, const LayerTask& task) const;

 private:
  BundleStore(std::filesystem::path directory, std::filesystem::path helper, Duration patience)
      : directory_(std::move(directory)), helper_(std::move(helper)), patience_(patience) {}

  Result<void> Unfold(const Digest& digest, std::vector<std::string> words) const;

  std::filesystem::path directory_;
  std::filesystem::path helper_;
  Duration patience_;
};

}  // namespace hs
