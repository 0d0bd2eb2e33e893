// homeostat doctor: checks this box and its paths to the others, and says what to do.
#include <fmt/format.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <filesystem>
#include <memory>

#include "app/cli/settings_file.h"
#include "app/cli/verbs.h"
#include "app/cli/words.h"
#include "runtime/agent/options.h"
#include "runtime/container/folder_disk.h"
#include "runtime/doctor/examine.h"

namespace hs {
namespace {

constexpr const char* kServiceSettings = "/etc/homeostat/homeostat.conf";

struct DoctorWords {
  std::vector<std::string> boxes;
  std::string config;
  std::string listen;
  std::vector<std::string> doors;
  bool dial_out = false;
  bool no_discovery = false;
};

// Fills what the command line left open. The file's other settings, and its mistakes, are for `up` to judge.
void ReadDoctorSettings(const std::string& path, DoctorWords& words, std::string& data) {
  if (::access(path.c_str(), R_OK) != 0) throw CliError("--config: cannot read " + path);
  DoctorWords file;
  std::string file_data;
  CLI::App up;
  up.add_option("--data", file_data);
  up.add_option("--listen", file.listen);
  up.add_option("--door", file.doors);
  up.add_flag("--dial-out", file.dial_out);
  up.add_flag("--no-discovery", file.no_discovery);
  FlagPlaces places;
  (void)ReadSettings(path, up, places);
  if (data.empty()) data = file_data;
  if (words.listen.empty()) words.listen = file.listen;
  if (words.doors.empty()) words.doors = file.doors;
  words.dial_out = words.dial_out || file.dial_out;
  words.no_discovery = words.no_discovery || file.no_discovery;
}

doctor::Setup DoctorSetupOf(const DoctorWords& words, const std::string& data) {
  const auto parse = [](const std::string& flag, const std::string& text, std::uint16_t port) {
    const Result<Endpoint> at = Endpoint::Parse(text.starts_with(':') ? "0.0.0.0" + text : text, port);
    if (!at) throw CliError(flag + ": " + at.error().message);
    return *at;
  };
  doctor::Setup setup{.dials_out = words.dial_out, .discovery = !words.no_discovery};
  setup.data_dir =
      std::filesystem::absolute(data.empty() ? DefaultDataDir(ProcessEnvironment(), ::geteuid() == 0) : data);
  setup.listen = parse("--listen", words.listen.empty() ? "0.0.0.0" : words.listen, kDefaultPort);
  setup.door = {setup.listen.ip, kDefaultDoorPort};
  for (const std::string& text : words.doors) {
    const Endpoint door = text == "none" ? Endpoint{} : parse("--door", text, kDefaultDoorPort);
    if (door.port != 443 && door.port != kDefaultTlsDoorPort) setup.door = door;
  }
  return setup;
}

void PrintFindingsAsJson(const doctor::Examination& result) {
  json::array findings;
  for (const doctor::Finding& finding : result.findings) {
    findings.push_back(json::object{{"severity", ToString(finding.severity)},
                                    {"check", SafeText(finding.check)},
                                    {"subject", SafeText(finding.subject)},
                                    {"problem", SafeText(finding.problem)},
                                    {"remedy", SafeText(finding.remedy)}});
  }
  PrintLine(json::serialize(json::object{{"ok", ExitCodeOf(result.findings) == 0},
                                         {"node_runs", result.node_runs},
                                         {"boxes_tried", result.boxes_tried},
                                         {"findings", std::move(findings)}}));
}

void PrintFindings(const doctor::Examination& result) {
  for (const doctor::Finding& finding : result.findings)
    PrintLine(
        fmt::format("{:<11}{}\n{:<11}{}", ToString(finding.severity), finding.problem, "", finding.remedy));
  const int code = ExitCodeOf(result.findings);
  if (code == 1) return;
  const std::string paths = result.boxes_tried == 0 ? ""
                            : result.boxes_tried == 1
                                ? " or its connection to 1 other box"
                                : fmt::format(" or its connections to {} other boxes", result.boxes_tried);
  PrintLine(code == 0 ? fmt::format("Nothing is wrong with this box{}.{}", paths,
                                    result.node_runs ? "" : " No node runs on it.")
                      : "Nothing wrong was found, but not everything could be checked.");
}

void RunDoctor(CliContext& context, DoctorWords words) {
  CliOptions options = context.options;
  if (words.config.empty() && options.data.empty() && ::access(kServiceSettings, R_OK) == 0)
    words.config = kServiceSettings;
  if (!words.config.empty()) ReadDoctorSettings(words.config, words, options.data);
  const doctor::Setup setup = DoctorSetupOf(words, options.data);
  if (!options.data.empty()) options.data = setup.data_dir;
  const Result<HttpTarget> node =
      options.context.empty() ? TargetOf(options, ProcessEnvironment()) : context.Target();
  if (!node) throw CliError(node.error().message);
  Result<doctor::Examination> result = doctor::Examine(setup, *node, words.boxes);
  if (!result) throw CliError(result.error().message);
  if (!result->node_runs) {
    const bool is_known = !words.config.empty() && ::access((words.config + ".disk").c_str(), R_OK) == 0;
    const auto mounted = CheckDiskMounted(setup.data_dir, is_known ? words.config + ".disk" : "", "identity");
    if (!mounted)
      result->findings.push_back({doctor::Severity::kWrong, "disk", setup.data_dir, mounted.error().message,
                                  "Mount that disk. The agent then starts by itself."});
  }
  options.json ? PrintFindingsAsJson(*result) : PrintFindings(*result);
  context.exit_code = ExitCodeOf(result->findings);
}

}  // namespace

void AddDoctorVerb(CLI::App& app, CliContext& context) {
  auto words = std::make_shared<DoctorWords>();
  auto* verb = app.add_subcommand("doctor",
                                  "Check this box and its connections to the other boxes, and suggest fixes");
  verb->add_option("NODE", words->boxes,
                   "test the connections to these boxes only (default: up to 32 boxes)");
  verb->add_option(
      "--config", words->config,
      fmt::format("the configuration file of 'up' (default without --data: {})", kServiceSettings));
  verb->add_option("--listen", words->listen,
                   "if no node runs here yet: check the box as if 'up' were run with this --listen value");
  verb->add_option("--door", words->doors,
                   "if no node runs here yet: check the box as if 'up' were run with this --door value")
      ->allow_extra_args(false);
  verb->add_flag("--dial-out", words->dial_out,
                 "if no node runs here yet: check the box as if 'up' were run with --dial-out");
  verb->add_flag("--no-discovery", words->no_discovery,
                 "check the box as if 'up' were run with --no-discovery");
  verb->footer("Exit codes: 0 no problem found, 1 a problem found, 2 not everything could be checked.");
  verb->callback([&context, words] { RunDoctor(context, *words); });
}

}  // namespace hs
