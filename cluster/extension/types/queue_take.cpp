#include <algorithm>

#include "cluster/extension/typed.hpp"
#include "cluster/extension/types/data.hpp"
#include "cluster/extension/types/shipped.hpp"
#include "schema/request_types.capnp.h"

namespace troupe::extension {

namespace {

using zk::err;

class queue_take final : public typed_request_type<wire::QueueTakeRequest, wire::QueueTakeReply> {
 public:
  queue_take() : typed_request_type({.name = "troupe.queue-take", .version = 1, .read_only = false, .bounds = {}}) {}

  void handle(wire::QueueTakeRequest::Reader request, wire::QueueTakeReply::Builder reply,
              request_context& tree) override {
    std::string path(view(request.getPath()));
    const auto found =
        tree.some_children(path, {.prefix = view(request.getPrefix()),
                                  .after = {},
                                  .most = std::min(std::size_t{request.getMax()}, tree.bounds().operations)});
    reply_room room(tree.bounds().reply_bytes);
    std::vector<znode> taken;
    for (auto& name : found.names) {
      const auto item_path = below(path, name);
      auto item = tree.get(item_path);
      if (!room.take(name, item->data, request.getAsText())) break;
      if (!fits([&] { tree.remove(item_path); })) break;
      taken.push_back(std::move(*item));
    }
    if (taken.empty() && !found.names.empty())
      throw request_failed(err::quota_exceeded, below(path, found.names.front()) + " is too large for a reply");
    auto items = reply.initItems(static_cast<unsigned>(taken.size()));
    for (unsigned i = 0; i < taken.size(); ++i) {
      items[i].setName(found.names[i]);
      put_data(items[i], taken[i].data, request.getAsText());
    }
    reply.setLeft(found.total - taken.size());
  }
};

}  // namespace

std::shared_ptr<request_type> make_queue_take() { return std::make_shared<queue_take>(); }

}  // namespace troupe::extension
