// homeostat size: how many boxes are needed, would be used, could be unplugged.
#include <fmt/format.h>

#include <CLI/CLI.hpp>

#include "app/cli/verbs.h"
#include "app/cli/words.h"
#include "base/size_text.h"

namespace hs {
namespace {

std::string Boxes(const std::string& count) {
  return count == "0" ? "not achievable with boxes of this size" : count + (count == "1" ? " box" : " boxes");
}

void PrintWhatWouldNotFit(CliContext& context) {
  HttpCall call;
  call.target = "/v1/losses";
  const HttpReply reply = context.Raw(call);
  if (reply.status != 200) return PrintLine("losses          unknown: " + ErrorText(reply));
  const json::value losses = ParseBody(reply.body);
  for (const json::value& box : losses.at("boxes").as_array()) {
    for (const json::value& loss : box.at("losses").as_array()) {
      if (loss.as_object().contains("memory_missing_bytes"))
        PrintLine(fmt::format("losses          without {}, {}", Word(box, "node"), Word(loss, "text")));
    }
  }
  if (!Word(losses, "all_boxes").empty()) PrintLine("losses          " + Word(losses, "all_boxes"));
}

void PrintSize(CliContext& context) {
  const std::string body = context.Get("/v1/size");
  if (context.options.json) return PrintLine(body);
  const auto size = ParseBody(body);
  PrintLine(fmt::format("there now       {}", Boxes(Word(size, "boxes"))));
  PrintLine(fmt::format(
      "at least        {}: to run every service at its minimum replica count, even if one box fails",
      Boxes(Word(size, "minimum"))));
  PrintLine(fmt::format("present demand  {}", Boxes(Word(size, "demand"))));
  PrintLine(fmt::format(
      "at most         {}: to run every service at its maximum replica count; more boxes would be idle",
      Boxes(Word(size, "maximum"))));
  const double there = std::stod(Word(size.at("cpu_millicores"), "there")) / 1000;
  const double wanted = std::stod(Word(size.at("cpu_millicores"), "wanted")) / 1000;
  const auto memory = [&](const char* key) {
    return SizeText(std::stoull(Word(size.at("memory_bytes"), key)));
  };
  PrintLine(fmt::format("wanted          {:.2f} of {:.2f} cores, {} of {} memory", wanted, there,
                        memory("wanted"), memory("there")));
  if (Word(size, "short_by") != "0")
    PrintLine(fmt::format("short           {} to add", Boxes(Word(size, "short_by"))));
  for (const auto& item : size.at("short").as_array()) {
    PrintLine(fmt::format("short           {} of the replicas of {}: {}", Word(item, "missing"),
                          Word(item, "service"), Word(item, "reason")));
  }
  std::string names;
  for (const auto& name : size.at("unplug").as_array())
    names += (names.empty() ? "" : ", ") + std::string(name.as_string());
  PrintLine("can be unplugged " + (names.empty() ? std::string("none") : names));
  if (const auto* stacks = size.as_object().if_contains("survival")) {
    for (const auto& row : stacks->as_array())
      PrintLine(fmt::format("losses          {} {}", Word(row, "stack"), Word(row, "says")));
  }
  PrintWhatWouldNotFit(context);
  if (const auto* pools = size.as_object().if_contains("pools")) {
    for (const auto& row : pools->as_array())
      PrintLine(fmt::format("pool            {}: {}", Word(row, "pool"), Word(row, "says")));
  }
  if (size.as_object().contains("summary")) PrintLine(Word(size, "summary"));
}

}  // namespace

void AddSizeVerb(CLI::App& app, CliContext& context) {
  app.add_subcommand("size",
                     "Show how many boxes the cluster needs, how many it could use, and which can be removed")
      ->callback([&context] { PrintSize(context); });
}

}  // namespace hs
