# The executable `troupe`. In the release preset it is build/troupe, elsewhere <build directory>/troupe.
find_package(CLI11 REQUIRED)
add_subdirectory(shell)

file(GLOB commands CONFIGURE_DEPENDS commands/*.cpp)
add_executable(troupe main.cpp allocator.cpp ${commands})
target_link_libraries(troupe PRIVATE troupe_actors troupe_backup troupe_cli troupe_zookeeper troupe_sim CLI11::CLI11 troupe_warnings)
# Writes spend a sixth less CPU with it than with the C library's allocator. Sanitizers bring one of their own.
if(NOT TROUPE_SANITIZE)
  pkg_check_modules(jemalloc REQUIRED IMPORTED_TARGET jemalloc)
  target_link_libraries(troupe PRIVATE PkgConfig::jemalloc)
endif()
target_compile_definitions(troupe PRIVATE TROUPE_VERSION="${PROJECT_VERSION}")
set(TROUPE_EXECUTABLE_DIRECTORY ${CMAKE_BINARY_DIR} CACHE PATH "Where the executable troupe is put")
# Plug-ins (actors/extension/plugin.hpp) find in the executable what their types and exceptions share with it.
set_target_properties(troupe PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${TROUPE_EXECUTABLE_DIRECTORY} ENABLE_EXPORTS ON)
install(TARGETS troupe RUNTIME COMPONENT troupe)
install(FILES ${CMAKE_SOURCE_DIR}/monitoring/alerts.yml ${CMAKE_SOURCE_DIR}/monitoring/dashboard.json
        DESTINATION ${CMAKE_INSTALL_DATADIR}/troupe/monitoring COMPONENT troupe)
