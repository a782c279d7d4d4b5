#include <algorithm>

#include "cluster/extension/typed.hpp"
#include "cluster/extension/types/data.hpp"
#include "cluster/extension/types/shipped.hpp"
#include "schema/request_types.capnp.h"

namespace troupe::extension {

namespace {

using zk::err;

/// One call with `partial` deletes no more. That takes a few milliseconds, for which all other requests wait.
constexpr std::size_t max_partial_batch = 2'000;

/// A znode whose children are being deleted, one after the other.
struct level {
  std::string path;
  child_names children;  ///< some of them at a time
  std::size_t next = 0;
};

class delete_recursive final : public typed_request_type<wire::DeleteRecursiveRequest, wire::DeleteRecursiveReply> {
 public:
  delete_recursive()
      : typed_request_type({.name = "troupe.delete-recursive", .version = 1, .read_only = false, .bounds = {}}) {}

  void handle(wire::DeleteRecursiveRequest::Reader request, wire::DeleteRecursiveReply::Builder reply,
              request_context& tree) override {
    std::size_t deleted = 0;
    try {
      reply.setMore(!delete_some(request, tree, deleted));
    } catch (const request_failed& failure) {
      // Listing may reach a limit just as deleting may. What was deleted until then stands.
      if (!request.getPartial() || deleted == 0 || !is_limit(failure)) throw;
      reply.setMore(true);
    }
    reply.setDeleted(deleted);
  }

 private:
  /// False if some are left.
  static bool delete_some(wire::DeleteRecursiveRequest::Reader request, request_context& tree, std::size_t& deleted) {
    const std::string top(view(request.getPath()));
    std::size_t most = request.getMax();
    if (request.getPartial()) most = std::min(most, max_partial_batch);
    std::vector<level> walk;  // from the top down to where we are
    walk.push_back({top, tree.some_children(top, {}), 0});
    while (!walk.empty()) {
      auto& here = walk.back();
      if (here.next == here.children.names.size() && here.children.more) {
        const auto last = here.children.names.back();
        here.children = tree.some_children(here.path, {.prefix = {}, .after = last});
        here.next = 0;
      }
      if (here.next < here.children.names.size()) {
        auto path = below(here.path, here.children.names[here.next++]);
        auto children = tree.some_children(path, {});
        walk.push_back({std::move(path), std::move(children), 0});
        continue;
      }
      if (walk.size() == 1 && request.getKeepTop()) break;
      if (deleted == most) {
        if (request.getPartial()) return false;
        throw request_failed(err::quota_exceeded, top + " and below: more than " + std::to_string(deleted) + " znodes");
      }
      tree.remove(here.path);
      ++deleted;
      walk.pop_back();
    }
    return true;
  }
};

}  // namespace

std::shared_ptr<request_type> make_delete_recursive() { return std::make_shared<delete_recursive>(); }

}  // namespace troupe::extension
