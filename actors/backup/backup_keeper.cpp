#include "actors/backup/backup_keeper.hpp"

#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <spdlog/spdlog.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>

extern char** environ;

namespace troupe::actors {

namespace {

constexpr std::int64_t start_again_after_ms = 5000;
constexpr std::size_t longest_line = 64 << 10;

const char* role_text(const node_context& ctx) {
  if (ctx.stats.members.is_standalone()) return "alone";
  switch (static_cast<node_stats::role_is>(ctx.stats.role)) {
    case node_stats::role_is::leading:
      return "leading";
    case node_stats::role_is::following:
      return "following";
    default:
      return "looking";
  }
}

std::vector<std::string> command_of(node_config c, const endpoint& clients) {
  c.client_address = clients.host;
  c.client_port = clients.port;
  std::vector<std::string> out{"troupe",
                               "backup",
                               "serve",
                               "--data=" + c.data_dir.string(),
                               "--server=" + own_address(c),
                               "--name=node " + std::to_string(c.id),
                               "--reserve=" + std::to_string(2 * c.min_free_bytes)};
  for (auto& argument : arguments_of(c.backup)) out.push_back(std::move(argument));
  return out;
}

/// Ends of a pipe that no other process gets.
std::array<int, 2> new_pipe() {
  std::array<int, 2> ends{-1, -1};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return {-1, -1};
  return ends;
}

}  // namespace

backup_keeper::backup_keeper(caf::actor_config& cfg, context_ptr ctx)
    : io::event_based_actor(cfg),
      ctx_(std::move(ctx)),
      clients_(ctx_->config.clients()),
      lag_(ctx_->config.backup.log_every_ms) {}

backup_keeper::~backup_keeper() { close_pipes(); }

caf::behavior backup_keeper::make_behavior() {
  return {[this](boxed<msg::tick>&) {
            if (process_ == 0 && ctx_->monotonic_ms() >= start_again_ms_) start();
            if (process_ == 0) return;
            listen();
            tell();
            hold_log();
            watch_lag();
          },
          [this](boxed<msg::client_address>& m) {
            clients_ = m->where;
            if (to_ >= 0) ::close(std::exchange(to_, -1));  // the process ends, and the next one gets the new address
          }};
}

void backup_keeper::start() {
  start_again_ms_ = ctx_->monotonic_ms() + start_again_after_ms;
  const auto in = new_pipe();
  const auto out = new_pipe();
  auto words = command_of(ctx_->config, clients_);
  std::vector<char*> arguments;
  arguments.reserve(words.size() + 1);
  for (auto& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);

  posix_spawn_file_actions_t files;
  posix_spawnattr_t how;
  posix_spawn_file_actions_init(&files);
  posix_spawnattr_init(&how);
  posix_spawn_file_actions_adddup2(&files, in[0], STDIN_FILENO);
  posix_spawn_file_actions_adddup2(&files, out[1], STDOUT_FILENO);
  sigset_t none;
  ::sigemptyset(&none);
  sigset_t usual;
  ::sigfillset(&usual);
  posix_spawnattr_setsigmask(&how, &none);
  posix_spawnattr_setsigdefault(&how, &usual);
  posix_spawnattr_setflags(&how, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETPGROUP);
  const int error = in[0] < 0 || out[0] < 0
                        ? EMFILE
                        : ::posix_spawn(&process_, "/proc/self/exe", &files, &how, arguments.data(), environ);
  posix_spawn_file_actions_destroy(&files);
  posix_spawnattr_destroy(&how);
  for (const int end : {in[0], out[1]})
    if (end >= 0) ::close(end);
  to_ = in[1];
  from_ = out[0];
  if (error != 0) {
    spdlog::warn(fmt::format("backup: its process cannot be started: {}", std::strerror(error)));
    process_ = 0;
    return close_pipes();
  }
  for (const int end : {to_, from_}) ::fcntl(end, F_SETFL, O_NONBLOCK);
}

void backup_keeper::tell() {
  const auto line = fmt::format("{} {:x}\n", role_text(*ctx_), static_cast<std::uint64_t>(ctx_->stats.zxid));
  // One that does not listen is busy: the pipe fills, and it gets older words first. They are true still.
  [[maybe_unused]] const auto n = ::write(to_, line.data(), line.size());
}

void backup_keeper::listen() {
  std::array<char, 4096> piece{};
  for (ssize_t n = ::read(from_, piece.data(), piece.size()); n > 0; n = ::read(from_, piece.data(), piece.size()))
    received_.append(piece.data(), static_cast<std::size_t>(n));
  std::size_t at = 0;
  for (auto end = received_.find('\n'); end != std::string::npos; end = received_.find('\n', at)) {
    take(received_.substr(at, end - at));
    at = end + 1;
  }
  received_.erase(0, at);
  if (received_.size() > longest_line) received_.clear();
  int status = 0;
  if (::waitpid(process_, &status, WNOHANG) != process_) return;
  spdlog::warn(fmt::format("backup: its process ended with {} {}; it is started again",
                           WIFEXITED(status) ? "exit code" : "signal",
                           WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status)));
  process_ = 0;
  close_pipes();
}

void backup_keeper::take(const std::string& line) {
  const auto space = line.find(' ');
  if (space == std::string::npos) return;
  const auto what = line.substr(0, space);
  const auto rest = line.substr(space + 1);
  auto& stats = ctx_->stats.backups;
  if (what == "info") spdlog::info("backup: " + rest);
  if (what == "warn") spdlog::warn("backup: " + rest);
  if (what == "turn") stats.ours = rest == "1";
  if (what == "base") stats.base_ms = std::strtoll(rest.c_str(), nullptr, 10);
  if (what == "proven") stats.proven_ms = std::strtoll(rest.c_str(), nullptr, 10);
  if (what == "failures") stats.failures = std::strtoull(rest.c_str(), nullptr, 10);
  if (what == "log") stats.kept = std::strtoll(rest.c_str(), nullptr, 10);
}

/// A busy node writes more than it retains between two visits of the process.
void backup_keeper::hold_log() {
  const auto& stats = ctx_->stats.backups;
  msg::backed_up news;
  if (stats.ours && stats.kept != 0) news.last = stats.kept;
  send(ctx_->log_writer, box(news));
}

void backup_keeper::watch_lag() {
  auto& stats = ctx_->stats.backups;
  auto news = backup_lag::news::none;
  if (stats.ours)
    news = lag_.look(ctx_->monotonic_ms(), ctx_->stats.zxid, stats.kept);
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

void backup_keeper::close_pipes() {
  for (int* end : {&to_, &from_}) {
    if (*end >= 0) ::close(*end);
    *end = -1;
  }
  received_.clear();
}

}  // namespace troupe::actors
