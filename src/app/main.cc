#include <fcntl.h>
#include <unistd.h>

#include <CLI/App.hpp>

#include "app/cli/cli.h"
#include "app/install/own_box.h"
#include "app/install/verbs.h"
#include "app/own_verbs.h"
#include "app/pool/pool_verb.h"
#include "runtime/address/renewer.h"
#include "runtime/backup/backup_test_program.h"
#include "runtime/backup/restic/launcher.h"
#include "runtime/crypto/openssl_setup.h"

namespace {

// Where the caller closed the standard input or output, the next file to be opened would be taken for it: a socket would
// be read as what a person typed, or get what is printed. Reading this one fails.
void HoldStandardFiles() {
  for (int file = STDIN_FILENO; file <= STDERR_FILENO; ++file) {
    if (::fcntl(file, F_GETFD) == -1) (void)::open("/dev/null", O_WRONLY);
  }
}

}  // namespace

int main(int argc, char** argv) {
  HoldStandardFiles();
  hs::IgnoreOpensslConfiguration();
  if (argc == 2 && argv[1] == hs::kBackupTestFlag) return hs::RunBackupTestProgram();
  if (argc > 3 && argv[1] == hs::kResticLauncherFlag) return hs::LaunchRestic(argv + 2);
  if (argc == 3 && argv[1] == hs::kRenewerFlag) return hs::RunAddressRenewer(argv[2]);
  const auto own = [](CLI::App& app, int& exit_code) {
    hs::AddUpVerb(app, exit_code);
    hs::AddSimVerb(app, exit_code);
  };
  return hs::RunCli(argc, argv, own, [](CLI::App& app, hs::CliContext& context) {
    hs::install::AddNodesAddVerb(*app.get_subcommand("nodes"), context);
    hs::AddRecoverVerb(app, context, hs::install::FindIdleAgentHere);
    hs::install::AddPoolVerb(app, context);
    hs::install::AddUpgradeVerb(app, context);
  });
}
