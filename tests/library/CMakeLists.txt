troupe_add_plugin(plugin_reporter reporter.cpp ACTORS)
target_compile_options(plugin_reporter PRIVATE -O0)
troupe_doctest(library_real_nodes test_headers SOURCES real_nodes.cpp LINK troupe_testing)
add_test(NAME library/real_nodes COMMAND library_real_nodes)
set_tests_properties(library/real_nodes PROPERTIES LABELS library TIMEOUT 300
  ENVIRONMENT "TROUPE=$<TARGET_FILE:troupe>;REPORTER_PLUGIN=$<TARGET_FILE:plugin_reporter>")
troupe_test_needs(library/real_nodes troupe plugin_reporter)

troupe_add_plugin(plugin_versions versions.cpp)
target_link_libraries(plugin_versions PRIVATE troupe_schema)
target_compile_options(plugin_versions PRIVATE -O0)
troupe_doctest(library_extensions test_headers SOURCES extensions.cpp LINK troupe_testing)
add_test(NAME library/extensions COMMAND library_extensions)
set_tests_properties(library/extensions PROPERTIES LABELS library TIMEOUT 300
  ENVIRONMENT "TROUPE=$<TARGET_FILE:troupe>;REPORTER_PLUGIN=$<TARGET_FILE:plugin_reporter>;VERSIONS_PLUGIN=$<TARGET_FILE:plugin_versions>")
troupe_test_needs(library/extensions troupe plugin_reporter plugin_versions)

troupe_add_plugin(plugin_shop shop_calls.cpp shop_actor.cpp shop.capnp ACTORS)
target_compile_options(plugin_shop PRIVATE -O0)
set_target_properties(plugin_shop PROPERTIES UNITY_BUILD OFF)  # A plug-in of two object files must link.
troupe_doctest(library_typed_calls test_headers_caf SOURCES typed_calls.cpp LINK troupe_testing troupe_recipes)
troupe_add_schemas(library_typed_calls shop.capnp)
add_test(NAME library/typed_calls COMMAND library_typed_calls)
set_tests_properties(library/typed_calls PROPERTIES LABELS library TIMEOUT 300
  ENVIRONMENT "TROUPE=$<TARGET_FILE:troupe>;SHOP_PLUGIN=$<TARGET_FILE:plugin_shop>")
troupe_test_needs(library/typed_calls troupe plugin_shop)
set(arguments_json_questions $<TARGET_FILE:plugin_shop>)

troupe_doctest(library_memory_tree test_headers SOURCES memory_tree.cpp shop_calls.cpp typed_data.cpp LINK troupe_plugin_testing)
troupe_add_schemas(library_memory_tree shop.capnp values.capnp)
add_test(NAME library/memory_tree COMMAND library_memory_tree)
set_tests_properties(library/memory_tree PROPERTIES LABELS library TIMEOUT 300)

troupe_add_plugin(plugin_scripted scripted.cpp ACTORS)
target_compile_options(plugin_scripted PRIVATE -O0)
troupe_doctest(library_like_a_node test_headers_caf SOURCES like_a_node.cpp scripted.cpp LINK troupe_plugin_testing troupe_testing caf::core)
add_test(NAME library/like_a_node COMMAND library_like_a_node)
set_tests_properties(library/like_a_node PROPERTIES LABELS library TIMEOUT 600
  ENVIRONMENT "TROUPE=$<TARGET_FILE:troupe>;SCRIPTED_PLUGIN=$<TARGET_FILE:plugin_scripted>")
troupe_test_needs(library/like_a_node troupe plugin_scripted)

add_executable(lock_driver lock_driver.cpp)
target_link_libraries(lock_driver PRIVATE troupe_async troupe_warnings)
target_compile_options(lock_driver PRIVATE -O0)
set(arguments_foreign_locks $<TARGET_FILE:lock_driver>)

troupe_doctest(library_recipe_promises test_headers_caf SOURCES recipe_promises.cpp LINK troupe_testing troupe_recipes)
add_test(NAME library/recipe_promises COMMAND library_recipe_promises)
set_tests_properties(library/recipe_promises PROPERTIES LABELS library TIMEOUT 300
  ENVIRONMENT "TROUPE=$<TARGET_FILE:troupe>;VERSIONS_PLUGIN=$<TARGET_FILE:plugin_versions>")
troupe_test_needs(library/recipe_promises troupe plugin_versions)

troupe_add_plugin(plugin_fatal_calls fatal_calls.cpp)
target_compile_options(plugin_fatal_calls PRIVATE -O0)
troupe_doctest(library_outcomes test_headers SOURCES outcomes.cpp LINK troupe_testing)
add_test(NAME library/outcomes COMMAND library_outcomes)
set_tests_properties(library/outcomes PROPERTIES LABELS library TIMEOUT 900
  ENVIRONMENT "TROUPE=$<TARGET_FILE:troupe>;FATAL_CALLS_PLUGIN=$<TARGET_FILE:plugin_fatal_calls>")
troupe_test_needs(library/outcomes troupe plugin_fatal_calls)

set(arguments_custom_actor_tools $<TARGET_FILE:plugin_reporter>)
troupe_python_tests(library .)
add_library(library_archive_app OBJECT EXCLUDE_FROM_ALL ${PROJECT_SOURCE_DIR}/tests/release/client/app.cpp)  # gives clang-tidy its compile command
target_link_libraries(library_archive_app PRIVATE troupe_testing)
