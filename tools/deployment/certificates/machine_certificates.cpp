#include "tools/deployment/certificates/machine_certificates.hpp"

#include <format>
#include <stdexcept>

#include "base/printable.hpp"
#include "base/text.hpp"
#include "tools/common/complaint.hpp"
#include "tools/deployment/certificates/issued_file.hpp"
#include "tools/deployment/certificates/revocation.hpp"
#include "tools/deployment/directory/init_directory.hpp"
#include "tools/deployment/directory/named_files.hpp"
#include "tools/deployment/files.hpp"
#include "tools/deployment/remote/remote_machine.hpp"

namespace troupe::tools::deployment {

namespace {

constexpr ssh_limits certificate_limits{.timeout_s = 10, .total_s = 60};

// These lines need no release of Troupe on the machine. The folder lies beside /etc/troupe, which `troupe apply` exchanges as a whole.
// A machine without a deployment does not count, because it knows no certificates.
constexpr auto fetch_certificates_line =
    "sudo sh -c 'test -f /etc/troupe/.history || { echo it has no deployment yet; exit 1; }; "
    "for file in /etc/troupe/.deployment/issued.jsonl /etc/troupe.issued/*.jsonl; do "
    "test ! -f $file || cat $file || exit; done'";

/// The size shows whether the connection has broken during the input.
std::string store_certificate_line(const std::string& text) {
  return std::format(
      "sudo sh -c 'umask 077; mkdir -p /etc/troupe.issued && cd /etc/troupe.issued && cat > {0}.new && "
      "test $(wc -c < {0}.new) = {1} && sync {0}.new && mv {0}.new {0}.jsonl && sync . ..'",
      checksum_of(text), text.size());
}

class machine_certificates {
 public:
  enum class purpose : std::uint8_t { issue, revoke };

  machine_certificates(const std::filesystem::path& directory, purpose);
  void record(const issued_certificate&) const;

 private:
  void require_answers(std::size_t answers, const std::vector<std::string>& failures) const;

  purpose purpose_;
  std::size_t machines_ = 0;
  std::vector<std::string> answering_;  ///< the hosts
};

machine_certificates::machine_certificates(const std::filesystem::path& directory, purpose why) : purpose_(why) {
  if (!std::filesystem::exists(directory / served_file)) return;
  const auto hosts = listed_hosts(directory);
  machines_ = hosts.size();
  issued_record known;
  std::vector<std::string> failures;
  for (const auto& host : hosts) {
    const auto result = run_on(host, fetch_certificates_line, certificate_limits);
    if (result.status != 0) {
      failures.push_back(ssh_failure(host, result));
      continue;
    }
    known.merge(parse_issued(result.output, host + ":/etc/troupe.issued"));
    answering_.push_back(host);
  }
  require_answers(answering_.size(), failures);
  // Scripts read the paths of new certificates on stdout.
  for (const auto& one : merge_revocations(directory, known, {}))
    complain(
        std::format("{} with the serial number {} is revoked too, because another copy of the directory has "
                    "issued it, or has revoked its name. Deploy the directory to apply that",
                    printable(one.subject), one.serial));
}

void machine_certificates::record(const issued_certificate& certificate) const {
  issued_record entry;
  entry.add(certificate);
  const auto text = entry.text();
  std::vector<std::string> failures;
  for (const auto& host : answering_) {
    const auto result = run_on(host, store_certificate_line(text), certificate_limits, text);
    if (result.status != 0) failures.push_back(ssh_failure(host, result));
  }
  require_answers(answering_.size() - failures.size(), failures);
}

void machine_certificates::require_answers(std::size_t answers, const std::vector<std::string>& failures) const {
  const bool issues = purpose_ == purpose::issue;
  const auto needed = issues ? machines_ / 2 + 1 : (machines_ + 1) / 2;
  if (machines_ == 0 || answers >= needed) return;
  throw std::runtime_error(std::format(
      "{}\n{}, because only {} of the {} machines in the file `members` have answered, and {} must. {}",
      joined(failures, "\n"), issues ? "the certificate was not issued" : "nothing was revoked", answers, machines_,
      needed,
      issues ? "Another copy of the directory could not revoke it. Bring the machines back, and retry"
             : "The others may know further certificates of that name. Bring the machines back, or give the path of "
               "the certificate in place of its name"));
}

std::vector<machine> machines_in(const std::filesystem::path& directory) {
  if (!std::filesystem::exists(directory / members_file) || !std::filesystem::exists(directory / settings_file))
    return {};
  return plan_in_directory({.directory = directory}).machines;
}

}  // namespace

void learn_certificates(const std::filesystem::path& directory) {
  const machine_certificates asked(directory, machine_certificates::purpose::revoke);
}

certificate_recorder recorder_on_machines(const std::filesystem::path& directory) {
  return std::bind_front(&machine_certificates::record,
                         machine_certificates(directory, machine_certificates::purpose::issue));
}

std::string unused_revocation_list(const std::filesystem::path& directory) {
  for (const auto& one : machines_in(directory)) {
    const auto& list = one.config.tls.revocation_lists;
    if (list.filename() == revocation_file) continue;
    return std::format(
        "the revocation takes no effect on {}, because its key tls-crl names {} and not {}. Remove that "
        "key, or add the content of {} to that file",
        one.host, printable(list.string()), revocation_file, (directory / revocation_file).string());
  }
  return {};
}

std::string unused_certificate(const std::filesystem::path& directory, const std::string& name) {
  if (!lists_member(directory, name)) return {};
  for (const auto& one : machines_in(directory))
    if (files_named_by(one.config).contains(name + ".pem")) return {};
  return std::format("no setting names {}.pem, so no node gets it. `troupe deploy --renew` renews the nodes' node.pem",
                     name);
}

}  // namespace troupe::tools::deployment
