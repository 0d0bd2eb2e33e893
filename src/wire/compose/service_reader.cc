#include "wire/compose/service_reader.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <iterator>

#include "core/model/given_address.h"
#include "core/model/numbered.h"
#include "core/model/replica_text.h"
#include "core/model/sleep.h"
#include "core/volumes/mount_changes.h"
#include "wire/compose/bus_reader.h"
#include "wire/compose/cron_reader.h"
#include "wire/compose/job_reader.h"
#include "wire/compose/outlier_reader.h"
#include "wire/compose/scale_reader.h"
#include "wire/compose/stored_reader.h"
#include "wire/compose/survive_reader.h"
#include "wire/compose/ulimit_reader.h"
#include "wire/names.h"

namespace hs::compose {
namespace {

constexpr std::string_view kOfProcessesToo[] = {"volumes", "configs", "secrets"};

const YamlNode* Find(const YamlNode& map, std::string_view key) {
  const auto found = std::ranges::find(map.map, key, &YamlEntry::key);
  return found == map.map.end() ? nullptr : found->value.get();
}

class ServiceReader {
 public:
  explicit ServiceReader(Draft& draft) : draft_(draft), reader_(draft.reader), spec_(draft.spec) {}

  void Read(const Spot& spot) {
    reader_.SetReplicaNames(draft_.container ? ReplicaNames::kFilled : ReplicaNames::kKept);
    if (draft_.container) {
      spec_.container.emplace();
      spec_.health = {.kind = HealthKind::kNone, .interval = 30s, .timeout = 30s};
      // Compose leaves what has ended; a service that fails is another matter here.
      spec_.restart.when = RestartWhen::kOnFailure;
    }
    KeyTable table = Common();
    for (KeyTable (*part)(Draft&) : {EnvironmentKeys, PortKeys, HealthKeys, LifeKeys, NetworkKeys, LimitKeys})
      Append(table, part(draft_));
    AddContainerKeys(table);
    reader_.Keys(spot, table);
    Finish(spot);
    if (job_) FinishJob(draft_, *job_, std::move(job_words_));
    reader_.SetReplicaNames(ReplicaNames::kFilled);
  }

 private:
  static void Append(KeyTable& table, KeyTable more) { std::ranges::move(more, std::back_inserter(table)); }

  void AddContainerKeys(KeyTable& table) {
    if (!draft_.container) spec_.container.emplace();  // for the names of the keys alone
    KeyTable more;
    for (KeyTable (*part)(Draft&) : {ContainerKeys, DeviceKeys, MountKeys, HostKeys})
      Append(more, part(draft_));
    if (!draft_.container) {
      spec_.container.reset();
      for (Reader::Handler& handler : more) {
        if (std::ranges::find(kOfProcessesToo, handler.key) != std::end(kOfProcessesToo)) continue;
        const std::string hint = HintFor(handler.key, {});
        handler.handle = [this, hint](const Spot& at) {
          reader_.Problem(at, fmt::format("is not supported for a plain process, which has no `image`{}{}",
                                          hint.empty() ? "" : ": ", hint));
        };
      }
    }
    Append(table, std::move(more));
  }

