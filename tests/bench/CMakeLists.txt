# Benchmarks: built only when asked for by name.
find_library(ZOOKEEPER_MT zookeeper_mt)
if(ZOOKEEPER_MT AND TARGET troupe_client)
  add_executable(client_bench EXCLUDE_FROM_ALL client_bench.cpp)
  target_compile_definitions(client_bench PRIVATE THREADED)
  target_link_libraries(client_bench PRIVATE troupe_client ${ZOOKEEPER_MT} troupe_warnings)
endif()

if(TARGET troupe_client)
  add_executable(call_bench EXCLUDE_FROM_ALL call_bench.cpp)
  target_link_libraries(call_bench PRIVATE troupe_client troupe_warnings)
  add_executable(catch_up_bench EXCLUDE_FROM_ALL catch_up_bench.cpp)
  target_link_libraries(catch_up_bench PRIVATE troupe_client troupe_warnings)
  add_executable(fleet_bench EXCLUDE_FROM_ALL fleet_bench.cpp)
  target_link_libraries(fleet_bench PRIVATE troupe_client troupe_warnings)
  # With glibc's allocator its 10,000 handshakes take a sixth longer, and the nodes wait for them.
  target_link_libraries(fleet_bench PRIVATE ${jemalloc_LDFLAGS})
endif()

# What `./dev bench` runs; they need nothing but libc. tests/tools/bench.py keeps the load generator working.
file(GLOB load_sources CONFIGURE_DEPENDS load/*.cpp)
add_executable(zkload EXCLUDE_FROM_ALL ${load_sources})
add_executable(echo_limit EXCLUDE_FROM_ALL limits/echo_limit.cpp)
add_executable(fsync_limit EXCLUDE_FROM_ALL limits/fsync_limit.cpp)
add_executable(write_limit EXCLUDE_FROM_ALL limits/write_limit.cpp)
add_executable(delay_relay EXCLUDE_FROM_ALL latency/delay_relay.cpp)
add_library(delay_shim MODULE EXCLUDE_FROM_ALL latency/delay_shim.cpp)
foreach(program zkload echo_limit fsync_limit write_limit delay_relay delay_shim)
  target_link_libraries(${program} PRIVATE troupe_warnings)
endforeach()
# What nobody asks for isn't built: tests/tools/bench.py asks.
add_test(NAME tools/build_zkload COMMAND ${CMAKE_COMMAND} --build ${CMAKE_BINARY_DIR} --target zkload write_limit delay_relay delay_shim)
set_tests_properties(tools/build_zkload PROPERTIES LABELS tools FIXTURES_SETUP zkload)
