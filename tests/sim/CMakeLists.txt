# The simulator: part of the executable (troupe simulate), and of the tests.
file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
add_library(troupe_sim STATIC ${sources})
target_link_libraries(troupe_sim PUBLIC troupe_actors troupe_client troupe_sim_disk troupe_history PRIVATE troupe_backup troupe_warnings)
target_precompile_headers(troupe_sim REUSE_FROM troupe_actors)

file(GLOB test_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/test/*.cpp)
troupe_doctest(test_sim troupe_actors SOURCES ${test_sources} LINK troupe_sim)
add_test(NAME sim COMMAND test_sim)
set_tests_properties(sim PROPERTIES LABELS simulation)

# Six thousand seeds in every run of the tests; more by hand: troupe simulate --seeds 1..1000000 --jobs N. Alone: beside
# it, even at the lowest priority, nodes of other tests stood still for seconds.
add_test(NAME sim/seeds COMMAND troupe simulate --seeds 1..6000 --jobs 2)
set_tests_properties(sim/seeds PROPERTIES LABELS simulation RUN_SERIAL ON TIMEOUT 900
  PASS_REGULAR_EXPRESSION "6000 seeds [^\n]*; 0 failed")
