// How far a copy is: one line on a terminal, written over again and again; nothing elsewhere.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

namespace hs {

class TransferProgress {
 public:
  explicit TransferProgress(std::uint64_t total);  // bytes; 0: nobody knows
  ~TransferProgress();
  void Add(std::uint64_t bytes, const std::string& name);
  void Take(std::uint64_t bytes) { done_ -= bytes; }  // they come again
  std::uint64_t done() const { return done_; }
  // Removes the line, so that others can be written.
  void Clear();

 private:
  const std::uint64_t total_;
  const bool shown_;
  bool drawn_ = false;
  std::uint64_t done_ = 0;
  const std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
  std::chrono::steady_clock::time_point last_{};
};

std::string BytesText(std::uint64_t bytes);  // 1.5 MB

}  // namespace hs
