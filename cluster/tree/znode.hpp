#pragma once
/// A znode in memory: one piece of a database's `slabs` that holds
///
///   znode | children* (8) | owner (12) | change (20) | ACL (4) | aversion (4) | name | data
///
/// What most znodes don't need costs them nothing: each part is there only if its flag says so. Without the first one a znode
/// has never had a child, without `change` its data were never set since it was created. A znode moves when it outgrows its
/// place; `database` then corrects the places that point to it. Children point to their parent's `children` block, which
/// doesn't move, so that a parent of many moves as cheaply as a leaf.

#include <array>
#include <cstdint>
#include <cstring>
#include <string_view>

#include "cluster/tree/slabs.hpp"
#include "schema/ids.hpp"

namespace troupe::tree {

struct znode;
struct session_record;

/// What a znode needs from its first child on. Kept after the last child is gone: its counters must not forget.
struct children {
  znode* self = nullptr;     ///< whose
  znode** slots = nullptr;   ///< in no order; each child knows its slot
  zxid_t pzxid = 0;          ///< of the last create or delete of a child
  std::int32_t creates = 0;  ///< children ever created: the next sequence number
  std::uint32_t count = 0, capacity = 0;
  std::uint32_t descendants = 0;  ///< children, their children and so on

  /// Both take a znode without children.
  void add(znode*);
  void remove(const znode*);
  static void end(children*);  ///< null: nothing happens
};

struct znode {
  static constexpr std::uint32_t max_name = (1u << 24) - 1;  ///< bytes; the name shares 32 bits with the flags
  using flag = std::uint32_t;
  static constexpr flag has_children = 1u << 24, has_owner = 1u << 25, has_change = 1u << 26, has_acl = 1u << 27,
                        has_aversion = 1u << 28, null_data = 1u << 29;
  static constexpr flag expires = 1u << 30;  ///< with has_owner: the owner part is an expiry_part

  children* parent;  ///< null for the root
  zxid_t czxid;
  std::int64_t ctime_ms;
  std::uint64_t serial;
  std::uint32_t slot;   ///< in the parent's slots
  std::uint32_t dirty;  ///< 1 + index in the list of dirty znodes; 0 = unchanged since the last checkpoint
  std::uint32_t data_size;
  std::uint32_t name_and_flags;

  struct owner_part {
    session_record* session;
    std::uint32_t slot;  ///< in the session's ephemerals
  } __attribute__((packed));
  /// Of a container or a znode with a time to live (schema/expiring.hpp).
  struct expiry_part {
    session_id owner;
    std::uint32_t slot;  ///< in the expiry_queue
  } __attribute__((packed));
  static_assert(sizeof(owner_part) == sizeof(expiry_part));
  /// Of the data: when they were set last, and how often.
  struct change_part {
    zxid_t mzxid;
    std::int64_t mtime_ms;
    std::int32_t version;
  } __attribute__((packed));

  /// A znode whose other fields and parts are zero. `parts`: flags. Throws std::bad_alloc.
  static znode* make(slabs&, std::string_view name, std::string_view data, flag parts);
  static void free(slabs&, znode*);
  /// Before its slabs end: what it has elsewhere.
  static void end(znode*);
  /// With a part, zero if it is new. Both return where the znode is now.
  static znode* with(slabs&, znode*, flag part);
  static znode* with_data(slabs&, znode*, std::string_view data);

  bool has(flag f) const { return (name_and_flags & f) != 0; }
  std::string_view name() const { return {tail() + name_at(), name_size()}; }
  /// data() == nullptr tells null from empty.
  std::string_view data() const {
    if (has(null_data)) return {};
    return {tail() + name_at() + name_size(), data_size};
  }
  children* kids() const { return has(has_children) ? read<children*>(has_children) : nullptr; }
  void set_kids(children* c) { write(has_children, c); }
  owner_part owner() const { return read<owner_part>(has_owner); }
  void set_owner(owner_part p) { write(has_owner, p); }
  expiry_part expiry() const { return read<expiry_part>(has_owner); }
  void set_expiry(expiry_part p) { write(has_owner, p); }
  change_part change() const {
    return has(has_change) ? read<change_part>(has_change) : change_part{czxid, ctime_ms, 0};
  }
  void set_change(change_part p) { write(has_change, p); }
  /// Id in the ACL table; 0 = world:anyone with all permissions.
  std::uint32_t acl() const { return has(has_acl) ? read<std::uint32_t>(has_acl) : 0; }
  void set_acl(std::uint32_t id) { write(has_acl, id); }
  std::int32_t aversion() const { return has(has_aversion) ? read<std::int32_t>(has_aversion) : 0; }
  void set_aversion(std::int32_t v) { write(has_aversion, v); }

  bool is_ephemeral() const { return has(has_owner) && !has(expires); }
  zxid_t pzxid() const { return has(has_children) ? kids()->pzxid : czxid; }
  std::int32_t creates() const { return has(has_children) ? kids()->creates : 0; }
  std::uint32_t child_count() const { return has(has_children) ? kids()->count : 0; }

 private:
  static constexpr unsigned first_part = 24, parts = 5;
  /// By the flags of parts: how many bytes those take.
  static constexpr auto bytes_of_parts = [] {
    constexpr std::array<std::uint8_t, parts> each{sizeof(children*), sizeof(owner_part), sizeof(change_part),
                                                   sizeof(std::uint32_t), sizeof(std::int32_t)};
    std::array<std::uint8_t, std::size_t{1} << parts> out{};
    for (std::size_t flags = 0; flags < out.size(); ++flags)
      for (std::size_t i = 0; i < parts; ++i)
        if (flags >> i & 1) out[flags] = static_cast<std::uint8_t>(out[flags] + each[i]);
    return out;
  }();
  static std::size_t bytes_of(flag some) { return bytes_of_parts[some >> first_part & ((1u << parts) - 1)]; }

  std::uint32_t name_size() const { return name_and_flags & max_name; }
  std::size_t place_of(flag part) const { return bytes_of(name_and_flags & (part - 1)); }
  std::size_t name_at() const { return bytes_of(name_and_flags); }
  std::size_t size() const { return sizeof(znode) + name_at() + name_size() + data_size; }
  const char* tail() const { return reinterpret_cast<const char*>(this + 1); }
  char* tail() { return reinterpret_cast<char*>(this + 1); }
  template <class T>
  T read(flag part) const {
    T v;
    std::memcpy(&v, tail() + place_of(part), sizeof v);
    return v;
  }
  template <class T>
  void write(flag part, const T& v) {
    std::memcpy(tail() + place_of(part), &v, sizeof v);
  }
};
static_assert(sizeof(znode) == 48, "a million of these are held in memory");

}  // namespace troupe::tree
