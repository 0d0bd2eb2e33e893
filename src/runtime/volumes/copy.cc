// One copy, from the question to the last word.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <fstream>

#include "api/backup/dump_order.h"
#include "api/exec/exec_frames.h"
#include "core/intent/affinity_groups.h"
#include "core/intent/keys.h"
#include "runtime/bundle/helper.h"
#include "runtime/container/volumes.h"
#include "runtime/exec/exec_session.h"
#include "runtime/os/files.h"
#include "runtime/os/spawn.h"
#include "runtime/volumes/drafts.h"
#include "runtime/volumes/volume_handler_impl.h"

namespace hs {
namespace {

namespace fs = std::filesystem;
using Clock = std::chrono::steady_clock;

constexpr Duration kRestLook = 50ms;
constexpr Duration kBeat = 5s;         // of words that say that this side is still there
constexpr Duration kSilenceMax = 60s;  // of the other side
constexpr Duration kKnownWait = 20s;   // for the documents that say that a volume is to come
constexpr std::size_t kEarlyFull = 256 << 10;
constexpr const char* kMadeElsewhere = "a service made it on another box meanwhile; import it again";

// Keeps what the program `print` says.
class PrintOut final : public ByteSink {
 public:
  bool Write(std::string_view frame) override {
    text_ += frame.substr(std::min<std::size_t>(5, frame.size()));
    return true;
  }
  bool Full() const override { return false; }
  void OnRoom(std::function<void()> resume) override { resume(); }
  void OnGone(std::function<void()> /*gone*/) override {}
  void End() override {}
  std::string Print() const { return text_.substr(0, text_.find('\n')); }

 private:
  std::string text_;
};

class VolumeCopy final : public ByteSink, public std::enable_shared_from_this<VolumeCopy> {
 public:
  VolumeCopy(std::shared_ptr<VolumeHandler::Impl> handler, CopyVolumeCommand command,
             std::shared_ptr<ByteSink> out)
      : handler_(std::move(handler)),
        command_(std::move(command)),
        out_(std::move(out)),
        rest_(handler_->loop),
        beat_(handler_->loop) {}

  void Start() {
    out_->OnGone([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->End();
    });
    Beat();
    const std::string& name = command_.volumes.front();
    if (IsDumpOrder(command_))
      return OnDisk([folder = handler_->At(name)] { return CheckExchangeable(folder); }, [this] { Begin(); });
    if (command_.work != VolumeWork::kReplace || command_.replace) return Begin();
    OnDisk(
        [name, folder = handler_->At(name)]() -> Result<void> {
          if (!HasContent(folder)) return {};
          return BadInput(fmt::format("{} has content: --replace puts the archive in its place", name));
        },
        [this] { Begin(); });
  }

  void Begin() {
    const std::string& name = command_.volumes.front();
    if (command_.running) return Work();
    for (const std::string& volume : command_.volumes) {
      if (const auto users = handler_->effects.one_offs(volume); !users.empty())
        return Tell(fmt::format("the one-off command {} uses {}; try again when it has ended", users.front(),
                                volume));
    }
    if (!handler_->Take(command_.volumes)) return Tell(fmt::format("{} is being copied already", name));
    has_taken_ = true;
    if (command_.work == VolumeWork::kReceive) return AwaitNews(Clock::now());
    Hold();
  }

  // ---- what the person says
  // Never false: that would close the connection before the reason of a failure is sent.
  bool Write(std::string_view bytes) override {
    if (over_) return true;
    heard_ = Clock::now();
    if (program_) {
      program_->Write(bytes);
    } else {
      early_ += bytes;
    }
    return true;
  }
  bool Full() const override { return program_ ? program_->Full() : early_.size() >= kEarlyFull; }
  void OnRoom(std::function<void()> resume) override {
    if (program_) return program_->OnRoom(std::move(resume));
    if (!Full() || over_) return resume();
    resume_.push_back(std::move(resume));
  }
  void OnGone(std::function<void()> /*gone*/) override {}
  // The person has left. What is decided is carried out; all else is as if nothing had been asked.
  void End() override {
    if (over_ || decided_ || std::exchange(gone_, true)) return;
    if (remote_) remote_->End();
    if (program_) program_->End();
  }

