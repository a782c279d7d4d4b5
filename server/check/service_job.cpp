#include "server/check/service_job.hpp"

#include <spdlog/fmt/fmt.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstdlib>
#include <fstream>
#include <sstream>
#include <system_error>

#include "base/bundle.hpp"
#include "base/programs.hpp"
#include "base/systemd_units.hpp"
#include "base/text.hpp"

namespace troupe::actors {

namespace {

const std::filesystem::path runtime_units_folder = "/run/systemd/system";
constexpr auto job_variable = "TROUPE_SERVICE_JOB";

/// Sorts after the drop-ins that apply to all services.
constexpr auto job_drop_in = "~check.conf";

/// Overrides the service's own lines. It removes whatever would act on the running node, on its files or on the machine.
/// A verdict of the check is a success, so that no OnFailure= reports it. The unit then remains, to show its exit code.
/// Credentials lie below the name of their unit, and the configuration has the path with the service's name.
constexpr auto job_settings = R"([Unit]
FailureAction=none
SuccessAction=none
StartLimitAction=none
[Service]
BindReadOnlyPaths=-/run/credentials/%n:/run/credentials/troupe.service
Type=oneshot
RemainAfterExit=yes
Restart=no
RestartForceExitStatus=
SuccessExitStatus=
SuccessExitStatus=1 2
WatchdogSec=0
TimeoutStopSec=1s
PIDFile=
RuntimeDirectoryPreserve=yes
ExecCondition=
ExecStartPre=
ExecStart=
ExecStartPost=
ExecReload=
ExecStop=
ExecStopPost=
)";

/// systemd would take these specifiers for the name of the job.
std::string with_name_of_service(std::string_view line) {
  std::string text;
  for (std::size_t at = 0; at < line.size(); ++at) {
    const auto word = line.substr(at, line[at] == '%' ? 2 : 1);
    const bool is_short_name = word.size() == 2 && std::string_view("NpPjJ").contains(word[1]);
    text += word == "%n" ? "troupe.service" : is_short_name ? "troupe" : word;
    at += word.size() - 1;
  }
  return text;
}

/// The other groups are left out, because they would start or stop other units.
std::string service_group_of_unit() {
  std::istringstream lines(output_of_program({"systemctl", "cat", "troupe.service"}));
  std::string text;
  bool is_in_group = false;
  for (std::string line; std::getline(lines, line);) {
    std::string word;
    std::istringstream(line) >> word;
    if (word.starts_with('[') && word.ends_with(']')) is_in_group = word == "[Service]";
    if (is_in_group) text += with_name_of_service(line) + "\n";
  }
  return text;
}

/// systemd expands % and $ after it has resolved the escapes.
std::string exec_word(const std::string& word) {
  std::string text;
  for (const char letter : word) {
    const auto escaped = fmt::format("\\x{:02x}", static_cast<unsigned char>(letter));
    text += letter == '%' || letter == '$' ? escaped + escaped : escaped;
  }
  return '"' + text + '"';
}

/// A unit that exists for one job, and the folder with its files.
class job_unit {
 public:
  job_unit() {
    std::string name = "/run/troupe-check-XXXXXX";
    // The service's user must reach the program in this folder.
    if (::mkdtemp(name.data()) == nullptr || ::chmod(name.c_str(), 0711) != 0)
      throw std::system_error(errno, std::generic_category(), "cannot create " + name);
    folder_ = name;
  }
  ~job_unit() {
    std::error_code ignored;
    std::filesystem::remove(runtime_units_folder / name(), ignored);
    std::filesystem::remove_all(drop_in_folder(), ignored);
    std::filesystem::remove_all(folder_, ignored);
  }
  job_unit(const job_unit&) = delete;
  job_unit& operator=(const job_unit&) = delete;

  std::string name() const { return folder_.filename().string() + ".service"; }

