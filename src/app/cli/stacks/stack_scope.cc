#include "app/cli/stacks/stack_scope.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "app/cli/stacks/compose_file.h"
#include "app/cli/words.h"
#include "base/encoding.h"
#include "wire/compose/names.h"

namespace hs {
namespace {

enum class ScopeWords {
  kNone,
  kServices,  // each begins with a service's name: web, web=3
  kPaths,     // those of the form SERVICE:PATH, among all positional words
  kQuota,     // service.NAME, a word of the verb's subcommand
  kStack,     // the name of a stack that is deployed
  kNewStack,  // the name of a stack that need not be deployed
};

struct ScopeRow {
  std::string_view verb;
  ScopeWords words;
  bool changes = false;
  bool whole_stack = false;    // without a word, -p means all of the stack
  bool lists = false;          // -p leaves the rows of other stacks out
  const char* flag = nullptr;  // holds the words; null: the first positional option does
};

// A verb that is not here refuses -p.
constexpr ScopeRow kScopeRows[] = {
    {.verb = "deploy", .words = ScopeWords::kNewStack, .flag = "--name"},
    {.verb = "plan", .words = ScopeWords::kNewStack, .flag = "--name"},
    {.verb = "config", .words = ScopeWords::kNewStack, .flag = "--name"},
    {.verb = "rm", .words = ScopeWords::kStack},
    {.verb = "rollback", .words = ScopeWords::kStack},
    {.verb = "history", .words = ScopeWords::kStack},
    {.verb = "ls", .words = ScopeWords::kNone, .lists = true},
    {.verb = "top", .words = ScopeWords::kNone, .lists = true},
    {.verb = "ps", .words = ScopeWords::kServices, .lists = true},
    {.verb = "logs", .words = ScopeWords::kServices, .whole_stack = true},
    {.verb = "events", .words = ScopeWords::kServices, .whole_stack = true},
    {.verb = "why", .words = ScopeWords::kServices, .whole_stack = true},
    {.verb = "inspect", .words = ScopeWords::kServices, .whole_stack = true},
    {.verb = "restart", .words = ScopeWords::kServices, .changes = true, .whole_stack = true},
    {.verb = "stop", .words = ScopeWords::kServices, .changes = true, .whole_stack = true},
    {.verb = "start", .words = ScopeWords::kServices, .changes = true, .whole_stack = true},
    {.verb = "hold", .words = ScopeWords::kServices, .changes = true, .whole_stack = true},
    {.verb = "maintenance", .words = ScopeWords::kServices, .changes = true},
    {.verb = "scale", .words = ScopeWords::kServices, .changes = true},
    {.verb = "exec", .words = ScopeWords::kServices, .changes = true},
    {.verb = "port-forward", .words = ScopeWords::kServices, .changes = true},
    {.verb = "run", .words = ScopeWords::kServices, .changes = true, .flag = "--service"},
    {.verb = "cp", .words = ScopeWords::kPaths, .changes = true},
    {.verb = "quota", .words = ScopeWords::kQuota, .changes = true},
};

// Without a word, these mean the stack of the folder.
constexpr std::string_view kBareVerbs[] = {"logs", "history", "rollback", "stop", "start", "restart"};

constexpr std::string_view kQuotaOfService = "service.";

// The length of the service's name at the start of a word; 0: there is none.
std::size_t ServicePartOf(const std::string& word, ScopeWords words) {
  if (words != ScopeWords::kPaths) return std::min(word.find_first_of("=:"), word.size());
  const std::size_t colon = word.find(':');
  return colon == std::string::npos || word.starts_with('/') || word.starts_with('.') ? 0 : colon;
}

void ReplaceWords(CLI::Option& option, const std::vector<std::string>& words) {
  if (words == option.results()) return;
  option.clear();
  for (const std::string& word : words) option.add_result(word);
  option.run_callback();
}

class StackScope {
 public:
  StackScope(CLI::App& app, CliContext& context) : app_(app), context_(context) {}

  // Before required words are missed.
  void TakeFlag(const std::string& word) {
    if (word.empty()) throw CliError("-p is empty: check for an unset shell variable");
    named_ = StackCalled(word);
    if (app_.get_subcommands().empty()) return;
    const ScopeRow* row = Row();
    if (row == nullptr) throw CliError(fmt::format("-p does not apply to '{}'", Verb().get_name()));
    const bool takes_stack = row->words == ScopeWords::kStack || row->words == ScopeWords::kNewStack;
    const auto options = OptionsOf(*row);
    if (options.empty() || options.front()->count() > 0 || !(takes_stack || row->whole_stack)) return;
    options.front()->add_result(named_);
    filled_ = true;
  }

