#include "base/assertion.hpp"

#include <stdexcept>
#include <string>

namespace troupe::zab {

void assertion_failed(std::string_view fact, std::initializer_list<named_value> values) {
  auto text = "zab: it should be true that " + std::string(fact);
  const char* separator = ": ";
  for (auto& [name, value] : values) {
    text += separator + std::string(name) + " " + std::to_string(value);
    separator = ", ";
  }
  throw std::logic_error(text);
}

}  // namespace troupe::zab
