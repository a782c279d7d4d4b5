/// The request types of `zkload --plugin`. They decode no schema, so that only the node's cost of a call is measured.

#include <chrono>
#include <thread>

#include "actors/extension/plugin.hpp"

namespace {

using namespace troupe::extension;

/// The request is a path, a space, and the data.
class create final : public request_type {
 public:
  const description& about() const override { return about_; }
  std::string handle(std::string_view request, request_context& tree) override {
    const auto space = request.find(' ');
    tree.create(request.substr(0, space), request.substr(space + 1));
    return {};
  }

 private:
  description about_{"bench.create", 1, false, {}};
};

class nothing final : public request_type {
 public:
  const description& about() const override { return about_; }
  std::string handle(std::string_view /*request*/, request_context& /*tree*/) override { return {}; }

 private:
  description about_{"bench.nothing", 1, true, {}};
};

/// For `./dev bench isolation`.
class slow final : public request_type {
 public:
  const description& about() const override { return about_; }
  std::string handle(std::string_view /*request*/, request_context& /*tree*/) override {
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
    return {};
  }

 private:
  description about_{"bench.slow", 1, false, {}};
};

}  // namespace

extern "C" void troupe_plugin(troupe::plugin_registry& registry) {
  registry.add(std::make_shared<create>());
  registry.add(std::make_shared<nothing>());
  registry.add(std::make_shared<slow>());
}
