#include "actors/backup/backup_keeper.hpp"

#include <fcntl.h>
#include <spdlog/spdlog.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <system_error>

#include "base/child_process.hpp"

namespace troupe::actors {

namespace {

constexpr std::int64_t start_again_after_ms = 5000;
constexpr std::size_t longest_line = 64 << 10;

const char* role_for_backups(const msg::progress& now) {
  if (now.standalone) return "alone";
  if (now.role == commit::role::leading) return "leading";
  return now.role == commit::role::following ? "following" : "looking";
}

std::vector<std::string> backup_process_arguments(node_config config, const endpoint& clients) {
  config.client_address = clients.host;
  config.client_port = clients.port;
  return {"troupe",
          "backup",
          "serve",
          "--data=" + config.data_dir.string(),
          "--server=" + own_address(config),
          "--name=node " + std::to_string(config.id),
          "--reserve=" + std::to_string(2 * config.min_free_bytes),
          "--backup=" + print_backup(config.backup)};
}

struct pipe_ends {
  io::descriptor read, write;
};

pipe_ends open_pipe() {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) throw std::system_error(errno, std::generic_category());
  return {io::descriptor(ends[0]), io::descriptor(ends[1])};
}

}  // namespace

backup_keeper::backup_keeper(caf::actor_config& cfg, context_ptr ctx)
    : io::event_based_actor(cfg),
      ctx_(std::move(ctx)),
      clients_(ctx_->config.clients()),
      lag_(ctx_->config.backup.log_every_ms) {}

caf::behavior backup_keeper::make_behavior() {
  return {
      [this](boxed<msg::tick>&) {
        if (process_ == 0 && ctx_->monotonic_ms() >= start_again_ms_) start_process();
        if (process_ == 0) return;
        read_reports();
        reap_process();
        hold_log();
        watch_lag();
        send(ctx_->commit, box(msg::progress_wanted{}));
      },
      [this](boxed<msg::progress>& now) {
        committed_ = now->committed;
        if (to_process_) report_progress(*now);
      },
      [this](boxed<msg::client_address>& moved) {
        clients_ = moved->where;
        to_process_.reset();  // the process exits, and its successor gets the new address
      },
  };
}

void backup_keeper::start_process() {
  start_again_ms_ = ctx_->monotonic_ms() + start_again_after_ms;
  try {
    auto input = open_pipe();
    auto output = open_pipe();
    process_ = spawn_process({.program = "/proc/self/exe",
                              .arguments = backup_process_arguments(ctx_->config, clients_),
                              .input = input.read.get(),
                              .output = output.write.get(),
                              .isolate = spawn_options::isolation::process_group});
    to_process_ = std::move(input.write);
    from_process_ = std::move(output.read);
  } catch (const std::system_error& e) {
    spdlog::warn(fmt::format("backup: its process cannot be started: {}", e.code().message()));
    return;
  }
  for (const int end : {to_process_.get(), from_process_.get()}) ::fcntl(end, F_SETFL, O_NONBLOCK);
}

void backup_keeper::report_progress(const msg::progress& now) {
  const auto line = fmt::format("{} {:x}\n", role_for_backups(now), static_cast<std::uint64_t>(now.committed));
  // If the pipe is full, the line is dropped. The process then reads older lines first, whose zxids are still committed.
  [[maybe_unused]] const auto written = ::write(to_process_.get(), line.data(), line.size());
}

void backup_keeper::read_reports() {
  std::array<char, 4096> piece{};
  for (;;) {
    const auto size = ::read(from_process_.get(), piece.data(), piece.size());
    if (size <= 0) break;
    received_.append(piece.data(), static_cast<std::size_t>(size));
  }
  std::size_t at = 0;
  for (auto end = received_.find('\n'); end != std::string::npos; end = received_.find('\n', at)) {
    on_report(received_.substr(at, end - at));
    at = end + 1;
  }
  received_.erase(0, at);
  if (received_.size() > longest_line) received_.clear();
}

void backup_keeper::reap_process() {
  int status = 0;
  if (::waitpid(process_, &status, WNOHANG) != process_) return;
  spdlog::warn(fmt::format("backup: its process ended with {}; it is started again", exit_status_text(status)));
  process_ = 0;
  to_process_.reset();
  from_process_.reset();
  received_.clear();
}

void backup_keeper::on_report(const std::string& line) {
  const auto space = line.find(' ');
  if (space == std::string::npos) return;
  const auto what = line.substr(0, space);
  const auto rest = line.substr(space + 1);
  auto& stats = ctx_->stats.backups;
  if (what == "info") spdlog::info("backup: " + rest);
  if (what == "warn") spdlog::warn("backup: " + rest);
  if (what == "turn") has_turn_ = rest == "1";
  if (what == "base") stats.base_ms = std::strtoll(rest.c_str(), nullptr, 10);
  if (what == "proven") stats.proven_ms = std::strtoll(rest.c_str(), nullptr, 10);
  if (what == "failures") stats.failures = std::strtoull(rest.c_str(), nullptr, 10);
  if (what == "log") archived_ = std::strtoll(rest.c_str(), nullptr, 10);
  stats.ours = has_turn_;
}

/// A busy node writes more than it retains between two visits of the process.
void backup_keeper::hold_log() {
  msg::backed_up news;
  if (has_turn_ && archived_ != 0) news.last = archived_;
  send(ctx_->log_writer, box(news));
}

void backup_keeper::watch_lag() {
  auto& stats = ctx_->stats.backups;
  auto news = backup_lag::news::none;
  if (has_turn_)
    news = lag_.look(ctx_->monotonic_ms(), committed_, archived_);
  else
    lag_.forget();
  stats.lag_ms = lag_.lag_ms();
  stats.late = lag_.late();
  if (news == backup_lag::news::caught_up) spdlog::info("backup: the store has caught up");
  if (news == backup_lag::news::late)
    spdlog::warn(fmt::format(
        "backup: the transactions of the last {} s are not in the store: look whether it answers, and has room",
        lag_.lag_ms() / 1000));
}

}  // namespace troupe::actors
