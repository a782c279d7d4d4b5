if(TARGET troupe AND NOT TROUPE_SANITIZE)
  troupe_python_test(package chart_templates.py)
  # `./dev release` makes the artifacts that these test.
  foreach(test archive client deb rpm image chart arm64)
    troupe_python_test(release ${test}.py)
    set_tests_properties(release/${test} PROPERTIES TIMEOUT 1800)
  endforeach()
  set_property(TEST release/client APPEND PROPERTY ENVIRONMENT BANK_PLUGIN=$<TARGET_FILE:bank>)
endif()
