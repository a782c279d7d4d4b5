#include <algorithm>
#include <charconv>

#include "cluster/extension/typed.hpp"
#include "cluster/extension/types/data.hpp"
#include "cluster/extension/types/lock_twin.hpp"
#include "cluster/extension/types/shipped.hpp"
#include "cluster/extension/znode_summary.hpp"
#include "schema/request_types.capnp.h"

namespace troupe::extension {

namespace {

using zk::err;

constexpr std::size_t digits = 10;

struct contender {
  std::uint32_t sequence = 0;
  std::string name;
  bool has_callers_prefix = false;
};

/// Nothing unless the name ends in a sequence number. After 2^31 the numbers are negative, and the sign is the first of the ten
/// characters, or precedes them. Other recipes end their prefixes with '-' or '_', which tells a sign from the hyphen of "lock-".
std::optional<contender> contender_of(const std::string& name, const std::string& callers_prefix) {
  if (name.size() < digits) return std::nullopt;
  auto prefix = std::string_view(name).substr(0, name.size() - digits);
  const bool may_be_signed = prefix.ends_with("--") || prefix.ends_with("_-") || prefix == callers_prefix + '-';
  if (may_be_signed && prefix != callers_prefix && name[prefix.size()] >= '1') prefix.remove_suffix(1);
  const auto* end = name.data() + name.size();
  std::int64_t number = 0;
  if (std::from_chars(name.data() + prefix.size(), end, number).ptr != end) return std::nullopt;
  return contender{static_cast<std::uint32_t>(number), name, prefix == callers_prefix};
}

/// A twin outlives its entry if the leader fails between the two deletes. It would block kazoo until its session ends.
/// `names` is sorted.
void remove_orphaned_twins(request_context& tree, const std::string& path, const std::vector<std::string>& names) {
  for (const auto& name : names) {
    if (!name.starts_with(lock_twin_prefix)) continue;
    if (std::ranges::binary_search(names, std::string(default_lock_prefix) + name.substr(lock_twin_prefix.size())))
      continue;
    try {
      tree.remove(below(path, name));
    } catch (const request_failed& failure) {
      if (failure.code() != err::no_auth) throw;
    }
  }
}

std::vector<contender> line_of(const std::vector<std::string>& names, const std::string& callers_prefix) {
  std::vector<contender> out;
  for (const auto& name : names) {
    if (name.starts_with(lock_twin_prefix)) continue;
    if (auto one = contender_of(name, callers_prefix)) out.push_back(std::move(*one));
  }
  // Beside numbers from the last quarter of the range, those from the first quarter are the newest.
  constexpr std::uint32_t quarter = 1U << 30;
  const bool wraps = std::ranges::any_of(out, [](const contender& one) { return one.sequence >= 3 * quarter; });
  std::ranges::sort(out, {}, [&](const contender& one) { return wraps ? one.sequence - quarter : one.sequence; });
  return out;
}

/// The entry of another identity may be unreadable. The caller's own entry never is: see `handle`.
bool is_callers_entry(request_context& tree, const std::string& path) {
  try {
    const auto entry = get_summary(tree, path);
    return entry && entry->ephemeral_owner == tree.session();
  } catch (const request_failed& failure) {
    if (failure.code() != err::no_auth) throw;
    return false;
  }
}

class lock final : public typed_request_type<wire::LockRequest, wire::LockReply> {
 public:
  lock() : typed_request_type({.name = "troupe.lock", .version = 1, .read_only = false, .bounds = {}}) {}

  void handle(wire::LockRequest::Reader request, wire::LockReply::Builder reply, request_context& tree) override {
    std::string path(view(request.getPath())), name(view(request.getName()));
    if (name.empty() || name.find('/') != name.npos)
      throw request_failed(err::bad_arguments, "'" + name + "' is not a valid prefix for an entry's name");
    const bool there = tree.exists(path);
    const auto names = there ? tree.children(path) : std::vector<std::string>{};
    remove_orphaned_twins(tree, path, names);
    auto line = line_of(names, name);
    auto ours = std::find_if(line.begin(), line.end(), [&](const contender& c) {
      return c.has_callers_prefix && is_callers_entry(tree, below(path, c.name));
    });
    reply.setEntry("");
    reply.setWatch("");
    if (ours == line.end()) {
      if (request.getOnlyIfFree() && !line.empty()) {
        reply.setWatch(below(path, line.back().name));
        reply.setWaiting(static_cast<std::uint32_t>(line.size()));
        return;
      }
      if (!there) tree.create(path, "");
      auto made = tree.create(below(path, name), view(request.getData()), create_mode::ephemeral_sequential);
      // A second call would not recognize an unreadable entry, and the caller would wait for itself.
      if (!is_callers_entry(tree, made))
        throw request_failed(err::no_auth, "the ACL of the call must allow the caller to read its entry " + made);
      if (name == default_lock_prefix) tree.create(lock_twin_of(made), view(request.getData()), create_mode::ephemeral);
      ours = line.insert(line.end(), contender_of(made.substr(made.rfind('/') + 1), name).value());
    }
    auto before = static_cast<std::uint32_t>(ours - line.begin());
    reply.setHeld(before == 0);
    reply.setEntry(below(path, ours->name));
    reply.setSequence(ours->sequence);
    reply.setWaiting(before);
    if (before != 0) reply.setWatch(below(path, (ours - 1)->name));
  }
};

}  // namespace

std::shared_ptr<request_type> make_lock() { return std::make_shared<lock>(); }

}  // namespace troupe::extension
