#pragma once
/// The kinds of faults by name: for the command line, for cutting a failing seed down to what it needs, and for the chance
/// that each has of its own.

#include <string>
#include <vector>

#include "simulator/options.hpp"
#include "simulator/world.hpp"

namespace troupe::sim {

/// Those that `o` uses.
std::vector<std::string> fault_kinds(const options& o);
const std::vector<std::string>& all_fault_kinds();
/// Switches one off. Throws std::invalid_argument for a name that is none.
void switch_off(options&, const std::string& kind);
/// Draws how often each kind comes: not at all in most seeds, `few` of them in some.
void draw_rates(options&, bool few);
/// Makes the kinds that `draw_rates` draws rarer.
void divide_rates(options&, int divisor);

/// One kind of fault as it happens in a run.
class fault {
 public:
  fault(const world&, int options::*kind);
  /// In this millisecond: the rate is in thousandths a second.
  bool happens(int times = 1) {
    return rate_ != 0 && chance.draw(1'000'000) < static_cast<std::uint64_t>(rate_) * static_cast<std::uint64_t>(times);
  }
  /// At this occasion: the rate is of 100.
  bool takes_occasion() { return rate_ != 0 && chance.draw(100) < static_cast<std::uint64_t>(rate_); }
  bool in_use() const { return rate_ != 0; }

  random_stream chance;  ///< for all that this kind draws

 private:
  int rate_;
};

}  // namespace troupe::sim
