# Stops at once if the compiler is too old, instead of failing to link later. For this tree, and installed with it.
# Clang is accepted with the standard library of GCC 16.
include(CheckCXXSourceCompiles)
check_cxx_source_compiles([[
  #include <version>
  #if _GLIBCXX_RELEASE < 16
  #error
  #endif
  int main() {}]] TROUPE_COMPILER_IS_SUPPORTED)
if(NOT TROUPE_COMPILER_IS_SUPPORTED)
  unset(TROUPE_COMPILER_IS_SUPPORTED CACHE)  # The next run checks again.
  message(FATAL_ERROR "Troupe needs GCC 16 or later, or clang 22 with the standard library of GCC 16, but ${CMAKE_CXX_COMPILER} is "
                      "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}. The script packaging/install-toolchain in Troupe's sources "
                      "installs GCC 16. Put the compiler first in PATH, and run CMake with --fresh.")
endif()