 private:
  friend class ProgramOut;
  friend class RemoteOut;

  void Beat() {
    beat_.expires_after(kBeat);
    beat_.async_wait([weak = weak_from_this()](const boost::system::error_code& failure) {
      const auto self = weak.lock();
      if (failure || !self || self->over_) return;
      if (!self->out_->Full()) self->out_->Write(ExecFrame('k', ""));
      if (self->remote_ && !self->remote_->Full()) self->remote_->Write(ExecFrame('k', ""));
      if (Clock::now() - self->heard_ > kSilenceMax) self->End();
      if (self->remote_ && Clock::now() - self->remote_heard_ > kSilenceMax)
        self->RemoteEnded("the other box does not answer any more");
      self->Beat();
    });
  }

  // ------------------------------------------------------------------------------------------------ at rest

  void Hold() {
    std::vector<std::pair<std::string, DocumentBody>> documents;
    for (const std::string& name : command_.volumes) {
      if (handler_->effects.place(name) == handler_->effects.self)  // else it is new, and nobody has it
        documents.emplace_back(VolumeKey(HoldOf(name)), VolumeDoc{HoldOf(name), handler_->effects.self});
    }
    if (documents.empty()) return AwaitRest();
    handler_->effects.write(std::move(documents), [self = shared_from_this()](const Result<Stamp>& written) {
      if (!written) return self->GiveUp(written.error().message);
      self->AwaitRest();
    });
  }

  void AwaitRest() {
    if (gone_) return GiveUp("");
    std::vector<std::string> users;
    for (const std::string& name : command_.volumes) {
      for (std::string& user : handler_->effects.users(name)) users.push_back(std::move(user));
    }
    if (users.empty()) return Work();
    if (!std::exchange(said_, true)) Say(fmt::format("{} stops for the copy", fmt::join(users, ", ")));
    rest_.expires_after(kRestLook);
    rest_.async_wait([self = shared_from_this()](const boost::system::error_code& failure) {
      if (!failure) self->AwaitRest();
    });
  }

  // Without them this box would take its copy for one that nobody wants.
  void AwaitNews(Clock::time_point since) {
    const bool known = std::ranges::all_of(command_.volumes, [this](const std::string& name) {
      return handler_->effects.place(HoldOf(name)) && handler_->effects.place(name) != handler_->effects.self;
    });
    if (known) return Work();
    if (gone_ || Clock::now() - since > kKnownWait) return GiveUp("this box has not heard of the move");
    rest_.expires_after(kRestLook);
    rest_.async_wait([self = shared_from_this(), since](const boost::system::error_code& failure) {
      if (!failure) self->AwaitNews(since);
    });
  }

  // ------------------------------------------------------------------------------------------------ the copy

  void Work();
  void Run(std::vector<std::string> words, std::shared_ptr<ByteSink> to);
  void Attend(std::shared_ptr<ByteSink> program);
  std::vector<std::string> WordsToSend(const char* verb) const;
  void SendAway(const std::string& print);
  void ProgramEnded(const std::string& error);
  void RemoteEnded(const std::string& error);

  // Goes on unless it went wrong, or the person has left.
  void OnDisk(std::function<Result<void>()> work, const std::function<void()>& then) {
    handler_->OnDisk(std::move(work), [self = shared_from_this(), then](const Result<void>& done) {
      if (!done || self->gone_) return self->GiveUp(done ? "" : done.error().message);
      then();
    });
  }

  bool IsElsewhere() const {
    const NodeId box = handler_->effects.place(command_.volumes.front());
    return box && box != handler_->effects.self;
  }

