// Answers without an end: logs of all nodes, followed logs and events; readers that leave or do not read.
#include <gtest/gtest.h>

#include <chrono>
#include <tuple>

#include "core/intent/keys.h"
#include "runtime/http/http_fixture_test.h"

namespace hs {
namespace {

using HttpStreamTest = HttpFixture;

TEST_F(HttpStreamTest, LogsOfAllNodesAreMergedByTimeAndCutToTheLastLines) {
  backend_->view.members[1].meta.Edit().version = "0.2.0";
  Start();
  const auto reply = Ask("GET", "/v1/logs/web?n=2");
  EXPECT_EQ(reply->body,
            "{\"at_ms\":20,\"replica\":\"web-00000002\",\"line\":\"second, of n2\"}\n"
            "{\"at_ms\":30,\"replica\":\"web-00000001\",\"line\":\"third of n1\"}\n");
  OnLoop([&] { EXPECT_EQ(backend_->fetched, "02020202/v1/logs/web-00000002?n=2&since_ms=0"); });
}

TEST_F(HttpStreamTest, AGapInLogsIsToldOnlyIfTheAnswerReachesBackToIt) {
  backend_->fetch_says = "G15  old ones are gone\n\nC1  \nL20 web-00000002 second\nE35  \n";
  Start();
  const std::string second = R"({"at_ms":20,"replica":"web-00000002","line":"second"})";
  EXPECT_TRUE(Ask("GET", "/v1/logs/web?n=2&notes=1")->body.starts_with(second));
  const std::string note = R"({"note":"n2: old ones are gone"})";
  EXPECT_TRUE(Ask("GET", "/v1/logs/web?n=3&notes=1")->body.starts_with(note));
  EXPECT_TRUE(Ask("GET", "/v1/logs/web?n=all&notes=1")->body.starts_with(note));
  EXPECT_EQ(Ask("GET", "/v1/logs/web?n=all")->body.find("note"), std::string::npos) << "only where asked for";
}

TEST_F(HttpStreamTest, APartOfLogsThatIsIncompleteIsNamed) {
  limits_.log_wait = 100ms;
  Start();
  for (const auto& row :
       {std::pair("", false), std::pair("", true), std::pair("C0  \nL20 web-00000002 a\nL2", false),
        std::pair("C0  \nL20 web-00000002 a\n", true), std::pair("C0  \nnonsense\nE35  \n", false)}) {
    OnLoop([&] { std::tie(backend_->fetch_says, backend_->never_answer) = row; });
    const std::string body = Ask("GET", "/v1/logs/web?n=all&notes=1")->body;
    EXPECT_NE(body.find("n2 does not answer"), std::string::npos) << row.first;
    EXPECT_NE(body.find("third of n1"), std::string::npos) << row.first;
  }
}

TEST_F(HttpStreamTest, AReplicaThatOnlyItsBoxRemembersIsFound) {
  backend_->fetch_says = "F0 web-0000000a \nC0  \nE35  \n";
  Start();
  EXPECT_EQ(Ask("GET", "/v1/logs/web-0000000a")->status, 200);
  EXPECT_EQ(Ask("GET", "/v1/logs/web-0000000b")->status, 404);
}

TEST_F(HttpStreamTest, AFollowedBoxIsAskedAgainFromItsLastLineOn) {
  backend_->fetch_says = "C1  \nL40 web-00000002 one\nE35  \n";
  Start();
  std::string got;
  HttpCall call;
  call.target = "/v1/logs/web?follow=1";
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
  bool changed = false;
  const auto reply = StreamHttp(UnixTarget{socket_}, call, [&](std::string_view bytes) {
    got += bytes;
    if (!std::exchange(changed, true))
      OnLoop([&] { backend_->fetch_says = "C0  \nL40 web-00000002 one\nL40 web-00000002 two\nE35  \n"; });
    return got.find("two") == std::string::npos && std::chrono::steady_clock::now() < deadline;
  });
  EXPECT_NE(got.find("two"), std::string::npos);
  EXPECT_EQ(got.find("one"), got.rfind("one")) << got;
  OnLoop([&] { EXPECT_EQ(backend_->fetched, "02020202/v1/logs/-?part=web&n=all&since_ms=40&follow=1"); });
}

TEST_F(HttpStreamTest, AFollowedLogGoesOnUntilTheReaderLeavesAndTheWriterIsTold) {
  Start();
  std::string got;
  HttpCall call;
  call.target = "/v1/logs/web-00000001?follow=1";
  const auto reply = StreamHttp(UnixTarget{socket_}, call, [&](std::string_view bytes) {
    got += bytes;
    if (got.find("third") != std::string::npos && got.find("later") == std::string::npos) {
      boost::asio::post(loop_, [this] { backend_->follower->Write("L40 web-00000001 later\n"); });
    }
    return got.find("later") == std::string::npos;
  });
  ASSERT_TRUE(reply) << reply.error().message;
  EXPECT_NE(got.find("later"), std::string::npos);
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(5);
  while (!backend_->gone && std::chrono::steady_clock::now() < deadline) OnLoop([] {});
  EXPECT_TRUE(backend_->gone) << "heartbeats find out that nobody reads";
}

TEST_F(HttpStreamTest, AFollowedServiceGoesOnWithReplicasThatComeLater) {
  backend_->view.members[1].meta.Edit().version = "0.2.0";
  Start();
  std::string got;
  HttpCall call;
  call.target = "/v1/logs/web?follow=1";
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  bool added = false;
  const auto reply = StreamHttp(UnixTarget{socket_}, call, [&](std::string_view bytes) {
    got += bytes;
    if (!std::exchange(added, true)) {
      boost::asio::post(loop_, [this] {
        auto& body = backend_->view.reports[TestNode(2)];
        NodeReport report = std::get<NodeReport>(*body);
        report.replicas.push_back(report.replicas.front());
        report.replicas.back().id = ReplicaId{3ull << 32};
        body = std::make_shared<const RecordBody>(report);
      });
    }
    return got.find("of n2") == got.rfind("of n2") && std::chrono::steady_clock::now() < deadline;
  });
  ASSERT_TRUE(reply) << reply.error().message;
  OnLoop([&] { EXPECT_NE(backend_->fetched.find("web-00000003"), std::string::npos) << backend_->fetched; });
}

TEST_F(HttpStreamTest, BothSidesSpeakAtOnceAfterTheAnswer) {
  Start();
  HttpCall call;
  call.method = "POST";
  call.target = "/v1/exec/web-00000001";
  call.body = R"({"command": ["cat"]})";
  std::weak_ptr<StreamQueue> queue;  // it ends with the call, whose loop it needs
  call.talk = [&](const auto& executor) {
    auto made = std::make_shared<StreamQueue>(executor);
    made->Write("first ");
    queue = made;
    return made;
  };
  std::string got;
  const auto reply = StreamHttp(UnixTarget{socket_}, call, [&](std::string_view bytes) {
    if (got.find("first") == std::string::npos &&
        (got + std::string(bytes)).find("first") != std::string::npos)
      queue.lock()->Write("second");
    got += bytes;
    return got.find("second") == std::string::npos;
  });
  ASSERT_TRUE(reply) << reply.error().message;
  EXPECT_EQ(reply->status, 101);
  EXPECT_EQ(got, "run cat in web-00000001\nfirst second");
}

TEST_F(HttpStreamTest, AReaderThatDoesNotReadMakesTheWriterPause) {
  Start();
  const int fd = Connect();
  const std::string ask = "GET /v1/logs/web-00000001?follow=1 HTTP/1.1\r\n\r\n";
  ASSERT_GT(::send(fd, ask.data(), ask.size(), MSG_NOSIGNAL), 0);
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(5);
  bool full = false;
  while (!full && std::chrono::steady_clock::now() < deadline) {
    OnLoop([&] {
      if (backend_->follower == nullptr) return;
      for (int i = 0; i < 100 && !backend_->follower->Full(); ++i)
        backend_->follower->Write("L50 web-00000001 " + std::string(1000, 'x') + "\n");
      full = backend_->follower->Full();
    });
  }
  EXPECT_TRUE(full);
  while (!backend_->gone && std::chrono::steady_clock::now() < deadline) OnLoop([] {});
  EXPECT_TRUE(backend_->gone) << "after progress_wait without progress the reader is cut off";
  ::close(fd);
}

TEST_F(HttpStreamTest, EachBoxSaysHowLargeItsOwnVolumesAre) {
  for (const auto& [name, box] : {std::pair("mine", 1), std::pair("theirs", 2)}) {
    backend_->view.documents.push_back(
        {.key = VolumeKey(name), .body = VolumeDoc{name, TestNode(static_cast<std::uint8_t>(box))}});
  }
  Start();
  const auto reply = Ask("GET", "/v1/volumes");
  ASSERT_TRUE(reply) << reply.error().message;
  EXPECT_EQ(SizesIn(reply->body), (VolumeSizes{{"mine", 4096}, {"theirs", 8192}})) << reply->body;
}

TEST_F(HttpStreamTest, EventsStreamAsTheyHappen) {
  Start();
  std::string got;
  HttpCall call;
  call.target = "/v1/events?follow=1";
  std::atomic<bool> added = false;
  const auto reply = StreamHttp(UnixTarget{socket_}, call, [&](std::string_view bytes) {
    got += bytes;  // the heartbeat comes first
    if (!added.exchange(true)) {
      boost::asio::post(loop_, [this] {
        backend_->view.events.push_back(
            std::make_shared<const RecordBody>(Event{1, TestNode(1), "plan.start", "web", "because"}));
      });
    }
    return got.find("because") == std::string::npos;
  });
  ASSERT_TRUE(reply) << reply.error().message;
  EXPECT_NE(got.find("data: {\"at_ms\":1,"), std::string::npos) << got;
}

}  // namespace
}  // namespace hs
