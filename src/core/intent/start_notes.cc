#include "core/intent/start_notes.h"

#include <algorithm>

#include "core/model/text_form.h"

namespace hs {
namespace {

void LayOutDiskStart(TextForm& form, DiskStart& start) {
  form("{} {}", start.box, start.last_boot.value);
  if (!form.good()) start = {};
  form(" {} {} {}", start.own.serial, start.own.writer.value, start.own.address);
  if (!form.good()) start.own = {};
}

}  // namespace

DiskStart NextDiskStart(const DiskStart& before, NodeId box, BootId boot,
                        const std::vector<Document>& stored) {
  DiskStart next{box, boot, {}};
  if (before.box != box) return next;
  if (stored.empty()) next.unrecorded = before.last_boot;
  const auto document = std::ranges::find(stored, StartNoteOf(box).Key(), &Document::key);
  const std::optional<StartNote> note =
      TypedNote<StartNote>::Read(document == stored.end() ? nullptr : &*document);
  next.own = note && note->writer == before.last_boot ? *note : before.own;
  return next;
}

std::string ToText(DiskStart start) {
  TextForm form;
  LayOutDiskStart(form, start);
  return form.printed() + "\n";
}

DiskStart ParseDiskStart(const std::string& text) {
  TextForm form(text);
  DiskStart start;
  LayOutDiskStart(form, start);
  return start;
}

}  // namespace hs
