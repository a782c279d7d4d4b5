if(TARGET troupe AND NOT TROUPE_SANITIZE)
  troupe_python_test(package chart_templates.py)
  # `./dev release` makes the artifacts that these test.
  foreach(test archive deb rpm image chart arm64)
    troupe_python_test(release ${test}.py)
    set_tests_properties(release/${test} PROPERTIES TIMEOUT 1800)
  endforeach()
endif()
