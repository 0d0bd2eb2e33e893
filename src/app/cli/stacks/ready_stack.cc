#include "app/cli/stacks/ready_stack.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <set>

#include "api/stacks/pulled_images.h"
#include "api/stacks/stack_json.h"
#include "app/cli/scratch_dir.h"
#include "app/cli/stacks/deploy_bundles.h"
#include "app/cli/stacks/deploy_images.h"
#include "app/cli/stacks/deploy_some.h"
#include "app/cli/stacks/origin_query.h"
#include "app/cli/stacks/stack_verbs.h"
#include "app/cli/words.h"
#include "base/encoding.h"
#include "core/model/format.h"
#include "core/model/route_rules.h"
#include "runtime/certificates/lego.h"
#include "runtime/crypto/self_signed_secrets.h"
#include "runtime/crypto/site_certificate.h"
#include "runtime/os/clock.h"
#include "runtime/os/files.h"
#include "wire/compose/compose.h"

namespace hs {
namespace {

ComposeProject ReadProject(const ComposeSources& sources, const std::vector<std::string>& services) {
  auto project = ReadComposeProject(sources);
  if (!project && !services.empty())
    throw CliError(fmt::format(
        "{} is not a file, so it is treated as a service name, but the compose file cannot be loaded: {}",
        services.front(), project.error().message));
  if (!project) throw CliError(project.error().message);
  if (!project->file.missing.empty())
    throw CliError(fmt::format("{}", fmt::join(project->file.missing, "\n")));
  return *std::move(project);
}

std::string TextOfSecret(const std::filesystem::path& directory, const SecretSource& secret) {
  const auto read = [&](const std::string& name) -> std::string {
    const std::filesystem::path path = directory / name;
    if (auto text = ReadFile(path)) return *std::move(text);
    throw CliError(fmt::format("{}: {} cannot be read", secret.place, path.string()));
  };
  std::string text = read(secret.path);
  if (secret.host.empty()) return text;
  if (!secret.key_path.empty()) text += "\n" + read(secret.key_path);
  const WallMs now = WallNow();
  if (const auto good = CheckSiteCertificate(text, secret.host, now); !good)
    throw CliError(fmt::format("{}: {} {}", secret.place, secret.path, good.error().message));
  return text;
}

// In one piece: a stack that is refused changes no secret of others.
std::string StackWithSecrets(const ComposeProject& project) {
  std::vector<std::pair<std::string, std::string>> secrets;
  for (const SecretSource& secret : project.file.secrets)
    secrets.emplace_back(secret.name, secret.text ? *secret.text : TextOfSecret(project.directory, secret));
  return WithPulledImages(StackToJson(project.file.stack, secrets), project.file.pulled_images);
}

void AddSelfSignedSecrets(CliContext& context, ComposeFile& compose) {
  const auto exists = [&](const std::string& name) {
    const auto listed = ParseBody(context.Get("/v1/secrets"));
    return std::ranges::any_of(listed.as_array(),
                               [&](const auto& row) { return Word(row, "secret") == name; });
  };
  for (auto& [name, pem] : MissingSelfSignedSecrets(compose.stack, exists))
    compose.secrets.push_back({.name = name, .path = {}, .text = std::move(pem), .place = {}});
}

// Versions before 0.4 deployed such a file, and ignored the key.
void DropAddressesForOlderNode(const std::string& version, StackSpec& stack) {
  for (ServiceSpec& spec : stack.services) {
    if (spec.ipv4_address.empty()) continue;
    StackSpec probe;
    probe.services.emplace_back().ipv4_address = spec.ipv4_address;
    if (FormatOfVersion(version) >= FormatOf(DocumentBody(probe))) return;
    PrintError(fmt::format(
        "homeostat: the ipv4_address of {} has no effect: it needs homeostat 0.4.0 on every box\n",
        spec.name));
    spec.ipv4_address.clear();
  }
}

// Versions before 0.6 deployed files with these labels, and did not read them.
void DropLabelsForOlderBoxes(CliContext& context, const std::string& version, ComposeFile& compose) {
  const auto is_old = [](const Member& box) {
    return box.state != MemberState::kLeft && FormatOfVersion(box.meta->version) <= kFormatFifth;
  };
  for (ServiceSpec& spec : compose.stack.services) {
    if (std::ranges::count(compose.routed_by_labels, spec.name) == 0) continue;
    ServiceSpec older = spec;
    older.compress = false;
    for (RouteRule& rule : older.route_rules) {
      if (!rule.deny.empty()) rule = ClosedRoute(rule.route);
      rule.port = 0;
      rule.access_log = false;
    }
    std::erase_if(older.route_rules,
                  [](const RouteRule& rule) { return rule == RouteRule{.route = rule.route}; });
    if (older == spec) continue;
    if (FormatOfVersion(version) > kFormatFifth && std::ranges::none_of(FetchBoxes(context), is_old)) return;
    PrintError(
        fmt::format("homeostat: the Traefik labels of {} for compression, access logs and further ports have "
                    "no effect, and "
                    "a route with !ClientIP is closed: they need homeostat 0.6.0 on every box\n",
                    spec.name));
    spec = std::move(older);
  }
}

// With a leading `&`. The services beyond the limit are left out, since a request's header is limited.
std::string EntrypointsQuery(const ComposeFile& compose) {
  constexpr std::size_t kListBytesMax = 6000;
  std::string list;
  for (const auto& [service, image] : compose.images) {
    if (image.entrypoint_words && list.size() < kListBytesMax)
      list +=
          fmt::format("{}{}:{}", list.empty() ? "" : ",", PercentEncoded(service), *image.entrypoint_words);
  }
  return list.empty() ? "" : "&entrypoints=" + list;
}

// A node of an earlier version would say no more than that it does not know some key.
void CheckVersion(const std::string& version, const StackSpec& stack) {
  const Format needed = FormatOf(DocumentBody(stack));
  if (FormatOfVersion(version) >= needed) return;
  throw CliError(fmt::format("{}, which needs homeostat {} on every box; the node that was asked runs {}",
                             WhatNeeds(stack, needed), VersionOf(needed), version));
}

// Only the lego of a box counts. For a command from another machine, `status` tells the same after the deploy.
void CheckDnsProviders(CliContext& context, const StackSpec& stack) {
  std::set<std::string> checked;
  for (const ServiceSpec& service : stack.services) {
    if (service.tls.dns.empty() || !checked.insert(service.tls.dns).second) continue;
    if (!std::holds_alternative<UnixTarget>(context.Target())) return;
    if (const std::string wrong = CheckProviderName(service.tls.dns); !wrong.empty())
      throw CliError(fmt::format("{}: x-http.tls.dns: {}", service.name, wrong));
  }
}

}  // namespace

ReadyStack MakeReady(CliContext& context, const ComposeSources& sources, bool uploads) {
  DeployVolumes volumes(context);
  ComposeSources informed = volumes.Informed(sources);
  const std::vector<std::string> only = TakeServiceWords(context, informed);
  ComposeProject project = ReadProject(informed, only);
  ComposeFile& compose = project.file;
  for (const auto& warning : compose.warnings) PrintError(fmt::format("homeostat: {}\n", warning));
  const std::string version = Word(ParseBody(context.Get("/v1/version")), "version");
  if (!only.empty() && !KnowsStackQueries(version))
    throw CliError("deploying only selected services needs homeostat 0.3.0; the node that was asked runs " +
                   version);
  if (!only.empty()) KeepOnly(only, volumes.Present(compose.stack.name), compose);
  DropAddressesForOlderNode(version, compose.stack);
  DropLabelsForOlderBoxes(context, version, compose);
  // Read before the build, during which the person may commit or edit.
  const std::string commit = uploads ? CommitQuery(project.directory) : "";
  CheckVersion(version, compose.stack);
  AddSelfSignedSecrets(context, compose);
  CheckDnsProviders(context, compose.stack);
  volumes.Check(compose);
  // Everything is packed before anything is sent, so that what is missing changes nothing.
  const ScratchDir scratch;
  BundlePacker packer(project.directory, scratch.path(),
                      DeployedFilesOf(context, volumes.Present(compose.stack.name)),
                      DefaultsOfCheckout(project.directory, project.files.front()));
  packer.PackAll(compose);
  for (const std::string& warning : packer.warnings()) PrintError(fmt::format("homeostat: {}\n", warning));
  PutParentsFirst(compose.stack);
  for (const auto& [digest, file] : packer.packed()) {
    if (uploads && !IsHeld(context, digest)) UploadBundle(context, digest, file);
  }
  const StackSpec deployed = compose.images.empty() ? StackSpec{} : volumes.Present(compose.stack.name);
  const auto image_changes = BringImages(context, project, sources.images, deployed, uploads);
  volumes.AddThoseOfImages(compose, StackWithSecrets(project));
  std::string query;
  if (KnowsStackQueries(version))
    query = OriginQuery(project.directory, compose.named_by_folder) + "&" + ByQuery() +
            RemovalsCheckedQuery(version);
  if (IsAtLeastVersion05(version)) query += commit + EntrypointsQuery(compose);
  if (!only.empty()) query += "&only=" + PercentEncoded(fmt::format("{}", fmt::join(only, ",")));
  const std::vector<SentFolder> folders = volumes.Folders(compose);
  std::vector<NextPreload> preloads;
  for (const SentFolder& folder : folders) {
    const auto bundle = packer.packed().find(folder.preload);
    if (bundle != packer.packed().end())
      preloads.push_back(
          {folder.volume, folder.preload, folder.present, bundle->second, project.directory / folder.path});
  }
  std::vector<Digest> bundles;
  for (const ServiceSpec& spec : compose.stack.services)
    std::ranges::copy(CodeOf(spec), std::back_inserter(bundles));
  return {compose.stack.name,
          StackWithSecrets(project),
          query,
          volumes.Changes(compose.stack),
          folders,
          only,
          FolderRemovals(context, preloads),
          std::move(bundles),
          project,
          volumes.Present(compose.stack.name),
          image_changes};
}

}  // namespace hs
