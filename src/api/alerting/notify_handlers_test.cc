#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "api/alerting/notify_state.h"
#include "api/alerting/silences.h"
#include "api/audit/request_entry.h"
#include "api/call_test.h"
#include "core/intent/document_news.h"
#include "core/intent/keys.h"

namespace hs {
namespace {

class NotifyApi : public ::testing::Test {
 protected:
  NotifyApi() { view_.wall_ms = 1'700'000'000'000; }

  // Applies the request's writes to the view. Returns the note, or the status and the body of the answer.
  std::string Call(const std::string& method, const std::string& target, const std::string& body = "") {
    const ApiResult result = Ask(view_, method, target, body);
    const auto* write = std::get_if<WriteCommand>(&result);
    if (write == nullptr) return std::to_string(StatusOf(result)) + " " + json::serialize(Body(result));
    std::set<std::string> keys;
    for (const auto& [key, content] : write->documents) {
      EXPECT_TRUE(KeyFits(key, content) && keys.insert(key).second) << key;
      Apply({key, {view_.wall_ms, 0, {}}, content});
    }
    return write->note;
  }

  void Apply(const Document& document) {
    DocumentChanged change{document.key, std::nullopt, document};
    const auto before = std::ranges::find(view_.documents, document.key, &Document::key);
    if (before != view_.documents.end()) change.before = *before;
    const ParsedKey key = *ParseKey(document.key);
    if (const auto news = NewsOf(change, key, std::string(key.name), {}, {}))
      events_.push_back(news->kind + " " + news->subject);
    std::erase_if(view_.documents.Edit(), [&](const Document& each) { return each.key == document.key; });
    view_.documents.push_back(document);
  }

  std::string Silenced() const {
    std::string text;
    for (const Silence& silence : SilencesOf(view_)) text += silence.subject + "/" + silence.type + " ";
    return text;
  }

  std::ptrdiff_t LiveNotes(const std::string& keys) const {
    return std::ranges::count_if(view_.documents, [&](const Document& document) {
      return document.key.starts_with(keys) && !document.IsTombstone();
    });
  }

