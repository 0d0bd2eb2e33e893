// What a container finds in its file system besides its image: `volumes`, `tmpfs`, `configs`, `secrets`.
//
// Where the files of a bind mount live decides its kind. An absolute path is one of the box. folders.h decides about
// files and folders beside the compose file.
#include <fmt/core.h>

#include <algorithm>
#include <map>

#include "base/text.h"
#include "core/volumes/mount_changes.h"
#include "core/volumes/paths.h"
#include "core/volumes/shared_mounts.h"
#include "wire/compose/draft.h"
#include "wire/compose/project_reader.h"
#include "wire/compose/stored_reader.h"
#include "wire/names.h"

namespace hs::compose {
namespace {

std::string_view BaseName(std::string_view path) { return path.substr(path.rfind('/') + 1); }

// prometheus.yml, but neither conf.d nor .config.
std::string_view ExtensionOf(std::string_view path) {
  const std::string_view name = BaseName(path);
  const std::size_t dot = name.rfind('.');
  if (dot == std::string_view::npos || dot == 0 || name.size() - dot < 3) return {};
  return name.substr(dot);
}

bool IsDockerSocket(std::string_view path) {
  constexpr std::string_view kSockets[] = {"docker.sock", "podman.sock", "containerd.sock"};
  return std::ranges::find(kSockets, BaseName(path)) != std::end(kSockets);
}

// Compose lets a service write any mounted file. A written file binds its service to one box, so a file counts as written
// only if the mount says `rw` or its name says that it holds data.
bool IsDataFile(std::string_view path) {
  constexpr std::string_view kExtensions[] = {".db",   ".db3", ".sqlite", ".sqlite3", ".duckdb",
                                              ".bolt", ".rdb", ".aof",    ".log"};
  return std::ranges::count(kExtensions, ExtensionOf(path)) > 0 || BaseName(path) == "acme.json";
}

class MountReader {
 public:
  explicit MountReader(Draft& draft) : draft_(draft), reader_(draft.reader) {}

  void Volumes(const Spot& spot) {
    const std::vector<Spot> entries = reader_.List(spot);
    std::map<std::string, std::size_t> last;
    for (std::size_t i = 0; i < entries.size(); ++i) last[TargetOf(*entries[i].node)] = i;
    for (std::size_t i = 0; i < entries.size(); ++i) {
      const Spot& entry = entries[i];
      const std::string target = TargetOf(*entry.node);
      if (!target.empty() && last[target] != i) {
        reader_.Warn(entry, fmt::format("has no effect, since a later entry is mounted at {} too", target));
        continue;
      }
      says_writable_ = false;
      if (entry.node->kind == YamlNode::Kind::kMap) {
        Long(entry);
      } else {
        Short(entry);
      }
    }
  }

  // SERVICE, SERVICE:ro or container:NAME.
  void From(const Spot& spot) {
    for (const Spot& entry : reader_.List(spot)) {
      std::string name = reader_.NonEmpty(entry).value_or("");
      const bool read_only = name.ends_with(":ro");
      if (read_only || name.ends_with(":rw")) name.resize(name.size() - 3);
      if (name.starts_with("container:")) {
        name.erase(0, std::string_view("container:").size());
        const auto service = draft_.project.containers.find(name);
        if (service != draft_.project.containers.end()) name = service->second;
      }
      if (!name.empty() && draft_.ServiceNamed(entry, name))
        draft_.volumes_from.emplace_back(name, read_only);
    }
  }

  // /run, or /run:size=64m,mode=1777
  void Tmpfs(const Spot& spot) {
    for (const std::string& text : reader_.Texts(spot)) {
      const std::size_t colon = text.find(':');
      Mount mount{.kind = MountKind::kMemory, .target = text.substr(0, colon)};
      std::string user, group;
      std::string_view options = colon == std::string::npos ? "" : std::string_view(text).substr(colon + 1);
      while (!options.empty()) {
        const std::string_view option = TakeUpTo(options, ',');
        if (option.starts_with("size=")) {
          const auto bytes = ParseBytes(option.substr(5));
          if (!bytes) return reader_.Problem(spot, bytes.error().message);
          mount.size_bytes = *bytes;
        } else if (option.starts_with("mode=")) {
          mount.mode = Mode(spot, option.substr(5));
        } else if (option.starts_with("uid=")) {
          user = option.substr(4);
        } else if (option.starts_with("gid=")) {
          group = option.substr(4);
        } else if (option == "ro") {
          mount.read_only = true;
        }
      }
      mount.owner = Owner(user, group);
      Add(spot, std::move(mount));
    }
  }

