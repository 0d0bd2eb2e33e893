#include "api/recovery/saved_json.h"

#include <fmt/format.h>

#include <algorithm>
#include <stdexcept>

#include "api/json.h"
#include "api/stacks/stack_json.h"
#include "base/encoding.h"
#include "core/backup/restic_place.h"
#include "core/intent/keys.h"

namespace hs {
namespace {

constexpr std::int64_t kSavedFormat = 1;
constexpr std::string_view kVolumeSources[] = {"none", "backup", "deployed-files"};

// The readers below throw, as Boost.JSON does for a wrong type. SavedClusterFromJson catches that.
void NeedInSaved(bool condition, const std::string& otherwise) {
  if (!condition) throw std::runtime_error(otherwise);
}

std::string SavedWord(const json::value& row, const char* key) {
  std::string word = Text(row.at(key).as_string());
  NeedInSaved(!word.empty() && !word.contains(' ') && !word.contains('\n'),
              fmt::format("'{}' is not valid", key));
  return word;
}

SecretDoc ReadSavedSecret(const json::value& row) {
  SecretDoc secret{SavedWord(row, "name"), {}, {}};
  NeedInSaved(RecoveryOfSecret(secret.name) != Recovered::kNever,
              secret.name + " does not belong into a backup");
  const auto value = ParseBase64(row.at("base64").as_string());
  NeedInSaved(value.has_value(), "the value of " + secret.name + " is not base64");
  secret.sealed = *value;
  if (IsSealedName(secret.name)) return secret;
  secret.mark = Digest::FromHex(SavedWord(row, "mark")).value_or(Digest{});
  NeedInSaved(secret.mark != Digest{}, "the mark of " + secret.name + " is not valid");
  return secret;
}

FormerVolume ReadSavedVolume(const json::value& row) {
  const auto* source = std::ranges::find(kVolumeSources, SavedWord(row, "source"));
  NeedInSaved(source != std::end(kVolumeSources), "the source of a volume is unknown");
  return {SavedWord(row, "name"), SavedWord(row, "cluster"),
          static_cast<FormerVolume::Source>(source - std::begin(kVolumeSources)),
          row.at("life_since_ms").to_number<WallMs>(), row.at("life_source_ms").to_number<WallMs>()};
}

SavedCluster ReadSavedCluster(const json::value& file) {
  SavedCluster saved{.cluster = SavedWord(file, "cluster"),
                     .order = {SavedWord(file, "repository"), SavedWord(file, "keys"), {}}};
  NeedInSaved(CheckResticPlace(saved.order.repository).has_value(), "'repository' is not valid");
  for (const json::value& row : file.at("stacks").as_array()) {
    Result<StackSpec> spec = StackFromJson(json::serialize(row.at("stack")));
    if (!spec) throw std::runtime_error(spec.error().message);
    saved.stacks.push_back({*std::move(spec), row.at("revision").to_number<std::uint64_t>()});
  }
  for (const json::value& row : file.at("secrets").as_array()) saved.secrets.push_back(ReadSavedSecret(row));
  for (const json::value& row : file.at("scales").as_array())
    saved.scales.push_back({SavedWord(row, "service"), row.at("replicas").to_number<std::uint32_t>()});
  for (const json::value& row : file.at("quotas").as_array()) {
    saved.quotas.push_back({SavedWord(row, "subject"), row.at("replicas").to_number<std::uint32_t>(),
                            row.at("cpu_millicores").to_number<std::uint64_t>(),
                            row.at("memory_bytes").to_number<std::uint64_t>()});
  }
  for (const json::value& row : file.at("volumes").as_array()) saved.volumes.push_back(ReadSavedVolume(row));
  for (const json::value& row : file.at("left_out").as_array()) {
    saved.left_out.push_back(Text(row.as_string()));
    std::ranges::replace(saved.left_out.back(), '\n', ' ');
  }
  for (const json::value& row : file.at("door_ports").as_array())
    saved.door_ports.push_back(row.to_number<std::uint16_t>());
  return saved;
}

}  // namespace

std::string SavedClusterToJson(const SavedCluster& saved) {
  json::array stacks, secrets, scales, quotas, volumes;
  for (const SavedStack& stack : saved.stacks)
    stacks.push_back(
        json::object{{"revision", stack.revision}, {"stack", json::parse(StackToJson(stack.spec))}});
  for (const SecretDoc& secret : saved.secrets) {
    json::object row{{"name", JsonText(secret.name)}, {"base64", JsonText(Base64Of(secret.sealed))}};
    if (secret.mark) row["mark"] = JsonText(secret.mark.Hex());
    secrets.push_back(std::move(row));
  }
  for (const ScaleOverride& scale : saved.scales)
    scales.push_back(json::object{{"service", JsonText(scale.service)}, {"replicas", scale.replicas}});
  for (const QuotaDoc& quota : saved.quotas) {
    quotas.push_back(json::object{{"subject", JsonText(quota.subject)},
                                  {"replicas", quota.replicas_max},
                                  {"cpu_millicores", quota.cpu_millicores_max},
                                  {"memory_bytes", quota.memory_bytes_max}});
  }
  for (const FormerVolume& volume : saved.volumes) {
    volumes.push_back(json::object{{"name", JsonText(volume.name)},
                                   {"cluster", JsonText(volume.cluster)},
                                   {"source", JsonText(kVolumeSources[std::to_underlying(volume.source)])},
                                   {"life_since_ms", volume.life_since_ms},
                                   {"life_source_ms", volume.life_source_ms}});
  }
  return json::serialize(
      json::object{{"format", kSavedFormat},
                   {"cluster", JsonText(saved.cluster)},
                   {"repository", JsonText(saved.order.repository)},
                   {"keys", JsonText(saved.order.keys)},
                   {"stacks", std::move(stacks)},
                   {"secrets", std::move(secrets)},
                   {"scales", std::move(scales)},
                   {"quotas", std::move(quotas)},
                   {"volumes", std::move(volumes)},
                   {"left_out", SafeTexts(saved.left_out)},
                   {"door_ports", json::array(saved.door_ports.begin(), saved.door_ports.end())}});
}

Result<SavedCluster> SavedClusterFromJson(std::string_view text) {
  try {
    const json::value file = json::parse(text);
    if (file.at("format") != kSavedFormat)
      return BadInput("the backup of the cluster was made by a later version of Homeostat: upgrade this box");
    return ReadSavedCluster(file);
  } catch (const std::exception& error) {
    return BadInput(fmt::format("the backup of the cluster cannot be read: {}", error.what()));
  }
}

}  // namespace hs
