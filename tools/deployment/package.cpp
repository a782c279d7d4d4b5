#include "tools/deployment/package.hpp"

#include <format>
#include <sstream>

#include "base/bundle.hpp"
#include "base/secret_file.hpp"
#include "base/text.hpp"
#include "server/check/service_job.hpp"
#include "server/config/service_paths.hpp"
#include "server/config/zookeeper_folders.hpp"
#include "tools/common/complaint.hpp"
#include "tools/deployment/files.hpp"

namespace troupe::tools::deployment {

namespace {

/// Unlike /run and /var/tmp, this place is not mounted with `noexec`, and the service can read it.
constexpr auto packages_folder = "/var/cache/troupe-deploy";
constexpr auto unpacked_program = "unpacked/usr/bin/troupe";

/// The highest feature level of the release before this one, whose executable does not print it.
constexpr level_t level_of_former_release = 9;

/// `--force-confold` keeps node.conf where it is a conffile. dpkg must not be interrupted, so it gets no time limit, and none of its
/// output goes to a connection that may break.
program_result run_apt(const std::filesystem::path& folder, int timeout_s, const std::string& mode) {
  return run_program({"DEBIAN_FRONTEND=noninteractive", "sh", "-c", "umask 022; exec \"$@\" 2>&1", "sh", "apt-get",
                      "install", mode, "--allow-downgrades", "--no-remove", "--no-install-recommends",
                      "-oDpkg::Options::=--force-confold", "-oDpkg::Use-Pty=false",
                      std::format("-oDPkg::Lock::Timeout={}", timeout_s), (folder / "troupe.deb").string()});
}

}  // namespace

std::string read_package(const std::filesystem::path& file) {
  auto content = std::filesystem::is_regular_file(file) ? content_if_present(file) : "";
  if (content.starts_with("!<arch>\ndebian-binary")) return content;
  throw usage_error(std::format(
      "--package={} is not a .deb file. For any other kind of package, follow the rolling upgrade in docs/upgrade.md",
      file.string()));
}

sent_package send_package(const std::string& host, const std::string& content, const ssh_limits& limits) {
  const auto checksum = checksum_of(content);
  sent_package sent{.folder = std::format("{}/{}", packages_folder, checksum.substr(0, 16))};
  const auto line = std::format(
      "sudo sh -ec 'umask 022; rm -rf {0}; mkdir -p {1}; cd {1}; cat > troupe.deb; "
      "echo \"{2}  troupe.deb\" | sha256sum --quiet --check; "
      "test $(dpkg-deb -f troupe.deb Package) = troupe || {{ echo the file is not the package troupe; exit 1; }}; "
      "dpkg-deb -x troupe.deb unpacked; old=$(dpkg-query -W troupe); old=$(echo \"$old\" | cut -f2); new=$(dpkg-deb -f "
      "troupe.deb Version); "
      "if dpkg --compare-versions \"$new\" lt \"$old\"; then echo older; "
      "elif test \"$new\" = \"$old\" && dpkg-query -s troupe | grep -q \" ok installed\"; then echo installed; "
      "else echo newer; fi; echo $old $new $(dpkg-deb -f troupe.deb Architecture)'",
      packages_folder, sent.folder, checksum);
  const auto result = run_on(host, line, limits, content);
  std::string relation;
  std::istringstream(result.output) >> relation >> sent.installed_version >> sent.version >> sent.architecture;
  if (result.status != 0 || sent.architecture.empty()) throw machine_failure(host, result);
  if (relation == "newer") sent.program = sent.folder + "/" + unpacked_program;
  if (relation == "installed") sent.folder.clear();
  return sent;
}

void remove_sent_package(const std::string& host, const ssh_limits& limits) {
  run_on(host, std::format("sudo rm -rf {}", packages_folder), limits);
}

bool is_own_package(const std::filesystem::path& folder) {
  return is_within(own_program(), std::filesystem::canonical(folder));
}

std::string package_obstacle(const std::filesystem::path& folder, const std::filesystem::path& staged,
                             level_t of_ensemble, int timeout_s) {
  const auto program = folder / unpacked_program;
  const auto release = secret_text(output_of_program({program.string(), "--version"}));
  const std::string_view own = "troupe " TROUPE_VERSION;
  // Releases that differ only in their last number know the same levels.
  if (!release.starts_with(own.substr(0, own.rfind('.') + 1)) && of_ensemble > level_of_former_release)
    return std::format(
        "the ensemble's feature level has risen to {}, which {} cannot read, so there is no rollback to that release",
        of_ensemble, release);
  if (const auto simulated = run_apt(folder, timeout_s, "--simulate"); simulated.status != 0)
    return "apt cannot install the package:\n" + simulated.output;
  // Unlike the check of `troupe apply`, this one also loads the plug-ins.
  const auto result = actors::run_as_service({.program = program,
                                              .arguments = {"node", "--check", "--no-peers"},
                                              .folders = {{staged, service_paths::configuration_dir}},
                                              .timeout_s = timeout_s});
  if (!result) return std::format("the restart check of {} has not ended within {} seconds", release, timeout_s);
  // With 1, the node would start, but has a problem such as an outage of the backup repository. That must not block a rollback.
  if (result->exit_code == 0 || (result->exit_code == 1 && !result->output.empty() && !is_own_package(folder)))
    return {};
  const auto without_prefix = [](const std::string& line) {
    return line.substr(line.starts_with("troupe: ") ? line.find(' ') + 1 : 0);
  };
  return std::format("the restart check of {} has failed: {}", release,
                     joined(split(result->errors, '\n'), "\n", without_prefix));
}

bool install_package(const std::filesystem::path& folder, int timeout_s) {
  const auto result = run_apt(folder, timeout_s, "--yes");
  if (result.status != 0) complain(result.output);
  return result.status == 0;
}

}  // namespace troupe::tools::deployment
