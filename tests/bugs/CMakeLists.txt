# Every plant still applies to the sources.
add_test(NAME bugs/plants COMMAND ${troupe_python} ${CMAKE_CURRENT_SOURCE_DIR}/plant.py check)
set_tests_properties(bugs/plants PROPERTIES LABELS structure TIMEOUT 60)

find_package(CLI11 REQUIRED)
add_executable(bug_bank bank.cpp bug_bank.cpp)
target_link_libraries(bug_bank PRIVATE troupe_sim CLI11::CLI11)
troupe_compile(bug_bank COLD)
troupe_link_for_speed(bug_bank ${troupe_simulator_targets})
if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/planted_bugs.inc)  # in the copy that plant.py makes, where every library has the bugs
  add_test(NAME bugs/bank COMMAND bug_bank --check)
  set_tests_properties(bugs/bank PROPERTIES LABELS simulation TIMEOUT 1800)
else()
  # For work on the bank itself, without a second build of the product. It must report its only bug as missed.
  file(CONFIGURE OUTPUT tests/bugs/planted_bugs.inc CONTENT "PLANTED_BUG(unplanted)\n")
  file(CONFIGURE OUTPUT tests/bugs/searches.inc CONTENT [[{planted_bug::unplanted, "faults+none", 7, 4, "unplanted.toml"},]])
  target_include_directories(bug_bank PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
  set_target_properties(bug_bank PROPERTIES EXCLUDE_FROM_ALL ON EXPORT_COMPILE_COMMANDS OFF)
endif()
