// One client's conversation, over any stream. Included by server.cc alone: Beast is slow to compile.
#pragma once

#include <algorithm>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/flat_buffer.hpp>

#include "api/api.h"
#include "api/exec/exec_frames.h"
#include "api/find.h"
#include "api/logs/event_tail.h"
#include "core/model/notes.h"
#include "runtime/http/answer_filter.h"
#include "runtime/http/caller.h"
#include "runtime/http/collector.h"
#include "runtime/http/draft_file.h"
#include "runtime/http/log_merge.h"
#include "runtime/http/other_doors.h"
#include "runtime/http/parser/beast.h"
#include "runtime/http/pending.h"
#include "runtime/http/regions.h"
#include "runtime/http/removal_guard.h"
#include "runtime/http/server.h"
#include "runtime/http/session_audit.h"
#include "runtime/http/shared.h"
#include "runtime/http/slow.h"
#include "runtime/http/stream_queue.h"
#include "runtime/http/talk.h"
#include "runtime/http/task.h"
#include "runtime/http/wake_wait.h"
#include "runtime/http/watchdog.h"

namespace hs {

namespace asio = boost::asio;
namespace http = boost::beast::http;

// Sends and receives for Session; one instantiation per kind of stream.
template <typename Stream>
class Session {
 public:
  Session(Stream& stream, ApiBackend& backend, Shared& shared, const HttpLimits& limits, Caller caller,
          std::function<void()> close)
      : stream_(stream),
        backend_(backend),
        shared_(shared),
        limits_(limits),
        caller_(std::move(caller)),
        watchdog_(stream.get_executor(), std::move(close)) {}

  Task<void> Run() {
    for (bool more = true; more;) more = co_await OneRequest();
  }

 private:
  using HeaderParser = http::request_parser<http::empty_body>;

  auto Use() { return asio::redirect_error(asio::use_awaitable, code_); }

  // False: the connection is done with.
  Task<bool> OneRequest() {
    is_head_ = false;  // of the request before: an error is answered in full
    audit_.Reset();
    HeaderParser parser;
    parser.header_limit(limits_.header_bytes);
    parser.body_limit(boost::none);
    watchdog_.Arm(limits_.header_wait);
    co_await http::async_read_header(stream_, buffer_, parser, Use());
    watchdog_.Disarm();
    if (code_) {
      if (IsMalformed(code_))
        co_await Refuse(code_ == http::error::header_limit ? 431 : 400, "malformed HTTP: " + code_.message());
      co_return false;
    }
    const auto& header = parser.get();
    version_ = header.version();
    keep_alive_ = header.keep_alive();
    is_head_ = header.method() == http::verb::head;
    cross_origin_ = header.count(http::field::origin) > 0;
    ApiRequest request;
    request.method = std::string(header.method_string());
    const std::string target(header.target());
    const auto mark = target.find('?');
    request.path = target.substr(0, mark);
    if (mark != std::string::npos) request.query = target.substr(mark + 1);
    request.accept = std::string(header[http::field::accept]);
    SayWho(std::string(header[http::field::authorization]), request);
    filter_ = AnswerFilter(request.who, [this] { return backend_.View(); });
    if (!request.who) {
      if (!caller_.may_ask_unproven())
        co_return co_await Refuse(429, "too many requests without a token come from this address");
      // Nothing that a stranger may ask for takes a body: his would only lie in memory for as long as he likes.
      if (!parser.is_done()) co_return co_await Dismiss(Handle(request, backend_.Glance()));
      co_return co_await Answer(request, Handle(request, backend_.Glance()));
    }
    if (HasStreamedBody(request.method, request.path)) co_return co_await Upload(parser, request);
    const bool whole = co_await ReadBody(parser, request);
    if (!whole) co_return false;
    if (request.path.ends_with("/progress")) {
      const std::string late = co_await AwaitDoors(request);
      if (!late.empty())
        co_return co_await Refuse(
            504, "these boxes have not confirmed that their doors serve the new revision: " + late);
    }
    co_return co_await Answer(request, Handle(request, backend_.View()));
  }

