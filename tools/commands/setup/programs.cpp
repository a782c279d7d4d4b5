#include "tools/commands/setup/programs.hpp"

#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

#include "base/child_process.hpp"
#include "base/text.hpp"
#include "base/unique_fd.hpp"
#include "persistence/store/file_io.hpp"

namespace troupe::tools::setup {

namespace {

/// Unlike a pipe, a file in memory never blocks. Unlike a temporary file, it leaves no secret on a disk.
unique_fd memory_file(const std::string& content) {
  unique_fd file(::memfd_create("troupe-program", MFD_CLOEXEC));
  if (file.get() < 0) throw std::system_error(errno, std::generic_category(), "cannot create a file in memory");
  persistence::write_at(file, "the input of a program", content, 0);
  return file;
}

}  // namespace

program_result run_program(const std::vector<std::string>& words, const std::optional<std::string>& input) {
  const auto in = memory_file(input.value_or(""));
  const auto out = memory_file("");
  spawn_options options{.program = "/usr/bin/env", .arguments = {"env"}};
  options.arguments.insert(options.arguments.end(), words.begin(), words.end());
  options.input = input ? in.get() : spawn_options::inherit;
  options.output = out.get();
  program_result result;
  if (::waitpid(spawn_process(options), &result.status, 0) < 0)
    throw std::system_error(errno, std::generic_category(), "cannot wait for " + words.front());
  const auto size = static_cast<std::size_t>(::lseek(out.get(), 0, SEEK_END));
  result.output = persistence::read_at(out, "the output of " + words.front(), size, 0);
  return result;
}

std::string output_of_program(const std::vector<std::string>& words, const std::optional<std::string>& input) {
  auto result = run_program(words, input);
  if (result.status != 0)
    throw std::runtime_error("`" + joined(words, " ") + "` has failed with " + exit_status_text(result.status));
  return std::move(result.output);
}

}  // namespace troupe::tools::setup
