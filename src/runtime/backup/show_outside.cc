#include "runtime/backup/show_outside.h"

#include <boost/json.hpp>
#include <string>
#include <vector>

#include "api/backup/namesake_order.h"
#include "api/exec/exec_frames.h"
#include "base/quote.h"
#include "base/text.h"
#include "runtime/backup/file_pump.h"

namespace hs {
namespace {

namespace fs = std::filesystem;
namespace json = boost::json;

std::string RowsText(const std::vector<Backup>& rows) {
  json::array list;
  for (const Backup& row : rows)
    list.push_back(
        {{"name", row.name}, {"size", row.size}, {"at_ms", row.at_ms}, {"provenance", row.provenance}});
  return json::serialize(list);
}

BackupResult ListAsked(const BackupPlaces& places, const TransferVolumeCommand& command,
                       const std::stop_token& stop) {
  if (command.pack != kNamesakesPack) return places.List(BackupPlace::kOutside, stop);
  if (UsesRestic(places.plan))
    return places.restic ? places.restic->ListNamesakes(stop) : std::unexpected(places.restic.error());
  return places.outside ? places.outside->ListNamesakes(places.plan.volume, stop)
                        : std::unexpected(places.outside.error());
}

void Refuse(const std::shared_ptr<ByteSink>& out, const std::string& why) {
  out->Write(ExecFrame('f', RevealQuotes(why)));
  out->End();
}

// Answers each sign of life of the caller, which gives up after a minute of silence.
class Listener final : public ByteSink {
 public:
  explicit Listener(std::weak_ptr<ByteSink> out) : out_(std::move(out)) {}
  bool Write(std::string_view) override {
    if (const auto out = out_.lock(); out && !out->Full()) out->Write(ExecFrame('k', ""));
    return true;
  }
  bool Full() const override { return false; }
  void OnRoom(std::function<void()> resume) override { resume(); }
  void End() override {}
  void OnGone(std::function<void()>) override {}

 private:
  std::weak_ptr<ByteSink> out_;
};

}  // namespace

std::shared_ptr<ByteSink> ShowOutsideBackups(SideWork& beside, const BackupPlaces& places,
                                             const TransferVolumeCommand& command, const fs::path& draft,
                                             std::shared_ptr<ByteSink> out) {
  auto listener = std::make_shared<Listener>(out);
  if (IsSnapshot(command.path))
    return Refuse(out,
                  "this backup is not a single file: restore it with `homeostat backup restore` (version 0.5 "
                  "or newer), or with restic"),
           listener;
  if (command.work == VolumeWork::kCopies) {
    beside.Do([places, command](const std::stop_token& stop) { return ListAsked(places, command, stop); },
              [out](const Result<std::vector<Backup>>& rows) {
                if (!rows) return Refuse(out, rows.error().message);
                const std::string text = RowsText(*rows);
                for (std::size_t at = 0; at < text.size(); at += kExecFrameMax)
                  out->Write(ExecFrame('o', std::string_view(text).substr(at, kExecFrameMax)));
                out->Write(ExecFrame('x', "0"));
                out->End();
              });
    return listener;
  }
  beside.Do([places, name = command.path, file = draft](
                const std::stop_token& stop) { return places.Get(BackupPlace::kOutside, name, file, stop); },
            [out, file = draft](const Result<void>& got) {
              const auto forget = [file] {
                std::error_code ignored;
                fs::remove(file, ignored);
              };
              if (!got) return forget(), Refuse(out, got.error().message);
              PumpFile(file, 'o', out, [out, forget](bool whole) {
                forget();
                if (!whole) return Refuse(out, "the backup could not be sent completely");
                out->Write(ExecFrame('x', "0"));
                out->End();
              });
            });
  return listener;
}

std::shared_ptr<ByteSink> DeleteOutsideBackups(SideWork& beside, const BackupPlaces& places,
                                               const TransferVolumeCommand& command, bool is_making,
                                               std::shared_ptr<ByteSink> out) {
  const std::vector<std::string> files = SplitList(command.path == "." ? "" : command.path, ',');
  beside.Do([places, files,
             is_making](const std::stop_token& stop) { return places.DeleteOutside(files, is_making, stop); },
            [out](const Result<void>& done) {
              if (!done) return Refuse(out, done.error().message);
              out->Write(ExecFrame('x', "0"));
              out->End();
            });
  return std::make_shared<Listener>(out);
}

}  // namespace hs