  KeyTable Common() {
    return {
        {"command", [this](const Spot& at) { Command(at); }},
        {"working_dir", [this](const Spot& at) { WorkingDir(at); }},
        {"user", [this](const Spot& at) { User(at); }},
        {"stop_signal", [this](const Spot& at) { StopSignal(at); }},
        {"stop_grace_period",
         [this](const Spot& at) { Set(reader_.TakeDuration(at, 0s, kDay), spec_.stop_grace); }},
        {"labels", [this](const Spot& at) { ReadRouteLabels(draft_, at); }},
        {"profiles", [](const Spot&) {}},  // whoever calls has left out what they exclude
        {"ulimits", [this](const Spot& at) { spec_.ulimits = ReadUlimits(reader_, at); }},
        {"x-process", [this](const Spot& at) { Process(at); }},
        {"x-http", [this](const Spot& at) { ReadHttp(draft_, at); }},
        {"x-scale",
         [this](const Spot& at) {
           scale_ = at;
           spec_.scale = ReadScale(reader_, at);
         }},
        {"x-cron",
         [this](const Spot& at) {
           cron_ = at;
           ReadCron(draft_, at);
         }},
        {"x-job",
         [this](const Spot& at) {
           job_ = at;
           job_words_ = ReadJob(draft_, at);
         }},
        {"x-stored", [this](const Spot& at) { ReadStoredService(draft_, at); }},
        {"x-outliers", [this](const Spot& at) { ReadOutliers(reader_, at, spec_.outliers); }},
        {"x-bus", [this](const Spot& at) { ReadBus(reader_, at, spec_); }},
        {"x-first-slot",
         [this](const Spot& at) {
           if (const auto first = reader_.Integer(at, 0, 1))
             spec_.numbering = *first == 0 ? Numbering::kFromZero : Numbering::kFromOne;
         }},
        {"x-move", [this](const Spot& at) { Move(at); }},
        {"x-singleton",
         [this](const Spot& at) {
           singleton_ = at;
           spec_.singleton = ReadSingleton(reader_, at);
         }},
        {"x-survive",
         [this](const Spot& at) {
           draft_.survive = at;
           spec_.survive = ReadSurvive(reader_, at);
         }},
        {"x-priority",
         [this](const Spot& at) {
           draft_.priority_given = true;
           Set(reader_.Integer(at, 0, kPriorityMax), spec_.priority);
         }},
    };
  }

  void Finish(const Spot& spot) {
    FinishEnvironment(draft_);
    if (draft_.container) TakeSwarmCronjob(spot);
    FindNumbering(spot);
    if (draft_.container) FillServiceTemplates();
    if (const std::string why = WhyNoGivenAddress(spec_); !why.empty()) {
      reader_.Warn(*draft_.ipv4_address, "has no effect: " + why);
      spec_.ipv4_address.clear();
    }
    spec_.environment.assign(draft_.variables.begin(), draft_.variables.end());
    for (const Mount& mount : spec_.mounts) {
      if (mount.variable.empty()) continue;
      if (draft_.variables.contains(mount.variable) ||
          std::ranges::count(spec_.mounts, mount.variable, &Mount::variable) > 1)
        reader_.Problem(spot, fmt::format("the variable {} gets its value from a secret (x-variable), and "
                                          "from another place too: remove one of them",
                                          mount.variable));
    }
    if (spec_.environment.size() > 1024) reader_.Problem(spot, "has more than 1024 variables");
    if (!draft_.container && !command_ && spot.node->kind == YamlNode::Kind::kMap)
      reader_.Problem(spot, "has no image and no command; give one of them");
    CheckScale();
    if (spec_.scale && spec_.scale->target == ScaleTarget::kSubject && !spec_.bus)
      reader_.Problem(*scale_,
                      "scales on the message rate of a NATS subject, so the service needs x-bus: true");
    if (cron_) FinishCron(draft_, *cron_);
    if (singleton_) CheckSingleton(reader_, *singleton_, spec_, draft_.replicas.has_value());
    if (spec_.global && spec_.scale) reader_.Problem(*scale_, "cannot be combined with deploy.mode: global");
    if (draft_.cpu_quota > 0 && spec_.limits.cpu_millicores == 0)
      spec_.limits.cpu_millicores =
          static_cast<std::uint32_t>(std::max<std::int64_t>(draft_.cpu_quota * 1000 / draft_.cpu_period, 1));
    if (!draft_.container) return;
    ReadRouteVariables(draft_, spot);
    FinishDevices(draft_);
    if (draft_.image.entrypoint) spec_.command = *draft_.image.entrypoint;
    if (draft_.image.command) std::ranges::copy(*draft_.image.command, std::back_inserter(spec_.command));
    if (spec_.container->port == 0) spec_.container->port = PortOfContainer();
    if (!spec_.network_mode.empty()) spec_.networks.clear();
  }

  // swarm-cronjob starts a service that has no replicas otherwise.
  void TakeSwarmCronjob(const Spot& spot) {
    const auto label = [&](std::string_view key) {
      const auto found = std::ranges::find(draft_.labels, key, &std::pair<std::string, std::string>::first);
      return found == draft_.labels.end() ? std::string() : found->second;
    };
    std::string schedule = label("swarm.cronjob.schedule");
    if (cron_ || spec_.global || schedule.empty() || label("swarm.cronjob.enable") != "true") return;
    // The first one of six fields says the second.
    if (!schedule.starts_with('@') && std::ranges::count(schedule, ' ') == 5)
      schedule.erase(0, schedule.find(' ') + 1);
    CronSpec& cron = spec_.cron.emplace();
    cron.schedule = schedule;
    if (label("swarm.cronjob.skip-running") != "true") cron.overlap = Overlap::kReplace;
    spec_.replicas = 1;
    cron_ = spot;
    reader_.Warn(spot,
                 fmt::format("runs at the times of its label swarm.cronjob.schedule, as with x-cron: \"{}\"",
                             schedule));
  }

