#include "cluster/tree/made_znodes.hpp"

#include <stdexcept>

#include "cluster/tree/node_row.hpp"
#include "cluster/tree/tree_sum.hpp"
#include "cluster/tree/znode.hpp"

namespace troupe::tree {

namespace {

void check(std::uint64_t serial, const node_row& r) {
  if (serial == 0 || serial == UINT64_MAX) throw std::runtime_error("its key does not ascend");
  if (r.parent == 0) {
    if (!r.name.empty()) throw std::runtime_error("a second root, or one with a name");
    if (r.owner != 0) throw std::runtime_error("the root is ephemeral");
  } else if (r.name.empty() || r.name.size() > znode::max_name || r.name.find('/') != r.name.npos) {
    throw std::runtime_error("a name of " + std::to_string(r.name.size()) + " bytes, or one with a slash");
  }
}

znode::flag parts_of(const node_row& r) {
  znode::flag parts = 0;
  if (r.parent == 0 || r.pzxid != r.czxid || r.creates != 0) parts |= znode::has_children;
  if (r.owner != 0) parts |= znode::has_owner;
  if (r.mzxid != r.czxid || r.mtime_ms != r.ctime_ms || r.version != 0) parts |= znode::has_change;
  if (r.acl != 0) parts |= znode::has_acl;
  if (r.aversion != 0) parts |= znode::has_aversion;
  return parts;
}

}  // namespace

made_znode make_znode(slabs& memory, std::uint64_t serial, std::string_view row, std::uint64_t& sum) {
  made_znode out{};
  read_node_row(row, [&](const node_row& r) {
    check(serial, r);
    auto* z = znode::make(memory, r.name, r.data, parts_of(r));
    z->serial = serial;
    z->czxid = r.czxid;
    z->ctime_ms = r.ctime_ms;
    if (z->has(znode::has_owner)) z->set_expiry({r.owner, 0});
    if (z->has(znode::has_change)) z->set_change({r.mzxid, r.mtime_ms, r.version});
    if (z->has(znode::has_acl)) z->set_acl(r.acl);
    if (z->has(znode::has_aversion)) z->set_aversion(r.aversion);
    if (z->has(znode::has_children)) z->set_kids(new children{.self = z, .pzxid = r.pzxid, .creates = r.creates});
    out = {z, r.parent, r.acl == 0};
    if (out.summed) sum += sum_of(*z, r.parent, r.owner, {});
  });
  return out;
}

made_znodes::~made_znodes() {
  for (; taken_ < made_.size(); ++taken_) znode::end(made_[taken_].node);
}

void made_znodes::add(std::uint64_t serial, std::string_view row) {
  try {
    made_.push_back(make_znode(*memory_, serial, row, sum_));
  } catch (const std::runtime_error& e) {
    throw std::runtime_error("checkpoint: nodes " + std::to_string(serial) + ": " + e.what());
  }
}

}  // namespace troupe::tree
