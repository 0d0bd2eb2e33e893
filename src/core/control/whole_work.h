// Watches a service's work as a whole, for the kinds that have too few requests to be judged by their own.
//
// On a site with many pages, each late page is nearly the only request of its kind. It looks like a long poll, and its time
// like a normal one. Only the other pages tell: in a lock or an overload, those are late too.
//
// Pure. Times are seconds, and `usual` is RequestKinds::usual.
#pragma once

#include "core/control/limit_tick.h"

namespace hs {

class WholeWork {
 public:
  // Begins a look. `inside`: the requests in the replicas that have no places of their own.
  void Pass(double now, double seconds, double inside, double usual, bool has_refused);
  // Takes the prompt answers of a kind that is not quick. `is_new`: its normal time is unknown or a guess.
  void TakePages(const AnswerTimes& answers, double normal, bool is_new);

  // Returns for how long a request must stay to be no late page.
  double late_page_takes() const { return late_page_takes_; }
  // Returns whether the answers of pages show a busy worker.
  bool IsBusy() const;
  // Returns whether they have lately done so while requests were refused.
  bool WasStormed() const;
  // Returns whether an answer that took so long was inside with a crowd whose answers are late or missing.
  bool WasHeldUp(double took) const;
  // Returns whether so many pages are new that a lock may stall no known one.
  bool HasNewPages() const;
  // Returns the time since a page was last answered without much waiting.
  double unserved() const { return now_ - served_at_; }

  // Returns the places that the doubted kinds share. `proven`: the lasting kinds with few requests that are not doubted.
  double GrantDoubted(double seconds, double doubted, double proven, double boxes);
  // Returns whether those have lacked places for longer than a lock lasts. Long polls would lack them for ever.
  bool HasDoubtedTooLong() const;

 private:
  double now_ = 0, usual_ = 0;
  AnswerTimes latest_;  // of about the last 2 s
  double late_page_takes_ = 0;
  bool is_timely_ = false, has_refused_ = false;
  double new_share_ = 1;  // of about the last 16 answers
  double crowded_at_ = -1e9, served_at_ = -1e9, stormed_at_ = -1e9;
  double withheld_ = 0;  // the fading time in which doubted kinds lacked places
  double proven_ = 0;    // the most of about the last minute
};

}  // namespace hs