  // So that a deploy is not judged by what the door said of the revision before. Returns the other boxes that did not confirm.
  Task<std::string> AwaitDoors(const ApiRequest& request) {
    std::string late;
    if (const std::optional<std::string> target = DoorPollTarget(request)) {
      const ApiResult checked = Handle(request, backend_.View());
      const auto* response = std::get_if<ApiResponse>(&checked);
      const bool refused = response != nullptr && response->status != 200;
      if (!refused)
        late = co_await AwaitOtherDoors(backend_, stream_.get_executor(), *target, 2 * limits_.door_wait);
    }
    Pending<bool> done(stream_.get_executor());
    backend_.AwaitDoor([set = done.Setter()] { set(true); });
    (void)co_await done.Wait(limits_.door_wait, {});
    co_return late;
  }

  void SayWho(const std::string& authorization, ApiRequest& request) {
    request.who = caller_.who;
    constexpr std::string_view kBearer = "Bearer ";
    if (request.who || !authorization.starts_with(kBearer)) return;
    auto holder = backend_.Authorize(std::string_view(authorization).substr(kBearer.size()));
    if (!holder) {
      request.refused = holder.error().message;
    } else {
      request.who = *std::move(holder);
      *caller_.token = authorization.substr(kBearer.size());
    }
  }

  static bool IsMalformed(const boost::system::error_code& code) {
    return code.category() == http::make_error_code(http::error::bad_method).category() &&
           code != http::error::end_of_stream && code != http::error::partial_message;
  }

  // An answer after which the connection closes, since what follows in it cannot be understood or is not
  // wanted.
  Task<bool> Refuse(int status, std::string message) {
    co_return co_await Dismiss(ErrorResponse(status, message));
  }
  Task<bool> Dismiss(ApiResult result) {
    keep_alive_ = false;
    const auto* response = std::get_if<ApiResponse>(&result);
    if (response == nullptr) co_return false;
    co_await Send(*response);
    co_return co_await Drain();
  }

  static bool Expects(const HeaderParser& parser) {
    return boost::beast::iequals(parser.get()[http::field::expect], "100-continue");
  }

  Task<bool> Continue(bool expected) {
    if (!expected) co_return true;
    static constexpr std::string_view kGoOn = "HTTP/1.1 100 Continue\r\n\r\n";
    co_await asio::async_write(stream_, asio::buffer(kGoOn), Use());
    co_return !code_;
  }

  Task<bool> ReadBody(HeaderParser& header, ApiRequest& request) {
    const auto length = header.content_length();
    if (length && *length > limits_.body_bytes) {
      co_return co_await Refuse(
          413, "the body is larger than " + std::to_string(limits_.body_bytes >> 20) + " MiB");
    }
    watchdog_.Arm(limits_.progress_wait);
    const bool open = co_await Continue(Expects(header));
    if (!open) co_return false;
    http::request_parser<http::string_body> parser(std::move(header));
    parser.body_limit(limits_.body_bytes);
    co_await http::async_read(stream_, buffer_, parser, Use());
    watchdog_.Disarm();
    if (code_ == http::error::body_limit) {
      co_return co_await Refuse(
          413, "the body is larger than " + std::to_string(limits_.body_bytes >> 20) + " MiB");
    }
    if (code_ && IsMalformed(code_)) co_return co_await Refuse(400, "malformed body: " + code_.message());
    if (code_) co_return false;
    request.body = std::move(parser.get().body());
    co_return true;
  }