  // `configs` and `secrets` of a service: a name, or a source with a target.
  void Files(const Spot& spot, bool secret) {
    for (const Spot& entry : reader_.List(spot)) {
      Mount mount;
      std::string source, user, group;
      const auto text = [&](std::string& out) {
        return [this, &out](const Spot& at) { Set(reader_.NonEmpty(at), out); };
      };
      const Reader::Handler handlers[] = {
          {"source", text(source)},
          {"target", text(mount.target)},
          {"uid", text(user)},
          {"gid", text(group)},
          {"mode",
           [&](const Spot& at) {
             if (const auto mode = reader_.NonEmpty(at)) mount.mode = Mode(at, *mode);
           }},
          {"x-variable",
           [&](const Spot& at) {
             if (secret) ReadSecretVariable(reader_, at, mount);
           }},
      };
      if (entry.node->kind == YamlNode::Kind::kMap) {
        reader_.Keys(entry, handlers);
      } else {
        Set(reader_.NonEmpty(entry), source);
      }
      if (source.empty()) {
        if (entry.node->kind == YamlNode::Kind::kMap) reader_.Problem(entry, "names no source");
        continue;
      }
      mount.owner = Owner(user, group);
      OneFile(entry, source, std::move(mount), secret);
    }
  }

 private:
  // Empty where there is none.
  std::string TargetOf(const YamlNode& entry) const {
    if (entry.kind == YamlNode::Kind::kMap) {
      const auto found = std::ranges::find(entry.map, "target", &YamlEntry::key);
      return found == entry.map.end() ? "" : JoinPath("", reader_.Filled(*found->value));
    }
    const std::string text = reader_.Filled(entry);
    const std::size_t colon = text.find(':');
    if (colon == std::string::npos) return JoinPath("", text);
    return JoinPath("", text.substr(colon + 1, text.find(':', colon + 1) - colon - 1));
  }

  static std::string Owner(const std::string& user, const std::string& group) {
    if (user.empty() && group.empty()) return {};
    return fmt::format("{}:{}", user.empty() ? "0" : user, group.empty() ? "0" : group);
  }

  // 0440, 0o440 or "440"; a number without quotes and without a zero in front is decimal, as in YAML.
  std::uint32_t Mode(const Spot& spot, std::string_view text) {
    const bool decimal = !spot.node->quoted && spot.node->text == text && !text.starts_with('0');
    std::string_view digits = text;
    if (digits.starts_with("0o")) digits.remove_prefix(2);
    std::uint32_t mode = 0;
    if (!ReadInteger(digits, mode, decimal ? 10 : 8) || mode > 07777)
      reader_.Problem(spot, fmt::format("\"{}\" is not a file's mode such as 0440", text));
    return mode;
  }

  void Add(const Spot& spot, Mount mount) {
    if (!mount.target.starts_with('/') || !IsLine(mount.target, 4096))
      return reader_.Problem(spot,
                             fmt::format("\"{}\" is not an absolute path in the container", mount.target));
    mount.target = JoinPath("", mount.target);
    if (mount.kind != MountKind::kHostPath && mount.propagation != Propagation::kPrivate) {
      reader_.Warn(spot, "its propagation has no effect: propagation applies only to absolute host paths");
      mount.propagation = Propagation::kPrivate;
    }
    if (!draft_.container && !FitsProcess(spot, mount)) return;
    const auto same = [&](const Mount& other) { return other.target == mount.target; };
    if (std::ranges::any_of(draft_.spec.mounts, same))
      return reader_.Problem(spot, fmt::format("{} is mounted twice", mount.target));
    for (const Mount& other : draft_.spec.mounts) {
      const std::string why = WhyNotBelow(other, mount.target) + WhyNotBelow(mount, other.target);
      if (!why.empty()) return reader_.Problem(spot, why);
    }
    draft_.spec.mounts.push_back(std::move(mount));
  }

  // A plain process has its box's own file system, and sees these in it.
  bool FitsProcess(const Spot& spot, const Mount& mount) const {
    if (mount.kind == MountKind::kHostPath && mount.source == mount.target) {
      reader_.Warn(spot, "has no effect: a plain process (no `image`) uses its box's file system directly");
    } else if (mount.kind == MountKind::kHostPath) {
      reader_.Problem(spot, fmt::format("a plain process (no `image`) uses its box's file system directly; "
                                        "remove this mount, and configure the program to use {}",
                                        mount.source));
    } else if (mount.kind == MountKind::kNetwork || mount.kind == MountKind::kMemory) {
      reader_.Problem(spot,
                      "is not supported for a plain process, which has no `image`: mount this file system on "
                      "the boxes yourself");
    } else if (mount.target == "/") {
      reader_.Problem(spot, "a mount at / would hide all files of the box");
    } else {
      return true;
    }
    return false;
  }

