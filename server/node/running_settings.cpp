#include "server/node/running_settings.hpp"

#include <nlohmann/json.hpp>
#include <utility>

#include "base/base64.hpp"
#include "server/config/key.hpp"

namespace troupe {
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(effective_setting, value, is_secret)
}  // namespace troupe

namespace troupe::actors {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(running_settings, settings, flags, data_dir, reloads, has_reload_failed)

namespace {
constexpr auto settings_file_name = "troupe-settings";
}  // namespace

running_settings_file::running_settings_file(running_settings at_start)
    : now_(std::move(at_start)), file_(settings_file_name) {
  publish();
}

void running_settings_file::record_reload(const std::optional<setting_map>& fresh) {
  for (const auto& [key, one] : fresh.value_or(setting_map())) {
    const auto present = now_.settings.find(key);
    if (present != now_.settings.end() && !keys::needs_restart(key, present->second.value, one.value))
      present->second = one;
  }
  ++now_.reloads;
  now_.has_reload_failed = !fresh;
  publish();
}

// Unlike JSON, MessagePack takes values that are not UTF-8.
void running_settings_file::publish() {
  std::string bytes;
  nlohmann::json::to_msgpack(now_, bytes);
  file_.write({bytes});
}

std::optional<running_settings> read_running_settings(pid_t node) {
  const auto encoded = read_local_record(node, settings_file_name, 0);
  const auto bytes = encoded ? from_base64(*encoded) : std::nullopt;
  if (!bytes) return std::nullopt;
  return nlohmann::json::from_msgpack(*bytes).get<running_settings>();
}

}  // namespace troupe::actors