  // PUT of a bundle: to a file, which the backend then checks and takes over.
  Task<bool> Upload(HeaderParser& header, const ApiRequest& request) {
    auto result = Handle(request, backend_.View());
    if (std::holds_alternative<ApiResponse>(result)) co_return co_await Dismiss(std::move(result));
    const auto* store = std::get_if<StoreBundleCommand>(&result);
    if (store == nullptr) co_return co_await Refuse(500, "this path does not accept uploads");
    const auto length = header.content_length();
    if (length && *length > limits_.bundle_bytes) co_return co_await Refuse(413, "the bundle is too large");
    Pending<Result<std::shared_ptr<void>>> claiming(stream_.get_executor());
    backend_.ClaimRoom(store->digest, length.value_or(0), claiming.Setter());
    auto claim =
        co_await claiming.Wait(std::chrono::minutes(5), "timed out while freeing disk space for the bundle");
    if (!claim) co_return co_await Refuse(507, claim.error().message);
    if (!*claim) co_return co_await Refuse(507, claim->error().message);
    DraftFile draft(backend_.UploadPath(store->digest));
    if (const std::uint64_t room = draft.Room(); length && *length > room) {
      co_return co_await Refuse(507, "the bundle's size is " + std::to_string(*length >> 20) +
                                         " MiB, and the disk of this box has " + std::to_string(room >> 20) +
                                         " MiB left");
    }
    const bool expected = Expects(header);
    http::request_parser<http::file_body> parser(std::move(header));
    parser.body_limit(limits_.bundle_bytes);
    boost::system::error_code opened;
    parser.get().body().open(draft.path().c_str(), boost::beast::file_mode::write, opened);
    if (opened)
      co_return co_await Refuse(507, "cannot write the bundle to this box's disk: " + opened.message());
    watchdog_.Arm(limits_.progress_wait);
    const bool open = co_await Continue(expected);
    if (!open) co_return false;
    while (!code_ && !parser.is_done()) {
      if (!length && !draft.LeavesRoom(limits_.spare_bytes))
        co_return co_await Refuse(507, "the disk of this box has no space for the rest of the bundle");
      watchdog_.Arm(limits_.progress_wait);
      co_await http::async_read_some(stream_, buffer_, parser, Use());
    }
    watchdog_.Disarm();
    parser.get().body().close();
    claim->value().reset();
    if (code_) {
      if (code_ == http::error::body_limit) co_return co_await Refuse(413, "the bundle is too large");
      if (code_.category() == boost::system::generic_category() ||
          code_.category() == boost::system::system_category()) {
        // Either the connection or the disk; the answer is lost on a broken connection anyway.
        co_return co_await Refuse(507, "the bundle could not be stored: " + code_.message());
      }
      co_return false;
    }
    Pending<Result<void>> done(stream_.get_executor());
    backend_.AdoptBundle(store->digest, draft.HandOver(), done.Setter());
    constexpr std::uint64_t kCheckedInSecond = 20 << 20;  // by a slow disk
    const auto patience =
        std::chrono::minutes(2) + std::chrono::seconds(length.value_or(0) / kCheckedInSecond);
    const auto adopted = co_await done.Wait(patience, "timed out while verifying the uploaded bundle");
    if (!adopted) co_return co_await Send(ErrorResponse(adopted.error()));
    if (!*adopted) co_return co_await Send(ErrorResponse(adopted->error()));
    ApiResponse stored;
    stored.body = "{\"stored\":\"" + store->digest.Hex() + "\"}";
    co_return co_await Send(std::move(stored));
  }

  // The client may still be sending: closing at once would reset the connection and lose the answer.
  Task<bool> Drain() {
    boost::system::error_code ignored;
    stream_.lowest_layer().shutdown(asio::socket_base::shutdown_send, ignored);
    watchdog_.Arm(std::chrono::seconds(1));
    char bin[4096];
    for (int i = 0; i < 4096 && !code_; ++i) co_await stream_.async_read_some(asio::buffer(bin), Use());
    watchdog_.Disarm();
    co_return false;
  }

