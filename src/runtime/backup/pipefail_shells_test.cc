// Runs the scripts of core/backup/pipefail.h in the real shells.
#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <string>
#include <vector>

#include "core/backup/pipefail.h"

namespace hs {
namespace {

using ShellWords = std::vector<std::string>;

// "OUTPUT:CODE". The standard input is "in\n".
std::string RunShell(ShellWords words, const char* path = "PATH=/usr/bin:/bin") {
  int in[2];
  int out[2];
  if (pipe(in) != 0 || pipe(out) != 0 || write(in[1], "in\n", 3) != 3) return "no pipe";
  close(in[1]);
  const char* program = words[0] == "ash" ? "/bin/busybox" : words[0] == "bash" ? "/bin/bash" : "/bin/dash";
  std::vector<char*> argv;
  for (std::string& word : words) argv.push_back(word.data());
  argv.push_back(nullptr);
  std::string variable = path;
  char* environment[] = {variable.data(), nullptr};
  const pid_t pid = fork();
  if (pid == 0) {
    dup2(in[0], STDIN_FILENO);
    dup2(out[1], STDOUT_FILENO);
    execve(program, argv.data(), environment);
    _exit(127);
  }
  close(in[0]);
  close(out[1]);
  std::string output;
  for (char c = 0; read(out[0], &c, 1) == 1;) output += c;
  close(out[0]);
  int status = 0;
  waitpid(pid, &status, 0);
  return output + ":" + std::to_string(WEXITSTATUS(status));
}

std::vector<std::string> InstalledShells() {
  if (access("/bin/busybox", X_OK) != 0) return {"dash", "bash"};
  return {"dash", "bash", "ash"};
}

struct ScriptRow {
  const char* script;
  const char* result;
};

TEST(Pipefail, PlainPipesNeedNoOtherProgram) {
  const ScriptRow rows[] = {
      {"echo a | /bin/cat", "a\n:0"},
      {"/bin/cat | /bin/cat", "in\n:0"},
      {"false | /bin/cat", ":1"},
      {"echo a | (/bin/cat; exit 10) | /bin/cat", "a\n:10"},
      {"echo a|(/bin/cat; exit 3)", "a\n:3"},
      {"false | /bin/cat; echo later", "later\n:1"},
      {"false | /bin/cat && echo later", ":1"},
      {"false | /bin/cat || echo handled", "handled\n:0"},
      {"true | true; exit 4", ":4"},
      {"set -e; (false; echo a) | /bin/cat; echo later", ":1"},
      {"(set -e; false; echo a) | /bin/cat", ":1"},
      {"# don't | stop\nv=a\necho $v \\\n b |\n /bin/cat # c | d\n", "a b\n:0"},
      {"{ echo a; false; } 2>&1 | /bin/cat", "a\n:1"},
      {"for v in a b; do echo $v; done | /bin/cat", "a\nb\n:0"},
      {"echo 'a|b' \"c|$(echo \"d|e\")\" f\\|g ${unset:-h|i} j#k | /bin/cat", "a|b c|d|e f|g h|i j#k\n:0"},
      {"f() { return 5; }; f | /bin/cat", ":5"},
      {"trap 'echo end' EXIT; false | /bin/cat", "end\n:1"},
      {"exec /bin/false | /bin/cat", ":1"},
      {"false | /bin/cat; exit 0", ":1"},
      {"false | /bin/cat; exec /bin/echo a", "a\n:1"},
      {"false | /bin/cat; echo `echo a` $((1 + 2))", "a 3\n:1"},
      {"(false | /bin/cat); echo a", "a\n:1"},
      {"(false | /bin/cat) || echo handled", "handled\n:0"},
      {"false | /bin/cat && echo a || echo handled", "handled\n:0"},
      {"for d in false true; do $d | /bin/cat; done", ":1"},
      {"for d in a b\ndo\necho $d | /bin/cat\ndone | /bin/cat", "a\nb\n:0"},
      {"echo \"<$(false | /bin/cat)>\" \"$(echo a | /bin/cat)\"", "<> a\n:1"},
      {"if false | true; then echo a; elif true; then echo b | /bin/cat; else echo c; fi", "b\n:0"},
      {"while false | true; do :; done; echo a | while read v; do echo $v; done", "a\n:0"},
      {"f() { false | /bin/cat; true; }; f", ":1"},
      {"/bin/sh -c 'false | /bin/cat'; echo a", "a\n:1"},
      {"v=a; /bin/sh -ec \"echo $v '${v}' \\\"b\\\" | /bin/cat\"", "a a b\n:0"},
      {"v=false; /bin/sh -c \"$v | /bin/cat\"", ":1"},
      {"su() { shift; /bin/sh \"$@\"; }; su postgres -c \"false | /bin/cat\"", ":1"},
  };
  for (const std::string& shell : InstalledShells()) {
    for (const ScriptRow& row : rows) {
      EXPECT_EQ(RunShell(WithPipefail({shell, "-c", row.script}, PipeFailure::kFailsScript), "PATH=/nowhere"),
                row.result)
          << shell << ": " << row.script;
    }
  }
}

TEST(Pipefail, OtherPipesUseAShellWithTheOption) {
  const ScriptRow rows[] = {
      {"(false | cat)", ":1"},
      {"case a in a) false | cat ;; esac", ":1"},
      {"false | cat # PIPESTATUS", ":1"},
      {"if true; then echo 'a' | cat; fi", "a\n:0"},
      {"v=$(false | cat) && echo $v", ":1"},
      {"echo `echo a` | false | cat", ":1"},
      {"cat <<END | cat\nit's $0\nEND", "it's name\n:0"},
  };
  for (const std::string& shell : InstalledShells()) {
    for (const ScriptRow& row : rows) {
      EXPECT_EQ(RunShell(WithPipefail({shell, "-c", row.script, "name"}, PipeFailure::kFailsScript)),
                row.result)
          << shell << ": " << row.script;
    }
  }
  EXPECT_EQ(RunShell(WithPipefail({"dash", "-c", "(false | /bin/cat)"}, PipeFailure::kFailsScript),
                     "PATH=/nowhere"),
            ":1");
  EXPECT_EQ(RunShell(WithPipefail({"dash", "-c", "case a in a) false | cat ;; esac; exit 0"},
                                  PipeFailure::kFailsScript)),
            ":1");
}

TEST(Pipefail, TheScriptMayStandAnywhereInTheCommand) {
  for (const ShellWords& words :
       {ShellWords{"dash", "-e", "-c", "false | cat"},
        ShellWords{"bash", "-o", "nounset", "-c", "false | cat"},
        ShellWords{"dash", "-c", "exec \"$@\"", "name", "timeout", "60", "sh", "-c", "false | cat"}}) {
    EXPECT_EQ(RunShell(WithPipefail(words, PipeFailure::kFailsScript)), ":1") << words[1];
    EXPECT_FALSE(HasUncheckedPipe(words));
  }
}

TEST(Pipefail, WhatCannotBeCheckedIsKnown) {
  for (const char* script : {"ssh db 'dump | gzip'", "eval \"dump | gzip\"", "su -c \"$(which dump) | gzip\"",
                             "a | b & wait", "echo `a | b`"})
    EXPECT_TRUE(HasUncheckedPipe({"sh", "-c", script})) << script;
  for (const char* script :
       {"dump | grep -vE 'a|b'", "su postgres -c \"dump $DB | gzip\"", "psql -c 'select a || b'"})
    EXPECT_FALSE(HasUncheckedPipe({"sh", "-c", script})) << script;
  EXPECT_TRUE(HasUncheckedPipe({"fish", "-c", "dump | gzip"}));
}

TEST(Pipefail, LaterCommandsMayDecide) {
  EXPECT_EQ(RunShell(WithPipefail({"dash", "-c", "false | cat; cat"}, PipeFailure::kFailsPipeline)),
            "in\n:0");
  EXPECT_EQ(RunShell(WithPipefail({"dash", "-ec", "false | cat; cat"}, PipeFailure::kFailsPipeline)), ":1");
}

TEST(Pipefail, OtherCommandsStayAsTheyAre) {
  for (const ShellWords& words : {ShellWords{"sh", "-c", "dump || echo 'a|b'"},
                                  ShellWords{"python3", "-c", "1 | 2"}, ShellWords{"sh", "script", "a|b"}})
    EXPECT_EQ(WithPipefail(words, PipeFailure::kFailsScript), words);
}

}  // namespace
}  // namespace hs
