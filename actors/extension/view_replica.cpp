#include "actors/extension/view_replica.hpp"

#include <format>
#include <stdexcept>

#include "actors/extension/feed_change.hpp"
#include "actors/extension/view.hpp"
#include "cluster/tree/path.hpp"

namespace troupe::actors {

namespace {

std::string canonical_acl_of(const tree::acl_ref& acl) { return acl ? tree::canonical(*acl) : std::string(); }

/// Of a create or a setAcl.
std::string_view new_acl_in(wire::Change::Reader logged) {
  return wire::view(logged.isCreate() ? logged.getCreate().getAcl() : logged.getSetAcl().getAcl());
}

bool changes_acl_above(wire::Change::Reader logged, std::string_view top) {
  return (logged.isCreate() || logged.isDelete() || logged.isSetAcl()) &&
         tree::is_in_subtree(top, wire::view(logged.getPath()));
}

bool has_typed_questions(const abstract_view& any) {
  static_assert(sizeof(troupe::view) == sizeof(abstract_view) + sizeof(std::string) + sizeof(std::vector<int>),
                "built plug-ins fix the layout of troupe::view, which the node reads here");
  const auto* derived = dynamic_cast<const troupe::view*>(&any);
  return derived != nullptr && derived->has_typed_questions();
}

}  // namespace

view_replica::view_replica(const view_factory& make, const node_actor_setup& setup)
    : name_(setup.name), callers_(setup.options), view_(make(setup)), top_(view_->subtree()) {
  if (!tree::valid_path(top_))
    throw std::invalid_argument("its subtree '" + top_ + "' is not a valid path; write it like /app/jobs");
  if (const auto& root = callers_.chroot(); !root.empty()) top_ = top_ == "/" ? root : root + top_;
}

std::string view_replica::without_chroot(std::string path) const {
  path.erase(0, callers_.chroot().size());
  if (path.empty()) return "/";
  return path;
}

void view_replica::load_ancestors(const tree::acls_by_path& ancestors) {
  for (const auto& [path, acl] : ancestors) access_.set_ancestor(path, canonical_acl_of(acl));
}

void view_replica::load(tree::copied_znode copied) {
  const auto& stat = copied.stat;
  access_.add(copied.path, canonical_acl_of(copied.acl), stat.ephemeral_owner);
  view_->load({without_chroot(std::move(copied.path)), std::move(copied.data), stat.version, stat.ephemeral_owner,
               stat.czxid, stat.mzxid, stat.ctime, stat.mtime});
}

bool view_replica::is_changed_by(const log_record& record) const {
  wire::flat_message message(record.payload);
  for (const auto logged : message.get<wire::Transaction>().getChanges())
    if (tree::is_in_subtree(wire::view(logged.getPath()), top_) || changes_acl_above(logged, top_)) return true;
  return false;
}

void view_replica::apply(const log_record& record) {
  wire::flat_message message(record.payload);
  const auto whole = message.get<wire::Transaction>();
  feed::transaction transaction{record.zxid, whole.getTimeMs(), whole.getSession(), {}};
  for (const auto logged : whole.getChanges()) {
    if (!tree::is_in_subtree(wire::view(logged.getPath()), top_)) {
      if (changes_acl_above(logged, top_)) track_ancestor(logged);
    } else if (auto change = feed_change_of(logged)) {
      track(logged, *change);
      change->path = without_chroot(std::move(change->path));
      transaction.changes.push_back(std::move(*change));
    }
  }
  if (!transaction.changes.empty()) view_->apply(transaction);
}

void view_replica::track_ancestor(wire::Change::Reader logged) {
  const std::string path(wire::view(logged.getPath()));
  if (logged.isDelete()) return access_.remove_ancestor(path);
  access_.set_ancestor(path, new_acl_in(logged));
}

void view_replica::track(wire::Change::Reader logged, feed::change& change) {
  if (!logged.isCreate()) change.ephemeral_owner = access_.owner_of(change.path);
  if (logged.isDelete() || logged.isSetAcl()) access_.remove(change.path);
  if (logged.isCreate() || logged.isSetAcl()) access_.add(change.path, new_acl_in(logged), change.ephemeral_owner);
}

std::string view_replica::answer(const asked& question) {
  if (callers_.are_named()) {
    callers_.require_caller(name_, *question.who);
  } else if (!access_.may_read_all(*question.who)) {
    throw extension::request_failed(
        zk::err::no_auth,
        std::format(
            "a question to view '{}' needs the permission READ on {} and on every znode below it, or on its "
            "nearest ancestor while it does not exist. The option `callers` in `actors` can admit other clients",
            name_, top_));
  }
  if (!has_typed_questions(*view_)) return view_->answer(question);
  return view_->answer({question.session, question.who, extension::exact_json(question.bytes)});
}

}  // namespace troupe::actors
