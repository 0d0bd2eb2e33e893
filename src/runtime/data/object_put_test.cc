// Puts on a cluster of one box.
#include <gtest/gtest.h>
#include <stdlib.h>

#include <fstream>
#include <iterator>

#include "runtime/crypto/primitives.h"
#include "runtime/data/object_store.h"

namespace hs {
namespace {

class ObjectPut : public testing::Test {
 protected:
  ObjectPut() {
    DataWorld world;
    world.self.bytes[0] = 1;
    world.boxes.push_back({.id = world.self, .name = "box"});
    board_.Set(world);
  }
  ~ObjectPut() override {
    std::error_code ignored;
    std::filesystem::remove_all(dir_, ignored);
  }
  bool Put(const std::string& bytes, std::uint64_t first_since) {
    const auto put =
        objects_.Put({{.name = "results/a", .bytes = bytes, .copies = 1, .first_since = first_since}});
    return put && put->front().written;
  }
  std::string Get() {
    const auto open = objects_.Open("results/a", {});
    if (!open) return open.error().message;
    std::ifstream file((*open)->path(), std::ios::binary);
    return {std::istreambuf_iterator<char>(file), {}};
  }

  static std::filesystem::path MakeDir() {
    char path[] = "/tmp/hs-put-XXXXXX";
    return mkdtemp(path);
  }
  std::filesystem::path dir_ = MakeDir();
  std::unique_ptr<LocalStore> local_store_ = *LocalStore::Open(dir_.string());
  WorldBoard board_;
  Peers peers_{board_, {}};
  ObjectStore objects_{*local_store_, board_, peers_};
};

TEST_F(ObjectPut, TheFirstResultOfAJobHoldsAndReplacesThatOfAnEarlierJob) {
  EXPECT_TRUE(Put("yesterday", 0));
  const std::uint64_t submitted = board_.NowUs();
  EXPECT_TRUE(Put("first attempt", submitted));
  EXPECT_FALSE(Put("second attempt", submitted));
  EXPECT_EQ(Get(), "first attempt");
  EXPECT_TRUE(Put("next job", submitted + 1));
  EXPECT_EQ(Get(), "next job");
}

TEST_F(ObjectPut, TheLinesOfPiecesAreTogetherThoseOfTheObject) {
  const std::string text = "one\n\nthree is a long line\n4\nand the last one has no end";
  ASSERT_TRUE(Put(text, 0));
  const auto lines = [this](std::uint64_t from, std::uint64_t size) {
    const auto open = objects_.OpenLines("results/a", {}, from, size);
    std::ifstream file(open ? (*open)->path() : "", std::ios::binary);
    return std::string(std::istreambuf_iterator<char>(file), {});
  };
  for (std::uint64_t size = 1; size <= text.size() + 1; ++size) {
    std::string all;
    for (std::uint64_t from = 0; from < text.size(); from += size) all += lines(from, size);
    EXPECT_EQ(all, text) << size;
  }
  EXPECT_EQ(lines(4, 1), "\n") << "a line belongs to the piece in which it begins";
  EXPECT_EQ(lines(6, 3), "") << "none begins here";
}

TEST_F(ObjectPut, OneThatBrokeOffGoesOnBehindItsWholeParts) {
  const std::string upload = "0123456789abcdef", rest = "what was still missing";
  std::string content(2 * kPartSize, 'x');
  content.replace(kPartSize, 5, "other");
  content += rest;
  // From `start` on, up to `end`, where it breaks off unless that is all.
  const auto source = [&](std::size_t start, std::size_t end) -> ByteSource {
    return [&content, at = start, end](char* into, std::size_t size) mutable -> std::ptrdiff_t {
      if (at == end) return end == content.size() ? 0 : -1;
      const std::size_t taken = content.copy(into, std::min(size, end - at), at);
      at += taken;
      return static_cast<std::ptrdiff_t>(taken);
    };
  };
  PutOrder order{.name = "large", .copies = 1, .about = {}, .upload = upload};
  EXPECT_FALSE(objects_.PutBytes(order, source(0, content.size() - 1)));
  EXPECT_FALSE(objects_.Look("large")) << "half of it is nothing";
  EXPECT_EQ(objects_.Unfinished(upload, "another")->parts.size(), 0U);
  ASSERT_EQ(objects_.Unfinished(upload, "large")->parts.size(), 2U);

  order.parts_there = 2;
  const auto put = objects_.PutBytes(order, source(2 * kPartSize, content.size()));
  ASSERT_TRUE(put) << put.error().message;
  EXPECT_EQ(put->record.digest, Sha256(content));
  EXPECT_EQ(put->record.size, content.size());
  EXPECT_EQ(objects_.Unfinished(upload, "large")->parts.size(), 0U) << "it is finished";

  const std::string other = "fedcba9876543210";
  order = {.name = "given up", .copies = 1, .about = {}, .upload = other};
  EXPECT_FALSE(objects_.PutBytes(order, source(0, kPartSize + 1)));
  const std::uint64_t full = local_store_->bytes();
  objects_.Forget(other, "given up");
  EXPECT_LE(local_store_->bytes(), full - kPartSize);
  objects_.Forget(upload, "large");
  EXPECT_TRUE(objects_.Open("large", {})) << "the parts of an object stay";
}

}  // namespace
}  // namespace hs
