#include "actors/zkclient/typed_client.hpp"

#include "actors/zkclient/client.hpp"
#include "schema/expiring.hpp"
#include "schema/zookeeper_records.hpp"

namespace troupe::zkclient {

namespace {

constexpr std::int32_t container_mode = 4;
constexpr std::int32_t ttl_mode = 5;

auto only_path(const std::string& path) {
  return [&path](jute::writer& out) { out.ustring(path); };
}

auto without_watch(const std::string& path) {
  return [&path](jute::writer& out) {
    out.ustring(path);
    out.boolean(false);
  };
}

void encode_data(jute::writer& out, const std::optional<std::string>& data) {
  if (data)
    out.buffer(*data);
  else
    out.null_buffer();
}

void encode_acl(jute::writer& out, const zk::acl_list& acl) {
  static const zk::acl_list open_to_all{{zk::perm::all, {"world", "anyone"}}};
  zk::write(out, acl.empty() ? open_to_all : acl);
}

/// The header of type `error` ends the multi.
void encode_multi_header(jute::writer& out, zk::op type) {
  out.i32(static_cast<std::int32_t>(type));
  out.boolean(type == zk::op::error);
  out.i32(-1);
}

znode_data decode_data(jute::reader& in) {
  znode_data found;
  bool is_null = false;
  const auto data = in.buffer(&is_null);
  if (!is_null) found.data = std::string(data);
  found.stat = zk::read_stat(in);
  return found;
}

std::vector<std::string> decode_names(jute::reader& in) {
  std::vector<std::string> names;
  for (auto left = in.count(4); left != 0 && in.ok(); --left) names.emplace_back(in.ustring());
  return names;
}

template <class Value, class Decoder>
client::answer decoded(on_reply<Value> done, Decoder decode) {
  return [done = std::move(done), decode](zk::err error, jute::reader& in) {
    done(error, error == zk::err::ok ? decode(in) : Value{});
  };
}

client::answer result_only(on_result done) {
  return [done = std::move(done)](zk::err error, jute::reader&) { done(error); };
}

/// In a multi that failed every result is an error, and the first that is not "ok" is the cause.
client::answer multi_result(on_result done) {
  return [done = std::move(done)](zk::err error, jute::reader& in) {
    while (error == zk::err::ok && static_cast<zk::op>(in.i32()) == zk::op::error && !in.boolean() && in.ok()) {
      in.i32();
      error = static_cast<zk::err>(in.i32());
    }
    done(error);
  };
}

}  // namespace

void typed_client::get_data(const std::string& path, on_reply<znode_data> done) {
  client_.send(zk::op::get_data, without_watch(path), decoded(std::move(done), decode_data));
}

void typed_client::exists(const std::string& path, on_reply<zk::stat> done) {
  client_.send(zk::op::exists, without_watch(path),
               decoded(std::move(done), [](jute::reader& in) { return zk::read_stat(in); }));
}

void typed_client::get_acl(const std::string& path, on_reply<zk::acl_list> done) {
  client_.send(zk::op::get_acl, only_path(path),
               decoded(std::move(done), [](jute::reader& in) { return zk::read_acl(in); }));
}

void typed_client::get_children(const std::string& path, on_reply<std::vector<std::string>> done) {
  client_.send(zk::op::get_children, without_watch(path), decoded(std::move(done), decode_names));
}

void typed_client::count_descendants(const std::string& path, on_reply<std::int32_t> done) {
  client_.send(zk::op::get_all_children_number, only_path(path),
               decoded(std::move(done), [](jute::reader& in) { return in.i32(); }));
}

void typed_client::sync(const std::string& path, on_result done) {
  client_.send(zk::op::sync, only_path(path), result_only(std::move(done)));
}

void typed_client::create(const znode_line& znode, on_result done) {
  const bool is_container = znode.expiry == container_owner;
  const bool has_ttl = !is_container && is_ttl_owner(znode.expiry);
  const auto body = [&](jute::writer& out) {
    out.ustring(znode.path);
    encode_data(out, znode.data);
    encode_acl(out, znode.acl);
    out.i32(is_container ? container_mode : has_ttl ? ttl_mode : 0);
    if (has_ttl) out.i64(ttl_of(znode.expiry));
  };
  const auto op = is_container ? zk::op::create_container : has_ttl ? zk::op::create_ttl : zk::op::create;
  client_.send(op, body, result_only(std::move(done)));
}

void typed_client::set_data(const std::string& path, const std::optional<std::string>& data, std::int32_t version,
                            on_result done) {
  const auto body = [&](jute::writer& out) {
    out.ustring(path);
    encode_data(out, data);
    out.i32(version);
  };
  client_.send(zk::op::set_data, body, result_only(std::move(done)));
}

void typed_client::set_acl(const std::string& path, const zk::acl_list& acl, std::int32_t version, on_result done) {
  const auto body = [&](jute::writer& out) {
    out.ustring(path);
    encode_acl(out, acl);
    out.i32(version);
  };
  client_.send(zk::op::set_acl, body, result_only(std::move(done)));
}

void typed_client::remove(const std::string& path, std::int32_t version, on_result done) {
  const auto body = [&](jute::writer& out) {
    out.ustring(path);
    out.i32(version);
  };
  client_.send(zk::op::del, body, result_only(std::move(done)));
}

void typed_client::create_and_remove(const std::string& path, std::int32_t times, on_result done) {
  const auto body = [&](jute::writer& out) {
    for (std::int32_t i = 0; i < times; ++i) {
      encode_multi_header(out, zk::op::create);
      out.ustring(path);
      out.null_buffer();
      encode_acl(out, {});
      out.i32(0);
      encode_multi_header(out, zk::op::del);
      out.ustring(path);
      out.i32(-1);
    }
    encode_multi_header(out, zk::op::error);
  };
  client_.send(zk::op::multi, body, multi_result(std::move(done)));
}

void typed_client::check(const std::string& path, std::int32_t version, on_result done) {
  const auto body = [&](jute::writer& out) {
    encode_multi_header(out, zk::op::check);
    out.ustring(path);
    out.i32(version);
    encode_multi_header(out, zk::op::error);
  };
  client_.send(zk::op::multi, body, multi_result(std::move(done)));
}

void typed_client::wait() { client_.wait(); }

}  // namespace troupe::zkclient
