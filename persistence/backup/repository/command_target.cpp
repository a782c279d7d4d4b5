/// Backups behind commands of the user's, in the manner of PostgreSQL's archive_command.

#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <optional>
#include <sstream>
#include <system_error>
#include <thread>

#include "base/child_process.hpp"
#include "base/process_group_guard.hpp"
#include "persistence/backup/repository/download_queue.hpp"
#include "persistence/backup/repository/private_directory.hpp"
#include "persistence/backup/repository/target.hpp"
#include "persistence/store/file_io.hpp"

namespace troupe::backup {

namespace fs = std::filesystem;
using persistence::fail_file;
using persistence::storage_error;

namespace {

constexpr auto look_every = std::chrono::milliseconds(10);
/// Of what a command says: enough for its last line, or for the names of a million files.
constexpr std::size_t longest_output = std::size_t{64} << 20;

std::string filled_in(const std::string& command, const std::string& file, const std::string& path) {
  std::string out;
  for (std::size_t i = 0; i < command.size(); ++i) {
    const char next = command[i] == '%' && i + 1 < command.size() ? command[i + 1] : '\0';
    if (next != 'f' && next != 'p' && next != '%') {
      out += command[i];
      continue;
    }
    out += next == 'f' ? file : next == 'p' ? path : "%";
    ++i;
  }
  return out;
}

std::string last_line(const std::string& text) {
  std::istringstream lines(text);
  std::string last;
  for (std::string line; std::getline(lines, line);)
    if (line.find_first_not_of(" \t\r") != std::string::npos) last = line;
  return last;
}

/// A command in its own process group, so that it can be killed together with its children. If our process dies while the command
/// runs, the kernel kills that group.
class child {
 public:
  child(const std::string& command, const fs::path& directory, const fs::path& output, const fs::path& errors) {
    const auto output_file = persistence::open_file(output, O_WRONLY | O_CREAT | O_EXCL);
    const auto errors_file = persistence::open_file(errors, O_WRONLY | O_CREAT | O_EXCL);
    try {
      guard_.emplace();
      // The command may contain a token, and every user can read the arguments of a process.
      id_ = spawn_process({.program = "/bin/sh",
                           .arguments = {"sh", "-c", R"(eval "unset TROUPE_COMMAND; $TROUPE_COMMAND")"},
                           .input = spawn_options::null_device,
                           .output = output_file.get(),
                           .errors = errors_file.get(),
                           .directory = directory.string(),
                           .isolate = spawn_options::isolation::process_group,
                           .variables = {"TROUPE_COMMAND=" + command}});
      guard_->attach(id_);
    } catch (const std::system_error& e) {
      throw storage_error("cannot run a command: " + e.code().message());
    }
  }
  ~child() {
    if (ended_) return;
    ::kill(-id_, SIGKILL);
    ::waitpid(id_, nullptr, 0);
  }
  child(const child&) = delete;
  child& operator=(const child&) = delete;

  /// False: it runs.
  bool ended(int& status) {
    const auto found = ::waitpid(id_, &status, WNOHANG);
    ended_ = found == id_ || (found < 0 && errno != EINTR);
    if (ended_) guard_->release();  // A command may leave a helper running, such as an agent for keys.
    if (ended_ && found < 0) fail_file("/bin/sh", "get the exit status of a repository command", errno);
    return ended_;
  }

 private:
  std::optional<process_group_guard> guard_;
  pid_t id_ = 0;
  bool ended_ = false;
};

fs::path unique_file_in(const fs::path& directory, const char* what) {
  static std::atomic<unsigned> number{0};
  return directory / ("new-" + std::to_string(::getpid()) + "-" + what + std::to_string(++number));
}

std::string content_of(const fs::path& file) {
  const auto fd = persistence::open_file(file, O_RDONLY);
  const auto size = fs::file_size(file);
  // A truncated listing would look like lost files.
  if (size > longest_output)
    throw storage_error("a repository command printed more than 64 MiB; list only the files of this repository");
  return persistence::read_at(fd, file, size, 0);
}

/// One run of a repository command. `local` is the name of a file in `directory`.
class running_command {
 public:
  running_command(const target_options& options, const fs::path& directory, const char* what,
                  const std::string& command, const std::string& name, const fs::path& local)
      : options_(options),
        description_(name.empty() ? std::string(what) : what + (" of " + name)),
        output_(unique_file_in(directory, "out"), true),
        errors_(unique_file_in(directory, "err"), true),
        process_(filled_in(command, name, local.empty() ? "" : "./" + local.string()), directory, output_.file(),
                 errors_.file()) {}

