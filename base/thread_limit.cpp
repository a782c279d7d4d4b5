#include "base/thread_limit.hpp"

#include <mutex>
#include <system_error>
#include <thread>
#include <vector>

namespace troupe {

std::string_view failure_text(const std::exception& failure) {
  const auto* error = dynamic_cast<const std::system_error*>(&failure);
  // Every other source of this error adds its operation to the text.
  const bool is_from_thread = error != nullptr && error->code() == std::errc::resource_unavailable_try_again &&
                              error->code().message() == error->what();
  return is_from_thread ? thread_limit_message : failure.what();
}

bool can_start_threads(std::size_t count) try {
  std::mutex gate;
  std::vector<std::jthread> threads;
  const std::scoped_lock closed(gate);
  while (threads.size() < count) threads.emplace_back([&] { const std::scoped_lock passed(gate); });
  return true;
} catch (const std::system_error&) {
  return false;
}

}  // namespace troupe
