/// The request types of the test of outcomes.

#include <cstdlib>
#include <troupe/plugin.hpp>

namespace {

using namespace troupe::extension;

/// Adds 1 to the number in the znode that the request names, and replies with the sum.
struct increment final : request_type {
  const description& about() const override { return what; }
  std::string handle(std::string_view path, request_context& tree) override {
    auto sum = std::to_string(std::stoll(tree.get(path).value().data) + 1);
    tree.set_data(path, sum);
    return sum;
  }
  description what{"test.increment", 1, false, {.time_ms = 10'000}};
};

struct crash final : request_type {
  crash(const char* name, bool read_only) : what{name, 1, read_only, {}} {}
  const description& about() const override { return what; }
  std::string handle(std::string_view /*request*/, request_context& /*tree*/) override { std::abort(); }
  description what;
};

}  // namespace

extern "C" void troupe_plugin(troupe::plugin_registry& registry) {
  registry.add(std::make_shared<increment>());
  registry.add(std::make_shared<crash>("test.crashing-read", true));
  registry.add(std::make_shared<crash>("test.crashing-write", false));
}