  void PutInPlace() {
    if (IsElsewhere()) return GiveUp(kMadeElsewhere);
    const fs::path volume = handler_->At(command_.volumes.front());
    decided_ = true;
    if (IsDumpOrder(command_)) return PutDumpInPlace(volume);
    OnDisk(
        [this, volume] {
          if (command_.work == VolumeWork::kReplace) return Exchange(draft_, volume);
          return RunBundleHelper(
              handler_->effects.helper,
              {"place", draft_.string(), volume.string(), command_.path,
               command_.contents ? "contents" : "thing", command_.archive ? "as-it-is" : "as-there"},
              -1);
        },
        [this] {
          const std::string& name = command_.volumes.front();
          const bool is_new = !handler_->effects.place(name);
          VolumeDoc document{name, handler_->effects.self};
          if (!is_new && (IsElsewhere() || !handler_->effects.is_unused(name, document.box)))
            return InPlace("");
          // As from `volume create`. It stays unused until a service mounts it, or something is put into it.
          if (is_new && !HasContent(handler_->At(name))) document.state = VolumeState::kComing;
          handler_->effects.write({{VolumeKey(name), document}},
                                  [self = shared_from_this()](const Result<Stamp>& written) {
                                    self->InPlace(written ? "" : written.error().message);
                                  });
        });
  }

  // A dump need not hold all files of the old volume, so that is kept.
  void PutDumpInPlace(const fs::path& volume) {
    const std::string name = command_.volumes.front();
    const auto kept = std::make_shared<std::string>();
    OnDisk(
        [name, volume, kept, fresh = draft_ / name, data_dir = handler_->effects.data_dir,
         spare = handler_->NewDraft(".old")] {
          if (!HasContent(volume)) return Exchange(fresh, volume);
          *kept = KeptVolumeName(data_dir, name);
          return ExchangeAndKeep(fresh, volume, data_dir / "volumes" / *kept, spare);
        },
        [this, name, kept] {
          if (!kept->empty()) {
            handler_->effects.kept(name, *kept);
            Say(fmt::format("the former content is kept. To free its space: homeostat volume rm {}", *kept));
          }
          Finish("");
        });
  }

  void InPlace(const std::string& error) {
    if (!IsElsewhere()) return Finish(error);
    handler_->Drop(command_.volumes.front(), true);
    Finish(kMadeElsewhere);
  }

  // All that have come get their names; the box that sent them then gives them away.
  void Arrive() {
    OnDisk(
        [this]() -> Result<void> {
          for (const std::string& name : command_.volumes) {
            const std::ofstream mark(handler_->At(".arrived-" + name));
            SetVolumeAside(handler_->effects.data_dir, name);
            std::error_code error;
            fs::rename(draft_ / name, handler_->At(name), error);
            if (error) return Fail(Reaction::kRetryLater, fmt::format("{}: {}", name, error.message()));
          }
          return SyncFolder(handler_->At(""));
        },
        [this] {
          decided_ = true;
          Finish("");
        });
  }

  void GiveAway() {
    decided_ = true;
    std::vector<std::pair<std::string, DocumentBody>> documents;
    for (const std::string& name : command_.volumes) {
      VolumeDoc document{name, command_.to};
      if (handler_->effects.is_unused(name, command_.to)) document.state = VolumeState::kComing;
      documents.emplace_back(VolumeKey(name), std::move(document));
    }
    handler_->effects.write(std::move(documents), [self = shared_from_this()](const Result<Stamp>& written) {
      const auto& names = self->command_.volumes;
      const auto& place = self->handler_->effects.place;
      const bool moved = std::ranges::all_of(
          names, [&](const std::string& name) { return place(name) == self->command_.to; });
      if (!moved) return self->GiveUp(written ? "another order came in between" : written.error().message);
      // While no other box has confirmed it, the old copy stays.
      for (const std::string& name : names) {
        if (written) self->handler_->ForgetAside(name);
      }
      self->Finish("");
    });
  }

  // ------------------------------------------------------------------------------------------------ the end

  void GiveUp(const std::string& why) { Finish(why.empty() ? "it was given up" : why); }

  void Finish(const std::string& error) {
    if (std::exchange(finished_, true)) return;
    if (remote_ && !error.empty()) remote_->End();
    if (!draft_.empty()) handler_->Erase(draft_);
    // Also after an error: some may have their names already.
    for (const std::string& name : command_.volumes) {
      if (command_.work == VolumeWork::kReceive) handler_->Arrived(name);
    }
    if (!has_taken_) return Tell(error);
    handler_->Release(command_.volumes, [self = shared_from_this(), error] { self->Tell(error); });
  }

