#include "persistence/store/log_store.hpp"

#include "base/hex.hpp"
#include "persistence/store/file_io.hpp"

namespace troupe::persistence {

data_damage::data_damage(const std::string& found)
    : storage_error(found + "; " + std::string(resynchronise_advice)), found_(found) {}

std::string zxid_text(zxid_t zxid) { return to_hex(zxid); }

}  // namespace troupe::persistence
