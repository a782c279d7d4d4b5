# The chaos rig: real nodes, faults, recorded and checked histories.
if(TARGET troupe AND TARGET troupe_history AND TARGET troupe_persistence AND TARGET history_check)
  add_executable(chaos_proxy proxy.cpp proxy_main.cpp)
  target_include_directories(chaos_proxy PRIVATE ${CMAKE_SOURCE_DIR})
  target_link_libraries(chaos_proxy PRIVATE troupe_warnings)

  add_library(chaos_fault_shim SHARED fault_shim.cpp)
  target_include_directories(chaos_fault_shim PRIVATE ${CMAKE_SOURCE_DIR})
  target_link_libraries(chaos_fault_shim PRIVATE troupe_warnings)

  add_executable(chaos_client client_main.cpp client_session.cpp final_reader.cpp operations.cpp
    recorder.cpp workload.cpp)
  target_link_libraries(chaos_client PRIVATE troupe_history troupe_warnings)

  add_executable(chaos_log_dump log_dump.cpp)
  target_link_libraries(chaos_log_dump PRIVATE troupe_persistence troupe_history troupe_warnings)

  set(programs chaos_proxy chaos_fault_shim chaos_client chaos_log_dump history_check)
  add_custom_target(chaos_programs)
  add_dependencies(chaos_programs ${programs})

  troupe_doctest(test_chaos test_headers SOURCES test/proxy_test.cpp proxy.cpp)
  target_include_directories(test_chaos PRIVATE ${CMAKE_SOURCE_DIR})
  add_test(NAME chaos_rig COMMAND test_chaos)
  set_tests_properties(chaos_rig PROPERTIES LABELS unit)
  add_dependencies(unit_tests test_chaos)

  add_test(NAME chaos_ends COMMAND ${troupe_python} ${CMAKE_CURRENT_SOURCE_DIR}/test/rig_test.py)
  set_tests_properties(chaos_ends PROPERTIES LABELS chaos TIMEOUT 120)

  # Each mix of mixes.py once; together they hold every nemesis. Sanitizers must be the first library of a process, where
  # the shim already is.
  if(NOT TROUPE_SANITIZE)
    add_test(NAME chaos_shim COMMAND ${troupe_python} ${CMAKE_CURRENT_SOURCE_DIR}/test/shim_test.py
      $<TARGET_FILE:chaos_fault_shim>)
    set_tests_properties(chaos_shim PROPERTIES LABELS chaos TIMEOUT 120)
    set(seed 0)
    foreach(mix kills pauses partitions one-way bad-links disks lost-data leaders power surroundings everything
        snapshots)  # in the order of mixes.py: run --each-mix --runs 12 --seed 1 is the same
      math(EXPR seed "${seed} + 1")
      add_test(NAME chaos/${mix}
        COMMAND ${troupe_python} ${CMAKE_CURRENT_SOURCE_DIR}/run --runs 1 --seconds 15 --seed ${seed} --nemesis ${mix})
      set_tests_properties(chaos/${mix} PROPERTIES LABELS chaos TIMEOUT 900 COST 30
        ENVIRONMENT "TROUPE=$<TARGET_FILE:troupe>;CHAOS_BUILD=${CMAKE_BINARY_DIR}")
      troupe_test_needs(chaos/${mix} ${programs})
      if(NOT mix MATCHES "^(everything|lost-data|snapshots)$")  # ./dev test --all runs these, ./dev soak all
        set_property(TEST chaos/${mix} APPEND PROPERTY LABELS soak)
      endif()
    endforeach()
  endif()
endif()
