# Warnings are errors in CI and in the builds for developers. A user's compiler may have new warnings, which must not stop the build.
set(werror_default OFF)
if(PROJECT_IS_TOP_LEVEL)
  set(toolchain "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION} ${CMAKE_SYSTEM_PROCESSOR}")
  if("$ENV{CI}" OR CMAKE_BUILD_TYPE STREQUAL Check OR TROUPE_SANITIZE)
    set(werror_default ON)
  elseif(toolchain STREQUAL "GNU 16.2.0 x86_64" AND CMAKE_UNITY_BUILD AND NOT CMAKE_CXX_FLAGS)
    # This is the compiler of CI and of the packages. Without the flag, a preset would not share CI's results in ccache.
    set(werror_default ON)
  endif()
endif()
option(TROUPE_WERROR "Treat compiler warnings as errors" ${werror_default})
