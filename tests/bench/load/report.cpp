#include "report.hpp"

#include <unistd.h>

#include <array>
#include <cstdio>
#include <ctime>

namespace zkload {
namespace {

/// Sums the one or two numbers that `pattern` finds in this file of each server's folder in /proc.
double sum_over_servers(const options& o, const char* file, const char* pattern) {
  double sum = 0;
  for (int pid : o.pids) {
    std::FILE* f = std::fopen(format("/proc/%d/%s", pid, file).c_str(), "r");
    if (!f) continue;
    unsigned long first = 0;
    unsigned long second = 0;
    if (std::fscanf(f, pattern, &first, &second) >= 1) sum += double(first + second);
    std::fclose(f);
  }
  return sum;
}

double ticks_per_second() { return double(sysconf(_SC_CLK_TCK)); }

double cpu_of_servers(const options& o) {
  const char* user_and_system = "%*d (%*[^)]) %*c %*d %*d %*d %*d %*d %*u %*u %*u %*u %*u %lu %lu";
  return sum_over_servers(o, "stat", user_and_system) / ticks_per_second();
}

double cpu_of_this_process() { return double(std::clock()) / CLOCKS_PER_SEC; }

/// Seconds that all of the machine's cores were busy or withheld.
double cpu_of_machine() {
  std::FILE* f = std::fopen("/proc/stat", "r");
  if (!f) return 0;
  std::array<unsigned long long, 8> v{};
  int found = std::fscanf(f, "cpu %llu %llu %llu %llu %llu %llu %llu %llu", &v[0], &v[1], &v[2], &v[3], &v[4], &v[5],
                          &v[6], &v[7]);
  std::fclose(f);
  constexpr int idle = 3;
  constexpr int waiting = 4;
  if (found != int(v.size())) return 0;
  double sum = 0;
  for (int i = 0; i < found; ++i) {
    if (i != idle && i != waiting) sum += double(v[std::size_t(i)]);
  }
  return sum / ticks_per_second();
}

}  // namespace

double servers_memory_mb(const options& o) {
  return sum_over_servers(o, "statm", "%*u %lu") * double(sysconf(_SC_PAGESIZE)) / 1e6;
}

meter::meter(const options& o) : opt_(o) { restart(); }

void meter::restart() {
  began_ = now_ns();
  servers_cpu = -cpu_of_servers(opt_);
  own_cpu = -cpu_of_this_process();
  machine_cpu = -cpu_of_machine();
}

double meter::stop() {
  servers_cpu += cpu_of_servers(opt_);
  own_cpu += cpu_of_this_process();
  machine_cpu += cpu_of_machine();
  seconds = seconds_so_far();
  return seconds;
}

report::report(const options& o, const meter& m, std::uint64_t operations)
    : opt_(o), meter_(m), operations_(operations) {
  member("mode", '"' + o.mode + '"');
  number("servers", double(o.servers.size()));
  number("clients", o.clients);
  number("depth", o.depth);
  number("size", double(o.size));
  number("seconds", m.seconds, 3);
  number("ops", double(operations));
  number("ops_s", m.seconds > 0 ? double(operations) / m.seconds : 0);
}

report& report::number(const char* name, double value, int digits) { return json(name, format("%.*f", digits, value)); }

report& report::json(const char* name, const std::string& value) {
  human_ += format("%s %s ", human_.empty() ? opt_.mode.c_str() : ",", name) + value;
  return member(name, value);
}

report& report::times(const char* name, const histogram& h) {
  double rate = meter_.seconds > 0 ? double(h.count()) / meter_.seconds : 0;
  human_ += format(" | %s %.0f/s p50 %.0f p90 %.0f p99 %.0f p99.9 %.0f max %.0f us", name, rate, h.us(.5), h.us(.9),
                   h.us(.99), h.us(.999), h.max_us());
  return member(name, format("{\"n\":%llu,\"ops_s\":%.1f,\"mean_us\":%.1f,\"p50_us\":%.1f,\"p90_us\":%.1f,"
                             "\"p99_us\":%.1f,\"p999_us\":%.1f,\"max_us\":%.1f}",
                             ull(h.count()), rate, h.mean_us(), h.us(.5), h.us(.9), h.us(.99), h.us(.999), h.max_us()));
}

int report::done() {
  if (!opt_.pids.empty()) {
    number("server_cpu_s", meter_.servers_cpu, 2);
    number("server_cpu_s_per_100k", operations_ ? meter_.servers_cpu * 1e5 / double(operations_) : 0, 3);
    number("server_rss_mb", servers_memory_mb(opt_));
  }
  number("client_cpu_s", meter_.own_cpu, 2);
  // The kernel's, or somebody else's.
  if (!opt_.pids.empty()) number("other_cpu_s", meter_.machine_cpu - meter_.servers_cpu - meter_.own_cpu, 2);
  number("violations", double(counted.violations));
  number("lost_ops", double(counted.lost));
  number("drops", double(counted.drops));
  number("expired", double(counted.expired));
  std::fprintf(stderr, "%s\n", human_.c_str());
  std::printf("{%s}\n", json_.c_str());
  return counted.violations > 0 ? 1 : 0;
}

report& report::member(const char* name, const std::string& value) {
  json_ += format("%s\"%s\":", json_.empty() ? "" : ",", name) + value;
  return *this;
}

}  // namespace zkload
