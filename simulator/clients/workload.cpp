/// What simulated clients ask: a few paths that all of them fight for, every operation, values that are never used twice
/// unless they are empty.

#include <array>
#include <iterator>

#include "simulator/clients/client.hpp"
#include "simulator/history/client_codec.hpp"

namespace troupe::sim {

using zk::op;

namespace {

history::request asking(op what, std::string path, std::string value = {}) {
  history::request r;
  r.op = what;
  r.path = std::move(path);
  r.data = std::move(value);
  return r;
}

}  // namespace

std::string client::data() {
  std::string value = "c";
  value.append(std::to_string(id_)).append("-").append(std::to_string(++next_data_));
  auto most = world_.set.data_bytes;
  if (!most || !chance_.one_in(4)) return value;
  if (chance_.one_in(5)) return {};
  most >>= chance_.draw(6);
  auto size = chance_.draw(most + 1);
  value += '.';
  while (value.size() < size) value.append(value, 0, size - value.size());
  return value;
}

zk::id client::any_identity() {
  auto user = history::users().begin();
  std::advance(user, chance_.draw(static_cast<std::uint64_t>(world_.set.identities)));
  return {"digest", user->first};
}

/// One right is missing, or somebody has more of them than all others. What only somebody may open again may stay shut:
/// so that is rare.
zk::acl_list client::any_acl() {
  static constexpr std::array rights{zk::perm::read, zk::perm::write, zk::perm::create, zk::perm::del};
  auto identities = world_.set.identities;
  zk::acl_list acl{{zk::perm::all & ~rights[identities ? chance_.draw(rights.size()) : 0], {"world", "anyone"}}};
  if (!identities) return acl;
  auto kind = chance_.draw(8);
  if (kind == 0) acl[0].perms &= ~zk::perm::admin;
  if (kind < 3) acl.push_back({zk::perm::all, any_identity()});
  if (kind > 5 && world_.set.sasl)
    acl.push_back({zk::perm::all, {"sasl", sasl_users[chance_.draw(sasl_users.size())].name}});
  if (kind == 3) acl.push_back({zk::perm::all, {"auth", ""}});  // refused if the caller has proved nothing
  return acl;
}

std::string client::any_key() {
  std::string key = "/k";
  return key.append(std::to_string(chance_.draw(static_cast<std::uint64_t>(world_.set.keys))));
}

std::string client::any_path() {
  auto key = any_key();
  switch (chance_.draw(6)) {
    case 0:
    case 1:
      return key.append("/c").append(1, static_cast<char>('0' + chance_.draw(3)));
    case 2:
      if (!made_.empty()) return made_[chance_.draw(made_.size())];
      [[fallthrough]];
    default:
      return key;
  }
}

history::request client::choose() {
  if (reader_) {
    // A sync before a linearizable read would hide a stale answer.
    if (linearizable_ || world_.set.linearizable_reads || chance_.one_in(3)) return choose_read();
    history::request r;
    r.op = op::sync, r.path = any_path();
    return r;
  }
  if (world_.set.rare_operations && chance_.one_in(4)) return choose_rare();
  auto dice = chance_.draw(100);
  if (dice < 50) return choose_write();
  if (dice < 86) return choose_read();
  if (dice < 90) return choose_multi();
  if (dice < 93) return choose_call();
  if (dice < 95) return choose_expiring();
  history::request r;
  if (dice < 98) {
    r.op = op::sync, r.path = any_path();
  } else {
    r.op = op::close_session;
  }
  return r;
}

history::request client::choose_write() {
  history::request r;
  r.path = any_path();
  auto dice = chance_.draw(20);
  if (dice < 8) {
    r.op = chance_.one_in(2) ? op::create : op::create2;
    r.data = data();
    if (world_.set.identities && chance_.one_in(8)) r.acl = any_acl();
    if (chance_.one_in(3)) r.flags |= history::request::ephemeral;
    if (chance_.one_in(4)) {
      r.flags |= history::request::sequential;
      r.path = any_key().append("/s-");
    }
  } else if (dice < 14) {
    r.op = op::set_data, r.data = data();
  } else if (dice < 18) {
    r.op = op::del;
    if (!made_.empty() && chance_.one_in(2)) {
      r.path = made_.back();
      made_.pop_back();
    }
  } else {
    r.op = op::set_acl;
  }
  if (r.op == op::set_acl) {
    if (chance_.one_in(2)) r.version = static_cast<std::int32_t>(chance_.draw(2));
    if (chance_.one_in(3)) r.acl = any_acl();  // until another call opens it again
  } else if (r.op != op::create && r.op != op::create2 && chance_.one_in(3)) {
    auto it = versions_.find(r.path);
    r.version = it == versions_.end() ? 0 : it->second;
  }
  return r;
}

history::request client::choose_read() {
  static constexpr std::array kinds{op::get_data,     op::get_data,      op::exists, op::exists,
                                    op::get_children, op::get_children2, op::get_acl};
  history::request r;
  r.op = kinds[chance_.draw(kinds.size())];
  r.path = chance_.one_in(15) ? "/" : any_path();
  r.watch = r.op != op::get_acl && chance_.one_in(2);
  return r;
}

/// Request types that ship: counters, and a queue that is filled, emptied and removed. Their paths are their own, so that
/// the registers of the other operations stay registers.
history::request client::choose_call() {
  history::request r;
  r.op = op::call, r.path = "/q";
  switch (chance_.draw(world_.set.identities ? 9 : 8)) {
    case 0:
      r.op = op::create, r.data = data();
      break;
    case 1:
    case 2:
      r.op = op::create, r.data = data(), r.path = "/q/s-", r.flags = history::request::sequential;
      break;
    case 3:
    case 4:
      r.data = "take", r.version = static_cast<std::int32_t>(1 + chance_.draw(3));
      break;
    case 5:
      r.data = "delete";
      break;
    case 8:
      r.op = op::set_acl;
      if (chance_.one_in(2)) r.acl = any_acl();
      break;
    default:
      r.data = "add", r.path = chance_.one_in(2) ? "/n0" : "/n1";
      r.version = static_cast<std::int32_t>(chance_.draw(5)) - 1;
      break;
  }
  return r;
}

/// Containers and znodes with a time to live, and the children that keep them. Their paths are their own, as above.
history::request client::choose_expiring() {
  constexpr std::uint64_t longest_ms = 2'000;
  history::request r;
  const bool container = chance_.one_in(2);
  r.path = container ? "/box" : "/ttl";
  r.data = data();
  switch (chance_.draw(5)) {
    case 0:
    case 1:
      r.op = container ? op::create_container : op::create_ttl;
      if (!container) r.timeout_ms = static_cast<std::int32_t>(1 + chance_.draw(longest_ms));
      break;
    case 2:
      r.op = op::set_data;
      break;
    case 3:
      r.op = op::create;
      r.path += "/c";
      break;
    default:
      r.op = op::del;
      r.path += "/c";
      r.data.clear();
      break;
  }
  return r;
}

history::request client::choose_rare() {
  history::request r;
  switch (chance_.draw(10)) {
    case 0:
      r.op = op::multi_read;
      for (auto n = chance_.draw(4); n; --n) {
        auto& part = r.parts.emplace_back();
        part.op = chance_.one_in(2) ? op::get_data : op::get_children;
        part.path = any_path();
      }
      return r;
    case 1:
      r.op = op::get_ephemerals;
      r.path = chance_.one_in(2) ? "/" : any_key();
      return r;
    case 2:
      r.op = op::get_all_children_number;
      r.path = chance_.one_in(2) ? "/" : any_key();
      return r;
    case 3:
      r.op = op::who_am_i;
      return r;
    case 4:
      r.op = op::delete_container;
      r.path = chance_.one_in(2) ? "/box" : "/ttl";
      return r;
    case 5:
    case 6:
      return choose_watch_question();
    default:
      return choose_limited();
  }
}

history::request client::choose_watch_question() {
  history::request r;
  r.op = chance_.one_in(2) ? op::check_watches : op::remove_watches;
  r.path = any_path();
  r.version = chance_.between<std::int32_t>(1, 3);
  return r;
}

/// A quota, and the znodes that count for it.
history::request client::choose_limited() {
  switch (chance_.draw(10)) {
    case 0:
    case 1:
      return choose_quota();
    case 2:
      return asking(op::create, "/limited", data());
    case 3:
      return asking(op::get_data, "/zookeeper/quota/limited/zookeeper_stats");
    case 4: {
      auto r = asking(op::multi, {});
      r.parts.push_back(choose_limited_write());
      r.parts.push_back(choose_limited_write());
      return r;
    }
    default:
      return choose_limited_write();
  }
}

/// It is set, changed and removed, with the znodes that zkCli makes for it.
history::request client::choose_quota() {
  const std::string quota = "/zookeeper/quota/limited";
  const auto limits = quota + "/zookeeper_limits";
  const auto stats = quota + "/zookeeper_stats";
  auto text = "count=2,bytes=-1=;byteHardLimit=" + std::to_string(chance_.between(10, 300));
  text += ";countHardLimit=" + std::to_string(chance_.between(1, 4));
  const auto dice = chance_.draw(5);
  if (dice < 2) return asking(op::set_data, limits, text);
  auto r = asking(op::multi, {});
  if (dice == 2)
    r.parts = {asking(op::del, limits), asking(op::del, stats), asking(op::del, quota)};
  else
    r.parts = {asking(op::create, quota), asking(op::create, limits, text), asking(op::create, stats)};
  return r;
}

history::request client::choose_limited_write() {
  const auto below = "/limited/c" + std::to_string(chance_.draw(4));
  const auto dice = chance_.draw(5);
  if (dice == 0) return asking(op::set_data, below, data());
  if (dice == 1) return asking(op::del, below);
  auto r = asking(op::create, below, data());
  if (chance_.one_in(2)) r.flags = history::request::ephemeral;
  return r;
}

history::request client::choose_multi() {
  history::request r;
  r.op = op::multi;
  for (auto n = 1 + chance_.draw(3); n; --n) {
    auto part = choose_write();
    if (part.op == op::set_acl)
      part.op = op::check, part.version = chance_.one_in(2) ? -1 : 0, part.data.clear(), part.acl.clear();
    r.parts.push_back(std::move(part));
  }
  return r;
}

}  // namespace troupe::sim