  // A single replica without a volume for its number is an ordinary service, whose slot is 1.
  void FindNumbering(const Spot& spot) {
    const auto in_volume = [](const Mount& mount) {
      return mount.kind == MountKind::kVolume && UsesSlot(mount.source);
    };
    const auto in_text = [this](const auto& entry) {
      return UsesSlot(entry.first.empty() ? spec_.container->hostname : draft_.variables.at(entry.first));
    };
    const bool several = draft_.container && spec_.replicas > 1 && !spec_.global && !spec_.scale;
    const bool required = IsNumbered(spec_) || std::ranges::any_of(spec_.mounts, in_volume);
    if (!required && !(several && std::ranges::any_of(draft_.templates, in_text))) return;
    if (!IsNumbered(spec_)) spec_.numbering = Numbering::kFromOne;
    if (const std::string why = job_ ? "a job cannot have numbered replicas" : WhyNotNumbered(spec_);
        !why.empty()) {
      if (required) return reader_.Problem(spot, "uses {{.Task.Slot}}: " + why);
      spec_.numbering = Numbering::kNone;
      return reader_.Warn(spot, "has no replica number to substitute for {{.Task.Slot}}: " + why);
    }
    if (spec_.update.order == UpdateOrder::kStartFirst || spec_.update.parallelism > 1)
      reader_.Warn(spot,
                   "has numbered replicas, which restart one at a time; update_config's order and "
                   "parallelism have no effect");
    for (Mount& mount : spec_.mounts) {
      if (mount.kind == MountKind::kVolume &&
          mount.source == AnonymousVolume(draft_.project.stack, spec_.name, mount.target))
        mount.source.append("-").append(kSlotTemplate);
    }
  }

  // Swarm's {{ }}: what the file knows. Where a replica starts, the names of its box and its own are filled in.
  void FillServiceTemplates() {
    TemplateValues values{{".Service.Name", draft_.project.stack + "_" + draft_.name},
                          {".Node.Platform.OS", "linux"}};
    if (spec_.global) values[".Task.Slot"] = fmt::format("{{{{{}}}}}", kNodeId);
    if (!spec_.global && !spec_.scale && spec_.replicas <= 1 && !IsNumbered(spec_))
      values[".Task.Slot"] = "1";
    const TemplateValues later{{std::string(kNodeHostname), ""},
                               {std::string(kNodeId), ""},
                               {std::string(kTaskName), ""},
                               {std::string(kTaskId), ""}};
    for (const auto& [name, at] : draft_.templates) {
      std::string& text = name.empty() ? spec_.container->hostname : draft_.variables.at(name);
      text = FillTemplates(text, values);
      const std::string rest = FillTemplates(IsNumbered(spec_) ? WithSlot(text, "1") : text, later);
      if (name.empty() && IsNumbered(spec_) && !rest.empty() && !IsWord(rest, ".-_", 253)) {
        reader_.Warn(at, "has no effect: it is not a host's name");
        text.clear();
      }
      const bool slot = rest.find(".Task.Slot") != std::string::npos;
      if (slot && spec_.scale)
        reader_.Warn(at,
                     "has no replica number to substitute for {{.Task.Slot}}, since replicas with x-scale "
                     "have none; use deploy.replicas");
      if (name.empty() && rest.find("{{") != std::string::npos) text.clear();
    }
  }

  // Where the door and checks go: the first one that is published. 443 speaks TLS, which ends at the door.
  std::uint16_t PortOfContainer() const {
    const auto fits = [](const PublishedPort& port) { return !port.udp && port.target != 443; };
    const auto port = std::ranges::find_if(spec_.ports, fits);
    if (port != spec_.ports.end()) return port->target;
    return draft_.exposed == 0 && !spec_.ports.empty() ? spec_.ports.front().target : draft_.exposed;
  }

