if(TARGET troupe AND NOT TROUPE_SANITIZE)
  troupe_python_test(package chart_templates.py)
  troupe_add_plugin(throwing_plugin throwing_plugin.cpp)
  # `./dev release` makes the artifacts that these test.
  troupe_python_programs(tests .)
  list(REMOVE_ITEM tests chart_templates compose_from_source)  # `./dev release compose-from-source` needs no artifact, and runs that test itself.
  foreach(test IN LISTS tests)
    troupe_python_test(release ${test}.py)
    set_tests_properties(release/${test} PROPERTIES TIMEOUT 1800)
  endforeach()
  set_tests_properties(release/real_kubelet PROPERTIES TIMEOUT 5400)
  set_property(TEST release/compose APPEND PROPERTY ENVIRONMENT CLIENT_ACTOR=$<TARGET_FILE:client_actor>)
  set_property(TEST release/client release/deploy_effect APPEND PROPERTY ENVIRONMENT BANK_PLUGIN=$<TARGET_FILE:bank>)
endif()
