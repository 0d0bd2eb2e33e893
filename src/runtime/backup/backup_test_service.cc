#include "runtime/backup/backup_test_service.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <iostream>
#include <memory>
#include <optional>
#include <string>

#include "core/backup/backup_tests.h"
#include "core/backup/database_dumps.h"
#include "core/backup/pipefail.h"
#include "runtime/backup/backup_test_sandbox.h"
#include "runtime/backup/before_back.h"
#include "runtime/bundle/bundle.h"
#include "runtime/os/clock.h"
#include "runtime/os/fd.h"
#include "runtime/os/run.h"
#include "runtime/process/file_tree.h"
#include "runtime/process/log_reader.h"
#include "runtime/process/process_host.h"
#include "wire/codec.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

constexpr Duration kBackupTestProbePause = 500ms;
constexpr Duration kRecoveryWait = 30s;
constexpr Duration kRecoveryPause = 2s;
constexpr std::size_t kBackupTestLinesShown = 10;

// Runs a program that reads the copy.
Result<void> ReadBackupTestCopy(const std::string& what, const SpawnRequest& program, const fs::path& copy) {
  const Fd input(open(copy.c_str(), O_RDONLY | O_CLOEXEC));
  if (!input) return BadInput(fmt::format("{}: {}", copy.string(), std::strerror(errno)));
  const auto end = Run(program.argv, {.input_fd = input.get(),
                                      .environment = program.environment,
                                      .out_bytes_max = 0,
                                      .echoes_error = true});
  if (!end) return std::unexpected(end.error());
  if (end->exit_code == 0) return {};
  std::string said = end->error.substr(0, end->error.find_last_not_of(" \t\r\n") + 1);
  said.erase(0, said.rfind('\n') + 1);
  return BadInput(
      fmt::format("{} ended with code {}{}{}", what, end->exit_code, said.empty() ? "" : ": ", said));
}

// Runs `by`. Its errors go to ours.
Result<DumpMeter> MeasureBackupTestResult(SpawnRequest by) {
  auto output = MakePipe();
  if (!output) return BadInput(fmt::format("`by` gets no pipe: {}", std::strerror(errno)));
  by.standard = {-1, output->write.get(), STDERR_FILENO};
  const Result<pid_t> started = SpawnProgram(by);
  if (!started) return std::unexpected(started.error());
  output->write.Close();
  Result<DumpMeter> meter = MeasureDump(output->read.get(), {});
  output->read.Close();
  int status = W_EXITCODE(0, SIGKILL);
  waitpid(*started, &status, 0);
  ProgramEnd end;
  end.SetStatus(status);
  if (end.exit_code == 0) return meter;
  return BadInput(fmt::format("the restore is not proven: `by` ended with code {}", end.exit_code));
}

Result<void> UnpackBackupTestCopy(const BackupTestOrder& order) {
  const fs::path volume = order.data_dir / "volumes" / order.volume, copy = order.data_dir / kBackupTestCopy;
  std::error_code error;
  fs::create_directories(volume, error);
  fs::permissions(volume, static_cast<fs::perms>(0755), error);
  SpawnRequest helper;
  helper.argv = {order.program_dir / "homeostat-bundle", "restore", volume, "-"};
  helper.environment = OwnEnvironment();
  if (auto read = ReadBackupTestCopy("unpacking the copy", helper, copy); !read) return read;
  fs::remove(copy, error);
  if (fs::is_empty(volume, error)) return BadInput("the copy is empty");
  return {};
}

