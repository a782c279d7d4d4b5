#include "simulator/server_log.hpp"

#include <spdlog/details/null_mutex.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/spdlog.h>

#include <utility>

namespace troupe::sim {

namespace {

class trace_sink final : public spdlog::sinks::base_sink<spdlog::details::null_mutex> {
 public:
  trace_sink(world& w, std::function<void(const std::string&)> on_line) : world_(w), on_line_(std::move(on_line)) {}

 private:
  void sink_it_(const spdlog::details::log_msg& m) override {
    const std::string line(m.payload.data(), m.payload.size());
    world_.trace([&] { return "  says: " + line; });
    if (on_line_) on_line_(line);
  }
  void flush_() override {}

  world& world_;
  std::function<void(const std::string&)> on_line_;
};

}  // namespace

server_log::server_log(world& w, std::function<void(const std::string&)> on_line) : former_(spdlog::default_logger()) {
  auto logger = std::make_shared<spdlog::logger>("simulation", std::make_shared<trace_sink>(w, std::move(on_line)));
  logger->set_level(w.tracing() ? spdlog::level::info : spdlog::level::off);
  spdlog::set_default_logger(std::move(logger));
}

server_log::~server_log() { spdlog::set_default_logger(former_); }

}  // namespace troupe::sim
