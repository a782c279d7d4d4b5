#pragma once
/// The plans and next steps that `troupe migrate back` prints. The steps depend on where it runs: machine, container or pod.

#include "tools/commands/data/migrate_back.hpp"

namespace troupe::tools {

void print_in_place_plan(const commit::way_back_answer& now, const way_back_options&);
void print_in_place_steps(bool is_standalone, const migration::systemd_unit& unit);

void print_way_back_plan(const commit::way_back_answer& now, const way_back_options&);
void print_start_commands(const std::filesystem::path& into, const std::string& servers);

}  // namespace troupe::tools
