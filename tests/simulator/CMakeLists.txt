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
troupe_doctest(test_sim test_headers_actors SOURCES ${test_sources} LINK troupe_sim)
troupe_link_for_speed(test_sim ${troupe_simulator_targets})
add_test(NAME sim COMMAND test_sim --test-suite-exclude=seeds,same_seed)
add_test(NAME sim/same_seed COMMAND test_sim --test-suite=same_seed)
set_tests_properties(sim sim/same_seed PROPERTIES LABELS simulation COST 100)

file(GLOB test_sources CONFIGURE_DEPENDS scripts/*.cpp)
troupe_doctest(test_scripts test_headers_actors SOURCES ${test_sources} LINK troupe_sim)
troupe_link_for_speed(test_scripts ${troupe_simulator_targets})
add_test(NAME sim/scripts COMMAND test_scripts)
set_tests_properties(sim/scripts PROPERTIES LABELS simulation COST 100)

# Campaigns use all cores, and run alone: beside them, nodes of other tests stand still for seconds.
cmake_host_system_information(RESULT cores QUERY NUMBER_OF_LOGICAL_CORES)
add_test(NAME sim/first_seeds COMMAND troupe-simulate --seeds 1..200 --jobs ${cores})
add_test(NAME sim/seeds COMMAND test_sim --test-suite=seeds)
set_tests_properties(sim/same_seed sim/seeds PROPERTIES FAIL_REGULAR_EXPRESSION "test cases: +0 ")
set_tests_properties(sim/first_seeds sim/seeds PROPERTIES LABELS simulation)
add_test(NAME sim/more_seeds COMMAND troupe-simulate --seeds 201..6000 --jobs ${cores})
set_tests_properties(sim/more_seeds PROPERTIES LABELS "simulation;soak")
set_tests_properties(sim/first_seeds sim/seeds sim/more_seeds PROPERTIES RUN_SERIAL ON TIMEOUT 1800)

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS failed_seeds.txt)
file(STRINGS failed_seeds.txt lines REGEX "^[0-9]")
foreach(line IN LISTS lines)
  if(line MATCHES "^([0-9]+) +([^ ]+)")  # not what follows a semicolon in a line
    add_test(NAME sim/seed/${CMAKE_MATCH_1} COMMAND troupe-simulate --seed ${CMAKE_MATCH_1} --scenario ${CMAKE_MATCH_2})
    set_tests_properties(sim/seed/${CMAKE_MATCH_1} PROPERTIES LABELS simulation TIMEOUT 300)
  endif()
endforeach()
