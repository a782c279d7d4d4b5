#include "tools/migration/plan/service_mounts.hpp"

namespace troupe::migration {

std::string service_mounts::objection(const std::filesystem::path& path, bool writes) const {
  const auto outside = mount_of(path, of_machine);
  const auto inside = mount_of(path, of_service);
  const auto place_on_device = [&](const mounted_folder& mount) {
    return (mount.root / path.lexically_relative(mount.at) / "").lexically_normal();
  };
  if (inside.device != outside.device || place_on_device(inside) != place_on_device(outside))
    return "systemd hides " + inside.at.string() + " from the service; choose a place outside it";
  if (!writes || !inside.is_read_only) return {};
  return "systemd lets the service write nothing below " + inside.at.string() +
         "; choose another place, or add it to ReadWritePaths with `systemctl edit troupe`";
}

}  // namespace troupe::migration
