#include "tools/shell/subtree_deletion.hpp"

#include <utility>

namespace troupe::tools::cli {

namespace {

constexpr std::size_t max_held_paths = 10'000;
constexpr std::size_t max_pipelined_reads = 1'000;
constexpr std::size_t max_outrun_pages = 100;
constexpr std::size_t max_multi_bytes = 512 << 10;  // A request must stay below a megabyte.
constexpr std::size_t bytes_per_delete = 17;        // besides its path

bool was_found(zk::err error, const std::string& path) {
  if (error != zk::err::ok && error != zk::err::no_node) throw refusal(error, path);
  return error == zk::err::ok;
}

}  // namespace

std::size_t subtree_deletion::run(const std::string& top) {
  const auto stat = nodes_.exists(top);
  if (!stat) throw refusal(zk::err::no_node, top);
  push_counted(top, static_cast<std::size_t>(stat->num_children));
  while (!stack_.empty()) {
    if (ready_.size() >= max_held_paths) flush();
    switch (stack_.back().next) {
      case step::count:
        count();
        break;
      case step::list:
        list();
        break;
      case step::list_page:
        list_page();
        break;
      case step::recount:
        recount();
        break;
      case step::remove:
        ready_.push_back(std::move(stack_.back().path));
        stack_.pop_back();
        break;
    }
  }
  flush();
  return deleted_;
}

std::vector<std::string> subtree_deletion::pop_batch(step wanted) {
  std::vector<std::string> paths;
  std::size_t child_count = 0;
  while (!stack_.empty() && stack_.back().next == wanted && paths.size() < max_pipelined_reads &&
         child_count < max_held_paths) {
    child_count += stack_.back().children;
    paths.push_back(std::move(stack_.back().path));
    stack_.pop_back();
  }
  return paths;
}

void subtree_deletion::push_counted(std::string path, std::size_t child_count) {
  if (child_count == 0) return ready_.push_back(std::move(path));
  stack_.push_back({child_count > max_held_paths ? step::list_page : step::list, std::move(path), child_count});
}

void subtree_deletion::push_children(const std::string& parent, const children& listed) {
  if (!was_found(listed.error, parent)) return;
  const auto prefix = parent + '/';
  for (const auto& name : listed.names) stack_.push_back({step::count, prefix + name});
}

void subtree_deletion::count() {
  auto paths = pop_batch(step::count);
  const auto stats = nodes_.stat_all(paths);
  for (std::size_t i = 0; i < paths.size(); ++i) {
    const auto& [error, stat] = stats[i];
    if (was_found(error, paths[i])) push_counted(std::move(paths[i]), static_cast<std::size_t>(stat.num_children));
  }
}

void subtree_deletion::list() {
  const auto paths = pop_batch(step::list);
  const auto lists = nodes_.list_all(paths);
  for (const auto& path : paths) stack_.push_back({step::remove, path});
  for (std::size_t i = 0; i < paths.size(); ++i) push_children(paths[i], lists[i]);
}

void subtree_deletion::list_page() {
  stack_.back().next = step::recount;
  const auto path = stack_.back().path;
  push_children(path, nodes_.list_some(path));
}

void subtree_deletion::recount() {
  flush();  // Otherwise the next page would have the same names.
  auto parent = std::move(stack_.back());
  stack_.pop_back();
  const auto stat = nodes_.exists(parent.path);
  if (!stat) return;
  const auto left = static_cast<std::size_t>(stat->num_children);
  // A client that creates children faster than they are deleted would keep this going for ever.
  if (left >= parent.children && ++outrun_pages_ > max_outrun_pages) throw refusal(zk::err::not_empty, parent.path);
  push_counted(std::move(parent.path), left);
}

void subtree_deletion::flush() {
  std::vector<std::string> batch;
  std::size_t bytes = 0;
  for (auto& path : std::exchange(ready_, {})) {
    bytes += path.size() + bytes_per_delete;
    batch.push_back(std::move(path));
    if (batch.size() < batch_size_ && bytes < max_multi_bytes) continue;
    remove(std::exchange(batch, {}));
    bytes = 0;
  }
  remove(batch);
  if (!stack_.empty()) on_progress_(deleted_);
}

void subtree_deletion::remove(const std::vector<std::string>& batch) {
  if (batch.empty()) return;
  has_sent_deletes_ = true;
  const auto refused = nodes_.remove_all(batch);
  if (!refused) {
    deleted_ += batch.size();
    return;
  }
  if (refused->code != zk::err::no_node) throw *refused;
  // Another client deletes here too, and could make every further attempt at the transaction fail.
  const auto errors = nodes_.remove_each(batch);
  for (std::size_t i = 0; i < batch.size(); ++i)
    if (was_found(errors[i], batch[i])) ++deleted_;
}

}  // namespace troupe::tools::cli