  // Between parsing and the verb.
  void Apply() {
    const ScopeRow* row = app_.get_subcommands().empty() ? nullptr : Row();
    if (row == nullptr) return;
    auto options = OptionsOf(*row);
    if (std::ranges::count(kBareVerbs, row->verb) > 0 && options.front()->count() == 0)
      TakeFolder(*options.front());
    std::erase_if(options, [](const CLI::Option* option) { return option->count() == 0; });
    if (row->words == ScopeWords::kStack || row->words == ScopeWords::kNewStack) {
      if (!named_.empty() && !options.empty()) RequireSameStack(*options.front());
      return;
    }
    if (!named_.empty()) {
      if (options.empty() && !row->lists)
        throw CliError(fmt::format("-p applies to '{}' only with a service name as an argument", row->verb));
      services_ = RequireServices();
      if (row->lists) context_.ListOnly(named_, services_);
      if (filled_) return ReplaceWords(*options.front(), WholeStack(*options.front()));
    }
    for (CLI::Option* option : options) {
      std::vector<std::string> words = option->results();
      for (std::string& word : words) {
        const std::size_t begin = row->words == ScopeWords::kQuota ? kQuotaOfService.size() : 0;
        if (begin > 0 && !word.starts_with(kQuotaOfService)) {
          if (!named_.empty())
            throw CliError("-p applies to 'quota' only with a service quota (service.NAME)");
          continue;
        }
        const std::string name = word.substr(begin, ServicePartOf(word.substr(begin), row->words));
        if (name.empty()) continue;
        word.replace(begin, name.size(), named_.empty() ? InFolder(name, *row) : InNamedStack(name));
      }
      ReplaceWords(*option, words);
    }
  }

 private:
  CLI::App& Verb() const { return *app_.get_subcommands().front(); }

  const ScopeRow* Row() const {
    const auto* row = std::ranges::find(kScopeRows, std::string_view(Verb().get_name()), &ScopeRow::verb);
    return row == std::end(kScopeRows) ? nullptr : row;
  }

  std::vector<CLI::Option*> OptionsOf(const ScopeRow& row) const {
    if (row.words == ScopeWords::kNone) return {};
    const bool nested = row.words == ScopeWords::kQuota && !Verb().get_subcommands().empty();
    CLI::App& verb = nested ? *Verb().get_subcommands().front() : Verb();
    auto options = verb.get_options([&row](CLI::Option* option) {
      return row.flag == nullptr ? option->get_positional() : option->check_name(row.flag);
    });
    if (row.words != ScopeWords::kPaths && options.size() > 1) options.resize(1);
    return options;
  }

  void TakeFolder(CLI::Option& option) {
    const Result<std::string> stack = StackOfFolder();
    if (!stack) throw CliError(stack.error().message + "; name a stack instead");
    if (stack->empty()) throw CLI::RequiredError(option.get_name());
    if (!ServicesOfStack(*stack))
      throw CliError(fmt::format("this folder's stack, {}, is not deployed", *stack));
    named_ = *stack;
    filled_ = true;
    ReplaceWords(option, {named_});
  }

  void RequireSameStack(const CLI::Option& option) const {
    for (const std::string& word : option.results()) {
      if (StackCalled(word) != named_)
        throw CliError(
            fmt::format("two different stacks were given, {} with -p and {} as an argument: give only one",
                        named_, word));
    }
  }

  // The cluster's names of its services; none: it is not deployed.
  std::optional<std::set<std::string>> ServicesOfStack(const std::string& stack) {
    const json::value stacks = ParseBody(context_.Get("/v1/stacks"));
    for (const json::value& row : stacks.as_array()) {
      if (Word(row, "stack") != stack) continue;
      std::set<std::string> names;
      for (const json::value& name : row.at("services").as_array()) names.insert(TextOf(name));
      return names;
    }
    return std::nullopt;
  }

  std::set<std::string> RequireServices() {
    auto services = ServicesOfStack(named_);
    if (!services) throw CliError(fmt::format("-p: no stack '{}' is deployed", named_));
    return *std::move(services);
  }

  // A service with the stack's name would be taken in its place.
  std::vector<std::string> WholeStack(const CLI::Option& option) {
    if (!context_.FindService(named_)) return {named_};
    if (option.get_expected_max() > 1 || services_.size() == 1) return {services_.begin(), services_.end()};
    if (Verb().get_name() == "restart" || Verb().get_name() == "hold") return {named_ + "/"};
    throw CliError(fmt::format(
        "{0} is the name of both a stack and a service; specify one service of the stack {0}: {1}", named_,
        fmt::join(services_, ", ")));
  }

  std::string InNamedStack(const std::string& word) {
    if (word.contains('/') && !word.starts_with(named_ + "/")) throw NotInStack(word);
    if (const auto own = context_.FindService(named_ + "/" + word)) return own->service;
    HttpCall call;
    call.target = "/v1/inspect/" + PercentEncoded(word);
    const HttpReply reply = context_.Raw(call);
    if (reply.status == 404) return word;  // an ended replica, or a mistake that the verb names
    if (reply.status != 200) throw CliError(ErrorText(reply));
    const json::value about = ParseBody(reply.body);
    const std::string kind = Word(about, "kind");
    if (kind == "node" || (kind == "stack" ? word : Word(about, "stack")) == named_) return word;
    throw NotInStack(word);
  }

  CliError NotInStack(const std::string& word) const {
    return CliError(fmt::format("the stack {} has no service '{}'; it has: {}", named_, word,
                                fmt::join(services_, ", ")));
  }