  void install(const service_job& job) {
    std::string text = job_settings;
    text += fmt::format("Environment={}=1\nTimeoutStartSec={}s\n", job_variable, job.timeout_s);
    text += "StandardInput=file:" + private_file("input", job.input) + "\n";
    text += "StandardOutput=file:" + private_file("output", "") + "\n";
    text += "StandardError=file:" + private_file("errors", "") + "\n";
    for (const auto& one : job.folders) text += bind_line(one);
    const auto program = job.program.empty() ? bind_own_program(text) : job.program;
    text += "ExecStart=" + program.string() + " " + joined(job.arguments, " ", exec_word) + "\n";
    // The copies keep the mode, because the arguments and the lines of a private drop-in may have secrets.
    std::filesystem::create_directory(drop_in_folder());
    std::filesystem::copy_file(private_file("drop-in", text), drop_in_folder() / job_drop_in);
    const auto of_service = "[Unit]\nDescription=Troupe's restart check\n" + service_group_of_unit();
    std::filesystem::copy_file(private_file("unit", of_service), runtime_units_folder / name());
  }

  std::string content_of(const std::string& file) const {
    std::ostringstream text;
    text << std::ifstream(folder_ / file, std::ios::binary).rdbuf();
    return text.str();
  }

 private:
  std::filesystem::path drop_in_folder() const { return runtime_units_folder / (name() + ".d"); }

  std::string private_file(const std::string& file, const std::string& content) const {
    const auto path = folder_ / file;
    std::ofstream stream(path, std::ios::binary);
    std::filesystem::permissions(path, std::filesystem::perms::owner_read | std::filesystem::perms::owner_write);
    if (!(stream << content << std::flush)) throw std::runtime_error("cannot write " + path.string());
    return path.string();
  }

  /// The service's user can enter it, whatever the caller's umask is.
  std::filesystem::path public_folder(const std::string& name) const {
    const auto path = folder_ / name;
    std::filesystem::create_directory(path);
    std::filesystem::permissions(path, std::filesystem::status(folder_).permissions());
    return path;
  }

  /// Adds the lines that mount this program and its libraries. Returns the path at which the job sees the program.
  std::filesystem::path bind_own_program(std::string& unit_text) {
    const auto program = own_program();
    if (const auto bundle = bundle_directory(); !bundle.empty()) {
      const auto place = public_folder("troupe");
      unit_text += bind_line({bundle, place});
      return place / program.lexically_relative(bundle);
    }
    // The program's RUNPATH is $ORIGIN/../lib/troupe. A copy without that folder runs with the libraries of the system.
    if (const auto libraries = program.parent_path().parent_path() / "lib/troupe"; std::filesystem::exists(libraries)) {
      public_folder("lib");
      unit_text += bind_line({libraries, public_folder("lib/troupe")});
    }
    const auto place = public_folder("bin") / "troupe";
    private_file("bin/troupe", "");
    unit_text += bind_line({program, place});
    return place;
  }

  /// Through a link, the name of the source needs no quoting.
  std::string bind_line(const bound_folder& bound) {
    const auto link = folder_ / ("source-" + std::to_string(++links_));
    std::filesystem::create_symlink(bound.source, link);
    return fmt::format("{}={}:{}\n", bound.is_writable ? "BindPaths" : "BindReadOnlyPaths", link.string(),
                       bound.target.string());
  }

  std::filesystem::path folder_;
  int links_ = 0;
};

}  // namespace

bool has_packaged_service() { return unit_property("troupe.service", "LoadState") == "loaded"; }

std::optional<job_result> run_as_service(const service_job& job) {
  if (!has_packaged_service())
    throw std::runtime_error(
        "systemd does not run, or troupe.service is missing or masked; `systemctl status troupe` shows which");
  job_unit unit;
  unit.install(job);
  const bool has_succeeded = run_program({"systemctl", "--quiet", "start", unit.name()}).status == 0;
  auto ended = show_unit(unit.name(), "Result,ExecMainStatus");
  run_program({"systemctl", "--quiet", has_succeeded ? "stop" : "reset-failed", unit.name()});
  const auto& outcome = ended["Result"];
  // Without an answer of systemd, the check must not count as passed.
  constexpr int first_code_of_systemd = 200;
  job_result result{parse_integer<int>(ended["ExecMainStatus"]).value_or(first_code_of_systemd),
                    unit.content_of("output"), unit.content_of("errors")};
  if (outcome == "timeout") return std::nullopt;
  if ((has_succeeded || outcome == "exit-code") && result.exit_code < first_code_of_systemd) return result;
  throw std::runtime_error(
      fmt::format("{}the check has failed with the settings of troupe.service (result {}, status {}); `journalctl -u "
                  "{}` shows the cause",
                  result.errors, outcome, result.exit_code, unit.name()));
}

bool is_service_job() { return std::getenv(job_variable) != nullptr; }

}  // namespace troupe::actors
