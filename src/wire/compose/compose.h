// compose.yaml -> StackSpec, by the Compose specification.
//
// A strict clerk: every key is either understood or named with its place, `FILE:LINE:COLUMN: KEY.PATH: what is
// wrong`. What is accepted and changes nothing here is a warning; what would cost data or isolation is honoured or an
// error. All errors come at once, in the order of the files, one per line, at most 20.
//
// Invariants of the result: services sorted by name, environment sorted, and all that wire/codec.h asks of a
// StackSpec.
//
// A service with `image` or `build` is a container, and reads as Compose has it. Any other is a plain process: PORT,
// HOST and HOMEOSTAT_* are left as they are in its text (each replica has its own), and its checks have other defaults.
//
// This code touches no disk and no environment: ComposeDisk is what it may see. What has to be packed, sealed or
// built is listed in the ComposeFile, with its place for errors about it; doing so is the caller's.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "core/model/workload.h"

namespace hs {

enum class PathKind : std::uint8_t { kMissing, kFile, kDirectory };

// Paths are absolute, or relative to the project's directory: that of the first compose file.
struct ComposeDisk {
  std::function<Result<std::string>(const std::string& path)> read;  // an error says why, without the path
  std::function<PathKind(const std::string& path)> look;
};

// Names of volumes.
struct KnownVolumes {
  std::set<std::string> stored;  // on a box of the cluster
  std::set<std::string> in_use;  // by the present revision of the stack
  // The folders that it mounts of a volume in use (Mount::file). Without an entry: all of the volume.
  std::map<std::string, std::set<std::string>> parts = {};
};
using AskVolumesOf = std::function<KnownVolumes(const std::string& stack)>;

struct ComposeOptions {
  // The caller's environment, and below it what .env says.
  std::map<std::string, std::string> variables;
  // The stack's name when nothing else says one; usually that of the project's directory. It is lower-cased, and
  // characters that names cannot have are left out, as Compose does.
  std::string directory_name;
  std::string directory;              // of the project; absolute, without `.` and `..`. Empty: unknown
  std::vector<std::string> profiles;  // services with other ones are left out; `*`: none is
  ComposeDisk disk;                   // empty functions: there are no files
  AskVolumesOf volumes = {};          // empty: there are none
  bool mounts_missing_zone =
      false;  // a mount of /etc/localtime stays in the stack although the file is missing
};

struct ComposeText {
  std::string text;
  std::string name;  // for messages
};

struct BundleSource {
  std::string directory;  // relative to the project's directory
  std::string place;      // FILE:LINE:COLUMN: services.web.x-process.bundle, for errors about it
};

// What the file says of a service's image. Whoever reads the image merges both into the ServiceSpec: what is given here
// goes before what the image says.
struct ImageSource {
  std::string reference;                               // image: as written; empty: only built
  std::optional<std::vector<std::string>> entrypoint;  // given and empty: the image's is dropped
  // The length of the entrypoint that applies, the file's or the image's. It is set when the image is read.
  std::optional<std::size_t> entrypoint_words{};
  std::optional<std::vector<std::string>> command;
  std::string platform;  // linux/amd64; empty: those of the cluster's boxes
  bool pull_always = false;
  bool pull_never = false;
  bool health_given = false;  // also when it says that there is none
  bool stop_signal_given = false;
  struct Build {
    std::string context;     // relative to the project's directory, or a URL
    std::string dockerfile;  // empty: Dockerfile
    std::string dockerfile_inline;
    std::string target;
    std::vector<std::pair<std::string, std::string>> arguments;
    bool pull = false;
    bool no_cache = false;
    struct Secret {
      std::string id;
      std::string path;                 // a file, relative to the project's directory
      std::optional<std::string> text;  // instead of a path
    };
    std::vector<Secret> secrets = {};
    // Ids with the path of a key or socket. An empty path stands for the caller's ssh agent.
    std::vector<std::pair<std::string, std::string>> ssh = {};
    // additional_contexts: names with a folder, a URL or service:NAME.
    std::vector<std::pair<std::string, std::string>> contexts = {};
    std::vector<std::string> cache_from = {};
    // Flags that all builders spell alike, with their values.
    std::vector<std::pair<std::string, std::string>> options = {};
  };
  std::optional<Build> build;
  std::string place;                      // FILE:LINE:COLUMN: services.web.image, for errors about it
  std::vector<std::string> volumes = {};  // the image's VOLUME paths, once it has been read
  std::vector<std::pair<std::string, bool>> volumes_from =
      {};  // services by their names in the stack; only to read
};

inline constexpr std::string_view kServiceContext = "service:";
inline bool IsRemoteContext(std::string_view context) {
  return context.contains("://") || context.starts_with("git@");
}

// A mount of kind kContent whose bundle has to be packed: a file, a directory, or text of the compose file itself.
// Packing a file `a/b.conf` makes a bundle with b.conf alone, which Mount::file names.
struct ContentSource {
  std::string service;
  std::size_t mount = 0;            // index in ServiceSpec::mounts
  std::string path;                 // relative to the project's directory; nothing there: an empty directory
  std::optional<std::string> text;  // instead of a path: the content of the one file
  std::string place;
};

// A folder or file beside the compose file that services write to lives on as a volume, which receives what is there.
struct PreloadSource {
  std::string volume;  // Mount::source
  std::string path;    // relative to the project's directory
  std::string place;
  bool one_file = false;  // else a directory. A file that is missing is an empty one
};

struct SecretSource {
  std::string name;                 // Mount::source
  std::string path;                 // a file, relative to the project's directory
  std::optional<std::string> text;  // instead of a path
  std::string place;
  // A certificate for HTTPS: the file of its key, if that is another one, and the host that it is for.
  std::string key_path = {};
  std::string host = {};
};

// Something besides the text of the compose file that goes into the stack, and may differ between two machines.
struct OutsideInput {
  std::string service;   // as in the file; empty: any service
  std::string field;     // what it affects, as in api/stacks/changes.h; empty: any field
  std::string variable;  // empty: the input is all of `path`
  std::string path;      // a file or folder; with `variable`, the env_file that sets it
  std::string place;
  std::vector<std::pair<std::string, std::string>> files = {};  // paths in the folder, and how each differs
};

struct ComposeFile {
  StackSpec stack;                              // digests are zero: whoever packs fills them in
  std::map<std::string, BundleSource> bundles;  // by service; absent without a bundle
  std::map<std::string, ImageSource> images;    // by service; absent for a plain process
  std::vector<ContentSource> contents;
  std::vector<PreloadSource> preloads;
  std::vector<std::string> external_volumes;  // they must exist before a service mounts them
  std::vector<SecretSource> secrets;
  std::map<std::string, std::vector<std::pair<std::string, std::string>>> labels;  // by service
  std::vector<std::string> warnings;  // one line each, with its place
  std::vector<std::string>
      missing;  // the same, of files that are not there: nothing can be deployed without them
  bool named_by_folder = false;    // neither the file nor the caller gave the stack a name
  std::string pulled_images = {};  // once the images have been read: JSON, as in api/stacks/pulled_images.h
  std::vector<OutsideInput> inputs = {};
  std::vector<std::string> routed_by_labels{};  // the services whose routes are not from x-http
};

// A mount of such a path is a copy of the caller's file, and no path of the box.
inline bool IsTimeZoneFile(std::string_view path) {
  return path == "/etc/localtime" || path == "/etc/timezone";
}

inline constexpr std::size_t kComposeBytesMax = 1 << 20;

// Several files are merged by the specification's rules, the last one on top.
Result<ComposeFile> ParseCompose(std::span<const ComposeText> files, const ComposeOptions& options = {});
Result<ComposeFile> ParseCompose(std::string_view text, std::string_view file_name,
                                 const ComposeOptions& options = {});

}  // namespace hs
