#include "persistence/store/tables.hpp"

namespace troupe::persistence {

namespace {

class single_transaction final : public table_replacement {
 public:
  single_transaction(table_store& store, std::size_t tables) : txn_(store.begin(table_txn::mode::write)) {
    for (std::size_t table = 0; table < tables; ++table) txn_->clear(table);
  }

  bool append(std::size_t table, std::uint64_t key, std::string_view value) override {
    return txn_->append(table, key, value);
  }
  void commit() override { txn_->commit(); }

 private:
  std::unique_ptr<table_txn> txn_;
};

}  // namespace

bool table_txn::append(std::size_t table, std::uint64_t key, std::string_view value) {
  auto* const place = reserve(table, key, value.size(), true);
  if (place == nullptr) return false;
  value.copy(place, value.size());
  return true;
}

std::unique_ptr<table_replacement> table_store::begin_replacement(std::size_t tables) {
  return std::make_unique<single_transaction>(*this, tables);
}

}  // namespace troupe::persistence
