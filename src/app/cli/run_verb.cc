// run: a command over many objects, lines or numbers, on all boxes.
#include <CLI/CLI.hpp>
#include <fstream>
#include <iostream>
#include <memory>

#include "app/cli/job_files.h"
#include "app/cli/job_flags.h"
#include "app/cli/job_talk.h"
#include "app/cli/verbs.h"
#include "app/cli/words.h"
#include "core/jobs/text_input.h"

namespace hs {
namespace {

struct RunFlags {
  JobFlags job;
  std::string lines;
  std::string bundle;
  std::string image;
  bool detach = false;
};

std::vector<std::string> ReadLines(const std::string& name) {
  std::ifstream file;
  if (name != "-") file.open(name);
  std::istream& in = name == "-" ? std::cin : file;
  if (!in) throw CliError("--lines " + name + ": cannot be read");
  std::string text;
  for (std::string line; std::getline(in, line);) text += in.eof() ? line : line + "\n";
  if (in.bad()) throw CliError("--lines " + name + ": cannot be read");
  auto lines = TextLines(text);
  if (!lines) throw CliError("--lines " + name + ": " + lines.error().message);
  return *std::move(lines);
}

void Run(CliContext& context, RunFlags& flags) {
  if (!flags.lines.empty()) flags.job.lines = ReadLines(flags.lines);
  JobRequest request = RequestOf(flags.job, !flags.lines.empty());
  DataClient client(context);
  if (!flags.bundle.empty()) request.spec.bundle = SendJobFolder(client, flags.bundle);
  if (!flags.image.empty()) SendJobImage(context, client, flags.image, request.spec);
  const ShownJob job = OneJob(client.Call("POST", "/jobs/submit", RequestText(request)));
  if (flags.detach) return PrintLine(context.options.json ? JobJson(job, false) : job.spec.id);
  (void)FollowJob(context, job.spec.id);
}

}  // namespace

void AddRunVerb(CLI::App& app, CliContext& context) {
  auto* run = app.add_subcommand("run", "Run a command over many objects, lines or numbers, on all boxes");
  auto flags = std::make_shared<RunFlags>();
  AddJobFlags(*run, flags->job);
  run->add_option("--lines", flags->lines,
                  "a task for each line of this FILE: on the standard input, and as $LINE")
      ->option_text("FILE");
  run->add_option("--bundle", flags->bundle,
                  "a folder with programs and files that the command needs: $BUNDLE");
  run->add_option("--image", flags->image, "an image in which the command runs, as the user nobody");
  run->add_flag("-d,--detach", flags->detach, "do not wait; print the job's id");
  run->callback([&context, flags] { Run(context, *flags); });
}

}  // namespace hs
