#pragma once
/// What must be equal in a node and its plug-ins, as text: classes with virtual members and of the standard library pass
/// between them. Not the version of Troupe, nor of the compiler: neither changes what is passed.

#include <string>

/// Raised when a class that passes between a node and its plug-ins gets another layout or other virtual members, and only then:
/// tests/structure/plugin_interface.py finds it out. Every change of it makes operators build their plug-ins anew.
#define TROUPE_PLUGIN_INTERFACE 2

#define TROUPE_PLUGIN_ABI_TEXT_OF(x) #x
#define TROUPE_PLUGIN_ABI_TEXT(x) TROUPE_PLUGIN_ABI_TEXT_OF(x)

#if defined(__GLIBCXX__)
#define TROUPE_PLUGIN_ABI_LIBRARY "libstdc++ with strings of ABI " TROUPE_PLUGIN_ABI_TEXT(_GLIBCXX_USE_CXX11_ABI)
#else
#define TROUPE_PLUGIN_ABI_LIBRARY "another standard library than libstdc++"
#endif
#ifdef _GLIBCXX_DEBUG
#define TROUPE_PLUGIN_ABI_DEBUG ", -D_GLIBCXX_DEBUG"
#else
#define TROUPE_PLUGIN_ABI_DEBUG ""
#endif
#ifdef __cpp_exceptions
#define TROUPE_PLUGIN_ABI_EXCEPTIONS ""
#else
#define TROUPE_PLUGIN_ABI_EXCEPTIONS ", -fno-exceptions"
#endif

/// "C++ 202002L" is the language version of the interface. A node or a plug-in may be compiled with a later one.
#define TROUPE_PLUGIN_ABI                                                                          \
  "plug-in interface " TROUPE_PLUGIN_ABI_TEXT(                                                     \
      TROUPE_PLUGIN_INTERFACE) ", C++ 202002L, " TROUPE_PLUGIN_ABI_LIBRARY TROUPE_PLUGIN_ABI_DEBUG \
      TROUPE_PLUGIN_ABI_EXCEPTIONS
