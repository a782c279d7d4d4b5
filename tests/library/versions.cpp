/// Two versions of a request type with different schemas. Each replies with its number.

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

}  // namespace

extern "C" void troupe_plugin(troupe::plugin_registry& registry) {
  registry.add(std::make_shared<version<wire::CounterRequest>>(1));
  registry.add(std::make_shared<version<wire::ListRequest>>(2));
}
