#include "cluster/commit/name_windows.hpp"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>
#include <vector>

#include "cluster/flow/memory_pool.hpp"

namespace troupe::commit {

namespace {

constexpr std::size_t most_windows = 32;

/// How many names one look at `children` of them is to bring: a part of them, so that each name costs a few looks in all.
constexpr std::size_t looks_for_a_name = 16;
constexpr std::size_t fewest_names = 1'000;
constexpr std::size_t most_names = 16'384;

/// At least one more than wanted, which tells that there are more.
std::size_t names_for(std::size_t children, std::size_t wanted) {
  return std::max(std::clamp(children / looks_for_a_name, fewest_names, most_names), std::min(wanted, children) + 1);
}

}  // namespace

void name_windows::window::add(std::string_view name) {
  names.emplace(name);
  name_bytes = std::max(name_bytes, name.size());
  if (names.size() <= 2 * most_names) return;
  names.erase(std::prev(names.end()));
  last = *names.rbegin();
  open = false;
}

bool name_windows::window::can_answer(const extension::child_choice& wanted) const {
  if (wanted.after < after) return false;
  if (open) return true;
  auto next = names.upper_bound(wanted.after);
  for (std::size_t n = 0; n < wanted.most && next != names.end(); ++n) ++next;
  return next != names.end();  // what stood behind the window may be gone by now
}

void name_windows::window::fill(const extension::child_choice& wanted,
                                const std::function<void(const visitor&)>& visit_all) {
  std::vector<std::string_view> behind;
  // Candidates are thinned out on the way, while their names are in the processor's caches.
  const auto enough = std::max(most_names, wanted.most);
  std::optional<std::string_view> too_far;
  total = 0;
  visit_all([&](std::string_view name) {
    if (!name.starts_with(prefix)) return;
    ++total;
    if (name <= wanted.after || (too_far && name > *too_far)) return;
    behind.push_back(name);
    if (behind.size() / 4 < enough) return;
    std::nth_element(behind.begin(), behind.begin() + static_cast<std::ptrdiff_t>(enough), behind.end());
    behind.resize(enough + 1);
    too_far = behind.back();
  });
  const auto count = std::min(names_for(total, wanted.most), behind.size());
  open = count == behind.size() && !too_far;
  const auto end = behind.begin() + static_cast<std::ptrdiff_t>(count);
  if (!open) std::nth_element(behind.begin(), end, behind.end());
  std::sort(behind.begin(), end);
  names.clear();
  name_bytes = 0;
  for (auto name = behind.begin(); name != end; ++name) {
    names.emplace_hint(names.end(), *name);
    name_bytes = std::max(name_bytes, name->size());
  }
  after = wanted.after;
  last = names.empty() ? after : *names.rbegin();
}

extension::child_names name_windows::find(std::string_view path, const extension::child_choice& wanted,
                                          const std::function<void(const visitor&)>& visit_all) {
  auto known = std::find_if(windows_.begin(), windows_.end(),
                            [&](const window& w) { return w.parent == path && w.prefix == wanted.prefix; });
  const bool is_known = known != windows_.end();
  window w;
  if (is_known) {
    w = std::move(*known);
    windows_.erase(known);
  } else {
    w.parent = path;
    w.prefix = wanted.prefix;
  }
  if (!is_known || !w.can_answer(wanted)) w.fill(wanted, visit_all);

  extension::child_names out;
  out.total = w.total;
  auto next = w.names.upper_bound(wanted.after);
  for (; next != w.names.end() && out.names.size() < wanted.most; ++next) out.names.push_back(*next);
  out.more = next != w.names.end();

  windows_.push_front(std::move(w));
  evict();
  return out;
}

std::size_t name_windows::bytes() const {
  constexpr std::size_t set_entry_bytes = 80;
  std::size_t sum = 0;
  for (const auto& w : windows_) sum += w.names.size() * (set_entry_bytes + w.name_bytes);
  return sum;
}

void name_windows::evict() {
  while (windows_.size() > most_windows || (windows_.size() > 1 && bytes() > limit_bytes_)) windows_.pop_back();
}

void name_windows::fit_to_free_memory(std::size_t free_bytes) {
  limit_bytes_ = flow::max_cache_bytes(free_bytes);
  evict();
}

template <class F>
void name_windows::for_those_of(std::string_view path, F f) {
  const auto slash = path.rfind('/');
  if (slash == std::string_view::npos) return;
  const auto parent = path.substr(0, std::max<std::size_t>(slash, 1));
  const auto name = path.substr(slash + 1);
  for (auto& w : windows_)
    if (w.parent == parent && name.starts_with(w.prefix)) f(w, name);
}

void name_windows::created(std::string_view path) {
  for_those_of(path, [](window& w, std::string_view name) {
    ++w.total;
    if (w.covers(name)) w.add(name);
  });
}

void name_windows::deleted(std::string_view path) {
  for_those_of(path, [](window& w, std::string_view name) {
    --w.total;
    if (auto known = w.names.find(name); known != w.names.end()) w.names.erase(known);
  });
}

}  // namespace troupe::commit
