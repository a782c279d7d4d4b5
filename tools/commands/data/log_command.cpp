/// `troupe log`: what the log of a stopped node says.

#include <iostream>
#include <memory>

#include "actors/extension/audit_file.hpp"
#include "actors/extension/feed.hpp"
#include "base/clock.hpp"
#include "base/printable.hpp"
#include "persistence/store/log_store.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/common_options.hpp"
#include "tools/commands/data/history.hpp"
#include "tools/commands/data/znode_line.hpp"
#include "tools/commands/node/ensemble_directory.hpp"

namespace troupe::tools {

namespace {

struct log_options {
  kept_history of;
  std::string from, path = "/";
  bool json = false;
};

bool lies_below(const std::string& path, const std::string& top) {
  return top == "/" || path == top || path.starts_with(top + "/");
}

std::string what_it_did(const feed::change& c) {
  using kind = feed::change::kind;
  switch (c.what) {
    case kind::created:
      return "created " + c.path + " " + preview(c.data) + (c.ephemeral_owner != 0 ? " ephemeral" : "");
    case kind::deleted:
      return "deleted " + c.path;
    case kind::data_changed:
      return "changed " + c.path + " " + preview(c.data) + " version " + std::to_string(c.version);
    case kind::acl_changed:
      return "changed the ACL of " + c.path + " version " + std::to_string(c.version);
    case kind::session_opened:
      return "opened session " + persistence::zxid_text(c.session) + " timeout " + std::to_string(c.timeout_ms) + " ms";
    case kind::session_closed:
      break;
  }
  return "closed session " + persistence::zxid_text(c.session);
}

void print(const feed::transaction& t, bool as_json) {
  if (as_json) {
    for (const auto& line : audit_lines(t)) std::cout << printable_json(line);
    return;
  }
  for (const auto& change : t.changes)
    std::cout << persistence::zxid_text(t.zxid) << " " << utc_text(t.time_ms) << " session "
              << persistence::zxid_text(t.session) << " " << what_it_did(change) << "\n";
}

int log_command(const log_options& o) {
  if (!o.of.is_named()) throw usage_error("log: --data=DATA-DIR is missing, or --repository=WHERE");
  const auto from = o.from.empty() ? 0 : parse_zxid(o.from);
  o.of.for_each_record(from, [&](const log_record& record) {
    auto told = actors::told(record.zxid, record.payload);
    if (o.path != "/")
      std::erase_if(told.changes, [&](const auto& change) { return !lies_below(change.path, o.path); });
    print(told, o.json);
    return static_cast<bool>(std::cout);
  });
  return std::cout.flush() ? 0 : 1;
}

}  // namespace

run_command add_log(CLI::App& app) {
  auto options = std::make_shared<log_options>();
  auto* command = app.add_subcommand("log", "Prints the transaction log of a stopped node or of a backup repository.");
  add_history_options(*command, options->of);
  command->add_option("--from", options->from, "the first transaction to print, such as 0x100000001")
      ->type_name("ZXID");
  add_path_option(*command, options->path, "prints only changes to this znode and its descendants");
  command->add_flag("--json", options->json,
                    "prints one line of JSON for each change, in the format of troupe.change-feed");
  return [options] { return log_command(*options); };
}

}  // namespace troupe::tools
