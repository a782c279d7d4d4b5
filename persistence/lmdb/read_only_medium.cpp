#include "persistence/lmdb/read_only_medium.hpp"

#include <stdexcept>

#include "persistence/lmdb/lmdb_env.hpp"

namespace troupe::persistence {

namespace {

class unchanged_file : public file {
 public:
  explicit unchanged_file(std::unique_ptr<file> below) : below_(std::move(below)) {}
  std::size_t size() const override { return below_ ? below_->size() : 0; }
  std::string read_at(std::size_t size, std::size_t offset) const override {
    return below_ ? below_->read_at(size, offset) : std::string();
  }
  void write_at(std::string_view, std::size_t) override {}
  void sync() override {}

 private:
  std::unique_ptr<file> below_;
};

class without_changes : public medium {
 public:
  explicit without_changes(medium& below) : below_(below) {}
  std::unique_ptr<file> open(const std::filesystem::path& name, mode m) override {
    auto below = below_.open(name, mode::read);
    if (!below && m != mode::create && m != mode::truncate) return nullptr;
    return std::make_unique<unchanged_file>(std::move(below));
  }
  bool exists(const std::filesystem::path& name) const override { return below_.exists(name); }
  std::uint64_t birth(const std::filesystem::path& name) const override { return below_.birth(name); }
  void sync_directory(const std::filesystem::path&) override {}
  void move(const std::filesystem::path&, const std::filesystem::path&) override {}
  void replace(const std::filesystem::path&, std::string_view) override {}
  std::unique_ptr<table_store> open_tables(const std::filesystem::path& directory, std::size_t map_size_bytes,
                                           const std::vector<const char*>& tables) override {
    return below_.open_tables(directory, map_size_bytes, tables);
  }
  std::uint64_t fresh_id() override { throw std::logic_error("a medium that is only read gives no new ids"); }

 private:
  medium& below_;
};

class system_without_changes : public without_changes {
 public:
  explicit system_without_changes(lmdb_env::access a) : without_changes(system_medium()), access_(a) {}
  std::unique_ptr<table_store> open_tables(const std::filesystem::path& directory, std::size_t map_size_bytes,
                                           const std::vector<const char*>& tables) override {
    return std::make_unique<lmdb_env>(directory, map_size_bytes, tables, access_);
  }

 private:
  lmdb_env::access access_;
};

}  // namespace

std::unique_ptr<medium> only_read(medium& below) { return std::make_unique<without_changes>(below); }

medium& read_only_medium() {
  static system_without_changes m(lmdb_env::access::read_only);
  return m;
}

medium& reading_beside_a_node() {
  static system_without_changes m(lmdb_env::access::beside_writer);
  return m;
}

}  // namespace troupe::persistence
