/// For LD_PRELOAD: a process whose name servers do not answer. Who looks up a name says so on standard error, and waits for
/// ever; addresses and localhost need no server. A name that ends in ".late" is unknown until the file exists that LATE_NAMES
/// names, and then means loopback, IPv6 and IPv4. If OLD_ADDRESS is set, the name has that address until then.

#include <dlfcn.h>
#include <netdb.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <string_view>

extern "C" int getaddrinfo(const char* host, const char* service, const addrinfo* hints, addrinfo** found) {
  const bool numeric = hints != nullptr && (hints->ai_flags & AI_NUMERICHOST) != 0;
  if (!numeric && host != nullptr && std::string_view(host).ends_with(".example")) {
    std::fprintf(stderr, "looking up %s\n", host);
    for (;;) ::pause();
  }
  static const auto real = reinterpret_cast<decltype(&::getaddrinfo)>(::dlsym(RTLD_NEXT, "getaddrinfo"));
  if (host != nullptr && std::string_view(host).ends_with(".late")) {
    if (::access(std::getenv("LATE_NAMES"), F_OK) != 0) {
      const char* old = std::getenv("OLD_ADDRESS");
      return old != nullptr ? real(old, service, hints, found) : EAI_NONAME;
    }
    addrinfo plain = hints != nullptr ? *hints : addrinfo{};
    plain.ai_flags &= ~AI_PASSIVE;
    return real(nullptr, service, &plain, found);
  }
  return real(host, service, hints, found);
}
