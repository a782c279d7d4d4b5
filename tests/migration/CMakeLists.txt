# Live migrations from real ZooKeeper servers.
if(TARGET chaos_log_dump)
  function(troupe_migration_test name labels file)
    add_test(NAME ensemble/${name} COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/${file} ${ARGN})
    set_tests_properties(ensemble/${name} PROPERTIES LABELS "${labels}" TIMEOUT 900 COST 80
      ENVIRONMENT "TROUPE=$<TARGET_FILE:troupe>;CHAOS_BUILD=${CMAKE_BINARY_DIR}")
    troupe_test_needs(ensemble/${name} chaos_log_dump history_check)
  endfunction()

  troupe_migration_test(migration_runbook ensemble migration_runbook.py)
  troupe_migration_test(migration_back ensemble migration_back.py)
  troupe_migration_test(migration_guards ensemble migration_guards.py)
  troupe_migration_test(migration_mix_ups ensemble migration_mix_ups.py)
  troupe_migration_test(migration_readiness ensemble migration_readiness.py)
  troupe_migration_test(migration_differential ensemble migration_differential.py)
  troupe_migration_test(migration_doubt ensemble migration_faults.py -k doubt)
  troupe_migration_test(migration_kills "ensemble;soak" migration_faults.py -k outlives)
  add_dependencies(ensemble_tests chaos_log_dump history_check)
endif()
