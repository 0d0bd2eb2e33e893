// homeostat-mirror serve DIR   keeps the copies of mirrored volumes of the box whose data directory is DIR. Its agent starts it
// homeostat-mirror down DIR    unmounts them and takes DRBD down, before the box shuts down; the copies stay on the disk
// homeostat-mirror files ...   a child of these (runtime/mirror/tasks.h)
#include <sys/prctl.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include "runtime/crypto/openssl_setup.h"
#include "runtime/mirror/program.h"
#include "runtime/mirror/tasks.h"
#include "runtime/os/files.h"

namespace hs::mirror {
namespace {

// 0: it is not set, or is no number.
std::uint32_t NumberInEnvironment(const char* name) {
  const char* text = std::getenv(name);
  return text == nullptr ? 0 : static_cast<std::uint32_t>(std::strtoul(text, nullptr, 10));
}

Settings SettingsFromEnvironment() {
  Settings settings;
  if (const std::uint64_t mb = NumberInEnvironment("HOMEOSTAT_MIRROR_SIZE_MB"); mb >= 64)
    settings.size_min_bytes = mb << 20;
  if (const std::uint64_t mb = NumberInEnvironment("HOMEOSTAT_MIRROR_SPARE_MB"))
    settings.spare_max_bytes = mb << 20;
  if (const auto seconds = NumberInEnvironment("HOMEOSTAT_MIRROR_COMPARE_S"))
    settings.compare_interval = seconds * 1s;
  if (const std::uint64_t mb = NumberInEnvironment("HOMEOSTAT_MIRROR_RESET_MB"))
    settings.reset_max_bytes = mb << 20;
  return settings;
}

int Main(const std::vector<std::string>& words) {
  if (!words.empty() && words[0] == "files") {
    ::prctl(PR_SET_NAME, "homeostat-files");
    return RunFilesCommand({words.begin() + 1, words.end()});
  }
  if (words.size() != 2 || (words[0] != "serve" && words[0] != "down")) {
    std::fprintf(stderr, "usage: homeostat-mirror serve|down DIR (the agent starts it)\n");
    return 2;
  }
  std::error_code error;
  const std::string programs = std::filesystem::read_symlink("/proc/self/exe", error).parent_path();
  const std::string data_dir = std::filesystem::canonical(words[1], error);
  if (error) {
    std::fprintf(stderr, "homeostat-mirror: %s: %s\n", words[1].c_str(), error.message().c_str());
    return 1;
  }
  if (words[0] == "down") return TakeAllDown(data_dir, programs);
  IgnoreOpensslConfiguration();
  // Its tasks inherit this: a box that is short of memory must still fail over.
  (void)WriteInPlace("/proc/self/oom_score_adj", "-900");
  return Serve(data_dir, programs, SettingsFromEnvironment());
}

}  // namespace
}  // namespace hs::mirror

int main(int argc, char** argv) {
  std::signal(SIGPIPE, SIG_IGN);
  return hs::mirror::Main({argv + 1, argv + argc});
}
