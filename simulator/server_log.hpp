#pragma once
/// Makes the server log of all simulated nodes a part of the trace, for as long as the object lives.

#include <spdlog/logger.h>

#include <functional>
#include <memory>
#include <string>

#include "simulator/world.hpp"

namespace troupe::sim {

class server_log {
 public:
  /// Nothing is logged unless the world keeps a trace. `on_line` gets each line too, and may be empty.
  explicit server_log(world&, std::function<void(const std::string&)> on_line = {});
  ~server_log();
  server_log(const server_log&) = delete;

 private:
  std::shared_ptr<spdlog::logger> former_;
};

}  // namespace troupe::sim
