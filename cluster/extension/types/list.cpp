#include <algorithm>

#include "cluster/extension/typed.hpp"
#include "cluster/extension/types/data.hpp"
#include "cluster/extension/types/shipped.hpp"
#include "cluster/extension/znode_summary.hpp"
#include "schema/request_types.capnp.h"

namespace troupe::extension {

namespace {

using zk::err;

struct found {
  std::string name;
  bool hidden = false;
  znode_summary node;
  std::string data;  ///< empty unless it was asked for
};

class list final : public typed_request_type<wire::ListRequest, wire::ListReply> {
 public:
  list() : typed_request_type({.name = "troupe.list", .version = 1, .read_only = true, .bounds = {}}) {}

  void handle(wire::ListRequest::Reader request, wire::ListReply::Builder reply, request_context& tree) override {
    std::string path(view(request.getPath()));
    const child_choice wanted{.prefix = view(request.getPrefix()),
                              .after = view(request.getAfter()),
                              .most = std::min(std::size_t{request.getLimit()}, tree.bounds().reads)};
    if (request.getUnordered() && !(wanted.prefix.empty() && wanted.after.empty()))
      throw request_failed(err::bad_arguments, "unordered cannot be combined with prefix or after");
    const auto listed =
        request.getUnordered() ? tree.any_children(path, wanted.most) : tree.some_children(path, wanted);
    reply_room room(tree.bounds().reply_bytes);
    std::vector<found> page;
    for (auto& name : listed.names) {
      found f;
      f.name = name;
      if (request.getWithData() || request.getWithStat()) look(tree, below(path, name), request.getWithData(), f);
      if (!room.take(f.name, f.data, request.getAsText())) break;
      page.push_back(std::move(f));
    }
    if (page.empty() && !listed.names.empty())
      throw request_failed(err::quota_exceeded, below(path, listed.names.front()) + " is too large for a reply");
    reply.setMore(listed.more || page.size() < listed.names.size());
    reply.setTotal(listed.total);
    auto items = reply.initItems(static_cast<unsigned>(page.size()));
    for (unsigned i = 0; i < page.size(); ++i) write(request, items[i], page[i]);
  }

 private:
  static void look(request_context& tree, const std::string& path, bool with_data, found& f) {
    try {
      if (!with_data) {
        f.node = get_summary(tree, path).value_or(znode_summary{});
      } else if (auto node = tree.get(path)) {
        f.node = summary_of(*node);
        f.data = std::move(node->data);
      }
    } catch (const request_failed& e) {
      if (e.code() != err::no_auth) throw;
      f.hidden = true;
    }
  }

  static void write(wire::ListRequest::Reader request, wire::ListReply::Item::Builder to, const found& f) {
    to.setName(f.name);
    to.setHidden(f.hidden);
    if (f.hidden) return;
    if (request.getWithData()) put_data(to, f.data, request.getAsText());
    if (!request.getWithStat()) return;
    to.setVersion(f.node.version);
    to.setEphemeralOwner(f.node.ephemeral_owner);
    to.setChildren(f.node.child_count);
    to.setDataLength(static_cast<std::uint32_t>(f.node.data_bytes));
  }
};

}  // namespace

std::shared_ptr<request_type> make_list() { return std::make_shared<list>(); }

}  // namespace troupe::extension
