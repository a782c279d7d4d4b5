#include "persistence/store/log_store.hpp"

#include <cstdio>

#include "persistence/store/file_io.hpp"

namespace troupe::persistence {

data_damage::data_damage(const std::string& found)
    : storage_error(found + "; " + std::string(resynchronise_advice)), found_(found) {}

std::string zxid_text(zxid_t z) {
  char buffer[24];
  std::snprintf(buffer, sizeof buffer, "0x%llx", static_cast<unsigned long long>(z));
  return buffer;
}

}  // namespace troupe::persistence
