/// For LD_PRELOAD: a host with 64 CPUs, whose kernel gives transparent huge pages to all memory from mmap, as Debian's does.

#include <dlfcn.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <unistd.h>

namespace {
constexpr int cpus = 64;
}

extern "C" {

int get_nprocs() noexcept { return cpus; }

long sysconf(int name) noexcept {
  if (name == _SC_NPROCESSORS_ONLN || name == _SC_NPROCESSORS_CONF) return cpus;
  return reinterpret_cast<long (*)(int)>(::dlsym(RTLD_NEXT, "sysconf"))(name);
}

int sched_getaffinity(pid_t, size_t size, cpu_set_t* set) noexcept {
  CPU_ZERO_S(size, set);
  for (int cpu = 0; cpu < cpus; ++cpu) CPU_SET_S(cpu, size, set);
  return 0;
}

void* mmap(void* address, size_t size, int protection, int flags, int fd, off_t offset) noexcept {
  auto* mapped = reinterpret_cast<void*>(::syscall(SYS_mmap, address, size, protection, flags, fd, offset));
  if (mapped != MAP_FAILED && (flags & MAP_ANONYMOUS) != 0) ::madvise(mapped, size, MADV_HUGEPAGE);
  return mapped;
}
}
