#include "server/node/node_types.hpp"

#include <openssl/sha.h>
#include <spdlog/spdlog.h>

#include <array>
#include <fstream>
#include <sstream>
#include <stdexcept>

#include "actors/extension/node_actor_options.hpp"
#include "actors/extension/plugin_loader.hpp"
#include "actors/extension/quarantine.hpp"
#include "base/hex.hpp"
#include "base/text.hpp"
#include "cluster/extension/types/shipped.hpp"
#include "server/node/revoked_type.hpp"

namespace troupe {

namespace {

struct registration final : view_registry {
  explicit registration(node_types& to) : to(to) {}
  void add(std::shared_ptr<extension::request_type> type) override {
    to.requests->known.add(std::move(type));
    const auto& about = to.requests->known.list().back().about;
    said("request type " + about.name + "@" + std::to_string(about.version));
  }
  void add_actor(const std::string& name, node_actor_factory f) override {
    if (has_crashed) {
      f = [](caf::actor_system&, const node_actor_setup&) -> node_actor {
        throw std::runtime_error("its plug-in has crashed the node and is suspended; fix it, and restart the node");
      };
    }
    to.actors.add(name, std::move(f));
    said("actors of type " + name);
  }
  void add_view(const std::string& name, view_factory f) override {
    if (has_crashed) return add_actor(name, nullptr);
    to.actors.add_view(name, std::move(f));
    said("views of type " + name);
  }
  void said(const std::string& what) { append_item(brings, ", ", what); }

  node_types& to;
  std::string brings;        ///< of the plug-in that is being loaded, for the log
  bool has_crashed = false;  ///< that plug-in, before the node restarted itself
};

std::string build_of(const std::filesystem::path& plugin) {
  constexpr std::size_t shown_bytes = 6;
  std::ostringstream content;
  content << std::ifstream(plugin, std::ios::binary).rdbuf();
  const auto bytes = std::move(content).str();
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  ::SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), digest.data());
  return bytes_to_hex({reinterpret_cast<const char*>(digest.data()), shown_bytes});
}

void apply(const request_type_config& from, extension::limits& to) {
  to.request_bytes = from.request_bytes.value_or(to.request_bytes);
  to.reply_bytes = from.reply_bytes.value_or(to.reply_bytes);
  to.operations = from.operations.value_or(to.operations);
  to.reads = from.reads.value_or(to.reads);
  to.time_ms = from.time_ms.value_or(to.time_ms);
}

}  // namespace

node_types open_node_types(const node_config& config) {
  node_types out;
  out.requests = std::make_shared<extension::request_types>();
  extension::add_shipped_types(out.requests->known);
  out.requests->known.add(make_revoked_type(out.revoked), true);
  registration plugins(out);
  for (auto& file : config.plugins) {
    plugins.brings.clear();
    plugins.has_crashed = actors::recent_crashes(file.string()).last.has_value();
    load_plugin(file, plugins);
    out.plugin_builds[file] = build_of(file);  // This reads the whole file, so it follows the loader's checks.
    spdlog::info(fmt::format("plug-in {}: {}", file.string(), plugins.brings.empty() ? "nothing" : plugins.brings));
  }
  for (auto& r : config.request_types)
    if (!out.requests->known.adjust(r.name, r.version, [&](extension::limits& l) { apply(r, l); }))
      throw std::runtime_error("request-types: " + out.requests->known.missing(r.name, r.version));
  for (const auto& r : config.request_types)
    if (r.is_default) out.requests->known.set_default(r.name, r.version);
  for (auto& a : config.actors)
    if (!out.actors.find(a.type))
      throw std::runtime_error("actors: '" + a.name + "' is of type '" + a.type +
                               "', which is unknown; the known types are " + out.actors.names());
  for (const auto& actor : config.actors) {
    const auto options = read_node_actor_options(config.directory, actor);  // Fails before the node opens its data.
    if (!options.callers.chroot().empty() && out.actors.find_view(actor.type) == nullptr)
      throw std::runtime_error("actors: '" + actor.name + "' is not a view, so it cannot have callers-chroot");
  }
  return out;
}

}  // namespace troupe
