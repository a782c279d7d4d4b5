#pragma once
/// The next names among the children of a znode, for whoever takes or lists them one part after the other: a znode of a
/// hundred thousand children is looked at once for thousands of names, and not once for each.
///
/// A window has all names of one znode that begin with a prefix and stand behind a given one, up to its end, in their order.
/// It is made by a look at all children, which takes no copy of them, and from then on follows what is created and deleted.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "cluster/extension/request_type.hpp"

namespace troupe::commit {

/// Of so many children all are as easily looked at.
inline constexpr std::size_t few_children = 1'000;

class name_windows {
 public:
  using visitor = std::function<void(std::string_view name)>;

  /// Of the children of `path`. `visit_all` calls the visitor with the name of each, in any order.
  extension::child_names find(std::string_view path, const extension::child_choice&,
                              const std::function<void(const visitor&)>& visit_all);

  /// A znode of this path is there, or is no more.
  void created(std::string_view path);
  void deleted(std::string_view path);
  bool empty() const { return windows_.empty(); }
  void clear() { windows_.clear(); }
  /// Drops the windows that were used longest ago, now and later, but never the newest one.
  void fit_to_free_memory(std::size_t free_bytes);

 private:
  struct window {
    std::string parent, prefix;
    std::string after;      ///< names up to this one are not in it
    std::string last;       ///< nor those behind this one, unless it is open
    bool open = false;      ///< it goes on to the last child
    std::size_t total = 0;  ///< names with the prefix, in the window or not
    std::set<std::string, std::less<>> names;
    std::size_t name_bytes = 0;  ///< of its longest name

    bool covers(std::string_view name) const { return name > after && (open || name <= last); }
    void add(std::string_view name);
    bool can_answer(const extension::child_choice&) const;
    void fill(const extension::child_choice&, const std::function<void(const visitor&)>& visit_all);
  };
  template <class F>
  void for_those_of(std::string_view path, F f);

  std::size_t bytes() const;
  void evict();

  std::size_t limit_bytes_ = SIZE_MAX;
  std::deque<window> windows_;  ///< the one that was asked last stands first
};

}  // namespace troupe::commit
