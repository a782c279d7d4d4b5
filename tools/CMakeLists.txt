# The executable `troupe`. In the release preset it is build/troupe, elsewhere <build directory>/troupe.
find_package(CLI11 REQUIRED)
add_subdirectory(cli)

add_executable(troupe allocator.cpp backup_command.cpp backup_place.cpp backup_service.cpp backup_turn.cpp certs_command.cpp check_command.cpp cli/cli_command.cpp
                      completions.cpp crash_message.cpp data_commands.cpp down_command.cpp ensemble_directory.cpp
                      export_command.cpp history.cpp import_command.cpp log_command.cpp main.cpp manual.cpp manual_pages.cpp member_command.cpp
                      node_command.cpp probe.cpp process.cpp progress_bar.cpp recover_command.cpp restore_command.cpp
                      simulate_command.cpp status_command.cpp subtree.cpp tree_command.cpp up_command.cpp why_command.cpp
                      znode_line.cpp)
# The simulator lies with the tests, but everyone who runs Troupe can run it: `troupe simulate`.
target_link_libraries(troupe PRIVATE troupe_actors troupe_backup troupe_cli troupe_zookeeper troupe_sim CLI11::CLI11 troupe_warnings)
# Writes spend a sixth less CPU with it than with the C library's allocator. Sanitizers bring one of their own.
if(NOT TROUPE_SANITIZE)
  pkg_check_modules(jemalloc REQUIRED IMPORTED_TARGET jemalloc)
  target_link_libraries(troupe PRIVATE PkgConfig::jemalloc)
endif()
target_compile_definitions(troupe PRIVATE TROUPE_VERSION="${PROJECT_VERSION}")
set(TROUPE_EXECUTABLE_DIRECTORY ${CMAKE_BINARY_DIR} CACHE PATH "Where the executable troupe is put")
# Plug-ins (actors/extension/plugin.hpp) find in the executable what their types and exceptions share with it.
set_target_properties(troupe PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${TROUPE_EXECUTABLE_DIRECTORY} ENABLE_EXPORTS ON)
install(TARGETS troupe RUNTIME COMPONENT troupe)
install(FILES ${CMAKE_SOURCE_DIR}/monitoring/alerts.yml ${CMAKE_SOURCE_DIR}/monitoring/dashboard.json
        DESTINATION ${CMAKE_INSTALL_DATADIR}/troupe/monitoring COMPONENT troupe)
