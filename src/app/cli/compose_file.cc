#include "app/cli/compose_file.h"

#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <fstream>
#include <iostream>
#include <optional>

#include "app/cli/context.h"
#include "wire/compose/dotenv.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

constexpr const char* kNames[] = {"compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml"};
constexpr const char* kOverrides[] = {"compose.override.yaml", "compose.override.yml",
                                      "docker-compose.override.yaml", "docker-compose.override.yml"};

// One byte more than a compose file may have at most, so that the reader sees that there is too much.
std::string ReadSome(std::istream& in) {
  std::string text(kComposeBytesMax + 1, '\0');
  in.read(text.data(), static_cast<std::streamsize>(text.size()));
  text.resize(static_cast<std::size_t>(in.gcount()));
  return text;
}

Result<std::string> ReadText(const fs::path& path) {
  std::error_code unknown;
  if (fs::is_directory(path, unknown)) {
    return BadInput(fmt::format("{} is a directory; name the file in it: {}", path.string(),
                                (path / kNames[0]).string()));
  }
  std::ifstream in(path, std::ios::binary);
  if (!in) return BadInput(fmt::format("cannot read {}: {}", path.string(), std::strerror(errno)));
  return ReadSome(in);
}

// What a compose file names. It may name anything, so a pipe or a device is not opened.
Result<std::string> ReadBeside(const fs::path& path) {
  std::error_code unknown;
  const fs::file_status status = fs::status(path, unknown);
  if (status.type() == fs::file_type::not_found) return BadInput("there is no such file");
  if (status.type() != fs::file_type::regular) return BadInput("is not a file");
  std::ifstream in(path, std::ios::binary);
  if (!in) return BadInput(fmt::format("cannot be read: {}", std::strerror(errno)));
  std::string text = ReadSome(in);
  if (text.size() > kComposeBytesMax) return BadInput("is larger than 1 MiB");
  return text;
}

PathKind Look(const fs::path& path) {
  std::error_code unknown;
  const fs::file_status status = fs::status(path, unknown);
  if (status.type() == fs::file_type::directory) return PathKind::kDirectory;
  return fs::exists(status) ? PathKind::kFile : PathKind::kMissing;
}

class ProjectFiles {
 public:
  explicit ProjectFiles(const ComposeSources& sources) : sources_(sources), files_(sources.files) {
    options_.variables = ProcessEnvironment();
    options_.profiles = sources.profiles;
    options_.volumes = sources.volumes;
  }

  Result<ComposeProject> Read() {
    if (!files_.empty()) SetDirectory();
    if (files_.empty()) directory_ = fs::current_path();
    if (auto read = ReadVariables(); !read) return std::unexpected(read.error());
    if (files_.empty()) FindFiles();
    if (files_.empty()) return BadInput("no compose.yaml here; name one with -f FILE");
    SetDirectory();
    std::vector<ComposeText> texts;
    for (const std::string& file : files_) {
      auto text = file == "-" ? Result<std::string>(ReadSome(std::cin)) : ReadText(file);
      if (!text) return std::unexpected(text.error());
      texts.push_back({std::move(*text), file == "-" ? "stdin" : file});
    }
    options_.directory_name = directory_.filename().string();
    options_.directory = directory_.string();
    options_.disk.read = [this](const std::string& path) { return ReadBeside(directory_ / path); };
    options_.disk.look = [this](const std::string& path) { return Look(directory_ / path); };
    auto file = ParseCompose(texts, options_);
    if (!file) return std::unexpected(file.error());
    return ComposeProject{std::move(*file), directory_};
  }

 private:
  void SetDirectory() {
    directory_ = fs::current_path();
    if (files_.front() != "-") directory_ = fs::absolute(files_.front()).lexically_normal().parent_path();
  }

  // The caller's own go first, then the later files.
  Result<void> ReadVariables() {
    std::vector<std::string> files = sources_.environment;
    const bool given = !files.empty();
    if (!given) files.push_back((directory_ / ".env").string());
    std::map<std::string, std::string> variables;
    for (const std::string& file : files) {
      const auto text = ReadBeside(file);
      if (!text && !given) continue;
      if (!text) return BadInput(fmt::format("--env-file {}: {}", file, text.error().message));
      auto more = compose::ParseDotenv(*text, options_.variables);
      if (!more) return BadInput(fmt::format("{}:{}", file, more.error().message));
      more->merge(variables);
      variables = std::move(*more);
    }
    options_.variables.merge(variables);
    if (!sources_.name.empty()) options_.variables["COMPOSE_PROJECT_NAME"] = sources_.name;
    return {};
  }

  void FindFiles() {
    const auto named = options_.variables.find("COMPOSE_FILE");
    if (named != options_.variables.end() && !named->second.empty()) {
      const auto separator = options_.variables.find("COMPOSE_PATH_SEPARATOR");
      const bool own = separator != options_.variables.end() && separator->second.size() == 1;
      const char between = own ? separator->second[0] : ':';
      for (std::size_t begin = 0; begin <= named->second.size();) {
        const std::size_t end = std::min(named->second.find(between, begin), named->second.size());
        if (end > begin) files_.push_back(named->second.substr(begin, end - begin));
        begin = end + 1;
      }
      return;
    }
    const auto take = [this](const auto& names) {
      for (const char* name : names) {
        if (!fs::exists(name)) continue;
        files_.emplace_back(name);
        return;
      }
    };
    take(kNames);
    if (!files_.empty()) take(kOverrides);
  }

  const ComposeSources& sources_;
  std::vector<std::string> files_;
  fs::path directory_;
  ComposeOptions options_;
};

}  // namespace

Result<ComposeProject> ReadComposeProject(const ComposeSources& sources) {
  return ProjectFiles(sources).Read();
}

Result<ComposeFile> ReadComposeFile(const fs::path& path) {
  auto project =
      ReadComposeProject({.files = {path.string()}, .profiles = {}, .environment = {}, .name = {}});
  if (!project) return std::unexpected(project.error());
  return std::move(project->file);
}

}  // namespace hs
