// The I/O of one transfer of volumes: its draft, its program, and the streams to the client and to the target.
#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/steady_timer.hpp>
#include <fstream>

#include "api/backup/dump_order.h"
#include "api/backup/file_restore_orders.h"
#include "api/exec/exec_frames.h"
#include "runtime/bundle/helper.h"
#include "runtime/container/preloads.h"
#include "runtime/container/volumes.h"
#include "runtime/exec/exec_session.h"
#include "runtime/os/files.h"
#include "runtime/os/spawn.h"
#include "runtime/volumes/drafts.h"
#include "runtime/volumes/volume_handler_impl.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

constexpr Duration kBeat = 5s;  // of the signs that this side is still there
constexpr std::size_t kEarlyFull = 256 << 10;

// Takes the end of a step. Empty: it succeeded.
using StepEnd = std::function<void(const std::string& error)>;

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

// What the program says: its output goes on, its end is for the copy.
class ProgramOut final : public ByteSink {
 public:
  ProgramOut(StepEnd ended, std::shared_ptr<ByteSink> to, char as)
      : ended_(std::move(ended)), to_(std::move(to)), as_(as) {}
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
        if (errors_.empty() && text != "0")
          errors_ = kind == 'f' ? text : "the transfer's command failed: it ended with code " + text;
        while (errors_.ends_with('\n')) errors_.pop_back();
        if (const auto ended = std::exchange(ended_, nullptr)) ended(text == "0" ? "" : errors_);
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
  StepEnd ended_;
  std::shared_ptr<ByteSink> to_;
  char as_;
  std::string errors_;
};

// What the box says to which the volume moves.
class RemoteOut final : public ByteSink {
 public:
  RemoteOut(std::function<void()> heard, StepEnd ended)
      : heard_(std::move(heard)), ended_(std::move(ended)) {}
  ~RemoteOut() override { End(); }
  bool Write(std::string_view bytes) override {
    heard_();
    return reader_.Take(bytes, [this](char kind, std::string_view text) {
      if (kind == 'x') Tell(text == "0" ? "" : "the other box aborted the transfer");
      if (kind == 'f') Tell(std::string(text));
    });
  }
  bool Full() const override { return false; }
  void OnRoom(std::function<void()> resume) override { resume(); }
  void OnGone(std::function<void()> /*gone*/) override {}
  void End() override { Tell("the connection to the other box broke"); }

 private:
  void Tell(const std::string& error) {
    if (const auto ended = std::exchange(ended_, nullptr)) ended(error);
  }
  std::function<void()> heard_;
  StepEnd ended_;
  ExecFrameReader reader_;
};

// What a restore has done with the content that it replaced.
struct FormerContent {
  std::string kept;         // the volume that has it
  bool is_deleted = false;  // The disk lacks the space to keep it.
};

class RunningTransfer final : public TransferIo, public std::enable_shared_from_this<RunningTransfer> {
 public:
  RunningTransfer(std::shared_ptr<VolumeHandler::Impl> handler, TransferId id, TransferVolumeCommand command,
                  std::shared_ptr<ByteSink> out)
      : handler_(std::move(handler)),
        id_(id),
        command_(std::move(command)),
        out_(std::move(out)),
        beat_(handler_->loop) {}

  void Start() override {
    out_->OnGone([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->End();
    });
    Beat();
  }

