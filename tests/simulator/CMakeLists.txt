file(GLOB disk_sources CONFIGURE_DEPENDS disk/*.cpp)
troupe_doctest(test_sim_disk test_headers SOURCES ${disk_sources} LINK troupe_sim_disk)
add_test(NAME sim/disk COMMAND test_sim_disk)
set_tests_properties(sim/disk PROPERTIES LABELS unit)
add_dependencies(unit_tests test_sim_disk)

file(GLOB test_sources CONFIGURE_DEPENDS history/*.cpp)
troupe_doctest(test_history test_headers_optimized SOURCES ${test_sources} LINK troupe_history)
add_test(NAME history COMMAND test_history)

# The command on two recordings that differ in one answer.
set(recorded ${CMAKE_CURRENT_SOURCE_DIR}/history)
add_test(NAME history_check/right COMMAND history_check ${recorded}/right.jsonl)
add_test(NAME history_check/stale_read COMMAND history_check ${recorded}/stale_read.jsonl)
set_tests_properties(history_check/stale_read PROPERTIES PASS_REGULAR_EXPRESSION "1 breaches.*\nreads: getData")
set_tests_properties(history PROPERTIES COST 30)  # alone at the end otherwise
set_tests_properties(history history_check/right history_check/stale_read PROPERTIES LABELS unit)
add_dependencies(unit_tests test_history history_check)

file(GLOB test_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
troupe_doctest(test_sim troupe_actors SOURCES ${test_sources} LINK troupe_sim)
add_test(NAME sim COMMAND test_sim)
set_tests_properties(sim PROPERTIES LABELS simulation)

# Six thousand seeds in every run of the tests; more by hand: troupe simulate --seeds 1..1000000 --jobs N. Alone: beside
# it, even at the lowest priority, nodes of other tests stood still for seconds.
add_test(NAME sim/seeds COMMAND troupe simulate --seeds 1..6000 --jobs 2)
set_tests_properties(sim/seeds PROPERTIES LABELS simulation RUN_SERIAL ON TIMEOUT 900
  PASS_REGULAR_EXPRESSION "6000 seeds [^\n]*; 0 failed")
