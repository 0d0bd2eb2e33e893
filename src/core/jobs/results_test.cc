#include "core/jobs/results.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

namespace hs {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// A prefix, and the jobs that write to it one after the other.
class SharedPrefix {
 public:
  // Inputs of 10 bytes.
  void RunOver(const std::string& glob, const std::vector<std::string>& names, std::uint64_t split = 0,
               const std::string& reduce = "") {
    inputs_.clear();
    for (const std::string& name : names) {
      for (const TaskInput& piece : PiecesOf({.name = name, .size = 10}, split)) inputs_.push_back(piece);
    }
    const auto tasks = static_cast<std::uint32_t>(inputs_.size());
    Write({.over = JobOver::kObjects, .glob = glob, .tasks = tasks, .reduce = reduce, .split = split});
  }
  void RunNumbers(std::uint32_t tasks, const std::string& reduce = "") {
    inputs_.clear();
    Write({.tasks = tasks, .reduce = reduce});
  }
  void Put(const std::string& name, std::uint64_t job_stamp = 0) {
    std::erase_if(objects, [&](const OutputObject& object) { return object.name == name; });
    objects.push_back({name, ++clock_, job_stamp});
    std::ranges::sort(objects, {}, &OutputObject::name);
  }
  OutputReview Review() const { return ReviewOutput(job, inputs_, writers, objects); }

  JobSpec job;  // the last one
  std::vector<JobSpec> writers;
  std::vector<OutputObject> objects;

 private:
  void Write(JobSpec spec) {
    job = std::move(spec);
    job.stamp = ++clock_;
    job.id = "job" + std::to_string(writers.size());
    job.to = "out/";
    writers.push_back(WriterOf(job));
    for (std::uint32_t task = 0; task < job.tasks; ++task)
      Put(ResultName(job, task, inputs_.empty() ? std::string() : inputs_[task].name), job.stamp);
    if (!job.reduce.empty()) Put("out/reduced");
  }

