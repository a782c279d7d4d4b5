#include "actors/gateway/report_printer.hpp"

#include <memory>
#include <utility>

#include "actors/admin/four_letter_words.hpp"
#include "actors/messages.hpp"

namespace troupe::gateway {

report_printer::report_printer(caf::actor_config& cfg, admin::settings settings, std::int64_t now_ms,
                               gateway_inbox asker)
    : io::event_based_actor(cfg), settings_(std::move(settings)), now_ms_(now_ms), asker_(std::move(asker)) {}

caf::behavior report_printer::make_behavior() {
  return io::inbox<msg::report>::receive([this](boxed<msg::report>& report) {
    // Words that list paths print no statistics, and those of the node are freed when the node stops.
    const auto no_stats = std::make_unique<node_stats>();
    const admin::node_view node{settings_, *no_stats, now_ms_};
    report->printed = report->word->print({node, report->data});
    report->data = {};
    asker_.send(std::move(report));
    quit();
  });
}

}  // namespace troupe::gateway
