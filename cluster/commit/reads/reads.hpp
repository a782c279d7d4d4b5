#pragma once
/// What a node answers from its own database: reads, and the return of watches after a reconnect.

#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "cluster/commit/namespace_traffic.hpp"
#include "cluster/commit/stream.hpp"
#include "cluster/flow/reply_ledger.hpp"
#include "cluster/tree/database.hpp"

namespace troupe::commit {

/// A multiRead whose reply grows past this is refused (QUOTAEXCEEDED): a request of a megabyte could ask for terabytes.
inline constexpr std::size_t max_multi_read_bytes = std::size_t{64} << 20;

struct reader_of_znodes {
  conn_id conn = 0;
  std::span<const zk::id> creds;
  session_id session = 0;
  std::string_view members{};  ///< data of /zookeeper/config that the tree does not have; empty: it has them
  const tree::database* keeper =
      nullptr;  ///< has the znodes below /keeper; null: ClickHouse's extensions are not announced
  bool is_clickhouse = false;
  namespace_traffic* traffic = nullptr;
  std::size_t multi_read_limit_bytes = max_multi_read_bytes;  ///< lower on a node with little memory
  std::size_t list_limit_bytes = SIZE_MAX;                    ///< of one list of children or ephemeral znodes
  std::vector<std::string>* warnings = nullptr;               ///< gets one for each refusal for lack of memory
  flow::reply_ledger* ledger = nullptr;
};

/// One read in progress: its reply is written behind the frame's header, and cut back to an error if it fails.
struct reading {
  const tree::database& db;
  const reader_of_znodes& who;
  stream_batch& stream;
  jute::writer out;
  std::size_t frame = 0;                 ///< where the reply begins in stream.bytes
  bool ignores_watches = false;          ///< as ZooKeeper's multiRead does
  flow::reply_ledger* ledger = nullptr;  ///< null: the result is not shared with other readers
  flow::body_ref shared{};               ///< the result, if it is not in the stream

  /// ZooKeeper's root has two names, "/" and "", for those who read.
  const tree::znode* find(std::string_view path) const { return db.find(path.empty() ? "/" : path); }
  void leave_watch(watch_table, std::string_view path);
  /// Appends the names to the reply. False if the node has no memory for them.
  [[nodiscard]] bool write_children(const tree::znode&);
  /// Data and Stat as clients see them: some below /zookeeper are not those of the tree. `scratch` may get the data.
  std::pair<std::string_view, zk::stat> contents(std::string_view path, const tree::znode&, std::string& scratch) const;
  bool may(const tree::znode& n, std::int32_t wanted) const { return tree::allowed(db.acl_of(n), wanted, who.creds); }
};

void push_watch(stream_batch&, const reader_of_znodes&, watch_table, std::string_view path);

/// What the names take in a reply.
std::size_t bytes_of_children(const tree::database&, const tree::znode&);

zk::err read_exists(reading&, jute::reader& body);
zk::err read_data(reading&, jute::reader& body);
zk::err read_acl(reading&, jute::reader& body);
zk::err read_children(reading&, jute::reader& body);
zk::err read_children_and_stat(reading&, jute::reader& body);
zk::err count_descendants(reading&, jute::reader& body);
/// Of the caller's session, whose paths begin with a text.
zk::err read_ephemerals(reading&, jute::reader& body);
/// The identities of the connection, without their passwords' hashes.
zk::err who_am_i(reading&, jute::reader& body);
/// Several getData and getChildren at one state. Each has its own result or error. With ClickHouse's extensions also
/// exists and the other lists, and with watches.
zk::err multi_read(reading&, jute::reader& body);

/// Answers one request: appends the watches that it leaves, then its reply, so that the stream holds both at the same
/// position in the order of changes. A read leaves a watch only if it succeeds; exists of a missing znode, which waits
/// for its creation, does too. If a body is returned, the stream has only the header of the reply.
flow::body_ref answer_read(const tree::database&, const reader_of_znodes&, std::int32_t xid, zk::op,
                           std::string_view body, stream_batch&);

}  // namespace troupe::commit
