# Ensembles of real processes, driven by the clients that people use. Each program starts and ends its own.
if(TARGET troupe)
  add_custom_target(ensemble_tests)  # what they need
  add_dependencies(ensemble_tests troupe bank)
  # Plug-ins for request_types.py, beside examples/request_type.
  foreach(plugin crashing faulty wrong_abi no_plugin refused)
    add_library(plugin_${plugin} MODULE plugins/${plugin}.cpp)
    target_link_libraries(plugin_${plugin} PRIVATE troupe::plugin troupe_warnings)
    set_target_properties(plugin_${plugin} PROPERTIES PREFIX "" OUTPUT_NAME ${plugin})
    add_dependencies(ensemble_tests plugin_${plugin})
  endforeach()
  foreach(plugin following requeuing)
    troupe_add_plugin(plugin_${plugin} plugins/${plugin}.cpp ACTORS)
    target_compile_options(plugin_${plugin} PRIVATE -O0)
    add_dependencies(ensemble_tests plugin_${plugin})
  endforeach()
  set(arguments_views $<TARGET_FILE:plugin_following>)
  set(arguments_request_types ${CMAKE_CURRENT_BINARY_DIR} ${CMAKE_BINARY_DIR}/examples/request_type)
  set(arguments_call_acls $<TARGET_FILE:plugin_requeuing>)
  set(arguments_plugin_faults $<TARGET_FILE:plugin_crashing>)
  set(arguments_tls_ports $<TARGET_FILE:ensemble_actor_tls>)
  set(arguments_large_host $<TARGET_FILE:large_host_shim>)
  set(with_disk_faults resident_memory large_tree bad_disks findings)
  foreach(name IN LISTS with_disk_faults)
    set(arguments_${name} $<TARGET_FILE:chaos_fault_shim>)
  endforeach()
  troupe_python_tests(ensemble . EXCEPT screenshots with_ensemble c_client_full_disks
    # A sanitizer must be the first library of a process, and it multiplies the memory.
    NOT_SANITIZED ${with_disk_faults} large_host memory_limit large_requests long_log_backups unequal_memory full_node)
  troupe_test_needs(ensemble/request_types bank plugin_faulty plugin_wrong_abi plugin_no_plugin plugin_refused)
  if(NOT TROUPE_SANITIZE)
    add_library(large_host_shim MODULE large_host_shim.cpp)
    target_link_libraries(large_host_shim PRIVATE troupe_warnings)
    add_dependencies(ensemble_tests large_host_shim chaos_fault_shim)
    # These write gigabytes, which takes minutes on a slow disk.
    set_tests_properties(ensemble/unequal_memory ensemble/resident_memory ensemble/large_tree ensemble/full_node PROPERTIES TIMEOUT 1200)
  endif()

  find_library(ZOOKEEPER_MT zookeeper_mt)
  if(ZOOKEEPER_MT)
    set(runner_c_client with_ensemble.py)
    set(runner_c_client_full_disks c_client_full_disks.py)
    foreach(program c_client c_client_full_disks)
      add_executable(ensemble_${program} ${program}.cpp)
      target_include_directories(ensemble_${program} PRIVATE ${CMAKE_SOURCE_DIR})
      target_compile_definitions(ensemble_${program} PRIVATE THREADED)
      target_link_libraries(ensemble_${program} PRIVATE doctest_main ${ZOOKEEPER_MT} Threads::Threads troupe_warnings)
      add_dependencies(ensemble_tests ensemble_${program})
      add_test(NAME ensemble/${program}
        COMMAND ${troupe_python} ${CMAKE_CURRENT_SOURCE_DIR}/${runner_${program}} $<TARGET_FILE:ensemble_${program}>)
      set_tests_properties(ensemble/${program} PROPERTIES LABELS ensemble TIMEOUT 120
        ENVIRONMENT "TROUPE=$<TARGET_FILE:troupe>")
    endforeach()
  else()
    troupe_skipped_test(ensemble c_client "needs libzookeeper-mt-dev")
    troupe_skipped_test(ensemble c_client_full_disks "needs libzookeeper-mt-dev")
  endif()

  set(settings_actor_calls "plugins=[\"$<TARGET_FILE:bank>\", \"$<TARGET_FILE:plugin_faulty>\"]")
  # With an actor in each node that may be asked.
  set(settings_actor_client "actors=[{name=\"audit\", type=\"troupe.change-feed\", file=\"audit.jsonl\", callers=\"world:anyone\"}]"
    container-check-interval=100ms)
  configure_file(actor_sasl.jaas actor_sasl.jaas COPYONLY FILE_PERMISSIONS OWNER_READ OWNER_WRITE)  # A node refuses public passwords.
  set(settings_actor_sasl "sasl-users=\"${CMAKE_CURRENT_BINARY_DIR}/actor_sasl.jaas\"" "enforce-auth-schemes=[\"sasl\"]")
  set(settings_actor_modes read-only-mode=true local-sessions=true)
  foreach(program actor_client actor_failover actor_calls actor_sasl actor_modes recipe_actors)
    troupe_doctest(ensemble_${program} test_headers_caf SOURCES ${program}.cpp LINK troupe_recipes)
    add_dependencies(ensemble_tests ensemble_${program})
    add_test(NAME ensemble/${program}
      COMMAND ${troupe_python} ${CMAKE_CURRENT_SOURCE_DIR}/with_ensemble.py ${settings_${program}}
              $<TARGET_FILE:ensemble_${program}>)
    set_tests_properties(ensemble/${program} PROPERTIES LABELS ensemble TIMEOUT 180
      ENVIRONMENT "TROUPE=$<TARGET_FILE:troupe>")
  endforeach()
  if(TROUPE_SANITIZE)
    # Beside another test, a node can stand still for so long that it may close its connections (docs/guarantees.md).
    set_tests_properties(ensemble/actor_failover PROPERTIES RUN_SERIAL TRUE)
  endif()
  troupe_doctest(ensemble_actor_tls test_headers_caf SOURCES actor_tls.cpp LINK troupe_recipes)
  add_dependencies(ensemble_tests ensemble_actor_tls)
  # It writes the requests of examples/request_type in their binary form.
  set(bank ${CMAKE_BINARY_DIR}/examples/request_type/bank.capnp)
  set_source_files_properties(${bank}.c++ PROPERTIES GENERATED TRUE COMPILE_OPTIONS "-w" SKIP_LINTING ON)
  target_sources(ensemble_actor_calls PRIVATE ${bank}.c++)
  target_include_directories(ensemble_actor_calls SYSTEM PRIVATE ${CMAKE_BINARY_DIR}/examples/request_type)
  add_dependencies(ensemble_actor_calls bank plugin_faulty)
endif()
