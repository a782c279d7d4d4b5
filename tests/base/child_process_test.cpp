#include "base/child_process.hpp"

#include <doctest/doctest.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <optional>
#include <system_error>

#include "base/process_group_guard.hpp"

using namespace troupe;

namespace {

spawn_options shell(const std::string& command) { return {.program = "/bin/sh", .arguments = {"sh", "-c", command}}; }

std::string wait_for_exit(pid_t child) {
  int status = 0;
  REQUIRE(::waitpid(child, &status, 0) == child);
  return exit_status_text(status);
}

}  // namespace

TEST_CASE("a child gets its working directory and its redirections") {
  std::array<int, 2> pipe{};
  REQUIRE(::pipe(pipe.data()) == 0);
  auto options = shell("cat; pwd; exit 3");
  options.input = spawn_options::null_device;
  options.output = pipe[1];
  options.directory = "/";
  CHECK(wait_for_exit(spawn_process(options)) == "exit code 3");
  ::close(pipe[1]);
  std::array<char, 64> output{};
  CHECK(::read(pipe[0], output.data(), output.size() - 1) == 2);
  CHECK(std::string(output.data()) == "/\n");
  ::close(pipe[0]);
}

TEST_CASE("a child does not inherit a descriptor that lacks O_CLOEXEC") {
  const int leaked = ::dup(STDERR_FILENO);
  REQUIRE(leaked > STDERR_FILENO);
  CHECK(wait_for_exit(spawn_process(shell("test -L /proc/$$/fd/" + std::to_string(leaked)))) == "exit code 1");
  ::close(leaked);
}

TEST_CASE("a child does not inherit ignored signals") {
  const auto before = ::signal(SIGTERM, SIG_IGN);
  const auto child = spawn_process(shell("kill -TERM $$"));
  ::signal(SIGTERM, before);
  CHECK(wait_for_exit(child) == "signal 15");
}

TEST_CASE("an isolated child leads its own process group or session") {
  for (const auto isolate : {spawn_options::isolation::process_group, spawn_options::isolation::session}) {
    auto options = shell("true");
    options.isolate = isolate;
    const auto child = spawn_process(options);
    CHECK(::getpgid(child) == child);
    CHECK((::getsid(child) == child) == (isolate == spawn_options::isolation::session));
    wait_for_exit(child);
  }
}

TEST_CASE("a missing program is an error that names the program") {
  const spawn_options options{.program = "/nonexistent/program", .arguments = {"nonexistent"}};
  CHECK_THROWS_WITH_AS(spawn_process(options), "cannot start /nonexistent/program: No such file or directory",
                       std::system_error);
}

TEST_CASE("a guarded process group is killed with its guard, unless it was released") {
  auto options = shell("exec sleep 600");
  options.isolate = spawn_options::isolation::process_group;
  for (const bool is_released : {false, true}) {
    std::optional<process_group_guard> guard(std::in_place);
    const auto child = spawn_process(options);
    guard->attach(child);
    if (is_released) guard->release();
    guard.reset();
    ::kill(child, SIGTERM);  // This comes too late for a child that the guard has killed.
    CHECK(wait_for_exit(child) == (is_released ? "signal 15" : "signal 9"));
  }
}
