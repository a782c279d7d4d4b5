# Cap'n Proto as the target PkgConfig::capnp. For this tree, and installed with it.
# It is found by pkg-config, because the CMake package of Debian 12 asks for a libatomic that Debian does not install for g++.
if(NOT TARGET PkgConfig::capnp)
  pkg_check_modules(capnp REQUIRED QUIET IMPORTED_TARGET GLOBAL capnp capnp-json)
endif()
if(capnp_capnp_VERSION VERSION_LESS 1.0)
  target_include_directories(PkgConfig::capnp INTERFACE "${CMAKE_CURRENT_LIST_DIR}/capnp-0.9")
endif()
