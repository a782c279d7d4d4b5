#include "operation.hpp"

#include <functional>

#include "values.hpp"

namespace zkload::ops {
namespace {

constexpr std::size_t stat_bytes = 68;
constexpr std::int32_t any_version = -1;

operation on_path(opcode code, const std::string& path, std::size_t reply_bytes, std::size_t value_bytes = 0) {
  operation made{.code = code, .reply_bytes = reply_bytes};
  made.body.reserve(path.size() + value_bytes + 40);
  field_writer(made.body).text(path);
  return made;
}

operation with_value(opcode code, const std::string& path, std::size_t reply_bytes, std::size_t size,
                     std::uint64_t tag) {
  operation made = on_path(code, path, reply_bytes, size);
  field_writer(made.body).i32(std::int32_t(size));
  append_value(made.body, size, std::hash<std::string>{}(path), tag);
  return made;
}

operation with_watch(opcode code, const std::string& path, std::size_t reply_bytes, bool watch) {
  operation made = on_path(code, path, reply_bytes);
  field_writer(made.body).flag(watch);
  if (watch) made.watches = path;
  return made;
}

}  // namespace

operation create(const std::string& path, std::size_t size, bool ephemeral) {
  operation made = with_value(op_create, path, 4 + path.size(), size, 0);
  field_writer(made.body).i32(1).i32(all_permissions).text("world").text("anyone").i32(ephemeral);
  made.creates.push_back(path);
  return made;
}

operation set(const std::string& path, std::size_t size, std::uint64_t tag) {
  operation made = with_value(op_set_data, path, stat_bytes, size, tag);
  field_writer(made.body).i32(any_version);
  return made;
}

operation get(const std::string& path, std::size_t size, bool watch, std::uint64_t tag) {
  operation made = with_watch(op_get_data, path, 4 + size + stat_bytes, watch);
  field_writer(made.reply_start).i32(std::int32_t(size));
  append_value(made.reply_start, std::min<std::size_t>(size, 11), std::hash<std::string>{}(path), tag);
  return made;
}

operation exists(const std::string& path) { return with_watch(op_exists, path, stat_bytes, false); }

operation list(const std::string& path, std::size_t children, std::size_t name_bytes, bool watch) {
  return with_watch(op_get_children, path, 4 + children * (4 + name_bytes), watch);
}

operation remove(const std::string& path) {
  operation made = on_path(op_delete, path, 0);
  made.deletes.push_back(path);
  field_writer(made.body).i32(any_version);
  return made;
}

operation check(const std::string& path) {
  operation made = on_path(op_check, path, 0);
  field_writer(made.body).i32(0);
  return made;
}

operation watch_recursively(const std::string& path) {
  operation made = on_path(op_add_watch, path, 4);
  field_writer(made.body).i32(1);
  made.watches = path;
  return made;
}

operation set_watches(std::int64_t zxid, const std::set<std::string>& data, const std::set<std::string>& children,
                      const std::set<std::string>& recursive) {
  operation made{.code = op_set_watches2};
  field_writer fields(made.body);
  fields.i64(zxid);
  const std::set<std::string> none;
  for (const auto* paths : {&data, &none, &children, &none, &recursive}) {
    fields.i32(std::int32_t(paths->size()));
    for (const std::string& path : *paths) fields.text(path);
  }
  return made;
}

operation multi(const std::vector<operation>& parts) {
  constexpr std::size_t header_bytes = 9;
  operation made{.code = parts.at(0).code == op_get_data ? op_multi_read : op_multi, .reply_bytes = header_bytes};
  for (const operation& part : parts) {
    field_writer(made.body).i32(part.code).flag(false).i32(-1);
    made.body += part.body;
    made.reply_bytes += header_bytes + part.reply_bytes;
    made.creates.insert(made.creates.end(), part.creates.begin(), part.creates.end());
    made.deletes.insert(made.deletes.end(), part.deletes.begin(), part.deletes.end());
  }
  field_writer(made.body).i32(-1).flag(true).i32(-1);
  return made;
}

}  // namespace zkload::ops
