#include "runtime/bundle/archive/transfer.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <optional>
#include <sstream>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "api/exec/exec_frames.h"
#include "runtime/bundle/archive/layer.h"
#include "runtime/bundle/archive/tree.h"
#include "runtime/os/fd.h"

namespace hs::bundle {
namespace {

namespace fs = std::filesystem;

std::unexpected<Error> TransferError(const std::string& what) {
  return BadInput(what + ": " + std::strerror(errno));
}

Result<void> BecomeUser(std::string words) {
  std::ranges::replace(words, ':', ' ');
  std::ranges::replace(words, ',', ' ');
  std::istringstream numbers(words);
  uid_t uid = 0;
  gid_t gid = 0;
  if (!(numbers >> uid >> gid)) return BadInput("the user must be UID:GID");
  std::vector<gid_t> groups;
  for (gid_t group = 0; numbers >> group;) groups.push_back(group);
  if (setgroups(groups.size(), groups.data()) != 0 || setgid(gid) != 0 || setuid(uid) != 0)
    return TransferError("cannot switch to the replica's user");
  return {};
}

// Copies the standard input to `out`, but for its last bytes. Returns whether those were kArchiveEnd.
bool PassInputOn(Fd out, int signals) {
  std::vector<char> piece(64 << 10);
  std::string tail;
  while (true) {
    pollfd waits[2] = {{STDIN_FILENO, POLLIN, 0}, {signals, POLLIN, 0}};
    if (poll(waits, 2, -1) < 0 && errno == EINTR) continue;
    if (waits[1].revents != 0) return false;
    const ssize_t got = read(STDIN_FILENO, piece.data(), piece.size());
    if (got <= 0) return got == 0 && tail == kArchiveEnd;
    const std::string known = tail.append(piece.data(), static_cast<std::size_t>(got));
    std::string_view bytes(known.data(), known.size() - std::min(known.size(), kArchiveEnd.size()));
    tail = known.substr(bytes.size());
    while (out && !bytes.empty()) {
      const ssize_t wrote = write(out.get(), bytes.data(), bytes.size());
      if (wrote < 0) out.Close();
      if (wrote > 0) bytes.remove_prefix(static_cast<std::size_t>(wrote));
    }
  }
}

// Into the working directory.
Result<void> ReceiveWhole(const TakeOrder& order, const sigset_t& ending) {
  const Fd signals(signalfd(-1, &ending, SFD_CLOEXEC));
  std::optional<PipeEnds> pipe = MakePipe();
  if (!signals || !pipe) return TransferError("the copy");
  bool whole = false;
  std::thread input([&] { whole = PassInputOn(std::move(pipe->write), signals.get()); });
  const Result<void> restored = RestoreTree(
      pipe->read.get(), order.keeps_owners ? std::nullopt : std::optional(TreeOwner{geteuid(), getegid()}),
      false, order.harmless);
  pipe->read.Close();
  if (!restored) kill(getpid(), SIGTERM);  // the rest of the input is not waited for
  input.join();
  if (restored && !whole) return Fail(Reaction::kRetryLater, "the archive was cut off; nothing was changed");
  return restored;
}

// The working directory has one entry, which a followed link has left under the name of its target.
Result<void> NameOnlyEntry(const std::string& name) {
  std::error_code error;
  const std::vector<fs::path> entries(fs::directory_iterator(".", error), {});
  if (entries.size() != 1) return BadInput("the archive must contain exactly one top-level file or folder");
  if (rename(entries.front().c_str(), name.c_str()) != 0) return TransferError(name);
  return {};
}

}  // namespace

Result<void> EnterReplica(const std::string& root, const std::string& user, const std::string& folder) {
  if (root != "-" && geteuid() == 0) {
    if (user == "-") {
      if (auto confined = ConfineTo(root, 0); !confined) return confined;
    } else {
      if (chdir(root.c_str()) != 0 || chroot(".") != 0 || chdir("/") != 0) return TransferError(root);
      if (auto become = BecomeUser(user); !become) return become;
    }
  }
  if (chdir(folder.c_str()) != 0) return TransferError(folder);
  return {};
}

Result<void> SendPath(const std::string& path, bool follows_link) {
  std::string real = path;
  if (!path.ends_with("/.") && path != "." && (follows_link || path.ends_with('/'))) {
    std::error_code error;
    real = fs::canonical(path, error);
    if (error) return BadInput(path + ": " + error.message());
  }
  return SaveTree(STDOUT_FILENO, "", {real});
}

Result<void> TakeArchive(const TakeOrder& order) {
  sigset_t ending;
  sigemptyset(&ending);
  for (const int number : {SIGHUP, SIGINT, SIGTERM}) sigaddset(&ending, number);
  sigprocmask(SIG_BLOCK, &ending, nullptr);
  signal(SIGPIPE, SIG_IGN);

  std::error_code error;
  std::string target = fs::absolute(order.path, error);
  if (target.ends_with("/.")) target.pop_back();
  fs::path beside = target.substr(0, std::max<std::size_t>(target.find_last_not_of('/') + 1, 1));
  if (!fs::is_directory(beside, error)) beside = beside.parent_path();
  std::string draft = beside / ".homeostat-XXXXXX";
  if (mkdtemp(draft.data()) == nullptr) return TransferError(beside);

  // The archive may set the mode of this folder. The one around it keeps other users out.
  const std::string inner = draft + "/copy";
  const bool contents = order.source == ".";
  fs::create_directory(inner, error);
  const Fd received(open(inner.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  Result<void> done;
  if (!received || fchdir(received.get()) != 0) done = TransferError(beside);
  if (done) done = ReceiveWhole(order, ending);
  if (done && !contents) done = NameOnlyEntry(order.source);
  if (done) done = PlaceTree(received.get(), target, contents, false, order.follows_links);
  fs::remove_all(draft, error);
  return done;
}

}  // namespace hs::bundle
