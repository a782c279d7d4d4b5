# Projects outside the tree, built against Troupe: installed, and as a part of them.
if(TARGET troupe AND NOT TROUPE_SANITIZE)
  foreach(test package embedded debian)
    troupe_python_test(package ${test}.py ${CMAKE_BINARY_DIR})
  endforeach()
  # They compile, while most other tests wait.
  set_tests_properties(package/package package/embedded PROPERTIES PROCESSORS 2 COST 80)
  troupe_python_test(package containers.py)
  set_tests_properties(package/package package/debian PROPERTIES RESOURCE_LOCK build_directory)  # both install from it, and build what it lacks
endif()
