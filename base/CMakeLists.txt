# Utilities that know nothing of Troupe. Programs outside this tree get them with the client library (cmake/package.cmake).
file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
add_library(troupe_base STATIC ${sources})
target_compile_features(troupe_base PUBLIC cxx_std_20)
troupe_position_independent(troupe_base)
target_include_directories(troupe_base PUBLIC $<${TROUPE_TREE_INTERFACE}:${PROJECT_SOURCE_DIR}>)
target_link_libraries(troupe_base PRIVATE PkgConfig::capnp OpenSSL::Crypto troupe_warnings)