  Task<bool> Answer(const ApiRequest& request, ApiResult result) {
    if (MustWake(result)) co_await AwaitWake(backend_, stream_.get_executor(), request, result);
    co_await audit_.Begin(request, result);
    if (const auto* past = std::get_if<ReadHistoryCommand>(&result)) result = backend_.ReadHistory(*past);
    if (const auto* response = std::get_if<ApiResponse>(&result)) {
      const std::optional<StackSpec> next = StackBehindRefusal(backend_, request, *response);
      if (next) {
        auto refusal =
            co_await GuardFolderFiles(backend_, stream_.get_executor(), *next, 2 * limits_.ask_wait);
        if (refusal) co_return co_await Send(*std::move(refusal));
      }
      co_return co_await Send(*response);
    }
    if (const auto* write = std::get_if<WriteCommand>(&result)) co_return co_await Write(request, *write);
    if (auto* logs = std::get_if<ReadLogsCommand>(&result))
      co_return co_await Logs(request, std::move(*logs));
    if (const auto* follow = std::get_if<FollowEventsCommand>(&result)) co_return co_await Events(*follow);
    if (const auto* bundle = std::get_if<SendBundleCommand>(&result)) co_return co_await SendBundle(*bundle);
    if (auto* ask = std::get_if<AskNodeCommand>(&result)) co_return co_await AskNode(std::move(*ask));
    if (const auto* ask = std::get_if<AskRegionsCommand>(&result))
      co_return co_await AskRegions(request, *ask);
    if (std::holds_alternative<WatchCommand>(result)) co_return co_await Watch();
    if (const auto* exec = std::get_if<ExecCommand>(&result)) {
      if (exec->page) co_return co_await SpeakToPage(*exec, request.who->name);
      co_return co_await Speak([this, exec](auto out) { return backend_.Exec(*exec, std::move(out)); });
    }
    if (const auto* copy = std::get_if<TransferVolumeCommand>(&result)) {
      co_return co_await Speak(
          [this, copy](auto out) { return backend_.TransferVolume(*copy, std::move(out)); });
    }
    if (const auto* list = std::get_if<ListVolumesCommand>(&result)) {
      ApiResponse told = co_await AskVolumes(backend_, stream_.get_executor(), *list, !caller_.is_node,
                                             2 * limits_.ask_wait);
      co_return co_await Send(std::move(told));
    }
    if (const auto* typed = std::get_if<TypeCommand>(&result)) {
      ApiResponse taken = shared_.talks.Type(*typed, request.who->name);
      co_return co_await Send(std::move(taken));
    }
    if (IsSlow(result)) {
      ApiResponse done = co_await DoSlowly(backend_, stream_.get_executor(), std::move(result));
      co_return co_await Send(std::move(done));
    }
    if (std::holds_alternative<SendReportsCommand>(result)) {
      ApiResponse reports{200, EncodeReports(filter_.Reports(backend_.View())), "application/octet-stream"};
      co_return co_await Send(std::move(reports));
    }
    if (std::holds_alternative<ShowJoinTokenCommand>(result)) {
      const auto token = backend_.JoinToken();
      ApiResponse shown = token ? JoinTokenShown(*token) : ErrorResponse(token.error());
      co_return co_await Send(std::move(shown));
    }
    if (std::holds_alternative<ForgetJoinTokenCommand>(result)) {
      ApiResponse answer = TokenForgotten(backend_.ForgetJoinToken());
      co_return co_await Send(std::move(answer));
    }
    if (const auto* leave = std::get_if<LeaveCommand>(&result)) {
      backend_.Leave(*leave);
      co_return co_await Send(LeaveAccepted(*leave));
    }
    if (const auto* create = std::get_if<CreateTokenCommand>(&result)) {
      Pending<Result<MadeToken>> done(stream_.get_executor());
      backend_.CreateToken(*create, request.who->name, done.Setter());
      auto made = co_await done.Wait(limits_.write_wait, "the cluster did not acknowledge the token in time");
      if (!made) co_return co_await Send(ErrorResponse(made.error()));
      if (!*made) co_return co_await Send(ErrorResponse(made->error()));
      audit_.AddToSubject(TokenInWords({(**made).id, create->name}));
      co_return co_await Send(TokenCreated((**made).id, (**made).text));
    }
    co_return co_await Send(
        ErrorResponse(500, "internal error: no handler for the API path " + request.path));
  }

