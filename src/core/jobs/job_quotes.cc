#include "core/jobs/job_quotes.h"

#include "base/passwords.h"
#include "base/quote.h"
#include "base/text.h"

namespace hs {
namespace {

Passwords PasswordsOfJob(const JobSpec& spec) {
  Passwords passwords;
  for (std::string_view variable : spec.environment) {
    const std::string_view name = TakeUpTo(variable, '=');
    passwords.AddVariable(name, variable);
  }
  passwords.AddCommand(spec.command);
  passwords.AddCommand({spec.reduce});
  return passwords;
}

}  // namespace

std::string QuoteOfJob(const JobSpec& spec, std::string_view text) {
  return MarkQuote(PasswordsOfJob(spec).HideInText(text));
}

void QuoteJob(JobSpec& spec, JobState& state, std::string (*resolve)(std::string_view)) {
  const Passwords passwords = PasswordsOfJob(spec);
  const auto quote = [&](std::string& text) { text = resolve(MarkQuote(passwords.HideInText(text))); };
  passwords.HideInCommand(spec.command);
  for (std::string& word : spec.command) word = resolve(MarkQuote(word));
  spec.environment.clear();
  for (ImageLayers& variant : spec.image.layers) {
    variant.command.clear();
    variant.environment.clear();
  }
  quote(spec.reduce);
  quote(state.progress.stopped);
  for (std::string& line : state.notes) quote(line);
  for (std::string& line : state.failures) quote(line);
}

}  // namespace hs