ProcessHostOptions BackupTestHosting(const BackupTestOrder& order, const BundleStore& bundles) {
  ProcessHostOptions hosting;
  hosting.data_dir = order.data_dir;
  hosting.shim = order.program_dir / "homeostat-shim";
  hosting.node = order.node;
  hosting.node_name = order.node_name;
  hosting.encode_spec = [](const ServiceSpec& spec) { return EncodeServiceSpec(spec); };
  hosting.unpack = [bundles](const Digest& digest, const fs::path& into) {
    return bundles.Unpack(digest, into);
  };
  hosting.unpack_layer = [](const Digest&, const LayerTask&) -> Result<void> {
    return BadInput("a layer of the image is gone");
  };
  hosting.open_secret = [](const SecretDoc& secret) -> Result<std::string> { return secret.sealed; };
  hosting.allow_host_paths = order.allow_host_paths;
  hosting.work_user = order.work_user;
  hosting.use_cgroups = false;
  hosting.open_files = order.open_files;
  if (order.network) {
    hosting.attach = [network = *order.network](ReplicaId, const ServiceSpec&, const std::string&) {
      return Result<ContainerNetwork>(network);
    };
  }
  return hosting;
}

// One run of the service. All calls block.
class BackupTestReplica {
 public:
  BackupTestReplica(const BackupTestOrder& order, const BundleStore& bundles)
      : order_(order),
        host_(loop_, BackupTestHosting(order, bundles), [this](const Input& input) { Take(input); }) {
    const ServiceSpec spec = order.IsRestore() ? order.spec : BackupTestSpec(order.spec);
    host_.Start({order.id, std::make_shared<const ServiceSpec>(spec), 0, order.secrets});
    while (!address_ && ended_.empty()) loop_.run_one();
  }

  Result<void> AwaitServer() {
    Result<void> healthy = AwaitHealth();
    const auto replica = host_.AccessTo(order_.id);
    return replica && AwaitRealServer(replica->pid, {}) ? AwaitHealth() : healthy;
  }

  Result<void> Load(const BackupPlan& plan) {
    // The check of a service may fail on an empty volume. A return would wait for it, so a test fails.
    if (const auto ready = AwaitServer(); !ready && (!order_.IsRestore() || !ended_.empty()))
      return BadInput("before the copy is read, " + ready.error().message);
    const auto back = host_.ExecRequest(order_.id, BackOnNewVolume(order_.spec, plan), "", false);
    if (!back) return std::unexpected(back.error());
    return ReadBackupTestCopy("`back`", *back, order_.data_dir / kBackupTestCopy);
  }

  Result<void> Prove(const BackupPlan& plan) {
    if (auto ready = AwaitServer(); !ready) return ready;
    const auto backup = MeasureDump(order_.data_dir / kBackupTestCopy, {});
    if (!backup) return std::unexpected(backup.error());
    const auto by = host_.ExecRequest(order_.id, WithPipefail(plan.by, PipeFailure::kFailsScript), "", false);
    if (!by) return std::unexpected(by.error());
    // A server that was killed at the end of its grace period listens while it recovers, and refuses clients.
    const Time limit = MonotonicNow() + kRecoveryWait;
    Result<DumpMeter> again = MeasureBackupTestResult(*by);
    while (!again && ended_.empty() && MonotonicNow() < limit) {
      loop_.run_for(kRecoveryPause);
      again = MeasureBackupTestResult(*by);
    }
    if (!again) return std::unexpected(again.error());
    return ProveRestore(*backup, *again);
  }

  // As a replica is stopped.
  void Stop() {
    host_.Signal({order_.id, order_.spec.stop_signal});
    const Time limit = MonotonicNow() + order_.spec.stop_grace;
    while (ended_.empty() && MonotonicNow() < limit) loop_.run_one_for(kBackupTestProbePause);
    while (ended_.empty()) {
      host_.Kill({order_.id});
      loop_.run_one_for(kBackupTestProbePause);
    }
  }

  Result<void> WithLastLines(Result<void> outcome) const {
    if (outcome) return outcome;
    for (const std::string& line : ReadLog(host_.LogDir(order_.id), kBackupTestLinesShown))
      std::cerr << line << '\n';
    return outcome;
  }

  Result<void> AwaitHealth() {
    const HealthCheck& check = order_.spec.health;
    BackupTestHealth health(check, MonotonicNow());
    while (ended_.empty()) {
      probed_.reset();
      if (check.kind == HealthKind::kNone) {
        probed_.emplace().healthy = true;
      } else {
        host_.Probe({order_.id, 0, check, *address_});
      }
      while (!probed_) loop_.run_one();
      const auto verdict = health.Probed(MonotonicNow(), probed_->healthy, probed_->detail);
      loop_.run_for(kBackupTestProbePause);
      if (verdict && ended_.empty()) return *verdict;
    }
    return BadInput(ended_);
  }

