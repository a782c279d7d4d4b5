/// A plug-in whose handlers crash, each in another way, and two that work. All of them work for the request {valid}.

#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <cstdlib>
#include <vector>

#include "actors/extension/plugin.hpp"

namespace {

using namespace troupe::extension;

volatile int zero = 0;
volatile bool is_memory_corrupt = false;
char* volatile nowhere = reinterpret_cast<char*>(16);

__attribute__((noinline)) std::size_t recurse(request_context* tree) {
  // Large frames exhaust the stack well within the time limit, also in an optimized build.
  volatile std::size_t frame[256];
  if (tree != nullptr) tree->exists("/");
  frame[zero] = zero == 0 ? recurse(tree) : 0;
  return frame[zero] + 1;
}

void overrun() {
  const auto page = static_cast<std::size_t>(::getpagesize());
  auto* buffer = static_cast<char*>(::mmap(nullptr, 2 * page, PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
  ::mprotect(buffer + page, page, PROT_NONE);
  for (volatile char* at = buffer;; ++at) *at = 1;
}

void overrun_local_buffer() {
  char buffer[64];
  char* volatile start = buffer;  // The compiler must not know its size.
  for (volatile char* at = start;; ++at) *at = 1;
}

void hoard() {
  std::vector<std::string> blocks(512);
  for (auto& block : blocks) {
    block.assign(1 << 20, 'x');
    ::usleep(1000);
  }
  ::pause();
}

void compute() {
  const auto cpu_us = [] {
    timespec now{};
    ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return now.tv_sec * 1'000'000 + now.tv_nsec / 1000;
  };
  const auto end_us = cpu_us() + 5000;
  while (cpu_us() < end_us) continue;
}

class crashing final : public request_type {
 public:
  crashing(const std::string& name, std::int64_t time_ms) : about_{name, 1, name == "reads", {.time_ms = time_ms}} {}
  const description& about() const override { return about_; }

  __attribute__((no_sanitize("undefined"))) std::string handle(std::string_view request,
                                                               request_context& tree) override {
    const auto& how = about_.name;
    if (is_memory_corrupt) throw request_failed(troupe::zk::err::bad_version, "a crashed process serves on");
    if (request == "{valid}") return "{}";
    if (how == "computes") {
      compute();
      return "{}";
    }
    if (how == "forks") {
      const pid_t child = ::fork();
      if (child == 0) std::_Exit(0);
      ::waitpid(child, nullptr, 0);
      return "{}";
    }
    is_memory_corrupt = how != "hangs" && how != "hoards";
    if (how == "reads") return {*nowhere};
    tree.create("/half-done", "");
    if (how == "lingers")
      for (int i = 0; i < 4; ++i) compute();
    if (how == "divides") zero = 100 / zero;
    if (how == "writes") *nowhere = 1;
    if (how == "dangles") tree.set_data("/half-done", {nowhere, 5});
    if (how == "recurses") recurse(nullptr);
    if (how == "walks") recurse(&tree);
    if (how == "exits") std::exit(1);
    if (how == "exits-at-once") ::_exit(1);
    if (how == "exits-quickly") std::quick_exit(1);
    if (how == "overruns") overrun();
    if (how == "smashes") overrun_local_buffer();
    if (how == "hoards") hoard();
    if (how == "hangs") ::pause();
    std::abort();
  }

 private:
  description about_;
};

}  // namespace

extern "C" void troupe_plugin(troupe::plugin_registry& registry) {
  for (const auto* name : {"divides", "reads", "writes", "dangles", "recurses", "walks", "exits", "exits-at-once",
                           "exits-quickly", "aborts", "smashes", "overruns"})
    registry.add(std::make_shared<crashing>(name, 1000));
  registry.add(std::make_shared<crashing>("lingers", 2));
  registry.add(std::make_shared<crashing>("forks", 60'000));
  for (const auto* name : {"computes", "hangs", "hoards"}) registry.add(std::make_shared<crashing>(name, 50));
}
