#include "cluster/commit/call.hpp"
#include "cluster/commit/call_context.hpp"
#include "cluster/commit/preparation.hpp"

namespace troupe::commit {

using zk::err;

void preparation::call(const request_view& request, std::int64_t now_ms, std::vector<prepared>& out) {
  auto asked = decode_call(request.op, request.body);
  if (asked.error != err::ok) return answer(request, asked.error, out, std::move(asked.why));
  if (auto error = check_session(request); error != err::ok) return answer(request, error, out);
  auto* type = types_ ? types_->known.find(asked.name, asked.version) : nullptr;
  if (!type) {
    auto why = types_ ? types_->known.missing(asked.name, asked.version) : "this node has no request types";
    return answer(request, err::unimplemented, out, std::move(why));
  }
  if (space_low_ && !type->about.read_only)
    return answer(request, err::system_error, out, "the ensemble's disks are nearly full");
  pending_.begin();
  changing_context context({request.session, request.creds}, now_ms, type->about, max_transaction_bytes(), pending_,
                           txn_);
  auto done = types_->how->run(*type, asked.request, context);
  if (done.error == err::ok && !txn_.changes.empty()) {
    txn_.result = std::move(done.text);
    return propose(request, now_ms, true, out);
  }
  pending_.rollback();
  answer(request, done.error, out, std::move(done.text));
}

}  // namespace troupe::commit
