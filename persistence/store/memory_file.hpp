#pragma once
/// A file in memory, for the simulator and for tests.

#include <algorithm>
#include <string>

#include "persistence/store/medium.hpp"

namespace troupe::persistence {

class memory_file final : public file {
 public:
  std::size_t size() const override { return bytes_.size(); }
  std::string read_at(std::size_t size, std::size_t offset) const override {
    return bytes_.substr(std::min(offset, bytes_.size()), size);
  }
  void write_at(std::string_view bytes, std::size_t offset) override {
    bytes_.resize(std::max(offset, bytes_.size()));
    bytes_.replace(offset, bytes.size(), bytes);
  }
  void sync() override {}

 private:
  std::string bytes_;
};

}  // namespace troupe::persistence