  NodeView view_ = TestView();
  std::vector<std::string> events_;
};

TEST_F(NotifyApi, ASeverityBelongsToOneAddressAndEndsWithIt) {
  Call("POST", "/v1/notify", R"({"url":"https://a.example/","severity":"critical"})");
  EXPECT_EQ(Body(Ask(view_, "GET", "/v1/notify")).at(0).at("severity"), "critical");
  Call("DELETE", "/v1/notify/a.example");
  EXPECT_EQ(LiveNotes(TypedNote<AlertFilter>::Keys()), 0);
  Call("POST", "/v1/notify", R"({"url":"https://a.example/","severity":"critical"})");
  // An older release removes only the address.
  Apply({AlertTargetNote(AddressesOf(view_).at(0)).Key(), {}, std::monostate{}});
  Call("POST", "/v1/notify", R"({"url":"https://a.example/other"})");
  EXPECT_EQ(Body(Ask(view_, "GET", "/v1/notify")).at(0).at("severity"), "warning");
}

TEST_F(NotifyApi, ABadAddressIsRefusedWithoutShowingItsToken) {
  for (const char* body :
       {R"({"url":"https://a/SECRET","severity":"page"})", R"({"url":"https://a/SECRET","severity":2})",
        R"({"url":"https://a/SECRET","severity":"info","heartbeat_s":60})",
        R"({"url":"https://discord.com/api/webhooks/1/SECRET/slack"})",
        R"({"url":"https://api.telegram.org/botSECRET/sendMessage"})",
        R"({"url":"https://api.telegram.org/botSECRET/getMe?chat_id=1"})",
        R"({"url":"https://api.telegram.org/botSECRET/sendMessage?chat_id=SECRET"})",
        R"({"url":"https://api.telegram.org/botSECRET/sendMessage?chat_id=1&parse_mode=HTML"})",
        R"({"url":"https://api.telegram.org/botSECRET/sendMessage?chat_id=1&message_thread_id=x"})"}) {
    const std::string answer = Call("POST", "/v1/notify", body);
    EXPECT_TRUE(answer.starts_with("400 ") && !answer.contains("SECRET")) << body << answer;
  }
}

TEST_F(NotifyApi, ChatsAreKnownByTheirHosts) {
  for (const auto& [url, kind] : std::initializer_list<std::pair<const char*, NotifyKind>>{
           {"https://discord.com/api/webhooks/1/t", NotifyKind::kDiscord},
           {"https://ptb.DiscordApp.com:443/api/v10/webhooks/1/t?thread_id=2", NotifyKind::kDiscord},
           {"https://notdiscord.com/x", NotifyKind::kWebhook},
           {"https://api.telegram.org/bot1:t/sendMessage?chat_id=%40ops", NotifyKind::kTelegram}})
    EXPECT_EQ(ReadNotifyUrl(url, "").value().kind, kind) << url;
}

TEST_F(NotifyApi, WhatAnOlderBoxWouldIgnoreIsRefused) {
  view_.members[1].meta.Edit().version = "0.5.0";
  for (const std::string& answer :
       {Call("POST", "/v1/notify", R"({"url":"https://a/","severity":"critical"})"),
        Call("POST", "/v1/notify", R"({"url":"https://a/","kind":"discord"})"),
        Call("PUT", "/v1/silences/web")})
    EXPECT_THAT(answer, ::testing::ContainsRegex("^409 .*Upgrade n2"));
  EXPECT_THAT(Call("POST", "/v1/notify", R"({"url":"https://a/"})"), ::testing::StartsWith("a gets alerts"));
}

TEST_F(NotifyApi, SentAlertsAreReadBackAlsoFromAnOlderRelease) {
  const std::vector<ToldAlert> sent{
      {"service/web", "down", 5, Severity::kCritical, "service-down", "web", {"a"}}};
  Apply({SentAlertsNote().Key(), {}, PackTold(sent)});
  EXPECT_EQ(ToldOf(view_), sent);
  Apply({SentAlertsNote().Key(), {}, SentAlertsNote().Body({R"([{"key":"k","title":"t","since_ms":5}])"})});
  EXPECT_EQ(ToldOf(view_), (std::vector<ToldAlert>{{"k", "t", 5}}));
}

TEST_F(NotifyApi, AnOwedResolutionIsReadBackButIsNoOpenAlert) {
  const std::vector<ToldAlert> stored{
      {.key = "open", .recipients = {"a"}, .owed = {"b"}},
      {.key = "over", .recipients = {"a", "b"}, .owed = {"b"}, .ended_ms = 7}};
  Apply({SentAlertsNote().Key(), {}, PackTold(stored)});
  EXPECT_EQ(StoredAlertsOf(view_), stored);
  EXPECT_EQ(ToldOf(view_), std::vector{stored.front()});
}

TEST_F(NotifyApi, ASilenceIsStoredUnderTheClustersNameForItsSubject) {
  Apply({VolumeKey("shop_data"), {}, VolumeDoc{"shop_data", TestNode(1)}});
  view_.services[1].spec.http = HttpRoute{"shop.example"};
  for (const std::string& word : {std::string("shop%2Fweb"), std::string("shop"), std::string("shop_data"),
                                  std::string("shop.example"), std::string("cluster"), TestNode(2).Hex()})
    Call("PUT", "/v1/silences/" + word);
  EXPECT_EQ(Silenced(), "cluster/ n2/ shop/ shop.example/ shop_data/ web/ ");
}

TEST_F(NotifyApi, ABadSilenceIsRefusedWithItsCause) {
  EXPECT_THAT(Call("PUT", "/v1/silences/wbe"), ::testing::ContainsRegex("^404 .*named 'wbe'"));
  EXPECT_THAT(Call("DELETE", "/v1/silences/wbe"), ::testing::ContainsRegex("^404 .*named 'wbe'"));
  EXPECT_THAT(Call("PUT", "/v1/silences/web?type=down"),
              ::testing::ContainsRegex("^400 .*'down' is not a type"));
  EXPECT_THAT(Call("PUT", "/v1/silences/web?type="), ::testing::StartsWith("400 "));
  for (const char* body : {R"({"seconds":0})", R"({"seconds":-1})", R"({"seconds":2592001})"})
    EXPECT_THAT(Call("PUT", "/v1/silences/web", body), ::testing::ContainsRegex("^400 .*30 days")) << body;
  EXPECT_EQ(StatusOf(Ask(view_, "PUT", "/v1/silences/web", "", Who{"ci", Access::kDeploy})), 403);
}

TEST_F(NotifyApi, UndoEndsOneTypeOrAllOfASubjectThatMayBeGone) {
  for (const char* target : {"web", "web?type=service-down", "web?type=crash-loop", "api"})
    Call("PUT", std::string("/v1/silences/") + target);
  Call("DELETE", "/v1/silences/web?type=crash-loop");
  EXPECT_EQ(Silenced(), "api/ web/ web/service-down ");
  view_.services.clear();
  EXPECT_EQ(Call("DELETE", "/v1/silences/web"),
            "the silence of alerts about web has ended; still silenced: alerts about api");
  EXPECT_EQ(Silenced(), "api/ ");
  EXPECT_EQ(events_.back(), "notify.silence-removed web");
}

TEST_F(NotifyApi, ExpiredSilencesAreDeletedByTheNextOneWithoutAnEvent) {
  for (const char* subject : {"web", "api"})
    Call("PUT", std::string("/v1/silences/") + subject, R"({"seconds":60})");
  view_.wall_ms += 60'000;
  EXPECT_EQ(Silenced(), "");
  events_.clear();
  Call("PUT", "/v1/silences/web");
  EXPECT_EQ(Silenced(), "web/ ");
  EXPECT_EQ(LiveNotes(TypedNote<Silence>::Keys()), 1);
  EXPECT_EQ(events_, std::vector<std::string>{"notify.silenced web"});
}

TEST_F(NotifyApi, TheAuditLogHasTheSubjectTypeAndEndOfASilence) {
  const ApiRequest request{"PUT", "/v1/silences/web", "type=service-down", "", kTester};
  const AuditEntry entry = EntryOfRequest(request, Handle(request, view_)).value();
  EXPECT_THAT(entry.action + " " + entry.subject,
              ::testing::StartsWith("notify silence web --type service-down until 2023-"));
}

}  // namespace
}  // namespace hs
