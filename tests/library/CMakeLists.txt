troupe_add_plugin(plugin_reporter reporter.cpp ACTORS)
target_compile_options(plugin_reporter PRIVATE -O0)
troupe_doctest(library_real_nodes test_headers SOURCES real_nodes.cpp LINK troupe_testing)
add_test(NAME library/real_nodes COMMAND library_real_nodes)
set_tests_properties(library/real_nodes PROPERTIES LABELS library TIMEOUT 300
  ENVIRONMENT "TROUPE=$<TARGET_FILE:troupe>;REPORTER_PLUGIN=$<TARGET_FILE:plugin_reporter>")
troupe_test_needs(library/real_nodes troupe plugin_reporter)

add_executable(lock_driver lock_driver.cpp)
target_link_libraries(lock_driver PRIVATE troupe_async troupe_warnings)
target_compile_options(lock_driver PRIVATE -O0)
troupe_python_test(library foreign_locks.py $<TARGET_FILE:lock_driver>)