  Task<bool> Write(const ApiRequest& request, const WriteCommand& command) {
    for (const auto& digest : command.bundles) {
      if (backend_.BundleFile(digest) || HasBundle(backend_.View(), digest)) continue;
      co_return co_await Send(ErrorResponse(409, "bundle " + digest.Hex() +
                                                     " is not stored on any node; PUT it to /v1/bundles/" +
                                                     digest.Hex() + " first"));
    }
    if (const StackSpec* next = StackToCheckForRemovals(request, command)) {
      auto refusal = co_await GuardFolderFiles(backend_, stream_.get_executor(), *next, 2 * limits_.ask_wait);
      if (refusal) co_return co_await Send(*std::move(refusal));
    }
    std::erase_if(shared_.deploying, [](const auto& entry) { return entry.second.expired(); });
    const std::string stack = StackWrittenBy(command);
    std::shared_ptr<void> under_way = shared_.deploying[stack].lock();
    if (under_way && command.conditional) {
      const std::string words = stack + " is already being deployed by another request. Nothing was changed";
      co_return co_await Send(ErrorResponse(409, words));
    }
    if (!under_way) shared_.deploying[stack] = under_way = std::make_shared<char>();
    Pending<Result<Stamp>> done(stream_.get_executor());
    backend_.Write(command.documents, request.who->name, done.Setter());
    auto stamp = co_await done.Wait(limits_.write_wait, "the cluster did not acknowledge the write in time");
    under_way.reset();
    if (!stamp) co_return co_await Send(ErrorResponse(stamp.error()));
    if (!*stamp) co_return co_await Send(ErrorResponse(stamp->error()));
    std::optional<ApiResponse> replaced;
    if (command.conditional) replaced = RefuseIfReplaced(backend_.View(), command, **stamp);
    if (replaced) co_return co_await Send(*std::move(replaced));
    co_return co_await Send(WriteDone(command, **stamp));
  }

  // A node that asks gets our own word: questions do not travel further.
  Task<bool> AskNode(AskNodeCommand command) {
    if (caller_.is_node) co_return co_await Send(std::move(command.own));
    Pending<std::string> done(stream_.get_executor());
    backend_.FetchFrom(command.node, command.target, std::make_shared<Collector>(done.Setter()));
    auto told = co_await done.Wait(limits_.ask_wait, "it does not answer in time");
    // Cut off on the way: half an object, or half a list.
    if (told && !told->empty() && told->ends_with(command.own.body.back()))
      command.own.body = *std::move(told);
    co_return co_await Send(std::move(command.own));
  }

  // All at once; those that do not answer in time are left out. A node that asks gets our own word.
  Task<bool> AskRegions(const ApiRequest& request, AskRegionsCommand command) {
    std::vector<Pending<std::string>> answers;
    for (const NodeId node : caller_.is_node ? std::vector<NodeId>{} : command.nodes) {
      answers.emplace_back(stream_.get_executor());
      backend_.FetchFrom(node, "/v1/reports", std::make_shared<Collector>(answers.back().Setter()));
    }
    std::vector<std::string> told;
    const auto until = std::chrono::steady_clock::now() + limits_.ask_wait;
    for (Pending<std::string>& answer : answers) {
      auto bytes = co_await answer.Wait(until - std::chrono::steady_clock::now(), "no answer in time");
      if (bytes) told.push_back(*std::move(bytes));
    }
    NodeView view = backend_.View();
    for (const std::string& bytes : told) JoinReports(view, bytes);
    view.joined = true;
    ApiResult result = Handle(request, view);
    co_return co_await Answer(request, std::move(result));
  }

