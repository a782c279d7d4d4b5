#pragma once
/// What the console's page asks for, as JSON. The tree is read and written in a session of whoever asks.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "server/http/console_node.hpp"
#include "server/http/signed_in.hpp"

namespace troupe::http {

struct console_answer {
  int status = 200;
  std::string json;
};

/// "/console/api/..." without what stands before the last part.
struct console_request {
  std::string what;
  std::function<std::string(const char* name)> parameter;  ///< of the address; empty: there is none
  std::string body;
  identity who;
};

class console_api {
 public:
  /// `sessions` is filled in before the first request.
  console_api(const std::unique_ptr<signed_in>& sessions, std::function<std::size_t()> fitting_request_bytes)
      : sessions_(sessions), fitting_request_bytes_(std::move(fitting_request_bytes)) {}

  /// Nothing: there is nothing of that name.
  std::optional<console_answer> read(const console_request&, const console_context&);
  std::optional<console_answer> change(const console_request&);
  /// The busiest clients and paths. Also served as /top, where the console is off.
  console_answer top(const identity&, const console_context&);

 private:
  console_answer children(const console_request&);
  console_answer znode(const console_request&);
  console_answer changes(const console_request&, const console_context&);
  console_answer session(const console_request&);
  console_answer watchers(const console_request&, const console_context&);
  console_answer export_lines(const console_request&);
  console_answer subtrees(const console_request&);

  const std::unique_ptr<signed_in>& sessions_;
  std::function<std::size_t()> fitting_request_bytes_;  ///< by the free memory
};

}  // namespace troupe::http