  // [SOURCE:]TARGET[:OPTIONS]
  void Short(const Spot& spot) {
    const auto text = reader_.NonEmpty(spot);
    if (!text) return;
    std::vector<std::string> parts;
    for (const std::string_view part : Split(*text, ':')) parts.emplace_back(part);
    if (parts[0].size() == 1 && parts.size() > 1 &&
        (parts[1].starts_with('\\') || parts[1].starts_with('/')) && parts.size() > 2 &&
        parts[2].starts_with('/'))
      return reader_.Problem(spot,
                             fmt::format("{}:{} is a path of Windows, and boxes run Linux; write a path "
                                         "of the boxes, or ./FOLDER for one beside this file",
                                         parts[0], parts[1]));
    if (parts.size() > 3 || std::ranges::any_of(parts, &std::string::empty))
      return reader_.Problem(spot, fmt::format("\"{}\" is not SOURCE:TARGET, or SOURCE:TARGET:ro", *text));
    Mount mount{.target = parts.size() == 1 ? parts[0] : parts[1]};
    if (parts.size() == 3) Options(spot, parts[2], mount);
    if (parts.size() == 1) return Anonymous(spot, std::move(mount));
    const std::string& source = parts[0];
    if (source.starts_with('/') || source.starts_with('.') || source.starts_with('~'))
      return Bind(spot, source, std::move(mount));
    Named(spot, source, std::move(mount));
  }

  // False when `word` names no propagation.
  static bool TakePropagation(std::string_view word, Mount& mount) {
    if (word == "shared" || word == "rshared") {
      mount.propagation = word == "shared" ? Propagation::kShared : Propagation::kRecursiveShared;
    } else if (word == "slave" || word == "rslave") {
      mount.propagation = word == "slave" ? Propagation::kSlave : Propagation::kRecursiveSlave;
    } else if (word != "private" && word != "rprivate") {
      return false;
    }
    return true;
  }

  void Options(const Spot& spot, std::string_view options, Mount& mount) {
    // How caches and labels are handled: nothing of that differs here.
    constexpr std::string_view kSilent[] = {"z",          "Z",     "cached", "delegated",
                                            "consistent", "rbind", "bind",   "U"};
    while (!options.empty()) {
      const std::string_view option = TakeUpTo(options, ',');
      if (option == "ro") {
        mount.read_only = true;
      } else if (option == "rw") {
        says_writable_ = true;
      } else if (option == "nocopy") {
        mount.no_copy = true;
      } else if (!TakePropagation(option, mount) && std::ranges::find(kSilent, option) == std::end(kSilent)) {
        reader_.Problem(spot, fmt::format("\"{}\" is not an option of a mount, such as ro", option));
      }
    }
  }

  void Long(const Spot& spot) {
    Mount mount;
    std::string type, source;
    std::optional<Spot> copies;
    const auto nothing = [](const Spot&) {};
    const auto text = [&](std::string& out) {
      return [this, &out](const Spot& at) { Set(reader_.NonEmpty(at), out); };
    };
    const auto propagation = [&](const Spot& at) {
      const auto word = reader_.NonEmpty(at);
      if (word && !TakePropagation(*word, mount))
        reader_.Warn(
            at, fmt::format("has no effect: \"{}\" is not a propagation such as rslave or rprivate", *word));
    };
    const Reader::Handler bind[] = {{"propagation", propagation},
                                    {"create_host_path", nothing},
                                    {"selinux", nothing},
                                    {"recursive", nothing}};
    const Reader::Handler volume[] = {
        {"nocopy", [&](const Spot& at) { mount.no_copy = reader_.Bool(at).value_or(false); }},
        {"subpath", [&](const Spot& at) { Subpath(at, mount); }},
        {"labels", nothing}};
    const Reader::Handler memory[] = {
        {"size", [&](const Spot& at) { Set(reader_.Bytes(at), mount.size_bytes); }},
        {"mode", [&](const Spot& at) {
           if (const auto mode = reader_.NonEmpty(at)) mount.mode = Mode(at, *mode);
         }}};
    const Reader::Handler handlers[] = {
        {"type", text(type)},
        {"source", text(source)},
        {"target", text(mount.target)},
        {"read_only",
         [&](const Spot& at) {
           mount.read_only = reader_.Bool(at).value_or(false);
           says_writable_ = !mount.read_only;
         }},
        {"consistency", nothing},
        {"bind", [&](const Spot& at) { reader_.Keys(at, bind); }},
        {"volume", [&](const Spot& at) { reader_.Keys(at, volume); }},
        {"tmpfs", [&](const Spot& at) { reader_.Keys(at, memory); }},
        {"x-stored", [&](const Spot& at) { ReadStoredMount(reader_, at, mount); }},
        {"x-copies", [&](const Spot& at) { copies = at; }},
    };
    reader_.Keys(spot, handlers);
    const bool lacks_target = mount.target.empty();
    const std::size_t folders = draft_.folders.size();
    AddLong(spot, type, source, std::move(mount));
    if (!copies) return;
    if (draft_.folders.size() > folders) {
      draft_.folders.back().copies = ReadCopies(reader_, *copies);
    } else if (lacks_target) {
      ReadCopies(reader_, *copies);  // The file is refused, and all its problems are listed at once.
    } else {
      reader_.Warn(*copies,
                   "has no effect here: a mount can have it only for a folder of the project, such as "
                   "./media. For a named volume, it belongs under volumes.NAME");
    }
  }

