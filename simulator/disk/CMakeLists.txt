# The simulated disk of the simulator's nodes.
file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
add_library(troupe_sim_disk STATIC ${sources})
target_include_directories(troupe_sim_disk PUBLIC ${CMAKE_SOURCE_DIR})
target_link_libraries(troupe_sim_disk PUBLIC troupe_persistence PRIVATE troupe_warnings)
troupe_use_headers(troupe_sim_disk)