  void Tell(const std::string& error) {
    over_ = true;
    beat_.cancel();
    out_->Write(error.empty() ? ExecFrame('x', "0") : ExecFrame('f', error));
    out_->End();
    for (auto& resume : std::exchange(resume_, {})) resume();
  }

  void Say(const std::string& words) { out_->Write(ExecFrame('n', words)); }

  std::shared_ptr<VolumeHandler::Impl> handler_;
  CopyVolumeCommand command_;
  std::shared_ptr<ByteSink> out_;
  boost::asio::steady_timer rest_;
  boost::asio::steady_timer beat_;
  Clock::time_point heard_ = Clock::now();
  Clock::time_point remote_heard_;
  std::shared_ptr<ByteSink> program_;  // its input
  std::shared_ptr<PrintOut> print_;    // kMove: until the print is known
  std::shared_ptr<ByteSink> remote_;   // kMove: the other box's
  std::string early_;                  // that came before the program
  std::vector<std::function<void()>> resume_;
  fs::path draft_;
  bool has_taken_ = false;
  bool said_ = false;
  bool gone_ = false;     // the person
  bool decided_ = false;  // it cannot be taken back any more
  bool finished_ = false;
  bool over_ = false;
};

// What the program says: its output goes on, its end is for the copy.
class ProgramOut final : public ByteSink {
 public:
  ProgramOut(std::shared_ptr<VolumeCopy> copy, std::shared_ptr<ByteSink> to, char as)
      : copy_(std::move(copy)), to_(std::move(to)), as_(as) {}
  bool Write(std::string_view frame) override {
    const char kind = frame.empty() ? '\0' : frame.front();
    if (kind == 'o') {
      std::string given(frame);
      given.front() = as_;
      return to_->Write(given);
    }
    const std::string text(frame.substr(std::min<std::size_t>(5, frame.size())));
    switch (kind) {
      case 'n':
        return to_->Write(frame);
      case 'r':
        errors_ += text;
        return true;
      case 'x':
      case 'f':
        if (errors_.empty() && text != "0") errors_ = kind == 'f' ? text : "it ended with code " + text;
        while (errors_.ends_with('\n')) errors_.pop_back();
        if (const auto copy = std::exchange(copy_, nullptr)) copy->ProgramEnded(text == "0" ? "" : errors_);
        return true;
      default:
        return true;
    }
  }
  bool Full() const override { return to_->Full(); }
  void OnRoom(std::function<void()> resume) override { to_->OnRoom(std::move(resume)); }
  void OnGone(std::function<void()> /*gone*/) override {}  // the copy ends it
  void End() override {}

 private:
  std::shared_ptr<VolumeCopy> copy_;
  std::shared_ptr<ByteSink> to_;
  char as_;
  std::string errors_;
};

// What the box says to which the volume moves.
class RemoteOut final : public ByteSink {
 public:
  explicit RemoteOut(std::shared_ptr<VolumeCopy> copy) : copy_(std::move(copy)) {}
  ~RemoteOut() override { End(); }
  bool Write(std::string_view bytes) override {
    if (copy_) copy_->remote_heard_ = Clock::now();
    return reader_.Take(bytes, [this](char kind, std::string_view text) {
      if (kind == 'x') Tell(text == "0" ? "" : "the other box gave it up");
      if (kind == 'f') Tell(std::string(text));
    });
  }
  bool Full() const override { return false; }
  void OnRoom(std::function<void()> resume) override { resume(); }
  void OnGone(std::function<void()> /*gone*/) override {}
  void End() override { Tell("the connection to the other box broke"); }

