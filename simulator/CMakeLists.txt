add_subdirectory(disk)
add_subdirectory(history)

set(cold)
if(TROUPE_SANITIZE MATCHES address)
  set(cold COLD)  # `./dev asan` runs too few seeds to repay the time of optimizing.
endif()
troupe_add_folder(troupe_sim STATIC simulator EXCLUDE "^simulator/(disk|history|program)/" HEADERS node ${cold})
target_link_libraries(troupe_sim PUBLIC troupe_server troupe_operations troupe_sim_disk troupe_history)
if(TROUPE_SANITIZE MATCHES undefined)
  # The simulator looks into mailboxes, and CAF's queue casts its sentinel to an element, which this check reports.
  target_compile_options(troupe_sim PRIVATE -fno-sanitize=vptr)
endif()

# `troupe simulate` starts this program, so a node can be built without the simulator.
troupe_add_folder(troupe_simulate_main STATIC simulator/program HEADERS pure COLD)
target_link_libraries(troupe_simulate_main PUBLIC troupe_sim CLI11::CLI11)
set(troupe_simulator_targets troupe_client_core troupe_sim troupe_sim_disk troupe_history CACHE INTERNAL "")
troupe_executable(troupe-simulate troupe_simulate_main ${troupe_simulator_targets})
