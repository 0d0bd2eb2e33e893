#include "runtime/backup/inside.h"

#include <errno.h>
#include <fmt/format.h>
#include <string.h>

#include <boost/json.hpp>
#include <fstream>

#include "runtime/http/client.h"

namespace hs {
namespace {

namespace json = boost::json;

constexpr std::uint32_t kBoxes = 2;

}  // namespace

Result<std::vector<Backup>> InsideCopies::List(const std::string& volume, std::stop_token stop) const {
  const auto reply = CallHttp(
      UnixTarget{socket_},
      {.target = "/v1/data/objects?limit=10000&prefix=" + BackupFolder(volume), .given_up = std::move(stop)});
  if (!reply) return std::unexpected(reply.error());
  if (reply->status != 200) return Fail(Reaction::kRetryLater, reply->body);
  boost::system::error_code code;
  const json::value body = json::parse(reply->body, code);
  if (code || !body.is_array()) return Fail(Reaction::kRetryLater, "the objects cannot be listed");
  std::vector<Backup> rows;
  for (const json::value& row : body.as_array()) {
    const json::object& object = row.as_object();
    const std::string name(object.at("name").as_string());
    if (const WallMs at_ms = BackupTime(name); at_ms != 0)
      rows.push_back({name, object.at("size").to_number<std::uint64_t>(), at_ms});
  }
  return rows;
}

Result<void> InsideCopies::Put(const std::string& name, const std::filesystem::path& file,
                               const CopyPlan& plan, std::stop_token stop) const {
  const UnixTarget store{socket_};
  const std::uint32_t boxes = plan.boxes == 0 ? kBoxes : plan.boxes;
  const auto reply = CallHttp(store, {.method = "PUT",
                                      .target = fmt::format("/v1/data/object/{}?copies={}", name, boxes),
                                      .body_file = file,
                                      .given_up = stop});
  if (!reply) return std::unexpected(reply.error());
  if (reply->status != 200) return Fail(Reaction::kRetryLater, reply->body);
  for (const Backup& old :
       ExpiredBackups(List(plan.volume, stop).value_or(std::vector<Backup>{}), name, plan))
    (void)CallHttp(store, {.method = "DELETE", .target = "/v1/data/object/" + old.name, .given_up = stop});
  return {};
}

Result<void> InsideCopies::Get(const std::string& name, const std::filesystem::path& file,
                               std::stop_token stop) const {
  std::ofstream out(file, std::ios::binary | std::ios::trunc);
  const auto reply =
      StreamHttp(UnixTarget{socket_}, {.target = "/v1/data/object/" + name, .given_up = std::move(stop)},
                 [&out](std::string_view bytes) {
                   out.write(bytes.data(), static_cast<std::streamsize>(bytes.size()));
                   return out.good();
                 });
  if (!reply) return std::unexpected(reply.error());
  if (reply->status != 200) return Fail(Reaction::kRetryLater, reply->body);
  out.close();
  if (!out) return Fail(Reaction::kRetryLater, fmt::format("{}: {}", file.string(), strerror(errno)));
  return {};
}

}  // namespace hs
