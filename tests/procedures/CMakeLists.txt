# Each scenario runs on Troupe. The soak also runs it on ZooKeeper, which proves that the scenario is fair.
if(TARGET troupe)
  troupe_python_programs(scenarios .)
  foreach(name IN LISTS scenarios)
    troupe_python_test(procedures ${name}.py)
    add_test(NAME procedures/${name}/zookeeper COMMAND ${troupe_python} ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py)
    set_tests_properties(procedures/${name}/zookeeper PROPERTIES LABELS "procedures;soak" TIMEOUT 900
      ENVIRONMENT SCENARIO_SERVER=zookeeper)
  endforeach()
  foreach(server troupe zookeeper)
    add_test(NAME procedures/long_walks/${server} COMMAND ${troupe_python} ${CMAKE_CURRENT_SOURCE_DIR}/walks.py)
    set_tests_properties(procedures/long_walks/${server} PROPERTIES LABELS "procedures;soak" TIMEOUT 3600
      ENVIRONMENT "SCENARIO_SERVER=${server};WALK_SEEDS=5-14;TROUPE=$<TARGET_FILE:troupe>")
  endforeach()
endif()
