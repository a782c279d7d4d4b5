/// --workload: models of what applications do with ZooKeeper. tests/bench/results.md describes each.

#include <functional>
#include <map>

#include "modes.hpp"
#include "report.hpp"
#include "scripted_clients.hpp"

namespace zkload {
namespace {

/// A workload builds its tree, and returns what it does in each round. Rounds count from 1. Client 0 is already open.
using round_script = std::function<void(std::size_t round)>;

std::size_t scaled(const scripted_clients& clients, std::size_t count) {
  return std::max<std::size_t>(1, std::size_t(double(count) * clients.opt.scale));
}

/// With all its ancestors.
void create_path(scripted_clients& clients, const std::string& path) {
  for (auto end = path.find('/', 1); end != std::string::npos; end = path.find('/', end + 1)) {
    clients.send(0, ops::create(path.substr(0, end)));
  }
  clients.send(0, ops::create(path));
}

void send_in_multis(scripted_clients& clients, std::size_t count, std::size_t per_multi,
                    const std::function<operation(std::size_t)>& part) {
  std::vector<operation> parts;
  for (std::size_t i = 0; i < count; ++i) {
    parts.push_back(part(i));
    if (parts.size() < per_multi && i + 1 < count) continue;
    clients.send(0, ops::multi(parts), 8);
    parts.clear();
  }
  clients.wait_for_replies();
}

void open_watchers(scripted_clients& clients, std::size_t count, const operation& watch) {
  clients.wait_for_replies();
  clients.open(count);
  for (std::size_t client = 1; client <= count; ++client) clients.send(client, watch);
}

round_script solr_state(scripted_clients& clients, std::size_t watchers) {
  static constexpr std::size_t state_bytes = 4'000'000;
  const std::string path = "/collections/products/state.json";
  create_path(clients, path);
  open_watchers(clients, watchers, ops::get(path, 0, true));
  return [=, &clients](std::size_t round) {
    clients.wake_herd(ops::set(path, state_bytes, round), watchers, ops::get(path, state_bytes, true, round));
  };
}

round_script solr_herd(scripted_clients& clients) { return solr_state(clients, scaled(clients, 200)); }

round_script solr(scripted_clients& clients) {
  constexpr std::size_t files = 50;
  auto file = [](std::size_t i) { return format("/configs/products/file-%zu", i); };
  auto size = [](std::size_t i) { return i < 2 ? 9'000'000U : 20'000U; };
  create_path(clients, "/configs/products");
  for (std::size_t i = 0; i < files; ++i) clients.send(0, ops::create(file(i), size(i)), 1);
  round_script change_state = solr_state(clients, scaled(clients, 300));
  for (std::size_t i = 0; i < files; ++i) {
    for (std::size_t node = 1; node <= scaled(clients, 60); ++node) clients.send(node, ops::get(file(i), size(i)), 1);
  }
  return change_state;
}

round_script helix(scripted_clients& clients) {
  static constexpr std::size_t view_bytes = 300'000;
  const std::size_t views = scaled(clients, 400);
  auto view = [](std::size_t i) { return format("/pinot/EXTERNALVIEW/table_%zu", i); };
  create_path(clients, "/pinot/EXTERNALVIEW");
  for (std::size_t i = 0; i < views; ++i) clients.send(0, ops::create(view(i), view_bytes), 16);
  return [=, &clients](std::size_t) {
    for (std::size_t i = 0; i < views; ++i) clients.send(0, ops::exists(view(i)), views);
    clients.wait_for_replies();
    for (std::size_t i = 0; i < views; ++i) clients.send(0, ops::get(view(i), view_bytes), views);
  };
}

round_script kafka(scripted_clients& clients) {
  static constexpr std::size_t state_bytes = 80;
  const std::size_t partitions = scaled(clients, 100'000);
  auto partition = [](std::size_t i) { return format("/brokers/topics/topic-%zu/partitions/%zu", i / 100, i % 100); };
  create_path(clients, "/controller_epoch");
  create_path(clients, "/brokers/topics");
  for (std::size_t topic = 0; topic * 100 < partitions; ++topic) {
    clients.send(0, ops::create(format("/brokers/topics/topic-%zu", topic), 1500));
    clients.send(0, ops::create(format("/brokers/topics/topic-%zu/partitions", topic)));
  }
  send_in_multis(clients, 2 * partitions, 100, [&](std::size_t i) {
    return i % 2 == 0 ? ops::create(partition(i / 2)) : ops::create(partition(i / 2) + "/state", state_bytes);
  });
  return [=, &clients](std::size_t round) {
    for (std::size_t i = 0; i < partitions; ++i) clients.send(0, ops::get(partition(i) + "/state", state_bytes));
    for (std::size_t i = round % 10; i < partitions; i += 10) {
      clients.send(0, ops::multi({ops::check("/controller_epoch"), ops::set(partition(i) + "/state", state_bytes)}));
    }
  };
}

round_script clickhouse(scripted_clients& clients) {
  static constexpr std::size_t replicas = 6;
  static constexpr std::size_t name_bytes = 48;
  const std::size_t blocks = scaled(clients, 500'000);
  const std::size_t inserts = scaled(clients, 2'400);
  const std::size_t deletes = scaled(clients, 20'000);
  const std::string table = "/clickhouse/tables/01/events";
  auto block = [=](std::size_t i) {
    return table + format("/blocks/202401_%020llu_%020llu", ull(scrambled(i)), ull(scrambled(~i)));
  };
  create_path(clients, table);
  for (const char* name : {"/blocks", "/log", "/parts"}) clients.send(0, ops::create(table + name));
  send_in_multis(clients, blocks, 100, [&](std::size_t i) { return ops::create(block(i), 24); });
  clients.open(replicas - 1);
  return [=, &clients](std::size_t round) {
    const std::size_t oldest = (round - 1) * deletes;
    const std::size_t next = blocks + (round - 1) * inserts;
    for (std::size_t i = 0; i < replicas; ++i) clients.send(i, ops::list(table + "/blocks", next - oldest, name_bytes));
    clients.wait_for_replies();
    for (std::size_t i = next; i < next + inserts; ++i) {
      operation insert = ops::multi({ops::create(block(i), 24), ops::create(table + format("/log/log-%010zu", i), 200),
                                     ops::create(table + format("/parts/202401_%zu_%zu_0", i, i), 100)});
      clients.send(i % replicas, std::move(insert), 4);
    }
    send_in_multis(clients, deletes, deletes, [&](std::size_t i) { return ops::remove(block(oldest + i)); });
  };
}

constexpr std::size_t provider_name_bytes = 700;

operation register_provider(const std::string& service, std::size_t host) {
  std::string name = format("dubbo%%3A%%2F%%2F10.0.%zu.%zu%%3A20880", host / 256, host % 256);
  name.resize(provider_name_bytes, 'p');
  return ops::create(service + "/" + name, 0, true);
}

/// The providers register in the first round. Each later round adds one.
round_script dubbo_service(scripted_clients& clients, std::size_t watchers, std::size_t providers) {
  const std::string service = "/dubbo/com.example.Popular/providers";
  create_path(clients, service);
  open_watchers(clients, watchers, ops::list(service, 0, 0, true));
  return [=, &clients](std::size_t round) {
    const std::size_t count = providers + round - 1;
    std::vector<operation> added;
    added.reserve(count);
    for (std::size_t i = round == 1 ? 0 : count - 1; i < count; ++i) added.push_back(register_provider(service, i));
    clients.wake_herd(ops::multi(added), watchers, ops::list(service, count, provider_name_bytes, true));
  };
}

round_script dubbo_herd(scripted_clients& clients) { return dubbo_service(clients, scaled(clients, 2'000), 700); }

round_script dubbo(scripted_clients& clients) {
  constexpr std::size_t provided = 5;
  constexpr std::size_t consumed = 10;
  const std::size_t hosts = std::max(scaled(clients, 3'000), provided + consumed);
  auto service = [=](std::size_t i) { return format("/dubbo/com.example.Service%zu", i % hosts); };
  round_script change_providers = dubbo_service(clients, hosts, 300);
  send_in_multis(clients, hosts, 100, [&](std::size_t i) { return ops::create(service(i)); });
  for (std::size_t i = 0; i < provided; ++i) {
    for (std::size_t host = 1; host <= hosts; ++host) clients.send(host, register_provider(service(host + i), host), 1);
  }
  clients.wait_for_replies();
  for (std::size_t i = provided; i < provided + consumed; ++i) {
    for (std::size_t host = 1; host <= hosts; ++host) {
      clients.send(host, ops::list(service(host + i), provided, provider_name_bytes, true), 1);
    }
  }
  return change_providers;
}

round_script hbase(scripted_clients& clients) {
  static constexpr std::size_t name_bytes = 120;
  static constexpr std::size_t position_bytes = 30;
  const std::size_t wals = scaled(clients, 20'000);
  auto queue = [](std::size_t i) {
    return format("/hbase/replication/rs/region-%zu.example.com,16020,1700000000000", i);
  };
  auto wal = [=](std::size_t owner, std::size_t i) { return queue(owner) + format("/%0*zu", int(name_bytes), i); };
  create_path(clients, queue(0));
  send_in_multis(clients, wals, 100, [&](std::size_t i) { return ops::create(wal(0, i), position_bytes); });
  return [=, &clients](std::size_t round) {
    clients.send(0, ops::create(queue(round)));
    clients.send(0, ops::list(queue(round - 1), wals, name_bytes));
    for (std::size_t i = 0; i < wals; ++i) clients.send(0, ops::get(wal(round - 1, i), position_bytes));
    send_in_multis(clients, 2 * wals, 2 * wals, [&](std::size_t i) {
      return i % 2 == 0 ? ops::create(wal(round, i / 2), position_bytes) : ops::remove(wal(round - 1, i / 2));
    });
  };
}

round_script yarn(scripted_clients& clients) {
  static constexpr std::size_t state_bytes = 12'000;
  const std::size_t applications = scaled(clients, 10'000);
  const std::size_t replaced = scaled(clients, 100);
  const std::string root = "/rmstore/ZKRMStateRoot";
  auto application = [=](std::size_t i) { return root + format("/RMAppRoot/application_1700000000000_%06zu", i); };
  auto fenced = [lock = root + "/RM_ZK_FENCING_LOCK"](const operation& write) {
    return ops::multi({ops::create(lock), write, ops::remove(lock)});
  };
  create_path(clients, root + "/RMAppRoot");
  clients.send(0, ops::create(root + "/attempt"));
  for (std::size_t i = 0; i < applications; ++i) clients.send(0, ops::create(application(i), state_bytes), 100);
  return [=, &clients](std::size_t round) {
    const std::size_t oldest = (round - 1) * replaced;
    for (std::size_t i = 0; i < applications; ++i) clients.send(0, ops::get(application(oldest + i), state_bytes), 1);
    for (std::size_t i = oldest; i < oldest + replaced; ++i) {
      clients.send(0, fenced(ops::remove(application(i))), 1);
      clients.send(0, fenced(ops::create(application(applications + i), state_bytes)), 1);
    }
    clients.send(0, fenced(ops::set(root + "/attempt", 3'000'000, round)), 1);
  };
}

round_script pulsar(scripted_clients& clients) {
  static constexpr std::size_t brokers = 6;
  static constexpr std::size_t ledger_bytes = 256;
  const std::size_t ledgers = scaled(clients, 300'000);
  const std::size_t updates = scaled(clients, 30'000);
  auto ledger = [](std::size_t i) { return format("/ledgers/00/%04zu/L%04zu", i / 10'000, i % 10'000); };
  create_path(clients, "/ledgers/00");
  for (std::size_t i = 0; i <= ledgers / 10'000; ++i) clients.send(0, ops::create(format("/ledgers/00/%04zu", i)));
  send_in_multis(clients, ledgers, 100, [&](std::size_t i) { return ops::create(ledger(i), ledger_bytes); });
  open_watchers(clients, brokers, ops::watch_recursively("/ledgers"));
  return [=, &clients](std::size_t round) {
    auto any_ledger = [&](std::size_t i) { return ledger(scrambled(round << 32 | i) % ledgers); };
    send_in_multis(clients, 2 * updates, 1'000, [&](std::size_t i) { return ops::get(any_ledger(i), ledger_bytes); });
    for (std::size_t i = 0; i < updates; ++i) clients.send(1 + i % brokers, ops::set(any_ledger(i), ledger_bytes), 100);
    clients.wait_for_replies();
    // Events come before the reply to a later read.
    for (std::size_t broker = 1; broker <= brokers; ++broker) clients.send(broker, ops::exists("/ledgers"));
    clients.wait_for_replies();
    if (counted.drops == 0 && clients.events != round * updates * brokers) violation("wrong number of watch events");
  };
}

/// A broker sends its reads and its writes in batches, and does not wait for the reply to one before it sends the next.
round_script pulsar_mixed(scripted_clients& clients) {
  static constexpr std::size_t ledger_bytes = 256;
  static constexpr std::size_t ledgers = 1'000;
  const std::size_t batches = scaled(clients, 2'000);
  auto ledger = [](std::size_t i) { return format("/ledgers/L%04zu", i % ledgers); };
  create_path(clients, "/ledgers");
  send_in_multis(clients, ledgers, 100, [&](std::size_t i) { return ops::create(ledger(i), ledger_bytes); });
  return [=, &clients](std::size_t) {
    for (std::size_t batch = 0; batch < batches; ++batch) {
      std::vector<operation> reads(50);
      std::vector<operation> writes(10);
      for (std::size_t i = 0; i < reads.size(); ++i) reads[i] = ops::get(ledger(batch * 50 + i), ledger_bytes);
      for (std::size_t i = 0; i < writes.size(); ++i) writes[i] = ops::set(ledger(batch * 10 + i), ledger_bytes);
      clients.send(0, ops::multi(reads));
      clients.send(0, ops::multi(writes));
    }
  };
}

/// ZooKeeper keeps its last 500 transactions in memory. Small ones replace them, or they would count for the next run.
void leave_server_empty(scripted_clients& clients) {
  const std::vector<std::string> leaves_first(clients.znodes.rbegin(), clients.znodes.rend());
  send_in_multis(clients, leaves_first.size(), 100, [&](std::size_t i) { return ops::remove(leaves_first[i]); });
  for (int i = 0; i < 500; ++i) clients.send(0, ops::set("/", 0));
  clients.wait_for_replies();
}

}  // namespace

int run_workload(options o) {
  const std::map<std::string, round_script (*)(scripted_clients&)> workloads = {{"solr", solr},
                                                                                {"solr-herd", solr_herd},
                                                                                {"helix", helix},
                                                                                {"kafka", kafka},
                                                                                {"clickhouse", clickhouse},
                                                                                {"dubbo", dubbo},
                                                                                {"dubbo-herd", dubbo_herd},
                                                                                {"hbase", hbase},
                                                                                {"yarn", yarn},
                                                                                {"pulsar", pulsar},
                                                                                {"pulsar-mixed", pulsar_mixed}};
  if (!workloads.contains(o.path)) die("there is no workload " + o.path);
  meter whole(o);
  scripted_clients clients(o);
  clients.open(1);
  const round_script play = workloads.at(o.path)(clients);
  clients.wait_for_replies();
  const double set_up_s = whole.seconds_so_far();
  clients.useful_bytes = 0;
  for (std::size_t round = 1; round <= o.rounds; ++round) {
    play(round);
    clients.wait_for_replies();
  }
  const double rounds_mbit_s = 8e-6 * double(clients.useful_bytes) / (whole.seconds_so_far() - set_up_s);
  if (o.clean_up) leave_server_empty(clients);
  clients.finish();
  whole.stop();
  return report(o, whole, clients.replies)
      .number("set_up_s", set_up_s, 3)
      .number("rounds_mbit_s", rounds_mbit_s, 1)
      .done();
}

}  // namespace zkload
