#include "cluster/commit/namespace_traffic.hpp"

#include <algorithm>

namespace troupe::commit {

namespace {

bool is_fit_for_label(std::string_view name) {
  const auto is_visible_ascii = [](char c) { return c > ' ' && c <= '~'; };
  return name.size() <= namespace_traffic::max_name_bytes && std::all_of(name.begin(), name.end(), is_visible_ascii);
}

}  // namespace

traffic_count* namespace_traffic::count_of(std::string_view path) {
  if (path.size() < 2) return nullptr;
  auto name = path.substr(1, path.find('/', 1) - 1);
  if (last_ && last_->first == name) return &last_->second;
  auto found = counts_.find(name);
  if (found == counts_.end()) {
    if (counts_.size() >= max_names || !is_fit_for_label(name)) name = other;
    found = counts_.try_emplace(std::string(name)).first;
  }
  last_ = &*found;
  return &found->second;
}

void namespace_traffic::on_read(std::string_view path, std::size_t reply_bytes) {
  auto* count = count_of(path);
  if (!count) return;
  ++count->reads;
  count->read_bytes += path.size() + reply_bytes;
}

void namespace_traffic::on_applied(const tree::applied_change& change) {
  using kind = tree::applied_change::kind;
  const bool has_data = change.what == kind::created || change.what == kind::data_changed;
  auto* count = has_data || change.what == kind::deleted ? count_of(change.path) : nullptr;
  if (!count) return;
  ++count->writes;
  count->written_bytes += change.path.size() + (has_data ? static_cast<std::size_t>(change.st.data_length) : 0);
}

traffic_report namespace_traffic::report(bool with_names) const {
  if (with_names) return counts_;
  traffic_count all;
  for (const auto& [name, count] : counts_) {
    all.reads += count.reads;
    all.read_bytes += count.read_bytes;
    all.writes += count.writes;
    all.written_bytes += count.written_bytes;
  }
  return {{std::string(other), all}};
}

}  // namespace troupe::commit
