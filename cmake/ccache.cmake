# Where ccache is installed, nothing is compiled twice, in another clone neither: no path of the clone may enter its keys.
find_program(CCACHE ccache)
option(TROUPE_CCACHE "Compile through ccache, if it is installed" ON)
# Clang writes the path of the clone into its precompiled headers, and those save it more time than ccache does.
if(TROUPE_CCACHE AND CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER AND CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CCACHE})
  if(PROJECT_IS_TOP_LEVEL)
    # Without this sloppiness ccache passes over all that uses precompiled headers. Ours hold only headers of the system.
    list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_SLOPPINESS=pch_defines,time_macros)
    # ccache cannot tell that a script named c++ is GCC, and would then reuse no precompiled header.
    list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_COMPILERTYPE=gcc)
    add_compile_options(-ffile-prefix-map=${PROJECT_SOURCE_DIR}/=)
  endif()
endif()
