#include "app/cli/dump_restore.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <functional>
#include <string_view>

#include "app/cli/exec_talk.h"
#include "app/cli/verbs.h"
#include "app/cli/volume_talk.h"
#include "app/cli/words.h"
#include "core/volumes/pipefail.h"
#include "core/volumes/restore_proof.h"
#include "runtime/os/fd.h"

namespace hs {
namespace {

// Returns the exit code of `by`. Throws if it did not run to its end.
int RunDumpCommand(CliContext& context, const DumpCommands& commands,
                   const std::function<void(std::string_view)>& take) {
  ExecTalk talk;
  talk.order.work = ExecWork::kExec;
  talk.order.name = commands.service;
  talk.order.command = WithPipefail(commands.by, PipeFailure::kFailsScript);
  talk.take = [&take](char kind, std::string_view bytes) {
    if (kind == 'o') take(bytes);
    if (kind == 'r') PrintError(std::string(bytes));
    return true;
  };
  const ExecEnd end = TalkToReplica(context, talk);
  if (end.exit_code) return *end.exit_code;
  throw CliError(fmt::format("`by` did not finish in {}: {}", commands.service,
                             end.problem.empty() ? "the connection broke" : end.problem));
}

// Returns the file's path. Empty: `by` fails, as it may on the damaged data that a restore is to replace.
std::string SavePresentData(CliContext& context, const DumpCommands& commands, std::string path) {
  const Fd file(mkostemp(path.data(), O_CLOEXEC));
  int lost = file ? 0 : errno;
  int code = 0;
  try {
    if (file) {
      code = RunDumpCommand(context, commands, [&](std::string_view bytes) {
        if (lost == 0 && !WriteOut(file.get(), bytes)) lost = errno;
      });
    }
    if (lost == 0 && fsync(file.get()) != 0) lost = errno;
    if (lost != 0)
      throw CliError(
          fmt::format("nothing is restored, since the present data cannot be saved in {}: {}. "
                      "Free disk space, or set TMPDIR",
                      path, strerror(lost)));
  } catch (const CliError&) {
    if (file) unlink(path.c_str());
    throw;
  }
  if (code == 0) return path;
  unlink(path.c_str());
  PrintError(
      fmt::format("homeostat: warning: the present data is not saved: `by` ended with code {}\n", code));
  return "";
}

DumpMeter MeasureDumpFile(const std::string& path) {
  DumpMeter meter;
  std::ifstream file(path, std::ios::binary);
  std::string piece(1 << 16, '\0');
  while (file.read(piece.data(), std::ssize(piece)) || file.gcount() > 0)
    meter.Take({piece.data(), static_cast<std::size_t>(file.gcount())});
  if (!file.eof()) throw CliError(path + " cannot be read");
  return meter;
}

void FeedAndProve(CliContext& context, const DumpCommands& commands, const std::string& dump_file) {
  const DumpMeter backup = MeasureDumpFile(dump_file);
  const Fd input(open(dump_file.c_str(), O_RDONLY | O_CLOEXEC));
  if (!input || dup2(input.get(), STDIN_FILENO) < 0)
    throw CliError(fmt::format("{}: {}", dump_file, strerror(errno)));
  PipeInto(context, commands.service, WithPipefail(commands.back, PipeFailure::kFailsPipeline));
  if (context.exit_code != 0)
    throw CliError(fmt::format("{} ended with code {} in {}", commands.back.back(), context.exit_code,
                               commands.service));
  DumpMeter again;
  const int code = RunDumpCommand(context, commands, [&again](std::string_view bytes) { again.Take(bytes); });
  if (code != 0) throw CliError(fmt::format("the restore is not proven: `by` ended with code {}", code));
  if (const auto proven = ProveRestore(backup, again); !proven) throw CliError(proven.error().message);
}

}  // namespace

void RestoreDump(CliContext& context, const DumpCommands& commands, const std::string& dump_file) {
  if (commands.by.empty())
    throw CliError("a restore by `back` cannot be proven without `by`: add it to x-copies");
  const char* chosen = getenv("TMPDIR");
  const std::filesystem::path folder = chosen != nullptr && *chosen != '\0' ? chosen : "/var/tmp";
  const std::string saved = SavePresentData(context, commands, folder / "homeostat-before-restore-XXXXXX");
  if (!saved.empty())
    PrintError(fmt::format("the present data is saved in {} until the restore is proven\n", saved));
  try {
    FeedAndProve(context, commands, dump_file);
  } catch (const CliError& error) {
    if (saved.empty()) throw;
    throw CliError(fmt::format("{}. A dump of the data before this restore is in {}", error.what(), saved));
  }
  if (!saved.empty()) unlink(saved.c_str());
}

}  // namespace hs
