// Walks a YAML tree and collects every problem with its place and key path. Internal to compose/.
//
// A Spot is "this node, reached by this path". Take* functions return the value, or note a problem and return
// nothing.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/time.h"
#include "wire/compose/compose.h"
#include "wire/compose/scalars.h"
#include "wire/compose/text_check.h"
#include "wire/compose/yaml_tree.h"

namespace hs::compose {

struct Spot {
  YamlPtr node;
  Mark mark;  // of the key where there is one: that is what a person looks for
  std::string path;
};

using Variables = std::map<std::string, std::string>;

// One file of the project.
struct SourceFile {
  std::string name;       // for messages
  std::string directory;  // where its relative paths begin, relative to the project's directory
  std::shared_ptr<Variables> variables;  // fill in its text
  std::vector<Suspect> suspects{};       // in the order of the lines
  YamlPtr tree{};                        // as written
  bool given = false;                    // by the caller, and not by `extends` or `include`
};

// `A=b` of a list, or `A: b` of a mapping.
struct KeyValue {
  std::string key;
  std::optional<std::string> value;  // none: a name alone
  Spot spot;
};

class Reader {
 public:
  explicit Reader(const ComposeOptions& options) : options_(options) {}

  // Mark::file is an index of these.
  std::vector<SourceFile>& files() { return files_; }
  const SourceFile& FileOf(const Spot& spot) const;
  const Variables& VariablesOf(const Spot& spot) const { return *FileOf(spot).variables; }

  // Of a text in which a variable has no value, that is what is missing.
  void Problem(const Spot& spot, std::string_view why);
  void Problem(Mark mark, std::string_view path, std::string_view why);
  // Warnings of the same `group` are one, which says how many more there are. No group: the key and the text.
  void Warn(const Spot& spot, std::string_view what, std::string_view group = {});
  // The same for a warning that is about one `subject`, such as a file. Those of one `kind` share a line, which lists the others.
  void WarnOfOne(const Spot& spot, std::string_view what, std::string_view group, std::string_view kind,
                 std::string_view subject);
  // A file is not there, or a variable not set, that a deploy needs. Told once for each.
  void Missing(const Spot& spot, std::string_view path, std::string_view why);
  std::string Place(const Spot& spot) const;

  // Lays a file of variables over `variables` (dotenv.h), and notes its problem and warnings. `spot` names the file.
  void ReadVariables(const Spot& spot, const ComposeText& file, const Variables& outer, Variables& variables,
                     bool raw = false);
  // In texts that no handler has read, a `${NAME:?}` that fails is a problem, and a malformed `${` a warning.
  void CheckVariables();

  // COMPOSE_PROJECT_NAME, unless the caller gives one.
  void SetProjectName(const std::string& name);

  // From here on, PORT and the like in texts are left to the replica (a plain process) or filled in.
  void SetReplicaNames(ReplicaNames names) { names_ = names; }

  // Interpolated text of a scalar, without notes.
  std::string Filled(const YamlNode& node) const;
  // Interpolated text of any scalar.
  std::optional<std::string> Text(const Spot& spot);
  // The same, and not empty.
  std::optional<std::string> NonEmpty(const Spot& spot);
  std::optional<bool> Bool(const Spot& spot);
  std::optional<std::int64_t> Integer(const Spot& spot, std::int64_t min, std::int64_t max);
  std::optional<Duration> TakeDuration(const Spot& spot, Duration min, Duration max);
  std::optional<std::uint64_t> Bytes(const Spot& spot);
  // A string split like a shell does, or a list of strings.
  std::optional<std::vector<std::string>> Words(const Spot& spot);
  // The same as Compose splits the command of a container (command_words.h).
  std::optional<std::vector<std::string>> Command(const Spot& spot);
  // Words, and never empty.
  std::optional<std::vector<std::string>> Program(const Spot& spot);
  // One string, or a list of them. Nothing where there is a problem.
  std::vector<std::string> Texts(const Spot& spot);

  // The entries of a mapping or list; a problem and nothing otherwise.
  std::vector<Spot> List(const Spot& spot);
  std::vector<std::pair<std::string, Spot>> Map(const Spot& spot);
  // Of a mapping, or of a list of texts with one of `separators` between key and value.
  std::vector<KeyValue> KeyValues(const Spot& spot, std::string_view separators = "=");

  // Calls the handler of each key that has a value; a key without handler is a problem, with a hint where one is known.
  struct Handler {
    std::string_view key;
    std::function<void(const Spot&)> handle;
  };
  void Keys(const Spot& spot, std::span<const Handler> handlers);

  // A path as written, without `.` and with `..` resolved: absolute, or relative to the project's directory. `~` is the
  // caller's home.
  std::string PathAt(const Spot& spot, const std::string& path) const;
  // The same, but as written where it is relative to the project's directory.
  std::string DirectoryAt(const Spot& spot, const std::string& path) const;
  // ${PWD}/data below the project's directory is ./data. `node`: where the path is written.
  std::string WithoutWorkingDirectory(const YamlNode& node, const std::string& path) const;
  PathKind Look(const std::string& path) const;
  Result<std::string> ReadFile(const std::string& path) const;

  const ComposeOptions& options() const { return options_; }
  bool ok() const { return problems_.empty(); }
  // All problems in the order of the files, one per line, capped.
  Error TakeError();
  std::vector<std::string> TakeWarnings();  // without what is missing
  std::vector<std::string> TakeMissing();

 private:
  struct Note {
    Mark mark;
    std::string text;
    std::size_t more = 0;  // of the same group
    std::string kind{}, subject{};
  };
  void CheckVariables(const Spot& spot);
  std::string Format(Mark mark, std::string_view path, std::string_view what) const;

  const ComposeOptions& options_;
  std::vector<SourceFile> files_;
  ReplicaNames names_ = ReplicaNames::kFilled;
  std::vector<Note> problems_;
  std::vector<Note> warnings_;
  std::map<std::string, std::size_t> groups_;  // to the index in warnings_
  std::vector<Note> missing_;
  std::set<std::string> missing_names_;  // paths, and $VARIABLE
};

// What to do about a key that is not supported; empty when nothing special is known.
std::string HintFor(std::string_view key, std::span<const Reader::Handler> handlers);

// `b` below `a`, without `.` and with `..` resolved.
std::string JoinPath(std::string_view a, std::string_view b);

}  // namespace hs::compose