  Task<bool> Logs(const ApiRequest& request, ReadLogsCommand command) {
    auto queue = std::make_shared<StreamQueue>(stream_.get_executor());
    if (command.part) {
      backend_.ReadLogs(command, queue);
      // The box that merges reads on only when the older lines of other boxes have been sent.
      co_return co_await SendStream(
          queue, "application/octet-stream", "\n", [] {}, std::chrono::hours(1));
    }
    auto merge = std::make_shared<LogMerge>(std::move(command), queue, limits_.log_wait);
    merge->Start(backend_, request, caller_.is_node);
    asio::steady_timer pause(stream_.get_executor());
    while (merge->Unsure()) {
      pause.expires_after(std::chrono::milliseconds(10));
      co_await pause.async_wait(Use());
      merge->Look(backend_);
    }
    if (const ApiResponse* refusal = merge->Refusal()) co_return co_await Send(*refusal);
    co_return co_await SendStream(queue, "application/x-ndjson", "\n", [&] { merge->Look(backend_); });
  }

  // The connection is that of what `begin` starts. It gets where to write, and gives where the client's bytes go.
  template <typename Begin>
  Task<bool> Speak(Begin begin) {
    static constexpr std::string_view kAgreed =
        "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: homeostat-exec\r\n\r\n";
    watchdog_.Arm(limits_.progress_wait);
    co_await asio::async_write(stream_, asio::buffer(kAgreed), Use());
    watchdog_.Disarm();
    if (code_) co_return false;
    auto out = std::make_shared<StreamQueue>(stream_.get_executor());
    const std::shared_ptr<ByteSink> in = begin(std::static_pointer_cast<ByteSink>(out));
    co_await Talk(stream_, buffer_, out, TakeUntilAnswered(in, out));
    in->End();
    out->Close();
    co_return false;
  }

  // The person's words come with requests of their own.
  Task<bool> SpeakToPage(const ExecCommand& exec, const std::string& who) {
    auto out = std::make_shared<StreamQueue>(stream_.get_executor());
    const PageTalk talk(shared_.talks, who);
    out->Write(ExecFrame('t', talk.id()));
    talk.Hear(backend_.Exec(exec, out));
    co_return co_await SendStream(out, "application/octet-stream", ExecFrame('o', ""), [] {});
  }

  Task<bool> Events(const FollowEventsCommand& command) {
    auto queue = std::make_shared<StreamQueue>(stream_.get_executor());
    EventTail tail(command.subject, command.since_ms);
    co_return co_await SendStream(queue, "text/event-stream", ": still here\n\n", [&] {
      if (queue->Full()) return;  // the reader is slow: they are still in the view later
      for (const auto& event : tail.Next(backend_.View())) queue->Write(filter_.Json(ServerSentEvent(event)));
    });
  }

  Task<bool> Watch() {
    std::shared_ptr<LiveFeed> feed = shared_.live.lock();
    if (!feed) shared_.live = feed = std::make_shared<LiveFeed>(backend_, limits_.pause_per_look);
    auto queue = std::make_shared<StreamQueue>(stream_.get_executor());
    std::uint64_t version = 0;
    co_return co_await SendStream(queue, "text/event-stream", ": still here\n\n", [&] {
      if (queue->Full()) return;
      if (const std::string news = feed->Since(version); !news.empty()) queue->Write(filter_.Json(news));
    });
  }

