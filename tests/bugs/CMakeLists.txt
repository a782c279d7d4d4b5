# Every plant still applies to the sources.
add_test(NAME bugs/plants COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/plant.py check)
set_tests_properties(bugs/plants PROPERTIES LABELS structure TIMEOUT 60)

# The bug bank itself: only in the copy that plant.py makes, where every library has the bugs.
if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/planted_bugs.inc)
  find_package(CLI11 REQUIRED)
  add_executable(bug_bank bank.cpp bug_bank.cpp)
  target_link_libraries(bug_bank PRIVATE troupe_sim troupe_warnings CLI11::CLI11)
  add_test(NAME bugs/bank COMMAND bug_bank --check)
  set_tests_properties(bugs/bank PROPERTIES LABELS simulation TIMEOUT 1800)
endif()
