// Mounts as compose keys. Their order is part of a version, so all stand in `volumes` unless the secrets are first or last.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "api/stacks/stack_file_parts.h"
#include "core/volumes/mount_changes.h"

namespace hs::stack_file {
namespace {

constexpr const char* kPropagationWords[] = {"", "slave", "shared", "rslave", "rshared"};

std::string ModeText(std::uint32_t mode) { return mode == 0 ? "" : fmt::format("0{:o}", mode); }

std::string SecretKeyOf(const std::string& name, Declared& declared) {
  return declared.secrets.KeyOf(name, json::object{{"external", true}});
}

std::string SourceOf(const Mount& mount, Declared& declared) {
  if (mount.kind == MountKind::kHostPath) return mount.source;
  if (mount.kind == MountKind::kVolume) return declared.volumes.KeyOf(mount.source);
  if (mount.kind != MountKind::kNetwork) return "";
  json::object options, keys;
  PutText(options, "type", mount.type);
  PutText(options, "device", mount.device);
  PutText(options, "o", mount.options);
  keys["driver_opts"] = std::move(options);
  return declared.volumes.KeyOf(mount.source, std::move(keys));
}

const char* TypeOf(MountKind kind) {
  switch (kind) {
    case MountKind::kVolume:
    case MountKind::kNetwork:
      return "volume";
    case MountKind::kHostPath:
      return "bind";
    case MountKind::kMemory:
      return "tmpfs";
    case MountKind::kContent:
    case MountKind::kSecret:
      break;
  }
  return "x-stored";
}

json::object StoredOf(const Mount& mount) {
  json::object stored;
  if (mount.content) stored["files"] = JsonText(mount.content.Hex());
  if (mount.kind == MountKind::kContent) PutText(stored, "file", mount.file);
  PutText(stored, "secret", mount.kind == MountKind::kSecret ? mount.source : mount.secret);
  PutText(stored, "owner", mount.owner);
  PutText(stored, "variable", mount.variable);
  if (mount.kind != MountKind::kMemory) PutText(stored, "mode", ModeText(mount.mode));
  Put(stored, "from_image", IsImageScratch(mount));
  return stored;
}

json::value VolumeEntry(const Mount& mount, Declared& declared) {
  const std::string source = SourceOf(mount, declared);
  const std::string propagation = kPropagationWords[static_cast<std::size_t>(mount.propagation)];
  json::object stored = StoredOf(mount);
  if (!source.empty() && stored.empty() && mount.file.empty() && !(source + mount.target).contains(':')) {
    std::vector<std::string> options{mount.read_only ? "ro" : "", mount.no_copy ? "nocopy" : "", propagation};
    std::erase(options, "");
    return JsonText(
        fmt::format("{}:{}{}{}", source, mount.target, options.empty() ? "" : ":", fmt::join(options, ",")));
  }
  json::object out, bind, volume, memory;
  out["type"] = TypeOf(mount.kind);
  PutText(out, "source", source);
  PutText(out, "target", mount.target);
  Put(out, "read_only", mount.read_only);
  PutText(bind, "propagation", propagation);
  Put(volume, "nocopy", mount.no_copy);
  if (mount.kind != MountKind::kContent) PutText(volume, "subpath", mount.file);
  Put(memory, "size", Bytes(mount.size_bytes));
  if (mount.kind == MountKind::kMemory) PutText(memory, "mode", ModeText(mount.mode));
  Put(out, "bind", std::move(bind));
  Put(out, "volume", std::move(volume));
  Put(out, "tmpfs", std::move(memory));
  Put(out, "x-stored", std::move(stored));
  return out;
}

json::value SecretEntry(const Mount& mount, Declared& declared) {
  const std::string key = SecretKeyOf(mount.source, declared);
  json::object out;
  PutText(out, "source", key);
  if (mount.target != "/run/secrets/" + key) PutText(out, "target", mount.target);
  if (const std::size_t colon = mount.owner.find(':'); colon != std::string::npos) {
    PutText(out, "uid", mount.owner.substr(0, colon));
    PutText(out, "gid", mount.owner.substr(colon + 1));
  }
  PutText(out, "mode", ModeText(mount.mode));
  PutText(out, "x-variable", mount.variable);
  return out.size() == 1 ? json::value(JsonText(key)) : json::value(std::move(out));
}

void WriteCopies(const BackupPlan& plan, Declared& declared) {
  json::object out;
  PutSpan(out, "every", plan.every);
  Put(out, "keep", plan.keep);
  json::object periods;
  Put(periods, "hourly", plan.periods.hourly);
  Put(periods, "daily", plan.periods.daily);
  Put(periods, "weekly", plan.periods.weekly);
  Put(periods, "monthly", plan.periods.monthly);
  Put(periods, "yearly", plan.periods.yearly);
  if (!periods.empty()) out["keep"] = std::move(periods);
  Put(out, "to", plan.boxes);
  PutText(out, "to", plan.outside);
  if (!plan.keys.empty()) PutText(out, "keys", SecretKeyOf(plan.keys, declared));
  PutSpan(out, "return_after", plan.after);
  PutSpan(out, "test", plan.test_every);
  if (plan.test_never) out["test"] = "never";
  PutText(out, "dump", plan.dump);
  if (plan.keeps_running) out["stop"] = false;
  if (plan.dump.empty()) {
    Put(out, "by", JsonTexts(plan.by));
    Put(out, "back", JsonTexts(plan.back));
  }
  const std::string key = declared.volumes.KeyOf(plan.volume);
  declared.volumes.all()[key].as_object()["x-copies"] = std::move(out);
}

}  // namespace

void WriteMounts(const ServiceSpec& spec, Declared& declared, json::object& out) {
  const auto is_secret = [](const Mount& mount) { return mount.kind == MountKind::kSecret; };
  const bool last =
      std::ranges::is_partitioned(spec.mounts, [&](const Mount& mount) { return !is_secret(mount); });
  const bool first = !last && std::ranges::is_partitioned(spec.mounts, is_secret);
  json::array volumes, secrets;
  for (const Mount& mount : spec.mounts) {
    if (is_secret(mount) && (first || last)) {
      secrets.push_back(SecretEntry(mount, declared));
    } else {
      volumes.push_back(VolumeEntry(mount, declared));
    }
  }
  if (first) Put(out, "secrets", secrets);
  Put(out, "volumes", std::move(volumes));
  if (!first) Put(out, "secrets", secrets);
  for (const BackupPlan& plan : spec.copies) WriteCopies(plan, declared);
}

}  // namespace hs::stack_file