  void Command(const Spot& spot) {
    if (draft_.container) {
      if (spot.node->kind != YamlNode::Kind::kNull) draft_.image.command = reader_.Command(spot);
      return;
    }
    if (command_) return reader_.Problem(spot, "the command is given twice, here and at " + command_->path);
    command_ = spot;
    if (auto words = reader_.Program(spot)) spec_.command = std::move(*words);
  }

  void WorkingDir(const Spot& spot) {
    const auto text = draft_.Given(spot);
    if (!text) return;
    if (!IsLine(*text, 4096)) return reader_.Problem(spot, "is not a directory's name");
    spec_.working_dir = *text;
  }

  void User(const Spot& spot) {
    const auto text = draft_.Given(spot);
    if (!text) return;
    if (!IsWord(*text, "._-:$", 64)) return reader_.Problem(spot, "is not a user's name or number");
    if (*text != ":") spec_.user = *text;  // of two variables that are not set
  }

  // deploy.replicas is where a scaled service starts from.
  void CheckScale() {
    if (!spec_.scale) return;
    const ScaleSpec& scale = *spec_.scale;
    if (const std::string why = WhyCannotSleep(spec_); !why.empty()) reader_.Problem(*scale_, why);
    if (!draft_.replicas) spec_.replicas = std::max(scale.min, 1U);
    if (spec_.replicas < scale.min || spec_.replicas > scale.max) {
      reader_.Problem(*scale_, fmt::format("runs from {} to {} replicas, but deploy.replicas is {}",
                                           scale.min, scale.max, spec_.replicas));
    }
  }

  void Move(const Spot& spot) {
    const auto text = reader_.NonEmpty(spot);
    if (text && *text != "never") return reader_.Problem(spot, "must be never, or left out");
    if (text) spec_.movable = false;
  }

  void StopSignal(const Spot& spot) {
    const auto text = draft_.Given(spot);
    if (!text) return;
    auto signal = ParseSignal(*text);
    if (!signal) return reader_.Problem(spot, signal.error().message);
    spec_.stop_signal = std::move(*signal);
    draft_.image.stop_signal_given = true;
  }

  void Process(const Spot& spot) {
    if (draft_.container) return reader_.Problem(spot, "a service cannot have both `image` and `x-process`");
    const Reader::Handler handlers[] = {
        {"command", [this](const Spot& at) { Command(at); }},
        {"bundle",
         [this](const Spot& at) {
           auto directory = reader_.NonEmpty(at);
           if (!directory) return;
           if (!IsLine(*directory, 4096)) return reader_.Problem(at, "is not a directory's name");
           draft_.bundle = BundleSource{reader_.DirectoryAt(at, *directory), reader_.Place(at)};
         }},
    };
    reader_.Keys(spot, handlers);
  }

  Draft& draft_;
  Reader& reader_;
  ServiceSpec& spec_;
  std::optional<Spot> command_;
  std::optional<Spot> scale_;
  std::optional<Spot> singleton_;
  std::optional<Spot> cron_;
  std::optional<Spot> job_;
  std::vector<std::string> job_words_;
};

}  // namespace

bool IsContainer(const YamlNode& service) {
  return std::ranges::any_of(std::array{"image", "build", "extends"},
                             [&](const char* key) { return Find(service, key) != nullptr; });
}

void ReadService(Draft& draft, const Spot& spot) {
  draft.container = IsContainer(*spot.node);
  ServiceReader(draft).Read(spot);
}

std::optional<std::string> Draft::Given(const Spot& spot) const {
  if (!container) return reader.NonEmpty(spot);
  auto text = reader.Text(spot);
  return text && !text->empty() ? std::move(text) : std::nullopt;
}

std::optional<std::string> Draft::ServiceNamed(const Spot& spot, const std::string& written) const {
  const auto found = project.services.find(written);
  if (found != project.services.end()) return found->second;
  const auto left_out = project.disabled.find(written);
  if (left_out != project.disabled.end()) {
    reader.Problem(spot, fmt::format("{0} runs only with the profile {1}; add --profile {1}", written,
                                     left_out->second));
  } else {
    reader.Problem(spot, fmt::format("there is no service {}", written));
  }
  return std::nullopt;
}

}  // namespace hs::compose
