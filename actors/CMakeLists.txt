# What plug-ins (actors/extension/plugin.hpp) are built against: headers, and Cap'n Proto. Of Troupe itself they link nothing:
# what they share with the node, they find in it.
add_library(troupe_plugin INTERFACE)
add_library(troupe::plugin ALIAS troupe_plugin)
target_compile_features(troupe_plugin INTERFACE cxx_std_20)
target_include_directories(troupe_plugin INTERFACE $<${TROUPE_TREE_INTERFACE}:${PROJECT_SOURCE_DIR}>
                           $<${TROUPE_TREE_INTERFACE}:${PROJECT_SOURCE_DIR}/include>)
target_include_directories(troupe_plugin SYSTEM INTERFACE $<${TROUPE_TREE_INTERFACE}:${PROJECT_BINARY_DIR}/generated>)
target_link_libraries(troupe_plugin INTERFACE PkgConfig::capnp)

# For the unit tests of plug-ins: a handler's way through the leader, without the rest of a node.
set(leader_sources commit/call_context commit/name_windows commit/overlay commit/overlay_reading commit/prepare_operation
    commit/transaction_builder extension/exact_json extension/executor extension/registry)
list(TRANSFORM leader_sources REPLACE ".+" "cluster/\\0.cpp")
troupe_add_folder(troupe_plugin_testing STATIC actors/testing EXCLUDE memory_view PIC COLD)
troupe_add_batch(troupe_plugin_testing ${leader_sources})
target_link_libraries(troupe_plugin_testing PUBLIC troupe_plugin troupe_client_core PRIVATE troupe_tree)
if(TARGET caf::core)  # These are outside the batch above, so only a test of a plug-in with actors needs CAF's library.
  target_sources(troupe_plugin_testing PRIVATE testing/memory_view.cpp extension/actor_callers.cpp extension/node_actor_setup.cpp
                 extension/subtree_access.cpp extension/view_replica.cpp)
  set_source_files_properties(extension/node_actor_setup.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  target_include_directories(troupe_plugin_testing SYSTEM PRIVATE $<TARGET_PROPERTY:caf::core,INTERFACE_INCLUDE_DIRECTORIES>)
endif()
add_library(troupe::plugin_testing ALIAS troupe_plugin_testing)

if(NOT PROJECT_IS_TOP_LEVEL)
  return()
endif()
troupe_compile_caf_folder()

troupe_add_layer(actors HEADERS node COLD "^actors/(admin|backup|mirror|status)/" EXCLUDE "^actors/testing/"
                 LINK troupe_tls troupe_migration troupe_client_core spdlog::spdlog ${CMAKE_DL_LIBS})
target_sources(troupe_actors PRIVATE $<TARGET_OBJECTS:troupe_client_actor>)

if(TROUPE_FUZZ)  # its decoder spends all its time in templates for JSON
  set_source_files_properties(extension/audit_file.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON
                              COMPILE_OPTIONS -O1)
endif()
