# Each scenario runs on Troupe. The soak also runs it on ZooKeeper, which proves that the scenario is fair.
if(TARGET troupe)
  foreach(name disks edited_files slow_links)
    troupe_python_test(procedures ${name}.py)
    add_test(NAME procedures/${name}/zookeeper COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py)
    set_tests_properties(procedures/${name}/zookeeper PROPERTIES LABELS "procedures;soak" TIMEOUT 900
      ENVIRONMENT SCENARIO_SERVER=zookeeper)
  endforeach()
endif()