  std::vector<TaskInput> inputs_;
  std::uint64_t clock_ = 0;
};

TEST(JobResults, PiecesThatARerunDoesNotHaveAreStale) {
  SharedPrefix out;
  out.RunOver("in/*", {"in/a"}, 3);
  out.RunOver("in/*", {"in/a"}, 5);
  EXPECT_THAT(out.Review().stale, ElementsAre("out/a.00003", "out/a.00004"));
  EXPECT_EQ(out.Review().present.size(), 2);
  EXPECT_THAT(out.Review().spent, ElementsAre(out.writers[0].stamp));
}

TEST(JobResults, AWholeAndItsPiecesReplaceEachOtherWhateverThePattern) {
  SharedPrefix out;
  out.RunOver("big/*", {"big/a"}, 5);
  out.RunOver("small/a", {"small/a"});
  EXPECT_THAT(out.Review().stale, ElementsAre("out/a.00001", "out/a.00002"));
  out.RunOver("other/*", {"other/a"}, 5);
  EXPECT_THAT(out.Review().stale, ElementsAre("out/a"));
}

TEST(JobResults, TheResultOfAnInputThatIsGoneIsStale) {
  SharedPrefix out;
  out.RunOver("in/*.log", {"in/a.log", "in/may/b.log"}, 5);
  out.RunOver("in/*", {"in/a.log"}, 5);
  EXPECT_THAT(out.Review().stale, ElementsAre("out/may/b.log.00001", "out/may/b.log.00002"));
}

TEST(JobResults, NumbersAndTheReductionOfAnEarlierRunAreStale) {
  SharedPrefix out;
  out.RunNumbers(3, "cat");
  out.RunNumbers(2, "cat");
  EXPECT_THAT(out.Review().stale, ElementsAre("out/2"));
  out.RunOver("in/*", {"in/a"});
  EXPECT_THAT(out.Review().stale, ElementsAre("out/0", "out/1", "out/2", "out/reduced"));
}

TEST(JobResults, JobsOverOtherObjectsShareAPrefix) {
  SharedPrefix out;
  out.RunOver("may/*", {"may/05-01"}, 0, "cat");
  out.RunOver("june/*", {"june/06-01"});
  EXPECT_THAT(out.Review().stale, IsEmpty());
  EXPECT_THAT(out.Review().spent, IsEmpty());
  EXPECT_EQ(out.Review().others, 2);
  EXPECT_EQ(out.Review().left_over, "");
}

TEST(JobResults, WhatANarrowerRunLeavesIsNamed) {
  SharedPrefix out;
  out.RunOver("in/*", {"in/a.csv", "in/b.txt"});
  out.RunOver("in/*.txt", {"in/b.txt"});
  EXPECT_THAT(out.Review().stale, IsEmpty());
  EXPECT_EQ(out.Review().left_over, "out/a.csv");
}

TEST(JobResults, ResultsWithinTheFolderOfTheInputsAreNoInputs) {
  SharedPrefix out;
  out.RunOver("*", {"a"}, 5, "cat");
  out.RunOver("*", {"a"});
  EXPECT_THAT(out.Review().stale, ElementsAre("out/a.00001", "out/a.00002", "out/reduced"));
  EXPECT_TRUE(IsResultAmongInputs(out.job, "out/reduced", 0));
  EXPECT_FALSE(IsResultAmongInputs(out.job, "out/notes", 0));
  EXPECT_FALSE(IsResultAmongInputs(out.job, "other/a", 1));
}

TEST(JobResults, WhatNoTaskWroteStays) {
  SharedPrefix out;
  out.Put("out/reduced");
  out.RunNumbers(3);
  out.Put("out/2");  // over a result
  out.Put("out/notes");
  out.RunNumbers(1);
  EXPECT_THAT(out.Review().stale, ElementsAre("out/1"));
  EXPECT_EQ(out.Review().others, 3);
}

TEST(JobResults, AnInputStays) {
  SharedPrefix out;
  out.RunNumbers(1);
  out.RunOver("out/0", {"out/0"}, 5);
  EXPECT_THAT(out.Review().stale, IsEmpty());
}

TEST(JobResults, OfAnUnknownJobOnlyTheNameDecides) {
  SharedPrefix out;
  out.RunOver("in/*", {"in/a", "in/sub/b"}, 5);
  out.writers.clear();
  out.RunOver("in/*", {"in/a"});
  EXPECT_THAT(out.Review().stale, ElementsAre("out/a.00001", "out/a.00002"));
  out.Put("out/7", 1);
  out.writers.clear();
  out.RunNumbers(1);
  EXPECT_THAT(out.Review().stale, ElementsAre("out/7"));
}

TEST(JobResults, AnEarlierJobsResultDoesNotCountAsPresent) {
  SharedPrefix out;
  out.RunNumbers(2);
  out.RunNumbers(2);
  out.Put("out/1", out.writers[0].stamp);
  EXPECT_EQ(out.Review().present.Text(), "0");
}

TEST(JobResults, ALaterJobIsNamedAndItsResultsStay) {
  SharedPrefix out;
  out.RunNumbers(1);
  const JobSpec first = out.job;
  out.RunNumbers(11);
  out.job = first;
  EXPECT_EQ(out.Review().later_job, "job1");
  EXPECT_THAT(out.Review().stale, IsEmpty());
}

TEST(StaleBefore, IsTheJobsStampOrJustAfterALateReduction) {
  SharedPrefix out;
  out.RunNumbers(2, "cat");
  out.RunNumbers(1);
  out.Put("out/reduced");
  const OutputReview review = out.Review();
  ASSERT_THAT(review.stale, ElementsAre("out/1", "out/reduced"));
  EXPECT_EQ(StaleBefore(out.job, review, "out/1"), out.job.stamp);
  EXPECT_EQ(StaleBefore(out.job, review, "out/reduced"), out.objects.back().stamp + 1);
}

}  // namespace
}  // namespace hs
