# The simulator ships in the executable: troupe simulate.
add_subdirectory(disk)
add_subdirectory(history)

file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
add_library(troupe_sim STATIC ${sources})
target_link_libraries(troupe_sim PUBLIC troupe_actors troupe_client troupe_sim_disk troupe_history PRIVATE troupe_backup troupe_warnings)
target_precompile_headers(troupe_sim REUSE_FROM troupe_actors)
