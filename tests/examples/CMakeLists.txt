# Every example, as its README.md says, and the getting-started page.
if(TARGET troupe AND TARGET config_reload)
  troupe_python_tests(examples .)
  set_property(TEST examples/examples APPEND PROPERTY ENVIRONMENT "EXAMPLES_BUILD=${CMAKE_BINARY_DIR}")
  get_property(programs DIRECTORY ${PROJECT_SOURCE_DIR}/examples PROPERTY BUILDSYSTEM_TARGETS)
  list(FILTER programs EXCLUDE REGEX "^troupe_headers")
  troupe_test_needs(examples/examples ${programs} bank tally jobs job_scheduler tickets box_office)
endif()
