/// What a run took, and the lines that tell it.
#pragma once

#include <cstdint>
#include <string>

#include "histogram.hpp"
#include "options.hpp"
#include "support.hpp"

namespace zkload {

/// Resident megabytes of the servers of --pids, together.
double servers_memory_mb(const options& o);

/// From when it is made until `stop`: the time, and the CPU time of the servers of --pids, of this process, and of the machine.
class meter {
 public:
  explicit meter(const options& o);
  void restart();
  double stop();
  double seconds_so_far() const { return double(now_ns() - began_) / double(ns_per_s); }

  double seconds = 0;
  double servers_cpu = 0, own_cpu = 0, machine_cpu = 0;

 private:
  const options& opt_;
  std::uint64_t began_ = 0;
};

/// One line of JSON on stdout for programs, one on stderr for people.
class report {
 public:
  report(const options& o, const meter& m, std::uint64_t operations);

  report& number(const char* name, double value, int digits = 0);
  report& json(const char* name, const std::string& value);
  report& times(const char* name, const histogram& h);
  /// Prints it; back with the exit status.
  int done();

 private:
  report& member(const char* name, const std::string& value);

  const options& opt_;
  const meter& meter_;
  std::uint64_t operations_;
  std::string json_, human_;
};

}  // namespace zkload
