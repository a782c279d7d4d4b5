#pragma once
/// A sink for spdlog that gives up a line rather than wait for a reader: whoever reads our stderr and stops (a full
/// pipe, a stopped terminal) must not stop the node, nor keep its last thread from ending.

#include <spdlog/details/null_mutex.h>
#include <spdlog/sinks/base_sink.h>

#include "base/printable.hpp"
#include "tools/commands/node/journal_priority.hpp"
#include "tools/commands/node/json_log.hpp"
#include "tools/commands/node/patient_write.hpp"

namespace troupe::tools {

/// Used by the one thread of the asynchronous logger.
class log_sink final : public spdlog::sinks::base_sink<spdlog::details::null_mutex> {
 public:
  log_sink(int fd, bool json) : fd_(fd), json_(json), is_journal_(is_journal(fd)) {}

 private:
  void sink_it_(const spdlog::details::log_msg& message) override {
    const auto line = json_ ? json_log_line(message) : text_line(message);
    write_patiently(fd_, is_journal_ ? with_journal_priority(message.level, line) : line);
  }
  void flush_() override {}

  std::string text_line(const spdlog::details::log_msg& message) {
    // Messages quote paths and names that clients chose, which must neither forge a line nor control a terminal.
    const auto text = printable({message.payload.data(), message.payload.size()}, "\t");
    auto escaped = message;
    escaped.payload = text;
    spdlog::memory_buf_t line;
    formatter_->format(escaped, line);
    return {line.data(), line.size()};
  }

  int fd_;
  bool json_;
  bool is_journal_;
};

}  // namespace troupe::tools