 private:
  void Take(const Input& input) {
    if (const auto* started = std::get_if<ReplicaStarted>(&input)) address_ = started->address;
    if (const auto* probed = std::get_if<ProbeResult>(&input)) probed_ = *probed;
    if (const auto* failed = std::get_if<ReplicaStartFailed>(&input))
      ended_ = "the service does not start: " + failed->reason;
    if (const auto* end = std::get_if<ReplicaExited>(&input)) {
      ended_ = end->term_signal != 0 ? fmt::format("the service was killed by signal {}", end->term_signal)
                                     : fmt::format("the service ended with code {}", end->exit_code);
      if (!end->reason.empty()) ended_ += ": " + end->reason;
    }
  }

  const BackupTestOrder& order_;
  boost::asio::io_context loop_{1};
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> waits_{loop_.get_executor()};
  std::optional<Endpoint> address_;
  std::optional<ProbeResult> probed_;
  std::string ended_;  // why it does not run
  ProcessHost host_;
};

std::uint64_t BytesOfFiles(const fs::path& folder) {
  std::uint64_t bytes = 0;
  std::error_code error, ignored;
  for (fs::recursive_directory_iterator it(folder, error), end; !error && it != end; it.increment(error)) {
    if (fs::is_regular_file(it->symlink_status(ignored))) bytes += it->file_size(ignored);
  }
  return bytes;
}

Result<void> ConcludeRestore(const BackupTestOrder& order) {
  std::error_code ignored;
  RestoredBytes bytes{fs::file_size(order.data_dir / kBackupTestCopy, ignored),
                      BytesOfFiles(order.data_dir / "volumes" / order.volume)};
  for (const std::string& name : OtherVolumes(order.spec, order.volume))
    bytes.discarded[name] = BytesOfFiles(order.data_dir / kBackupTestChanges / ChangesOfVolume(name));
  const Result<std::string> warning = JudgeRestoredBytes(bytes);
  if (!warning) return std::unexpected(warning.error());
  const Fd volumes(open((order.data_dir / "volumes").c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!volumes || syncfs(volumes.get()) != 0)
    return BadInput(fmt::format("the new volume cannot be synced: {}", std::strerror(errno)));
  std::cout << *warning << std::flush;
  return {};
}

Result<void> LoadAndProve(const BackupTestOrder& order, const BundleStore& bundles) {
  const auto plan = std::ranges::find(order.spec.copies, order.volume, &BackupPlan::volume);
  if (plan == order.spec.copies.end() || plan->by.empty())
    return BadInput("a restore by `back` cannot be proven without `by`");
  std::optional<BackupTestReplica> replica(std::in_place, order, bundles);
  if (auto loaded = replica->WithLastLines(replica->Load(*plan)); !loaded) return loaded;
  replica->Stop();
  replica.reset();
  RemoveTree(ReplicaDir(order.data_dir, order.id).path());
  replica.emplace(order, bundles);
  if (auto proven = replica->WithLastLines(replica->Prove(*plan)); !proven || !order.IsRestore())
    return proven;
  replica->Stop();
  return ConcludeRestore(order);
}

}  // namespace

Result<void> TryServiceOnBackup(const BackupTestOrder& order) {
  const auto bundles = BundleStore::Open(order.data_dir / "bundles", order.program_dir / "homeostat-bundle");
  if (!bundles) return std::unexpected(bundles.error());
  if (order.IsRestore() || IsDump(order.copy)) return LoadAndProve(order, *bundles);
  if (auto unpacked = UnpackBackupTestCopy(order); !unpacked) return unpacked;
  BackupTestReplica replica(order, *bundles);
  return replica.WithLastLines(replica.AwaitHealth());
}

}  // namespace hs
