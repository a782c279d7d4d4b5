#include "actors/extension/handler_stack.hpp"

#include <dlfcn.h>
#include <sys/mman.h>
#include <ucontext.h>

namespace troupe::actors {

namespace {

/// The stack and each of its ends have this size.
constexpr std::size_t stack_part_bytes = 8 << 20;

thread_local const std::function<void()>* work_on_stack = nullptr;

char* map_guarded_stack() {
  // Sanitizers lose track of a thread that changes its stack.
  if (::dlsym(RTLD_DEFAULT, "__sanitizer_print_stack_trace") != nullptr) return nullptr;
  auto* all = static_cast<char*>(
      ::mmap(nullptr, 3 * stack_part_bytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0));
  if (all == MAP_FAILED) return nullptr;
  if (::mprotect(all + stack_part_bytes, stack_part_bytes, PROT_READ | PROT_WRITE) == 0) return all;
  ::munmap(all, 3 * stack_part_bytes);
  return nullptr;
}

}  // namespace

handler_stack::handler_stack() : mapping_(map_guarded_stack()) {}

handler_stack::~handler_stack() {
  if (mapping_ != nullptr) ::munmap(mapping_, 3 * stack_part_bytes);
}

void handler_stack::run(const std::function<void()>& work) {
  if (mapping_ == nullptr) return work();
  work_on_stack = &work;
  ucontext_t caller{};
  ucontext_t handler{};
  ::getcontext(&handler);
  handler.uc_stack = {mapping_ + stack_part_bytes, 0, stack_part_bytes};
  handler.uc_link = &caller;
  ::makecontext(
      &handler, [] { (*work_on_stack)(); }, 0);
  ::swapcontext(&caller, &handler);
}

}  // namespace troupe::actors
