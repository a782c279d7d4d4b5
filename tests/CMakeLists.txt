include(CTest)
enable_testing()

# What every test includes, compiled once: doctest's main, and precompiled headers. A test takes those of the first of these whose
# compile flags are its own: with nothing but std (optimized or not), with CAF, with CAF and spdlog.
set(headers_of_tests <doctest/doctest.h> <random> ${troupe_headers_pure})
# Tests do not tell fuzzers where they have been. Those that spend their time in libraries compile in a third of the time when they
# are not optimized; the others, which search and compare, would take five times as long: test_headers_optimized.
set(test_options ${troupe_skip_library_headers})
if(TROUPE_FUZZ)
  list(APPEND test_options -fno-sanitize=fuzzer-no-link -Wno-unused-command-line-argument)
endif()
set(test_options_optimized ${test_options} $<$<CONFIG:Release>:-O1>)
list(APPEND test_options -O0)
set(test_options_caf ${test_options})
set(test_options_actors ${test_options})
list(APPEND test_options ${without_macro_of_caf})
list(APPEND test_options_optimized ${without_macro_of_caf})
add_library(doctest_main OBJECT doctest_main.cpp)
target_compile_options(doctest_main PRIVATE -O0)
set_source_files_properties(doctest_main.cpp PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
function(troupe_test_headers name options)
  cmake_parse_arguments(PARSE_ARGV 2 arg "" "" "HEADERS;LIBRARIES")
  file(CONFIGURE OUTPUT ${name}.cpp CONTENT "")
  add_library(${name} OBJECT EXCLUDE_FROM_ALL ${CMAKE_CURRENT_BINARY_DIR}/${name}.cpp)
  target_link_libraries(${name} PRIVATE ${arg_LIBRARIES} PkgConfig::capnp troupe_warnings)
  target_compile_options(${name} PRIVATE ${${options}})
  target_precompile_headers(${name} PRIVATE ${arg_HEADERS} ${headers_of_tests})
endfunction()
troupe_test_headers(test_headers test_options)
troupe_test_headers(test_headers_optimized test_options_optimized)
troupe_test_headers(test_headers_caf test_options_caf HEADERS <caf/all.hpp> LIBRARIES caf::core)
troupe_test_headers(test_headers_actors test_options_actors HEADERS <caf/all.hpp> <spdlog/spdlog.h> LIBRARIES caf::core spdlog::spdlog)

# A doctest program: troupe_doctest(NAME HEADERS SOURCES... LINK LIBRARIES...). HEADERS: one of those above.
function(troupe_doctest name headers)
  cmake_parse_arguments(PARSE_ARGV 2 arg "" "" "SOURCES;LINK")
  add_executable(${name} ${arg_SOURCES})
  target_link_libraries(${name} PRIVATE doctest_main ${arg_LINK} troupe_warnings)
  string(REPLACE test_headers test_options options ${headers})
  target_compile_options(${name} PRIVATE ${${options}})
  if(NOT CMAKE_DISABLE_PRECOMPILE_HEADERS)
    target_precompile_headers(${name} REUSE_FROM ${headers})
  endif()
endfunction()

# troupe_unit_tests(NAME HEADERS FOLDERS FOLDERS... LINK LIBRARIES...): the program test_NAME, with the sources of these folders as one
# batch. Each folder is a test of its own, with the label `unit`.
function(troupe_unit_tests name headers)
  cmake_parse_arguments(PARSE_ARGV 2 arg "" "" "FOLDERS;LINK")
  troupe_doctest(test_${name} ${headers} LINK ${arg_LINK})
  add_dependencies(unit_tests test_${name})
  foreach(folder IN LISTS arg_FOLDERS)
    file(GLOB sources CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/*.cpp)
    troupe_add_batch(test_${name} ${sources})
    add_test(NAME ${folder} COMMAND test_${name} --source-file=*tests/${folder}/* --source-file-exclude=*tests/${folder}/*/*)
    set_tests_properties(${folder} PROPERTIES LABELS unit FAIL_REGULAR_EXPRESSION "test cases: +0 ")
  endforeach()
endfunction()
add_custom_target(unit_tests)

set(troupe_python ${PROJECT_SOURCE_DIR}/build/venv/bin/python3 -B)  # ./dev makes this virtual environment.

# A Python test. It finds the executable in the environment: TROUPE.
function(troupe_python_test label file)
  get_filename_component(name ${file} NAME_WE)
  add_test(NAME ${label}/${name} COMMAND ${troupe_python} ${CMAKE_CURRENT_SOURCE_DIR}/${file} ${ARGN})
  set_tests_properties(${label}/${name} PROPERTIES LABELS ${label} TIMEOUT 600)
  if(NOT label STREQUAL structure)
    set_tests_properties(${label}/${name} PROPERTIES
      ENVIRONMENT "TROUPE=$<TARGET_FILE:troupe>;TROUPE_SOURCE=${CMAKE_SOURCE_DIR}")
  endif()
endfunction()

# troupe_python_programs(OUT FOLDER): the names of the folder's Python files that call a `main`. The other files, and symbolic links, are
# support modules.
function(troupe_python_programs out folder)
  file(GLOB files CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/*.py)
  set(names)
  foreach(file IN LISTS files)
    if(IS_SYMLINK ${file})
      continue()
    endif()
    file(STRINGS ${file} calls REGEX "^(if __name__ ==|([a-z_]+\\.)?main\\()")
    if(calls)
      get_filename_component(name ${file} NAME_WE)
      list(APPEND names ${name})
    else()
      set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})  # It may get its `main` later.
    endif()
  endforeach()
  set(${out} ${names} PARENT_SCOPE)
endfunction()

# troupe_python_tests(LABEL FOLDER [EXCEPT NAMES...] [NOT_SANITIZED NAMES...]): each program of the folder is a test. The variable
# arguments_NAME holds its arguments, if it has any.
function(troupe_python_tests label folder)
  cmake_parse_arguments(PARSE_ARGV 2 arg "" "" "EXCEPT;NOT_SANITIZED")
  troupe_python_programs(names ${folder})
  foreach(name IN LISTS names)
    if(name IN_LIST arg_EXCEPT OR (TROUPE_SANITIZE AND name IN_LIST arg_NOT_SANITIZED))
      continue()
    endif()
    cmake_path(SET file NORMALIZE ${folder}/${name}.py)
    troupe_python_test(${label} ${file} ${arguments_${name}})
  endforeach()
endfunction()

# troupe_skipped_test(LABEL NAME REASON): stands for a test that this machine cannot build, so that support/skips.py reports it.
function(troupe_skipped_test label name reason)
  add_test(NAME ${label}/${name} COMMAND ${CMAKE_COMMAND} -E echo "SKIPPED: ${reason}")
  set_tests_properties(${label}/${name} PROPERTIES LABELS ${label} SKIP_REGULAR_EXPRESSION SKIPPED)
endfunction()

# troupe_test_needs(TEST TARGETS...): programs that a test finds by itself, so that ./dev check builds them.
function(troupe_test_needs test)
  foreach(target IN LISTS ARGN)
    set_property(TEST ${test} APPEND PROPERTY REQUIRED_FILES $<TARGET_FILE:${target}>)
  endforeach()
endfunction()

troupe_unit_tests(base test_headers_actors FOLDERS base base/net schema LINK troupe_server)
troupe_subfolders(folders cluster/*/*.cpp)
list(REMOVE_ITEM folders cluster/watch cluster/zab)
troupe_unit_tests(cluster test_headers FOLDERS ${folders} LINK troupe_cluster)
troupe_unit_tests(watch test_headers_optimized FOLDERS cluster/watch LINK troupe_cluster)
troupe_unit_tests(zab test_headers_optimized FOLDERS cluster/zab LINK troupe_cluster)
troupe_unit_tests(persistence test_headers FOLDERS persistence persistence/backup LINK troupe_sim_disk)
troupe_subfolders(folders client/*.cpp client/*/*.cpp)
troupe_unit_tests(client test_headers_caf FOLDERS ${folders} LINK troupe_named troupe_async troupe_zkclient)
troupe_unit_tests(migration test_headers FOLDERS migration/zookeeper migration/operations migration/mirror LINK troupe_migration troupe_sim_disk)
troupe_subfolders(folders actors/*.cpp actors/*/*.cpp)
list(REMOVE_ITEM folders actors/extension)  # Its tests include the client library, whose names the other folders use for their helpers.
troupe_unit_tests(actors test_headers_actors FOLDERS ${folders} LINK troupe_server troupe_sim_disk)
troupe_unit_tests(extension test_headers_actors FOLDERS actors/extension LINK troupe_server troupe_sim_disk)
target_sources(test_extension PRIVATE persistence/disk_faults.cpp)
set_source_files_properties(persistence/disk_faults.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)  # it defines what others call
troupe_subfolders(folders server/*/*.cpp tools/*/*.cpp tools/operations/*/*.cpp)
troupe_unit_tests(tools test_headers_actors FOLDERS ${folders} parsers LINK troupe_tools troupe_named troupe_sim_disk)
set_property(TEST actors/admin server/config parsers APPEND PROPERTY ENVIRONMENT TROUPE_SOURCE=${CMAKE_SOURCE_DIR})  # they read files of the tree
# A test cannot link the library of the commands, which has the executable's `main`.
foreach(source common/hidden_passwords common/time_argument)
  target_sources(test_tools PRIVATE ${PROJECT_SOURCE_DIR}/tools/commands/${source}.cpp)
  set_source_files_properties(${PROJECT_SOURCE_DIR}/tools/commands/${source}.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
endforeach()

set(arguments_plugin_interface ${CMAKE_CXX_COMPILER})
set(arguments_other_caf ${CMAKE_CXX_COMPILER})
set(arguments_include_direction ${CMAKE_SOURCE_DIR})
set(arguments_isolation ${CMAKE_SOURCE_DIR})
set(arguments_documents ${CMAKE_SOURCE_DIR})
set(arguments_registration ${CMAKE_BINARY_DIR})
troupe_python_tests(structure structure EXCEPT baseline clang_tidy NOT_SANITIZED registration)  # Some tests do not exist with sanitizers.
troupe_python_tests(structure applications EXCEPT run)

if(NOT TROUPE_SANITIZE)  # A sanitizer must be the first library of a process.
  foreach(shim silent_name_server full_kernel lmdb_1_0)
    add_library(${shim} MODULE tools/${shim}.cpp)
    target_link_libraries(${shim} PRIVATE troupe_warnings)
  endforeach()
endif()
set(arguments_bench ${CMAKE_CURRENT_BINARY_DIR}/bench)
set(arguments_blocked_look_up $<TARGET_FILE:silent_name_server>)
set(arguments_other_lmdb $<TARGET_FILE:lmdb_1_0>)
set(arguments_surroundings $<TARGET_FILE:silent_name_server> $<TARGET_FILE:full_kernel>)
# Sanitizers also multiply the memory, and print their own crash reports.
troupe_python_tests(tools tools NOT_SANITIZED blocked_look_up surroundings recovery_memory revocation_memory command_memory crash_message blocked_stderr other_lmdb
  private_libraries)
troupe_test_needs(tools/command_line troupe-simulate)
troupe_test_needs(tools/every_subcommand troupe-simulate)
set_tests_properties(tools/backups PROPERTIES COST 100)  # ctest starts the tests with the highest cost first
set_tests_properties(tools/bench PROPERTIES FIXTURES_REQUIRED zkload)

troupe_python_test(ensemble upgrade/former_data.py)
troupe_python_test(ensemble upgrade/former_ensembles.py)  # The other tests of that folder need the release before: ./dev upgrade
troupe_python_tests(conformance conformance)
set_tests_properties(conformance/referee conformance/admin_fields PROPERTIES SKIP_RETURN_CODE 77)  # no java, no zookeeper
set_tests_properties(conformance/referee PROPERTIES COST 50 TIMEOUT 1200)

add_subdirectory(ensemble)
add_subdirectory(procedures)
add_subdirectory(library)
add_subdirectory(named)
add_subdirectory(package)
add_subdirectory(release)
add_subdirectory(fuzz)
add_subdirectory(simulator)
add_subdirectory(model)
add_subdirectory(bugs)
add_subdirectory(chaos)
add_subdirectory(migration)  # after chaos, whose log_dump it needs
add_subdirectory(recipes)  # behind chaos, whose log_dump it needs
add_subdirectory(examples)

if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/bench/CMakeLists.txt)
  add_subdirectory(bench)
endif()