  // See FolderChoice::in_file. A folder that is deployed only with -p has no stack under its own name.
  bool IsOwnServiceOfFile(const FolderChoice& choice) {
    const auto project = ReadComposeProject({});
    if (!project || std::ranges::count(project->file.stack.services, choice.word, NameInFile) == 0)
      return false;
    if (choice.deployed) return true;
    std::error_code unknown;
    const std::string here = std::filesystem::canonical(project->directory, unknown).filename();
    const json::value stacks = ParseBody(context_.Get("/v1/stacks"));
    return std::ranges::any_of(stacks.as_array(), [&](const json::value& row) {
      const std::string folder = Word(row, "folder");
      return Word(row, "stack") == choice.in_cluster->stack && !folder.empty() && folder != here;
    });
  }

  std::string InFolder(const std::string& word, const ScopeRow& row) {
    if (word.contains('/')) return word;
    if (!folder_) folder_ = StackOfFolder();
    if (*folder_ && (*folder_)->empty()) return word;
    // A script with `run --rm` was written for Compose, which knows only the folder's stack.
    const bool as_compose = row.verb == "run" && Verb().count("--rm") > 0;
    if (as_compose && !*folder_) throw CliError(folder_->error().message + "; choose a stack with -p STACK");
    FolderChoice choice{.word = word,
                        .stack = folder_->value_or(""),
                        .terminal = as_compose || IsOnTerminal(),
                        .changes = row.changes,
                        .in_folder = std::nullopt,
                        .in_cluster = context_.FindService(word)};
    if (choice.in_cluster && choice.in_cluster->stack == choice.stack) return word;
    if (!choice.stack.empty()) {
      choice.in_folder = context_.FindService(choice.stack + "/" + word);
      choice.deployed = choice.in_folder || (choice.in_cluster && ServicesOfStack(choice.stack));
      if (row.changes && choice.in_cluster && !choice.in_folder) choice.in_file = IsOwnServiceOfFile(choice);
    }
    const auto chosen = ChooseInFolder(choice);
    if (!chosen) throw CliError(chosen.error().message);
    if (!chosen->warning.empty()) PrintError(fmt::format("homeostat: {}\n", chosen->warning));
    return chosen->word;
  }

  CLI::App& app_;
  CliContext& context_;
  std::string named_;               // by -p
  std::set<std::string> services_;  // of that stack
  bool filled_ = false;             // the verb's word comes from -p
  std::optional<Result<std::string>> folder_;
};

}  // namespace

std::string StackCalled(const std::string& word) {
  return compose::LabelOf(word, [](const std::string&) { return false; });
}

// Either may be redirected: psql < dump.sql, 2>&1 | less.
bool IsOnTerminal() { return ::isatty(STDIN_FILENO) != 0 || ::isatty(STDERR_FILENO) != 0; }

Result<ChosenService> ChooseInFolder(const FolderChoice& choice) {
  const std::string& word = choice.word;
  const auto& other = choice.in_cluster;
  if (other && other->stack == choice.stack) return ChosenService{word, ""};
  if (choice.terminal && choice.in_folder) {
    const std::string note =
        fmt::format("using the service {} of this folder's stack, {}", word, choice.stack);
    return ChosenService{choice.in_folder->service, other ? note : ""};
  }
  // shop-web names its stack.
  if (!other || (!choice.in_folder && word.starts_with(other->stack + "-"))) return ChosenService{word, ""};
  if (choice.terminal && choice.changes && !choice.stack.empty()) {
    const std::string lacks = choice.deployed ? fmt::format("has no service '{}'", word) : "is not deployed";
    return BadInput(
        fmt::format("this folder's stack, {0}, {1}; for the service {2} of the stack {3}, write {3}/{2}",
                    choice.stack, lacks, word, other->stack));
  }
  if (choice.changes && (choice.in_folder || choice.in_file)) {
    return BadInput(fmt::format(
        "{0} is ambiguous: it is a service of the stack {1}, but this folder's stack, {2}, also has a "
        "service {0}. Nothing was changed. Write {2}/{0} or {1}/{0}, or choose with -p STACK",
        word, other->stack, choice.stack));
  }
  const std::string folder = choice.stack.empty() ? "this folder's compose file cannot be read"
                                                  : "this folder's stack is " + choice.stack;
  return ChosenService{
      word, fmt::format("warning: using the service {} from the stack {}, but {}; choose with -p STACK", word,
                        other->stack, folder)};
}

void AddStackScope(CLI::App& app, CliContext& context) {
  const auto scope = std::make_shared<StackScope>(app, context);
  app.add_option_function<std::string>(
      "-p,--project-name", [scope](const std::string& word) { scope->TakeFlag(word); },
      "the stack to act on; on a terminal the default is this folder's stack");
  for (const std::string_view verb : kBareVerbs) {
    CLI::Option* word = app.get_subcommand(std::string(verb))
                            ->get_options([](CLI::Option* option) { return option->get_positional(); })
                            .front();
    word->required(false)->description(word->get_description() + "; default: this folder's stack");
  }
  app.parse_complete_callback([scope] { scope->Apply(); });
}

}  // namespace hs