  void AddLong(const Spot& spot, const std::string& type, const std::string& source, Mount mount) {
    if (mount.target.empty()) return reader_.Problem(spot, "needs `target`, the path in the container");
    if (!FinishStoredMount(reader_, spot, type, mount)) return;
    if (type == "x-stored") {
      Add(spot, std::move(mount));
    } else if (type == "tmpfs") {
      mount.kind = MountKind::kMemory;
      Add(spot, std::move(mount));
    } else if (type == "bind") {
      if (source.empty()) return reader_.Problem(spot, "names no source");
      if (!mount.file.empty())
        reader_.Warn(spot,
                     "volume.subpath is only for type: volume; append the folder to the source instead");
      Bind(spot, source, std::move(mount));
    } else if (type != "volume") {
      reader_.Problem(spot, fmt::format("\"{}\" is not a type; use volume, bind or tmpfs", type));
    } else if (source.empty()) {
      Anonymous(spot, std::move(mount));
    } else {
      Named(spot, source, std::move(mount));
    }
  }

  // Kept, as `docker compose up` keeps it, so it has a name.
  void Anonymous(const Spot& spot, Mount mount) {
    mount.source = AnonymousVolume(draft_.project.stack, draft_.spec.name, JoinPath("", mount.target));
    const auto other = std::ranges::find(draft_.spec.mounts, mount.source, &Mount::source);
    if (other != draft_.spec.mounts.end() && other->target != JoinPath("", mount.target))
      return reader_.Problem(
          spot, fmt::format("{} and {} would share the volume {}; give one of them a named volume",
                            other->target, mount.target, mount.source));
    Add(spot, std::move(mount));
  }

  void Named(const Spot& spot, const std::string& name, Mount mount) {
    const auto found = draft_.project.volumes.find(name);
    if (found == draft_.project.volumes.end()) {
      return reader_.Problem(spot,
                             fmt::format("there is no volume {0}; declare it at the end of the file with "
                                         "`volumes: {{{0}: {{}}}}`, or write ./{0} for a folder",
                                         name));
    }
    const VolumeDeclaration& volume = found->second;
    if (volume.kind == MountKind::kHostPath) return BoundVolume(volume, std::move(mount));
    if (volume.kind == MountKind::kMemory) draft_.memory_volumes.push_back(name);
    mount.kind = volume.kind;
    mount.size_bytes = volume.size_bytes;
    if (volume.kind != MountKind::kMemory) mount.source = volume.source;
    if (volume.kind == MountKind::kNetwork) {
      mount.type = volume.type;
      mount.device = volume.device;
      mount.options = volume.options;
      if (!volume.login.empty()) {
        mount.secret = volume.source + ".login";
        draft_.secrets.push_back({mount.secret, "", volume.login, reader_.Place(volume.spot)});
      }
    }
    Add(spot, std::move(mount));
  }

  // The subpath becomes a part of the source, since boxes ignore Mount::file of a host path.
  void BoundVolume(const VolumeDeclaration& volume, Mount mount) {
    const bool has_no_effect = !draft_.container && JoinPath("", volume.source) == JoinPath("", mount.target);
    const std::string source = has_no_effect ? volume.source : ChildPath(volume.source, mount.file);
    mount.file.clear();
    Bind(volume.spot, source, std::move(mount));
  }

