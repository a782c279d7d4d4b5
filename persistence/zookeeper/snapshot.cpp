#include "persistence/zookeeper/snapshot.hpp"

#include <zlib.h>

#include <unordered_map>

#include "cluster/tree/walk.hpp"
#include "schema/jute.hpp"

namespace troupe::zookeeper {

namespace {

constexpr std::int32_t snapshot_magic = 0x5a4b534e;  // "ZKSN"
constexpr std::int32_t snapshot_version = 2;
constexpr std::int64_t snapshot_database = -1;
constexpr std::int64_t open_acl_key = -1;
constexpr std::size_t piece_bytes = std::size_t{1} << 20;
constexpr std::size_t zxid_trailer_bytes = 8 + 8 + 4 + 1;  // A zxid, a checksum and the string "/".

/// Of a snapshot: each seal is the checksum of all that stands before it.
class sealed_reader {
 public:
  explicit sealed_reader(std::string_view bytes) : bytes_(bytes), in(bytes) {}

  void check_seal() {
    const auto end = bytes_.size() - in.left();
    sum_ = adler32_z(sum_, reinterpret_cast<const Bytef*>(bytes_.data() + summed_), end - summed_);
    summed_ = end;
    const auto stored = in.i64();
    const auto mark = in.ustring();
    if (!in.ok()) throw damaged("the snapshot is truncated before its checksum");
    if (stored != static_cast<std::int64_t>(sum_) || mark != "/") throw damaged("its checksum is wrong");
  }
  void require(const char* what) const {
    if (!in.ok()) throw damaged(std::string("the snapshot is truncated or corrupt within ") + what);
  }

 private:
  std::string_view bytes_;
  std::size_t summed_ = 0;
  uLong sum_ = 1;

 public:
  jute::reader in;
};

class sealed_writer {
 public:
  explicit sealed_writer(const std::function<void(std::string_view)>& piece) : piece_(piece) {}

  void pass_on(std::size_t from = 0) {
    if (buffer_.size() <= from) return;
    sum_ = adler32_z(sum_, reinterpret_cast<const Bytef*>(buffer_.data()), buffer_.size());
    piece_(buffer_);
    buffer_.clear();
  }
  void seal() {
    pass_on();
    out.i64(static_cast<std::int64_t>(sum_));
    out.ustring("/");
    pass_on();
  }

 private:
  const std::function<void(std::string_view)>& piece_;
  std::string buffer_;
  uLong sum_ = 1;

 public:
  jute::writer out{buffer_};
};

}  // namespace

znode_image read_znode(jute::reader& in, const std::unordered_map<std::int64_t, std::uint32_t>& acls) {
  znode_image node;
  node.data = in.buffer(&node.null_data);
  const auto acl = in.i64();
  auto& s = node.stat;
  s.czxid = in.i64();
  s.mzxid = in.i64();
  s.ctime = in.i64();
  s.mtime = in.i64();
  s.version = in.i32();
  s.creates = in.i32();
  s.aversion = in.i32();
  s.owner = in.i64();
  s.pzxid = in.i64();
  // An ACL that was set after the table had been written is in the log. Any other that the table lacks is lost.
  if (const auto at = acls.find(acl); at != acls.end())
    node.acl = at->second;
  else
    node.lacks_acl = acl != open_acl_key;
  return node;
}

image read_snapshot(std::string_view bytes, const persistence::progress& told) {
  sealed_reader file(bytes);
  auto& in = file.in;
  if (in.i32() != snapshot_magic || !in.ok()) throw damaged("the file is not a ZooKeeper snapshot");
  if (const auto version = in.i32(); version != snapshot_version)
    throw damaged("the file has format " + std::to_string(version) + ", but the supported format is " +
                  std::to_string(snapshot_version));
  in.i64();
  image out;
  for (auto n = in.count(12); n != 0 && in.ok(); --n) {
    const auto id = in.i64();
    out.sessions[id] = in.i32();
  }
  file.require("its sessions");
  std::unordered_map<std::int64_t, std::uint32_t> acls;
  for (auto n = in.count(12); n != 0 && in.ok(); --n) {
    const auto id = in.i64();
    acls[id] = out.intern(zk::read_acl(in));
  }
  file.require("its ACLs");
  for (;;) {
    const auto path = in.ustring();
    file.require("its znodes");
    if (path == "/") break;
    auto node = read_znode(in, acls);
    file.require("its znodes");
    out.add(path.empty() ? "/" : std::string(path), std::move(node));
    told(bytes.size() - in.left(), bytes.size());
  }
  file.check_seal();
  // ZooKeeper writes each of the two trailers by a switch of its own, and only their lengths tell them apart.
  if (!in.at_end() && in.left() != zxid_trailer_bytes) {
    in.i64();  // since 3.6: zxid, version and value of a digest of the tree
    in.i32();
    in.i64();
    file.check_seal();
  }
  if (in.at_end()) return out;
  in.i64();  // since 3.9: the last zxid when the snapshot was begun
  file.check_seal();
  return out;
}

void write_snapshot(const tree::database& db, const std::function<void(std::string_view)>& piece,
                    const persistence::progress& told) {
  sealed_writer file(piece);
  auto& out = file.out;
  out.i32(snapshot_magic);
  out.i32(snapshot_version);
  out.i64(snapshot_database);
  out.i32(static_cast<std::int32_t>(db.session_count()));
  db.for_each_session([&](session_id id, const tree::database::session_info& info) {
    out.i64(id);
    out.i32(info.timeout_ms);
  });

  std::unordered_map<const void*, std::int64_t> keys;
  std::vector<tree::acl_ref> acls;
  tree::walk(db, "/", [&](const std::string&, const tree::znode& node) {
    const auto acl = db.acl_of(node);
    if (acl && keys.try_emplace(acl.get(), static_cast<std::int64_t>(keys.size() + 1)).second) acls.push_back(acl);
  });
  out.i32(static_cast<std::int32_t>(acls.size()));
  for (const auto& acl : acls) {
    out.i64(keys.at(acl.get()));
    zk::write(out, *acl);
  }

  std::size_t written = 0;
  tree::walk(db, "/", [&](const std::string& path, const tree::znode& node) {
    told(written++, db.node_count());
    const auto stat = db.stat_of(node);
    const bool is_orphan = stat.ephemeral_owner != 0 && db.find_session(stat.ephemeral_owner) == nullptr;
    if (is_orphan) return;  // its session has ended, and no transaction of ZooKeeper would delete it
    out.ustring(path == "/" ? "" : path);
    const auto data = db.data_of(node);
    if (data.data() == nullptr)
      out.null_buffer();
    else
      out.buffer(data);
    const auto acl = db.acl_of(node);
    out.i64(acl ? keys.at(acl.get()) : open_acl_key);
    out.i64(stat.czxid);
    out.i64(stat.mzxid);
    out.i64(stat.ctime);
    out.i64(stat.mtime);
    out.i32(stat.version);
    out.i32(db.creates_of(node));
    out.i32(stat.aversion);
    out.i64(tree::database::owner_of(node));
    out.i64(stat.pzxid);
    file.pass_on(piece_bytes);
  });
  out.ustring("/");
  file.seal();
}

}  // namespace troupe::zookeeper
