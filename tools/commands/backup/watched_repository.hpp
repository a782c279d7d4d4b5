#pragma once
/// A repository whose slow requests print a wait_notice.

#include "persistence/backup/repository/target.hpp"
#include "tools/commands/common/wait_notice.hpp"

namespace troupe::tools {

class watched_repository final : public backup::target {
 public:
  watched_repository(std::unique_ptr<backup::target> files, std::string notice)
      : files_(std::move(files)), notice_(std::move(notice)) {}

  void put(const std::filesystem::path& made, const std::string& name) override {
    const wait_notice waiting(notice_);
    files_->put(made, name);
  }
  backup::fetched get(const std::string& name) const override {
    const wait_notice waiting(notice_);
    return files_->get(name);
  }
  void read_ahead(const std::vector<std::string>& names) const override {
    const wait_notice waiting(notice_);  // Downloads that were announced earlier end first.
    files_->read_ahead(names);
  }
  std::vector<std::string> list() const override {
    const wait_notice waiting(notice_);
    return files_->list();
  }
  void remove(const std::string& name) override {
    const wait_notice waiting(notice_);
    files_->remove(name);
  }
  void remove_unfinished() override {
    const wait_notice waiting(notice_);
    files_->remove_unfinished();
  }
  std::string retention_warning() const override {
    const wait_notice waiting(notice_);
    return files_->retention_warning();
  }
  backup::protection_verdict test_protection() override {
    const wait_notice waiting(notice_);
    return files_->test_protection();
  }

  const std::filesystem::path& scratch() const override { return files_->scratch(); }
  void share_with_node(const std::filesystem::path& data) override { files_->share_with_node(data); }
  std::string place(const std::string& name) const override { return files_->place(name); }

 private:
  std::unique_ptr<backup::target> files_;
  std::string notice_;
};

}  // namespace troupe::tools
