#include "app/cli/stacks/deploy_images.h"

#include <fmt/format.h>

#include <map>

#include "app/cli/scratch_dir.h"
#include "app/cli/words.h"
#include "base/encoding.h"
#include "core/model/architecture.h"
#include "runtime/bundle/bundle.h"
#include "runtime/bundle/helper.h"
#include "runtime/image/bring.h"
#include "runtime/os/fd.h"
#include "runtime/os/files.h"
#include "runtime/os/run.h"

namespace hs {
namespace {

// A missing or damaged layer gives zero, since it must not prevent the deploy that replaces it.
Digest ContentOfStoredLayer(CliContext& context, const Digest& layer) {
  const auto unknown = [&](const std::string& cause) {
    PrintError(
        fmt::format("homeostat: cannot compare the deployed layer {} with the new image, so the image is "
                    "treated as changed: {}\n",
                    layer.Short(), cause));
    return Digest{};
  };
  if (!IsHeld(context, layer)) return unknown("this node does not have it");
  const ScratchDir scratch("/var/tmp");
  const auto create = [&](const char* name) {
    Fd file(open((scratch.path() / name).c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    if (!file) throw CliError(SystemError(scratch.path()).error().message);
    return file;
  };
  const Fd packed = create("packed"), plain = create("plain");
  int failure = 0;
  context.Stream("/v1/bundles/" + layer.Hex(), [&](std::string_view bytes) {
    if (!WriteAll(packed.get(), bytes)) failure = errno;
    return failure == 0;
  });
  if (failure != 0) throw CliError(SystemError(scratch.path(), failure).error().message);
  lseek(packed.get(), 0, SEEK_SET);
  const auto done = RunChecked({DefaultBundleHelper().string(), "decompress"},
                               {.input_fd = packed.get(), .out_fd = plain.get()});
  if (!done && done.error().reaction == Reaction::kFixInput) return unknown(done.error().message);
  const auto content = done ? DigestOfFile(scratch.path() / "plain") : std::unexpected(done.error());
  if (!content)
    throw CliError(fmt::format("reading the deployed layer {}: {}", layer.Short(), content.error().message));
  return *content;
}

}  // namespace

std::optional<FetchedImage> FetchPushed(CliContext& context, const ImageName& name) {
  HttpCall call;
  call.target = "/v1/images/" + PercentEncoded(name.Full());
  const HttpReply reply = context.Raw(call);
  if (reply.status == 404) return std::nullopt;
  if (reply.status != 200)
    throw CliError(fmt::format("cannot tell whether image {} was pushed: {}", name.Full(), ErrorText(reply)));
  const json::value pushed = ParseBody(reply.body);
  const auto digest = Digest::FromHex(Word(pushed, "digest"));
  auto config = ParseImageConfig(Word(pushed, "config"));
  const auto damaged = [&] {
    return CliError(fmt::format("the pushed image {} cannot be read: push it again", name.Full()));
  };
  if (!digest || !config) throw damaged();
  FetchedImage image;
  image.digest = *digest;
  image.config = *std::move(config);
  image.config_text = Word(pushed, "config");
  image.layers.architecture = Word(pushed, "architecture");
  for (const auto& layer : pushed.at("layers").as_array()) {
    const auto layer_digest = Digest::FromHex(TextOf(layer));
    if (!layer_digest) throw damaged();
    image.layers.layers.push_back(*layer_digest);
  }
  return image;
}

std::vector<Member> FetchBoxes(CliContext& context) {
  std::vector<Member> boxes;
  const json::value nodes = ParseBody(context.Get("/v1/nodes"));
  for (const json::value& node : nodes.as_array()) {
    Member& box = boxes.emplace_back();
    box.id = NodeId::FromHex(Word(node, "id")).value_or(NodeId{});
    if (Word(node, "state") == ToString(MemberState::kLeft)) box.state = MemberState::kLeft;
    MemberMeta& meta = box.meta.Edit();
    meta.name = Word(node, "name");
    meta.version = Word(node, "version");
    // A node of version 0.2 shows the architectures of others among their labels.
    for (const auto& [key, value] : node.at("labels").as_object())
      meta.labels[std::string(key.data(), key.size())] = TextOf(value);
    if (node.as_object().contains("architecture"))
      meta.labels[kArchitectureLabel] = Word(node, "architecture");
  }
  return boxes;
}

bool IsHeld(CliContext& context, const Digest& digest) {
  HttpCall call;
  call.target = "/v1/bundles/" + digest.Hex();
  call.method = "HEAD";
  const HttpReply reply = context.Raw(call);
  if (reply.status != 200 && reply.status != 404)
    throw CliError(fmt::format(
        "cannot tell whether the cluster already has the image layer or packed folder {}: HTTP status {}",
        digest.Short(), reply.status));
  return reply.status == 200;
}

void UploadBundle(CliContext& context, const Digest& digest, const std::filesystem::path& file) {
  HttpCall call;
  call.target = "/v1/bundles/" + digest.Hex();
  call.method = "PUT";
  call.body_file = file;
  call.silence_max = std::chrono::minutes(10);
  const auto reply = context.Raw(call);
  if (reply.status != 200)
    throw CliError(fmt::format("uploading bundle {}: {}", digest.Short(), ErrorText(reply)));
}

std::vector<std::pair<std::string, std::string>> BringImages(CliContext& context, ComposeProject& project,
                                                             const ImageFlags& flags,
                                                             const StackSpec& deployed, bool uploads) {
  ComposeFile& compose = project.file;
  if (compose.images.empty()) return {};
  for (auto& [service, image] : compose.images) {
    if (flags.pull && !image.pull_never) image.pull_always = true;
    if (flags.pull && image.build) image.build->pull = true;
    if (flags.no_cache && image.build) image.build->no_cache = true;
  }
  const ScratchDir scratch("/var/tmp");  // images are large, and /tmp is memory on many boxes
  LocalImages local_images;
  local_images.boxes = FetchBoxes(context);
  local_images.deployed = deployed;
  HttpCall call;
  call.target = "/v1/stacks/" + PercentEncoded(compose.stack.name) + "/images";
  const HttpReply records = context.Raw(call);
  if (records.status >= 500) throw CliError("cannot tell which images the stack has: " + ErrorText(records));
  if (records.status == 200) local_images.pulled = records.body;
  local_images.takes_builds = flags.build || flags.no_cache || flags.pull;
  std::vector<std::pair<std::string, std::string>> changes;
  local_images.changed = [&](const std::string& service, const std::string& words) {
    changes.emplace_back(service, words);
  };
  local_images.holds = [&](const Digest& digest) { return !uploads || IsHeld(context, digest); };
  std::map<Digest, Digest> contents;
  local_images.content_of = [&](const Digest& layer) {
    if (!contents.contains(layer)) contents.emplace(layer, ContentOfStoredLayer(context, layer));
    return contents.at(layer);
  };
  local_images.pushed = [&](const ImageName& name) { return FetchPushed(context, name); };
  local_images.take = [&](const Digest& digest, const std::filesystem::path& file) -> Result<void> {
    UploadBundle(context, digest, file);
    return {};
  };
  const auto told = BringImages(compose, project.directory, scratch.path(), local_images);
  if (!told) throw CliError(told.error().message);
  for (const std::string& warning : *told) PrintError(fmt::format("homeostat: {}\n", warning));
  return changes;
}

}  // namespace hs
