// What the copies of one box share. For the files of this folder.
#pragma once

#include <boost/asio/post.hpp>
#include <boost/asio/thread_pool.hpp>
#include <map>
#include <set>

#include "runtime/container/volume_folder.h"
#include "runtime/volumes/meter.h"
#include "runtime/volumes/volume_handler.h"

namespace hs {

class VolumeHandler::Impl : public std::enable_shared_from_this<Impl> {
 public:
  Impl(boost::asio::io_context& io, VolumeEffects the_effects, const std::vector<std::string>& holds);

  std::filesystem::path At(const std::string& name) const { return VolumeFolder(effects.data_dir, name); }
  std::filesystem::path NewDraft(const std::string& volume);

  // `work` on the thread for files, then `then` with its result on the loop.
  void OnDisk(std::function<Result<void>()> work, std::function<void(Result<void>)> then);
  void Erase(std::filesystem::path path);  // in its own time

  // False: one of them is being copied already.
  bool Take(const std::vector<std::string>& volumes);
  // They are copied no more. `then` when that is known, or cannot be told now; then Look tells it later.
  void Release(const std::vector<std::string>& volumes, std::function<void()> then);
  void Arrived(const std::string& volume);
  bool IsCopied(const std::string& volume) const {
    return taken.contains(volume) || arrived_.contains(volume);
  }
  // Of a volume that has moved away: its copy here is not needed any more.
  void ForgetAside(const std::string& volume);
  void Drop(const std::string& name, bool erase);
  void Look();
  void Stop();

  boost::asio::io_context& loop;
  const VolumeEffects effects;
  VolumeMeter meter;
  std::set<std::string> taken;
  bool stopped = false;  // `hands` must not be used any more

 private:
  // A volume that was removed, and who used it then.
  struct Left {
    std::string volume;
    std::filesystem::path path;
    std::vector<std::string> users;
  };

  std::filesystem::path AsWaste(std::filesystem::path path);
  void LookAtArrivals();
  void EraseLeft();

  std::set<std::string> unreleased_;
  std::map<std::string, int> arrived_;  // and for how many looks nobody said that it belongs here
  std::map<std::string, std::filesystem::path> asides_;  // of volumes that have moved away
  std::vector<Left> left_;
  int looks_ = 0;
  int drafts_ = 0;
  std::unique_ptr<boost::asio::thread_pool> disk_;
};

std::shared_ptr<ByteSink> StartVolumeCopy(std::shared_ptr<VolumeHandler::Impl> handler,
                                          const CopyVolumeCommand& command, std::shared_ptr<ByteSink> out);

}  // namespace hs
