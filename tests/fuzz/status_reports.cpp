/// The status reports of peers, as `troupe status` gets them. Whatever is decoded can be diagnosed, printed and encoded again.
///
/// The input: one byte of modes; then a message as it is, or changes of a valid message, each a place and up to eight bytes.

#include "cluster/backup/messages.hpp"
#include "cluster/status/codec.hpp"
#include "cluster/status/findings.hpp"
#include "tests/fuzz/fuzz.hpp"
#include "tests/fuzz/without_stacks.hpp"

namespace {

using namespace troupe;

shared_bytes valid_status() {
  status::ensemble_status all;
  all.view.self = 1;
  all.view.now_ms = 1'800'000'000'000;
  for (node_id id = 1; id <= 3; ++id) {
    all.view.members.members.emplace_back().id = id;
    auto& node = all.view.nodes.emplace_back();
    node.id = id;
    node.connected = id != 3;
    if (!node.connected) continue;
    auto& report = node.report.emplace();
    report.id = id;
    report.release = "0.4.0";
    report.role = id == 1 ? status::node_role::leader : status::node_role::follower;
    report.leader = 1;
    report.uptime_ms = 100'000;
    report.learners = {{2, status::sync_state::in_sync}};
    report.links = {{static_cast<node_id>(3 - id), true}, {3, false}};
    report.backups.emplace();
    report.waiting.emplace().forgetful.resize(1);
  }
  return status::encode(all);
}

std::string changed_status(fuzz::input& in) {
  static const auto valid = valid_status();
  std::string message(valid.view());
  while (!in.empty()) {
    const auto at = in.u16() % message.size();
    const auto change = in.bytes(1 + in.u8() % 8).substr(0, message.size() - at);
    message.replace(at, change.size(), change);
  }
  return message;
}

void fuzz_one(std::string_view bytes) {
  fuzz::without_stacks quiet;
  fuzz::input in(bytes);
  const auto modes = in.u8();
  const auto message = shared_bytes::copy_of((modes & 1) != 0 ? std::string(in.rest()) : changed_status(in));
  status::ensemble_status all;
  try {
    if (modes == 1) status::decode_report(message);
    if (modes == 3) backup::decode_heartbeat(message);
    if (modes == 5) backup::decode_saved_record(message);
    all = status::decode_status(message);
  } catch (const std::exception&) {
    return;
  }
  if (all.view.report_of(all.view.self) == nullptr) return;  // `troupe status` discards such an answer
  all.findings = status::diagnose(all.view, all.findings);
  for (const auto& found : all.findings) FUZZ_CHECK(!status::log_line(found).empty());
  FUZZ_CHECK(!status::verdict_line(all).empty());
  status::safe_to_stop(all.view, 2);
  FUZZ_CHECK(status::decode_status(status::encode(all)).view.nodes.size() == all.view.nodes.size());
}

}  // namespace

TROUPE_FUZZER(status_reports);