 private:
  void Tell(const std::string& error) {
    if (const auto copy = std::exchange(copy_, nullptr)) copy->RemoteEnded(error);
  }
  std::shared_ptr<VolumeCopy> copy_;
  ExecFrameReader reader_;
};

void VolumeCopy::Run(std::vector<std::string> words, std::shared_ptr<ByteSink> to) {
  SpawnRequest request;
  request.argv = std::move(words);
  request.environment = {"LC_ALL=C.UTF-8"};
  const char as = command_.work == VolumeWork::kMove ? 'i' : 'o';
  Attend(StartExec(handler_->loop, std::move(request), {},
                   std::make_shared<ProgramOut>(shared_from_this(), std::move(to), as)));
}

void VolumeCopy::Attend(std::shared_ptr<ByteSink> program) {
  if (finished_) return;  // it could not be started
  program_ = std::move(program);
  program_->Write(std::exchange(early_, {}));
  for (auto& resume : std::exchange(resume_, {})) program_->OnRoom(std::move(resume));
}

void VolumeCopy::Work() {
  const fs::path& helper = handler_->effects.helper;
  const std::string& name = command_.volumes.front();
  if (command_.work == VolumeWork::kRead)
    return Run({helper.string(), "save", handler_->At(name).string(),
                command_.pack.empty() ? "-" : command_.pack, command_.path},
               out_);
  if (command_.work == VolumeWork::kMove) {
    print_ = std::make_shared<PrintOut>();
    return Run(WordsToSend("print"), print_);
  }
  draft_ = handler_->NewDraft(name);
  const fs::path replaced =
      command_.work == VolumeWork::kReplace && !IsDumpOrder(command_) ? handler_->At(name) : fs::path();
  OnDisk(
      [draft = draft_, replaced, name, data_dir = handler_->effects.data_dir] {
        const Result<void> mounted = CheckMirrorMounted(data_dir, name);
        return mounted ? MakeDraft(draft, replaced) : mounted;
      },
      [this] {
        if (IsDumpOrder(command_))
          return Attend(handler_->effects.load(command_.volumes.front(), draft_,
                                               std::make_shared<ProgramOut>(shared_from_this(), out_, 'o')));
        std::vector<std::string> words{handler_->effects.helper.string(), "restore", draft_.string(), "-"};
        if (command_.work == VolumeWork::kReceive) {
          words = {handler_->effects.helper.string(), "receive", draft_.string(), command_.print};
          words.insert(words.end(), command_.volumes.begin(), command_.volumes.end());
        }
        Run(std::move(words), out_);
      });
}

std::vector<std::string> VolumeCopy::WordsToSend(const char* verb) const {
  std::vector<std::string> words{handler_->effects.helper.string(), verb, handler_->At("").string()};
  words.insert(words.end(), command_.volumes.begin(), command_.volumes.end());
  return words;
}

void VolumeCopy::SendAway(const std::string& print) {
  CopyVolumeCommand order;
  order.work = VolumeWork::kReceive;
  order.box = command_.to;
  order.volumes = command_.volumes;
  order.print = print;
  remote_heard_ = Clock::now();
  remote_ = handler_->effects.ask(command_.to, order, std::make_shared<RemoteOut>(shared_from_this()));
  if (finished_) return;  // no way leads there
  std::vector<std::string> save = WordsToSend("save");
  save.insert(save.begin() + 3, "-");
  Run(std::move(save), remote_);
}

void VolumeCopy::ProgramEnded(const std::string& error) {
  program_ = nullptr;
  if (finished_) return;
  if (gone_ || !error.empty()) return GiveUp(error);
  if (print_) return SendAway(std::exchange(print_, nullptr)->Print());
  switch (command_.work) {
    case VolumeWork::kRead:
      return Finish("");
    case VolumeWork::kReplace:
    case VolumeWork::kPut:
      return PutInPlace();
    case VolumeWork::kReceive:
      return Arrive();
    default:                               // kMove: BackupIo does what comes after it
      remote_->Write(ExecFrame('e', ""));  // and the other box says whether it has all of it
  }
}

void VolumeCopy::RemoteEnded(const std::string& error) {
  if (handler_->stopped) program_ = nullptr;  // it has this copy, and nobody else ends it now
  if (finished_ || decided_ || handler_->stopped) return;
  if (!gone_ && error.empty()) return GiveAway();
  if (program_) program_->End();
  GiveUp(error);
}

}  // namespace

std::shared_ptr<ByteSink> StartVolumeCopy(std::shared_ptr<VolumeHandler::Impl> handler,
                                          const CopyVolumeCommand& command, std::shared_ptr<ByteSink> out) {
  auto copy = std::make_shared<VolumeCopy>(std::move(handler), command, std::move(out));
  copy->Start();
  return copy;
}

}  // namespace hs
