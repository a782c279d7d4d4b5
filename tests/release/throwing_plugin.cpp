// A plug-in that Debian 12's libstdc++ cannot load. Its exception passes from the plug-in to the node.
#include <format>
#include <memory>
#include <string>
#include <troupe/plugin.hpp>

namespace {

using namespace troupe::extension;

class throwing final : public request_type {
 public:
  const description& about() const override { return about_; }
  std::string handle(std::string_view request, request_context& /*tree*/) override {
    throw request_failed(troupe::zk::err::not_empty, std::format("the request has {} bytes", request.size()));
  }

 private:
  description about_{.name = "test.throw", .version = 1, .read_only = false, .bounds = {}};
};

}  // namespace

extern "C" void troupe_plugin(troupe::plugin_registry& registry) { registry.add(std::make_shared<throwing>()); }