  void Bind(const Spot& spot, const std::string& source, Mount mount) {
    const std::string path = reader_.WithoutWorkingDirectory(*spot.node, reader_.PathAt(spot, source));
    if (!IsLine(path, 4096)) return reader_.Problem(spot, "is not a path");
    if (draft_.container && (IsDockerSocket(path) || IsDockerSocket(mount.target))) {
      draft_.socket = spot;
      return;
    }
    if (draft_.container && IsTimeZoneFile(path)) return TimeZone(spot, path, std::move(mount));
    if (path.starts_with('/')) {
      mount.kind = MountKind::kHostPath;
      mount.source = path;
      return Add(spot, std::move(mount));
    }
    const PathKind there = reader_.Look(path);
    const std::string_view extension = ExtensionOf(path);
    const bool file = there == PathKind::kFile || (there == PathKind::kMissing && !extension.empty() &&
                                                   extension == ExtensionOf(mount.target));
    const bool data = file && (says_writable_ || IsDataFile(path) || IsDataFile(mount.target));
    const std::size_t before = draft_.spec.mounts.size();
    Add(spot, std::move(mount));
    if (draft_.spec.mounts.size() > before) draft_.folders.push_back({before, path, spot, file, data});
  }

  // The box need not allow its paths for this. Without the file, the container keeps its image's time zone.
  void TimeZone(const Spot& spot, const std::string& path, Mount mount) {
    if (reader_.Look(path) != PathKind::kFile && !reader_.options().mounts_missing_zone) return;
    mount.kind = MountKind::kContent;
    mount.read_only = true;
    mount.file = BaseName(path);
    AddContent(spot, std::move(mount), {.path = path});
  }

  void Subpath(const Spot& spot, Mount& mount) {
    const std::string path = JoinPath("", reader_.NonEmpty(spot).value_or(""));
    if (path.starts_with('/') || path.starts_with("..") || !IsLine(path, 4096))
      return reader_.Problem(spot, "is not a folder in the volume");
    mount.file = path;
  }

  void AddContent(const Spot& spot, Mount mount, ContentSource content) {
    const std::size_t before = draft_.spec.mounts.size();
    Add(spot, std::move(mount));
    if (draft_.spec.mounts.size() == before) return;
    content.service = draft_.spec.name;
    content.mount = before;
    content.place = reader_.Place(spot);
    draft_.contents.push_back(std::move(content));
  }

  void OneFile(const Spot& spot, const std::string& source, Mount mount, bool secret) {
    const auto& all = secret ? draft_.project.secrets : draft_.project.configs;
    const auto found = all.find(source);
    if (found == all.end()) {
      return reader_.Problem(spot,
                             fmt::format("there is no {0} {1}; declare it at the end of the file under {0}s",
                                         secret ? "secret" : "config", source));
    }
    const FileDeclaration& file = found->second;
    if (!draft_.container && !secret && !mount.target.starts_with('/'))
      return reader_.Problem(
          spot, fmt::format("needs a target for a plain process: {{source: {0}, target: /etc/{0}}}", source));
    if (mount.target.empty()) mount.target = source;
    if (!mount.target.starts_with('/')) mount.target.insert(0, secret ? "/run/secrets/" : "/");
    mount.read_only = true;
    if (!file.external && !file.text && reader_.Look(file.path) == PathKind::kMissing)
      reader_.Missing(file.spot, file.path, "there is no such file");
    if (secret || file.external) {
      mount.kind = MountKind::kSecret;
      mount.source = file.name;
      if (!file.external)
        draft_.secrets.push_back({file.name, file.path, file.text, reader_.Place(file.spot)});
      return Add(spot, std::move(mount));
    }
    mount.kind = MountKind::kContent;
    mount.file = file.text ? std::string(BaseName(mount.target)) : std::string(BaseName(file.path));
    AddContent(spot, std::move(mount), {.path = file.path, .text = file.text});
  }

  Draft& draft_;
  Reader& reader_;
  bool says_writable_ = false;  // the entry that is being read has `rw`, or `read_only: false`
};

}  // namespace

KeyTable MountKeys(Draft& draft) {
  return {{"volumes", [&draft](const Spot& at) { MountReader(draft).Volumes(at); }},
          {"volumes_from", [&draft](const Spot& at) { MountReader(draft).From(at); }},
          {"tmpfs", [&draft](const Spot& at) { MountReader(draft).Tmpfs(at); }},
          {"configs", [&draft](const Spot& at) { MountReader(draft).Files(at, false); }},
          {"secrets", [&draft](const Spot& at) { MountReader(draft).Files(at, true); }}};
}

}  // namespace hs::compose
