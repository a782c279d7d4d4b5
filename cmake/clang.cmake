# The toolchain of the presets with sanitizers: clang 22, with the standard library of the g++ in PATH instead of Debian's older one.
execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
cmake_path(NORMAL_PATH libgcc)
cmake_path(GET libgcc PARENT_PATH gcc_directory)
set(CMAKE_CXX_COMPILER clang++-22)
set(CMAKE_CXX_FLAGS_INIT "--gcc-install-dir=${gcc_directory} -Wno-cpp")  # doctest includes <ciso646>, which has a #warning.
