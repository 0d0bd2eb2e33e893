#include "app/cli/jobs/job_files.h"

#include <fstream>
#include <vector>

#include "app/cli/scratch_dir.h"
#include "app/cli/stacks/deploy_images.h"
#include "app/cli/words.h"
#include "runtime/bundle/bundle.h"
#include "runtime/image/bring.h"

namespace hs {
namespace {

constexpr std::size_t kPiece = 256u << 10;

std::string PageOf(const Digest& digest) { return "/v1/data/files/" + digest.Hex(); }

bool IsThere(DataClient& client, const Digest& digest) {
  client.Begin("HEAD", PageOf(digest), 0);
  const auto head = client.http().ReadResponse(true);
  if (!head) throw CliError("homeostat-data: " + head.error().message);
  return head->status == 200;
}

// Somebody pushed the image: the cluster has its layers, though not as files for jobs.
void CarryLayer(CliContext& context, DataClient& client, const Digest& digest,
                const std::filesystem::path& scratch) {
  if (IsThere(client, digest)) return;
  const std::filesystem::path path = scratch / digest.Hex();
  std::ofstream file(path, std::ios::binary);
  context.Stream("/v1/bundles/" + digest.Hex(), [&](std::string_view bytes) {
    file.write(bytes.data(), static_cast<std::streamsize>(bytes.size()));
    return true;
  });
  file.close();
  SendJobFile(client, digest, path);
  std::error_code ignored;
  std::filesystem::remove(path, ignored);
}

}  // namespace

void SendJobFile(DataClient& client, const Digest& digest, const std::filesystem::path& file) {
  if (IsThere(client, digest)) return;
  std::ifstream in(file, std::ios::binary);
  std::error_code failure;
  const std::uint64_t size = std::filesystem::file_size(file, failure);
  if (!in || failure) throw CliError(file.string() + ": cannot be read");
  client.Begin("PUT", PageOf(digest), size);
  std::string piece(kPiece, '\0');
  while (in.read(piece.data(), static_cast<std::streamsize>(piece.size())) || in.gcount() > 0) {
    // A refusal comes before all is sent; the answer says why.
    if (!client.http().Write(std::string_view(piece).substr(0, static_cast<std::size_t>(in.gcount())))) break;
  }
  (void)client.End();
}

Digest SendJobFolder(DataClient& client, const std::string& folder) {
  const ScratchDir scratch;
  const auto packed = PackBundle(folder, scratch.path() / "bundle");
  if (!packed) throw CliError("--bundle " + folder + ": " + packed.error().message);
  SendJobFile(client, packed->digest, packed->path);
  return packed->digest;
}

void SendJobImage(CliContext& context, DataClient& client, const std::string& reference, JobSpec& spec) {
  const ScratchDir scratch("/var/tmp");  // images are large, and /tmp is memory on many boxes
  ComposeFile file;
  file.stack.name = "run";
  file.stack.services.push_back({.name = "task"});
  file.images.emplace(
      "task", ImageSource{.reference = reference, .command = spec.command, .platform = {}, .place = {}});
  LocalImages local_images;
  local_images.boxes = FetchBoxes(context);
  local_images.for_job = true;
  local_images.holds = [&](const Digest& digest) { return IsThere(client, digest); };
  local_images.pushed = [&](const ImageName& name) {
    auto image = FetchPushed(context, name);
    for (std::size_t i = 0; image && i < image->layers.layers.size(); ++i)
      CarryLayer(context, client, image->layers.layers[i], scratch.path());
    return image;
  };
  local_images.take = [&](const Digest& digest, const std::filesystem::path& path) -> Result<void> {
    SendJobFile(client, digest, path);
    return {};
  };
  const std::filesystem::path fetched = scratch.path() / "fetched";
  std::filesystem::create_directory(fetched);
  const auto told = BringImages(file, ".", fetched, local_images);
  if (!told) throw CliError(told.error().message);
  for (const std::string& warning : *told) PrintError("homeostat: " + warning + "\n");
  const ServiceSpec& service = file.stack.services.front();
  spec.command = service.command;
  spec.image = {reference, service.container->layers, service.working_dir};
  // The first of two with the same name counts.
  for (const auto& [name, value] : service.environment) spec.environment.push_back(name + "=" + value);
}

}  // namespace hs
