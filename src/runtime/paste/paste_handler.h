// Reads pasted compose files for the API beside the loop, since registries may take minutes to answer.
//
// Invariants: Read() is called on the loop, and answers there; one file at a time. The end of the agent waits for no registry:
// what is under way then is left to the end of the process.
#pragma once

#include <boost/asio/io_context.hpp>
#include <filesystem>
#include <functional>
#include <memory>

#include "api/api.h"
#include "base/result.h"

namespace hs {

class PasteHandler {
 public:
  using Adopt = std::function<void(Digest, std::filesystem::path, std::function<void(Result<void>)>)>;
  using Draft = std::function<std::filesystem::path(Digest)>;

  // `draft`, `adopt`: where a layer is put, and what takes it over from there (ApiBackend). `scratch`: a directory for
  // images, of the same file system.
  PasteHandler(boost::asio::io_context& loop, std::filesystem::path scratch, Draft draft, Adopt adopt);
  ~PasteHandler();

  void Read(ReadComposeCommand command, std::function<void(ApiResponse)> done);

 private:
  struct Shared;
  static Result<void> Take(const std::shared_ptr<Shared>& shared, const Digest& digest,
                           const std::filesystem::path& file);

  const std::filesystem::path scratch_;
  std::shared_ptr<Shared> shared_;
  std::shared_ptr<bool> busy_ = std::make_shared<bool>(false);  // of the loop's thread
};

}  // namespace hs
