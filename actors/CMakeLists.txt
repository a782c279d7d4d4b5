# The CAF shells.
include(${PROJECT_SOURCE_DIR}/cmake/caf.cmake)

# Optimized, what becomes of CAF's templates takes clang with sanitizers twice the time: more than tests and fuzzers win by it. Nor are
# CAF's own headers what sanitizers are to look into.
if(troupe_skip_library_headers)
  add_compile_options(-O0 ${troupe_skip_library_headers})
endif()

# The I/O thread, for nodes and for clients.
troupe_add_folder(troupe_io STATIC actors/io PIC HEADERS client)
target_link_libraries(troupe_io PUBLIC troupe_base caf::core Threads::Threads PRIVATE OpenSSL::SSL)

# What a program needs to be a client.
troupe_add_folder(troupe_client STATIC actors/client PIC HEADERS client)
target_include_directories(troupe_client PUBLIC $<${TROUPE_TREE_INTERFACE}:${PROJECT_SOURCE_DIR}/include>)
target_link_libraries(troupe_client PUBLIC troupe_io troupe_schema PRIVATE troupe_tree)

# What is made of it.
troupe_add_folder(troupe_recipes STATIC actors/recipes PIC HEADERS client)
target_link_libraries(troupe_recipes PUBLIC troupe_client)

# What plug-ins (actors/extension/plugin.hpp) are built against: headers, and Cap'n Proto. Of Troupe itself they link nothing:
# what they share with the node, they find in it.
add_library(troupe_plugin INTERFACE)
add_library(troupe::plugin ALIAS troupe_plugin)
target_compile_features(troupe_plugin INTERFACE cxx_std_20)
target_include_directories(troupe_plugin INTERFACE $<${TROUPE_TREE_INTERFACE}:${PROJECT_SOURCE_DIR}>
                           $<${TROUPE_TREE_INTERFACE}:${PROJECT_SOURCE_DIR}/include>)
target_include_directories(troupe_plugin SYSTEM INTERFACE $<${TROUPE_TREE_INTERFACE}:${PROJECT_BINARY_DIR}/generated>)
target_link_libraries(troupe_plugin INTERFACE PkgConfig::capnp)

if(NOT PROJECT_IS_TOP_LEVEL)
  return()
endif()

add_subdirectory(operations/data)
add_subdirectory(operations/status)

pkg_check_modules(kerberos REQUIRED IMPORTED_TARGET GLOBAL krb5-gssapi krb5)
pkg_check_modules(pcre2 REQUIRED IMPORTED_TARGET GLOBAL libpcre2-8)
troupe_add_folder(troupe_kerberos STATIC actors/kerberos COLD)
target_link_libraries(troupe_kerberos PUBLIC troupe_base PRIVATE PkgConfig::kerberos PkgConfig::pcre2)

# The blocking ZooKeeper client of the tools and the console.
troupe_add_folder(troupe_zkclient STATIC actors/zkclient HEADERS pure)
target_link_libraries(troupe_zkclient PUBLIC troupe_io troupe_schema troupe_kerberos PRIVATE troupe_tree)

# The protocol of the mirror of a running ZooKeeper, and of the cut-over.
find_package(ZLIB REQUIRED)
troupe_add_folder(troupe_mirror STATIC actors/mirror/protocol HEADERS pure)
target_link_libraries(troupe_mirror PUBLIC troupe_zookeeper troupe_zab PRIVATE ZLIB::ZLIB)
add_subdirectory(operations/migration)

# A node. Each other folder is a target, troupe_actors_<folder>. Some of them depend on each other
# (tests/structure/include_direction.py), so programs link to their archive, troupe_actors.
pkg_check_modules(systemd REQUIRED IMPORTED_TARGET libsystemd)
pkg_check_modules(microhttpd REQUIRED IMPORTED_TARGET GLOBAL libmicrohttpd)
set(libraries troupe_io troupe_zkclient troupe_commit troupe_watch troupe_zab troupe_status troupe_persistence troupe_backup
    troupe_operations_migration spdlog::spdlog PkgConfig::microhttpd PkgConfig::systemd OpenSSL::SSL ${CMAKE_DL_LIBS})
set(cold_folders admin backup config http mirror node)
add_library(troupe_actors STATIC)
target_link_libraries(troupe_actors PUBLIC ${libraries})
troupe_subfolders(folders */*.cpp)
list(REMOVE_ITEM folders io client recipes kerberos zkclient)
foreach(folder IN LISTS folders)
  if(folder IN_LIST cold_folders)
    troupe_add_folder(troupe_actors_${folder} OBJECT actors/${folder} EXCLUDE ^actors/mirror/protocol/ HEADERS node COLD)
  else()
    troupe_add_folder(troupe_actors_${folder} OBJECT actors/${folder} HEADERS node)
    set_property(GLOBAL APPEND PROPERTY TROUPE_HOT_TARGETS troupe_actors_${folder})
  endif()
  target_link_libraries(troupe_actors_${folder} PRIVATE ${libraries})
  target_sources(troupe_actors PRIVATE $<TARGET_OBJECTS:troupe_actors_${folder}>)
endforeach()
include(http/console_files.cmake)
target_sources(troupe_actors_http PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/console_files.cpp)

if(TROUPE_FUZZ)  # its decoder spends all its time in templates for JSON
  set_source_files_properties(extension/audit_file.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON
                              COMPILE_OPTIONS -O1)
endif()