  // ---- what the client sends
  // Never false: that would close the connection before the reason of a failure is sent.
  bool Write(std::string_view bytes) override {
    if (over_) return true;
    handler_->Feed(TransferClientHeard{id_});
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
  void End() override { handler_->Feed(TransferClientLeft{id_}); }

  // ---- what is decided
  void Run(TransferStep step) override;
  void StopStreams() override {
    if (const auto remote = std::exchange(remote_, nullptr)) remote->End();
    if (const auto program = program_) program->End();
  }
  void EraseDraft() override {
    if (!draft_.empty()) handler_->Erase(draft_);
  }
  void Say(const std::string& words) override { out_->Write(ExecFrame('n', words)); }
  void Answer(const std::string& error) override {
    over_ = true;
    beat_.cancel();
    out_->Write(error.empty() ? ExecFrame('x', "0") : ExecFrame('f', error));
    out_->End();
    for (auto& resume : std::exchange(resume_, {})) resume();
  }

 private:
  void Beat() {
    beat_.expires_after(kBeat);
    beat_.async_wait([weak = weak_from_this()](const boost::system::error_code& failure) {
      const auto self = weak.lock();
      if (failure || !self || self->over_) return;
      if (!self->out_->Full()) self->out_->Write(ExecFrame('k', ""));
      if (self->remote_ && !self->remote_->Full()) self->remote_->Write(ExecFrame('k', ""));
      self->Beat();
    });
  }

  StepEnd EndOf(TransferStep step) {
    return [weak = weak_from_this(), step](const std::string& error) {
      const auto self = weak.lock();
      if (!self) return;
      if (step != TransferStep::kConfirm) self->program_ = nullptr;
      self->handler_->Feed(TransferStepDone{self->id_, step, error});
    };
  }
  void OnDisk(TransferStep step, std::function<Result<void>()> work) {
    handler_->OnDisk(std::move(work), [ended = EndOf(step)](const Result<void>& done) {
      ended(done ? "" : done.error().message);
    });
  }

  void RunHelper(TransferStep step, std::vector<std::string> words, std::shared_ptr<ByteSink> to);
  void Attend(std::shared_ptr<ByteSink> program);
  std::vector<std::string> WithVolumes(std::vector<std::string> words) const;
  void FillDraft();
  void SendAway();
  void InstallBackup();
  Result<void> InstallFiles(FormerContent& former, const fs::path& spare) const;
  Result<void> Replace(const fs::path& fresh, const fs::path& part, FormerContent& former,
                       const fs::path& spare) const;
  Result<void> InstallDraft() const;

  std::shared_ptr<VolumeHandler::Impl> handler_;
  const TransferId id_;
  const TransferVolumeCommand command_;
  std::shared_ptr<ByteSink> out_;
  boost::asio::steady_timer beat_;
  std::shared_ptr<ByteSink> program_;  // its input
  std::shared_ptr<PrintOut> print_;    // kMove
  std::shared_ptr<ByteSink> remote_;   // kMove: the other box's
  std::string early_;                  // that came before the program
  std::vector<std::function<void()>> resume_;
  fs::path draft_;
  Mount preloading_;  // of the volume that is replaced
  bool over_ = false;
};

void RunningTransfer::Run(TransferStep step) {
  const std::string& name = command_.volumes.front();
  const fs::path volume = handler_->At(name);
  if (RunsRestic(command_) && (step == TransferStep::kExport || step == TransferStep::kFillDraft))
    return Attend(
        handler_->effects.snapshot(command_, draft_, std::make_shared<ProgramOut>(EndOf(step), out_, 'o')));
  switch (step) {
    case TransferStep::kCheckEmpty:
      return OnDisk(step, [name, volume]() -> Result<void> {
        if (!HasContent(volume)) return {};
        return BadInput(fmt::format("{} is not empty: use --replace to overwrite it with the archive", name));
      });
    case TransferStep::kCheckExchangeable:
      return OnDisk(step, [volume] { return CheckExchangeable(volume); });
    case TransferStep::kExport:
      return RunHelper(
          step, {"save", volume.string(), command_.pack.empty() ? "-" : command_.pack, command_.path}, out_);
    case TransferStep::kMakeDraft: {
      draft_ = handler_->NewDraft(name);
      const bool replaces = command_.work == VolumeWork::kReplace && !IsDumpOrder(command_);
      return OnDisk(step, [draft = draft_, replaced = replaces ? volume : fs::path(), name,
                           data_dir = handler_->effects.data_dir] {
        const Result<void> mounted = CheckMirrorMounted(data_dir, name);
        return mounted ? MakeDraft(draft, replaced) : mounted;
      });
    }
    case TransferStep::kFillDraft:
      return FillDraft();
    case TransferStep::kInstall:
      if (command_.replace) preloading_ = handler_->effects.preloading_mount(name);
      // The handler keeps this object until the step is done, or its thread has ended.
      if (IsDumpOrder(command_) || RestoresFiles(command_)) return InstallBackup();
      return OnDisk(step, [this] { return InstallDraft(); });
    case TransferStep::kDigest:
      print_ = std::make_shared<PrintOut>();
      return RunHelper(step, WithVolumes({"print", handler_->At("").string()}), print_);
    case TransferStep::kSend:
      return SendAway();
    case TransferStep::kConfirm:
      remote_->Write(ExecFrame('e', ""));
      return;
    default:
      return;
  }
}

void RunningTransfer::RunHelper(TransferStep step, std::vector<std::string> words,
                                std::shared_ptr<ByteSink> to) {
  SpawnRequest request;
  request.argv = std::move(words);
  request.argv.insert(request.argv.begin(), handler_->effects.helper.string());
  request.environment = {"LC_ALL=C.UTF-8"};
  request.kill_order = step == TransferStep::kExport ? KillOrder::kBackup : KillOrder::kEarly;
  const char as = command_.work == VolumeWork::kMove ? 'i' : 'o';
  Attend(StartExec(handler_->loop, std::move(request), {},
                   std::make_shared<ProgramOut>(EndOf(step), std::move(to), as)));
}

void RunningTransfer::Attend(std::shared_ptr<ByteSink> program) {
  program_ = program;
  program->Write(std::exchange(early_, {}));
  for (auto& resume : std::exchange(resume_, {})) program->OnRoom(std::move(resume));
}

std::vector<std::string> RunningTransfer::WithVolumes(std::vector<std::string> words) const {
  words.insert(words.end(), command_.volumes.begin(), command_.volumes.end());
  return words;
}

void RunningTransfer::FillDraft() {
  constexpr TransferStep kStep = TransferStep::kFillDraft;
  if (IsDumpOrder(command_))
    return Attend(handler_->effects.load(command_.volumes.front(), draft_, AcceptsErrors(command_),
                                         std::make_shared<ProgramOut>(EndOf(kStep), out_, 'o')));
  if (command_.work == VolumeWork::kReceive)
    return RunHelper(kStep, WithVolumes({"receive", draft_.string(), command_.print}), out_);
  RunHelper(kStep, {"restore", draft_.string(), "-"}, out_);
}

void RunningTransfer::SendAway() {
  TransferVolumeCommand order;
  order.work = VolumeWork::kReceive;
  order.box = command_.to;
  order.volumes = command_.volumes;
  order.print = print_->Print();
  const auto heard = [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->handler_->Feed(TransferTargetHeard{self->id_});
  };
  remote_ = handler_->effects.ask(command_.to, order,
                                  std::make_shared<RemoteOut>(heard, EndOf(TransferStep::kConfirm)));
  RunHelper(TransferStep::kSend, WithVolumes({"save", handler_->At("").string(), "-"}), remote_);
}

// Blocks on the disk.
Result<void> RunningTransfer::InstallDraft() const {
  const fs::path volume = handler_->At(command_.volumes.front());
  if (command_.work == VolumeWork::kReplace) {
    const Result<void> recorded =
        RecordImport(handler_->effects.data_dir, command_.volumes.front(), preloading_, draft_);
    return recorded ? Exchange(draft_, volume) : recorded;
  }
  if (command_.work == VolumeWork::kPut)
    return RunBundleHelper(
        handler_->effects.helper,
        {"place", draft_.string(), volume.string(), command_.path, command_.contents ? "contents" : "thing",
         command_.archive ? "as-it-is" : "as-there"},
        -1);
  for (const std::string& name : command_.volumes) {
    const std::ofstream mark(handler_->At(std::string(kArrivalMark) + name));
    SetVolumeAside(handler_->effects.data_dir, name);
    std::error_code error;
    fs::rename(draft_ / name, handler_->At(name), error);
    if (error) return Fail(Reaction::kRetryLater, fmt::format("{}: {}", name, error.message()));
  }
  return SyncFolder(handler_->At(""));
}

// Blocks on the disk. A dump need not hold all files of the old volume, so that volume is always kept.
Result<void> RunningTransfer::Replace(const fs::path& fresh, const fs::path& part, FormerContent& former,
                                      const fs::path& spare) const {
  const std::string& name = command_.volumes.front();
  const fs::path volume = handler_->At(name), replaced = PartOf(volume, part);
  const fs::path volumes = handler_->effects.data_dir / "volumes";
  std::error_code error;
  const bool has_content =
      part.empty() ? HasContent(volume) : fs::exists(fs::symlink_status(replaced, error));
  former.is_deleted = has_content && !IsDumpOrder(command_) && !CanKeep(replaced, volumes);
  if (!has_content || former.is_deleted) return Exchange(PartOf(fresh, part), replaced);
  former.kept = KeptVolumeName(handler_->effects.data_dir, name);
  return ExchangeAndKeep(fresh, volume, volumes / former.kept, spare, part);
}

// Blocks on the disk.
Result<void> RunningTransfer::InstallFiles(FormerContent& former, const fs::path& spare) const {
  const std::string& name = command_.volumes.front();
  if (IsPathOrder(command_)) {
    const Result<fs::path> part = NarrowDraft(draft_, handler_->At(name), command_.path);
    return part ? Replace(draft_, *part, former, spare) : std::unexpected(part.error());
  }
  const Result<void> recorded = RecordImport(handler_->effects.data_dir, name, preloading_, draft_);
  return recorded ? Replace(draft_, {}, former, spare) : recorded;
}

void RunningTransfer::InstallBackup() {
  const std::string name = command_.volumes.front();
  const auto former = std::make_shared<FormerContent>();
  handler_->OnDisk(
      [this, name, former, spare = handler_->NewDraft(".old")] {
        return IsDumpOrder(command_) ? Replace(draft_ / name, {}, *former, spare)
                                     : InstallFiles(*former, spare);
      },
      [weak = weak_from_this(), name, former](const Result<void>& done) {
        const auto self = weak.lock();
        if (!self) return;
        if (done && !former->kept.empty()) {
          self->handler_->effects.kept(name, former->kept);
          self->Say(fmt::format(
              "the previous content is kept as a separate volume. To free its space: homeostat volume rm {}",
              former->kept));
        }
        if (done && former->is_deleted)
          self->Say("the previous content is deleted, because the box has too little disk space to keep it");
        self->EndOf(TransferStep::kInstall)(done ? "" : done.error().message);
      });
}

}  // namespace

std::shared_ptr<TransferIo> MakeTransferIo(std::shared_ptr<VolumeHandler::Impl> handler, TransferId id,
                                           const TransferVolumeCommand& command,
                                           std::shared_ptr<ByteSink> out) {
  return std::make_shared<RunningTransfer>(std::move(handler), id, command, std::move(out));
}

}  // namespace hs