  // Chunks until the queue ends. `poll` is called now and then to fill it. `patience`: with a reader that does not read.
  template <typename Poll>
  Task<bool> SendStream(std::shared_ptr<StreamQueue> queue, std::string type, std::string heartbeat,
                        Poll poll, Duration patience = {}) {
    struct Closer {
      std::shared_ptr<StreamQueue> queue;
      ~Closer() { queue->Close(); }
    } closer{queue};
    http::response<http::empty_body> response(http::status::ok, version_);
    response.set(http::field::content_type, type);
    response.set(http::field::cache_control, "no-store");
    response.keep_alive(keep_alive_);
    response.chunked(true);
    if (cross_origin_) response.set(http::field::access_control_allow_origin, "*");
    http::response_serializer<http::empty_body> serializer(response);
    watchdog_.Arm(limits_.progress_wait);
    co_await http::async_write_header(stream_, serializer, Use());
    if (is_head_) co_return false;
    auto silent_since = std::chrono::steady_clock::now();
    while (!code_) {
      poll();
      if (queue->empty() && queue->ended()) break;
      std::string bytes = queue->Take();
      if (bytes.empty() && std::chrono::steady_clock::now() - silent_since > limits_.heartbeat)
        bytes = heartbeat;
      if (bytes.empty()) {
        boost::system::error_code woken;
        queue->wake().expires_after(limits_.event_poll);
        co_await queue->wake().async_wait(asio::redirect_error(asio::use_awaitable, woken));
        continue;
      }
      silent_since = std::chrono::steady_clock::now();
      watchdog_.Arm(std::max(patience, limits_.progress_wait));
      co_await asio::async_write(stream_, http::make_chunk(asio::buffer(bytes)), Use());
      watchdog_.Disarm();
    }
    if (code_) co_return false;
    watchdog_.Arm(std::max(patience, limits_.progress_wait));
    co_await asio::async_write(stream_, http::make_chunk_last(), Use());
    watchdog_.Disarm();
    co_return !code_ && keep_alive_;
  }

  Task<bool> SendBundle(const SendBundleCommand& command) {
    const auto path = backend_.BundleFile(command.digest);
    if (!path)
      co_return co_await Send(
          ErrorResponse(404, "bundle " + command.digest.Short() + " is not stored on this box"));
    http::response<http::file_body> response(http::status::ok, version_);
    boost::system::error_code opened;
    response.body().open(path->c_str(), boost::beast::file_mode::scan, opened);
    if (opened) co_return co_await Send(ErrorResponse(404, "the bundle cannot be read: " + opened.message()));
    response.set(http::field::content_type, "application/octet-stream");
    response.keep_alive(keep_alive_);
    response.prepare_payload();
    http::response_serializer<http::file_body> serializer(response);
    serializer.split(command.head_only);
    while (!code_ && !(command.head_only ? serializer.is_header_done() : serializer.is_done())) {
      watchdog_.Arm(limits_.progress_wait);
      co_await http::async_write_some(stream_, serializer, Use());
    }
    watchdog_.Disarm();
    co_return !code_ && keep_alive_;
  }

  Task<bool> Send(ApiResponse answer) {
    co_await audit_.End(answer.status);
    http::response<http::string_body> response(static_cast<http::status>(answer.status), version_);
    response.set(http::field::content_type, answer.content_type);
    response.set(http::field::cache_control, "no-store");
    if (cross_origin_) response.set(http::field::access_control_allow_origin, "*");
    for (const auto& [name, value] : answer.headers) response.set(name, value);
    if (answer.status == 401) response.set(http::field::www_authenticate, "Bearer");
    if (answer.status == 503 || answer.status == 429) response.set(http::field::retry_after, "1");
    response.keep_alive(keep_alive_);
    if (answer.content_type == "application/json") answer.body = filter_.Json(std::move(answer.body));
    response.body() = std::move(answer.body);
    response.prepare_payload();
    http::response_serializer<http::string_body> serializer(response);
    code_ = {};
    watchdog_.Arm(limits_.progress_wait);
    if (is_head_) {
      co_await http::async_write_header(stream_, serializer, Use());
    } else {
      co_await http::async_write(stream_, serializer, Use());
    }
    watchdog_.Disarm();
    co_return !code_ && keep_alive_;
  }

  Stream& stream_;
  ApiBackend& backend_;
  Shared& shared_;
  const HttpLimits& limits_;
  Caller caller_;
  Watchdog watchdog_;
  SessionAudit audit_{backend_, stream_.get_executor(), stream_.lowest_layer().native_handle()};
  AnswerFilter filter_;  // of the present request
  boost::beast::flat_buffer buffer_;
  boost::system::error_code code_;
  unsigned version_ = 11;
  bool keep_alive_ = true;
  bool is_head_ = false;
  bool cross_origin_ = false;  // a browser asks for a page, which may be another box's
};

}  // namespace hs
