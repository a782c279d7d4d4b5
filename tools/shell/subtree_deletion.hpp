#pragma once
/// Deletes a subtree while it is being listed, children first. The time is linear in the number of znodes, and the memory is
/// limited for each level of the subtree.
///
/// A small subtree is listed completely before the first delete. As in zkCli, an unreadable znode then leaves all of it in place.

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "tools/shell/znodes.hpp"

namespace troupe::tools::cli {

class subtree_deletion {
 public:
  /// `batch_size`: deletes in one transaction. `on_progress` gets the number of deleted znodes, unless the subtree is small.
  subtree_deletion(znodes& nodes, std::size_t batch_size, std::function<void(std::size_t)> on_progress)
      : nodes_(nodes), batch_size_(batch_size), on_progress_(std::move(on_progress)) {}

  /// Returns the number of deleted znodes. Throws the refusal that stops it. Znodes that others delete meanwhile are skipped.
  std::size_t run(const std::string& top);
  bool has_sent_deletes() const { return has_sent_deletes_; }

 private:
  enum class step { count, list, list_page, recount, remove };
  struct task {
    step next;
    std::string path;
    std::size_t children = 0;
  };

  std::vector<std::string> pop_batch(step);
  void push_counted(std::string path, std::size_t child_count);
  void push_children(const std::string& parent, const children&);
  void count();
  void list();
  void list_page();
  void recount();
  void flush();
  void remove(const std::vector<std::string>& batch);

  znodes& nodes_;
  std::size_t batch_size_;
  std::function<void(std::size_t)> on_progress_;
  std::vector<task> stack_;         ///< each znode is above its parent
  std::vector<std::string> ready_;  ///< to be deleted in this order
  std::size_t deleted_ = 0;
  std::size_t outrun_pages_ = 0;  ///< after which the parent had no fewer children
  bool has_sent_deletes_ = false;
};

}  // namespace troupe::tools::cli
