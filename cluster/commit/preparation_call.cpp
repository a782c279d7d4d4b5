#include <algorithm>

#include "cluster/commit/call.hpp"
#include "cluster/commit/call_context.hpp"
#include "cluster/commit/preparation.hpp"
#include "cluster/extension/chroot_context.hpp"
#include "cluster/extension/types/lock_twin.hpp"
#include "schema/expiring.hpp"

namespace troupe::commit {

using zk::err;

namespace {

bool is_delete(const change_draft& change) { return change.what == change_draft::kind::del; }

bool is_delete_or_ephemeral_create(const change_draft& change) {
  return is_delete(change) || (change.what == change_draft::kind::create && shown_owner(change.session) != 0);
}

}  // namespace

struct preparation::open_call {
  open_call(preparation& leader, const request_view& view, call_request decoded, const extension::registered& type,
            std::int64_t time_ms)
      : request(view),
        asked(std::move(decoded)),
        now_ms(time_ms),
        context({view.session, view.creds}, time_ms, type.about, leader.max_transaction_bytes(), leader.pending_,
                leader.txn_),
        below_chroot(context, asked.chroot),
        handler{type, asked.request, below_chroot} {
    context.set_default_acl(std::move(asked.acl));
  }

  request_view request;
  call_request asked;
  std::int64_t now_ms;
  changing_context context;
  extension::chroot_context below_chroot;
  extension::call handler;
};

bool preparation::calls_plugin(const request_view& request) const {
  if (!types_ || (request.op != zk::op::call && !calls(request.op, request.body))) return false;
  const auto asked = decode_call(request.op, request.body);
  const auto* type = types_->known.find(asked.name, asked.version, asked.form);
  return type != nullptr && !type->ours;
}

void preparation::call(const request_view& request, std::int64_t now_ms, std::vector<prepared>& out) {
  auto asked = decode_call(request.op, request.body);
  if (asked.error != err::ok) return answer(request, asked.error, out, std::move(asked.why));
  if (auto error = check_session(request); error != err::ok) return answer(request, error, out);
  auto* type = types_ ? types_->known.find(asked.name, asked.version, asked.form) : nullptr;
  if (!type) {
    auto why = types_ ? types_->known.missing(asked.name, asked.version, asked.form) : "this node has no request types";
    return answer(request, err::unimplemented, out, std::move(why));
  }
  pending_.begin();
  open_call_ = std::make_shared<open_call>(*this, request, std::move(asked), *type, now_ms);
  const auto& handler = open_call_->handler;
  if (type->ours) complete_call(types_->how->run(handler.type, handler.request, handler.context), out);
}

const extension::call* preparation::awaited_call() const { return open_call_ ? &open_call_->handler : nullptr; }

void preparation::complete_call(extension::outcome done, std::vector<prepared>& out) {
  const auto ended = std::move(open_call_);
  propose_call(ended->request, std::move(done), ended->now_ms, out);
  delete_lock_twins(ended->now_ms, out);
}

void preparation::propose_call(const request_view& request, extension::outcome done, std::int64_t now_ms,
                               std::vector<prepared>& out) {
  const bool is_small = request.body.size() <= ephemeral_reserve::max_request_bytes;
  auto need = room_need::ordinary;
  if (std::ranges::all_of(txn_.changes, is_delete))
    need = room_need::none;
  else if (is_small && std::ranges::all_of(txn_.changes, is_delete_or_ephemeral_create))
    need = room_need::reserve;
  if (done.error == err::ok && refuse_early(request, need, now_ms, out)) return pending_.rollback();
  if (done.error == err::ok && !txn_.changes.empty()) {
    txn_.result = std::move(done.text);
    return propose(request, now_ms, true, out, need);
  }
  pending_.rollback();
  answer(request, done.error, out, std::move(done.text));
}

/// The twins get a transaction of their own, because every node derives the reply to a request from the changes of its transaction.
void preparation::delete_lock_twins(std::int64_t now_ms, std::vector<prepared>& out) {
  std::vector<std::string> twins;
  for (const auto& change : txn_.changes) {
    auto twin = is_delete(change) ? extension::lock_twin_of(change.path) : std::string();
    // The request may have failed, so only the pending tree shows whether the entry is gone.
    if (!twin.empty() && pending_.look(twin).ephemeral_owner != 0 && !pending_.look(change.path).exists)
      twins.push_back(std::move(twin));
  }
  if (twins.empty()) return;
  const tree::credentials superuser{{"super", ""}};
  txn_.clear();
  pending_.begin();
  for (auto& twin : twins) {
    operation removal;
    removal.op = zk::op::del;
    removal.path = txn_.keep(std::move(twin));
    prepare_operation(removal, {0, superuser}, pending_, txn_);  // It fails only for a twin that is listed twice.
  }
  propose({}, now_ms, false, out);
}

}  // namespace troupe::commit
