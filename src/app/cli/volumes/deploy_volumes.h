// The volumes of a deploy: what the cluster has of them, what must be confirmed, and what became of changed folders.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "api/volumes/folder_removals.h"
#include "app/cli/context.h"
#include "app/cli/stacks/compose_file.h"
#include "core/volumes/mount_changes.h"

namespace hs {

// A folder beside the compose file whose files go into a volume.
struct SentFolder {
  std::string volume;
  std::string path;
  Digest preload;
  Digest present;        // the preload of the present revision; zero: it has none
  bool changed = false;  // against the present revision
};

// Asks the cluster only what the file makes necessary, each thing once. Throws CliError.
class DeployVolumes {
 public:
  explicit DeployVolumes(CliContext& context) : context_(context) {}

  // The same sources, which learn from this object which volumes exist.
  ComposeSources Informed(ComposeSources sources);
  // External volumes must exist, and the volumes of one service must be on one box.
  void Check(const ComposeFile& compose);
  // After the images were read. `body`: of a deploy of the stack as it is so far. Prints warnings.
  void AddThoseOfImages(ComposeFile& compose, const std::string& body);
  std::vector<MountChange> Changes(const StackSpec& stack);
  std::vector<SentFolder> Folders(const ComposeFile& compose);
  const StackSpec& Present(const std::string& stack);  // without services: there is none

 private:
  void CheckOneBox(const StackSpec& stack);
  const std::set<std::string>& Stored();
  std::set<std::string> Unchanged(const ComposeFile& compose, const std::string& body);

  CliContext& context_;
  std::optional<std::set<std::string>> stored_;
  std::map<std::string, std::string> boxes_;  // of the stored volumes
  std::optional<StackSpec> present_;
};

// Names all of them before its one question. Returns if there is none, or with `yes`, or when a person at a terminal agrees.
// Else throws CliError.
void ConfirmLosses(const std::vector<MountChange>& changes, const std::vector<FolderRemoval>& removals,
                   bool yes);

// The answer to a POST. Where the cluster refuses such losses, it asks in the same way and posts again.
std::string PostConfirmed(CliContext& context, const std::string& target, const std::string& body, bool yes);

// After a deploy has ended: prints what of the folders did not arrive in their volumes.
void TellOfFolders(CliContext& context, const std::vector<SentFolder>& folders);

}  // namespace hs
