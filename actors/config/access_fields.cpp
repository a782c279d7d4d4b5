#include "actors/config/access_fields.hpp"

#include "actors/config/configuration_value.hpp"

namespace troupe {
namespace {

using complaint_of_access = std::optional<std::string>;

complaint_of_access read_audit_format(const caf::config_value& v, node_config& c) {
  const auto* name = caf::get_if<std::string>(&v);
  if (name == nullptr || (*name != "zookeeper" && *name != "json")) return "\"zookeeper\" or \"json\"";
  c.audit_form = *name == "json" ? audit::form::json : audit::form::zookeeper;
  return {};
}

}  // namespace

std::vector<configuration_field> access_fields() {
  return {
      {"x509-super-user", "the subject of the client's certificate whose owner may do everything; none: nobody",
       [](const caf::config_value& v, node_config& c) -> complaint_of_access {
         const auto* name = caf::get_if<std::string>(&v);
         if (name == nullptr || name->find('=') == std::string::npos)
           return "a name as whoAmI tells it, such as \"CN=admin,O=Example\"";
         c.x509_super_user = *name;
         return {};
       },
       [](const node_config& c) { return c.x509_super_user.empty() ? "" : quoted(c.x509_super_user); }},
      {"audit", "a file for who did what: writes, sign-ins, refusals; \"log\": the node's log; none: nothing is told",
       [](const caf::config_value& v, node_config& c) -> complaint_of_access {
         const auto* name = caf::get_if<std::string>(&v);
         if (name == nullptr || name->empty()) return "the path of a file, or \"log\"";
         c.audit_file = *name;
         return {};
       },
       [](const node_config& c) { return c.audit_file.empty() ? "" : quoted(c.audit_file.string()); }},
      {"audit-format", "\"zookeeper\" or \"json\"", read_audit_format,
       [](const node_config& c) { return quoted(c.audit_form == audit::form::json ? "json" : "zookeeper"); }},
  };
}

}  // namespace troupe