  /// Waits for the end of the command, and returns what it printed.
  std::string finish() {
    int status = 0;
    while (!process_.ended(status)) {
      if (options_.cancelled()) throw storage_error(description_ + ": cancelled");
      if (std::chrono::steady_clock::now() - begun_ > std::chrono::milliseconds(options_.patience_ms))
        throw storage_error(description_ + ": the command timed out after " +
                            std::to_string(options_.patience_ms / 1000) +
                            " s; check that the repository is reachable, or raise command-timeout");
      std::this_thread::sleep_for(look_every);
    }
    if (WIFEXITED(status) && WEXITSTATUS(status) == 0) return content_of(output_.file());
    const auto why = last_line(content_of(errors_.file()));
    throw storage_error(description_ + ": the command failed with " + exit_status_text(status) +
                        (why.empty() ? " and printed no error" : ": " + why));
  }

 private:
  const target_options& options_;
  std::string description_;
  fetched output_, errors_;
  std::chrono::steady_clock::time_point begun_ = std::chrono::steady_clock::now();
  child process_;
};

/// A `get` that runs beside others. It has its own working directory, because the command may use a fixed name for a temporary file.
class command_download final : public download_queue::download {
 public:
  command_download(const target_options& options, const fs::path& scratch, const std::string& name)
      : file_(unique_file_in(scratch, "get"), true),
        directory_(scratch),
        command_(options, directory_.path(), "get", options.commands.get, name, file_.file().filename()) {}
  /// A command that is killed may leave a lock behind, at which every later command would fail. So it may run to its end.
  ~command_download() override {
    if (!has_waited_) wait();
  }
  command_download(const command_download&) = delete;
  command_download& operator=(const command_download&) = delete;

  std::optional<fetched> finish() override {
    const auto written = directory_.path() / file_.file().filename();
    std::error_code error;
    const bool has_file = wait() && fs::is_regular_file(written, error);
    if (has_file) fs::rename(written, file_.file(), error);
    if (has_file && !error) return std::move(file_);
    return std::nullopt;
  }

 private:
  /// False if the command has failed. The queue then repeats the download, and reports the error of that attempt.
  bool wait() try {
    has_waited_ = true;
    command_.finish();
    return true;
  } catch (const std::runtime_error&) {
    return false;
  }

  fetched file_;
  private_directory directory_;
  running_command command_;
  bool has_waited_ = false;
};

class command_target : public target {
 public:
  explicit command_target(const target_options& o) : options_(o), scratch_(scratch_directory(o)) {}

  const fs::path& scratch() const override { return scratch_.path(); }

  void put(const fs::path& made, const std::string& name) override {
    run("put", options_.commands.put, name, made.filename());
    fs::remove(made);
  }

  fetched get(const std::string& name) const override { return downloads_.get(name); }

  void read_ahead(const std::vector<std::string>& names) const override { downloads_.announce(names); }

  std::vector<std::string> list() const override {
    read_ahead({});
    std::istringstream lines(run("list", options_.commands.list, "", ""));
    std::vector<std::string> out;
    for (std::string line; std::getline(lines, line);) {
      while (!line.empty() && (line.back() == '\r' || line.back() == ' ')) line.pop_back();
      // Some tools print more than the name, which stands last then.
      const auto at = line.find_last_of(" \t/");
      if (at != std::string::npos) line.erase(0, at + 1);
      if (!line.empty()) out.push_back(std::move(line));
    }
    return out;
  }

  void remove(const std::string& name) override { run("remove", options_.commands.remove, name, ""); }

  std::string place(const std::string& name) const override { return name; }

 private:
  fetched get_alone(const std::string& name) const {
    fetched out(unique_file_in(scratch(), "get"), true);
    run("get", options_.commands.get, name, out.file().filename());
    std::error_code ignored;
    if (!fs::is_regular_file(out.file(), ignored))
      throw storage_error("get of " + name + ": the command succeeded but wrote no file; it must write to %p");
    return out;
  }

  /// Runs a command while no other one runs, and returns what it printed.
  std::string run(const char* what, const std::string& command, const std::string& name, const fs::path& local) const {
    downloads_.pause();
    return running_command(options_, scratch(), what, command, name, local).finish();
  }

  target_options options_;
  private_directory scratch_;
  mutable download_queue downloads_{
      {.start =
           [this](const std::string& name) { return std::make_unique<command_download>(options_, scratch(), name); },
       .get_alone = [this](const std::string& name) { return get_alone(name); },
       .bytes_of = [](const std::string&) { return 0; }}};
};

}  // namespace

std::unique_ptr<target> open_commands(const target_options& o) { return std::make_unique<command_target>(o); }

}  // namespace troupe::backup
