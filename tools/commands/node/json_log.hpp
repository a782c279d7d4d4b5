#pragma once
/// The server log with `log-format = "json"`.

#include <spdlog/details/log_msg.h>

#include <chrono>
#include <nlohmann/json.hpp>
#include <string>

#include "base/clock.hpp"
#include "base/printable.hpp"

namespace troupe::tools {

inline std::string json_log_line(const spdlog::details::log_msg& message) {
  using json = nlohmann::ordered_json;
  const auto time = std::chrono::duration_cast<std::chrono::milliseconds>(message.time.time_since_epoch());
  const auto level = spdlog::level::to_string_view(message.level);
  const json line{{"time", utc_text(time.count())},
                  {"level", std::string(level.data(), level.size())},
                  {"message", std::string(message.payload.data(), message.payload.size())}};
  return printable_json(line.dump(-1, ' ', false, json::error_handler_t::replace)) + "\n";
}

}  // namespace troupe::tools
