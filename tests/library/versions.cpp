/// Two versions of a request type with different schemas. Each replies with its number. A third type reads fixed paths.

#include <troupe/plugin.hpp>

#include "schema/request_types.capnp.h"

namespace {

using namespace troupe;

template <class Request>
struct version final : extension::typed_request_type<Request, wire::CounterReply> {
  explicit version(std::uint16_t number)
      : extension::typed_request_type<Request, wire::CounterReply>({"test.pay", number, false, {}}) {}
  void handle(typename Request::Reader, wire::CounterReply::Builder reply, extension::request_context&) override {
    reply.setValue(this->about().version);
  }
};

struct where final : extension::request_type {
  const extension::description& about() const override { return what; }
  std::string handle(std::string_view, extension::request_context& tree) override {
    return tree.get("/name").value().data + " in " + without_chroot(tree).get("/name").value().data;
  }
  extension::description what{"test.where", 1, false, {}};
};

}  // namespace

extern "C" void troupe_plugin(troupe::plugin_registry& registry) {
  registry.add(std::make_shared<version<wire::CounterRequest>>(1));
  registry.add(std::make_shared<version<wire::ListRequest>>(2));
  registry.add(std::make_shared<where>());
}
