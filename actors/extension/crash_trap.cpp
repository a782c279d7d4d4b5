#include "actors/extension/crash_trap.hpp"

#include <dlfcn.h>
#include <execinfo.h>
#include <signal.h>
#include <sys/mman.h>
#include <ucontext.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <caf/actor_system_config.hpp>
#include <caf/thread_hook.hpp>
#include <cstdlib>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "actors/extension/handler_stack.hpp"
#include "actors/extension/quarantine.hpp"

namespace troupe::actors {

namespace {

struct fatal_signal {
  int number;
  const char* text;
  struct sigaction previous {};
};

std::array<fatal_signal, 6> fatal_signals{{{SIGSEGV, "SIGSEGV (an invalid memory access)"},
                                           {SIGBUS, "SIGBUS (an invalid memory access)"},
                                           {SIGFPE, "SIGFPE (an invalid division)"},
                                           {SIGILL, "SIGILL (an illegal instruction)"},
                                           {SIGTRAP, "SIGTRAP (a trap instruction)"},
                                           {SIGABRT, "SIGABRT (an abort or a failed assertion)"}}};

/// Never freed, because a signal may arrive while the process exits.
std::map<const void*, std::string>* plugins_by_base = nullptr;
pid_t node_process_id = 0;

/// It needs no constructor, so a signal handler may read it in any thread.
struct trap_state {
  std::atomic<std::atomic<const char*>*> cause{nullptr};  ///< null: no handler runs
  std::atomic<bool> is_in_node{false};
  std::array<char, 80> request_type{};  ///< not on the heap, which the handler may overwrite
  handler_stack* stack = nullptr;
};
constinit thread_local trap_state this_trap;
/// A handler that runs or has crashed may have corrupted the memory in which another thread crashes.
std::atomic<const char*> running_type{nullptr};
std::atomic<const char*> crashed_type{nullptr};

[[noreturn]] void stop_this_thread(const char* cause) {
  crashed_type = this_trap.request_type.data();
  *this_trap.cause = cause;
  for (;;) ::pause();
}

/// Gives the thread a stack on which the signal of a stack overflow can be handled.
class trapped_thread {
 public:
  trapped_thread() {
    const stack_t own{signal_stack_.data(), 0, signal_stack_.size()};
    ::sigaltstack(&own, &previous_);
  }
  /// exit() destroys the objects of the calling thread before anything else.
  ~trapped_thread() {
    intercept_exit("a call of exit()");
    ::sigaltstack(&previous_, nullptr);
  }

  handler_stack& stack_for_handlers() { return stack_ ? *stack_ : stack_.emplace(); }

 private:
  std::vector<char> signal_stack_ = std::vector<char>(128 << 10);
  stack_t previous_{};
  std::optional<handler_stack> stack_;
};

trapped_thread& trap_this_thread() {
  thread_local trapped_thread prepared;
  return prepared;
}

struct trapping_hook final : caf::thread_hook {
  void init(caf::actor_system&) override {}
  void thread_started() override { trap_this_thread(); }
  void thread_terminates() override {}
};

/// A write that faults just outside mapped memory has probably overwritten that memory on its way.
bool is_overrun(const siginfo_t& info, [[maybe_unused]] const ucontext_t& context) {
  if (info.si_signo != SIGSEGV || info.si_code <= 0) return false;
#ifdef __x86_64__
  constexpr int write_access = 2;
  if ((context.uc_mcontext.gregs[REG_ERR] & write_access) == 0) return false;
#endif
  constexpr std::uintptr_t widest_stride_bytes = 256;
  const auto page_bytes = static_cast<std::uintptr_t>(::getpagesize());
  const auto address = reinterpret_cast<std::uintptr_t>(info.si_addr);
  const auto page = address - address % page_bytes;
  if (page == 0 || this_trap.stack->contains(address)) return false;
  const auto is_mapped = [&](std::uintptr_t at) {
    return ::msync(reinterpret_cast<void*>(at), page_bytes, MS_ASYNC) == 0;
  };
  if (address - page < widest_stride_bytes) return is_mapped(page - page_bytes);
  return page + page_bytes - address <= widest_stride_bytes && is_mapped(page + page_bytes);
}

const std::string* plugin_on_stack() {
  std::array<void*, 64> frames{};
  const auto count = static_cast<std::size_t>(::backtrace(frames.data(), frames.size()));
  for (const void* frame : std::span(frames).first(count)) {
    Dl_info object{};
    if (::dladdr(frame, &object) == 0) continue;
    if (const auto found = plugins_by_base->find(object.dli_fbase); found != plugins_by_base->end())
      return &found->second;
  }
  return nullptr;
}

void on_fatal_signal(int number, siginfo_t* info, void* context) {
  const auto& fatal = *std::ranges::find(fatal_signals, number, &fatal_signal::number);
  const bool is_of_this_thread = info->si_code > 0 || (info->si_code == SI_TKILL && info->si_pid == ::getpid());
  const char* suspect = crashed_type != nullptr ? crashed_type.load() : running_type.load();
  if (is_of_this_thread && this_trap.cause != nullptr) {
    if (!this_trap.is_in_node && !is_overrun(*info, *static_cast<ucontext_t*>(context))) stop_this_thread(fatal.text);
    report_and_quarantine(fatal.text, "request type ", this_trap.request_type.data());
    ::signal(number, SIG_DFL);
  } else if (is_of_this_thread && suspect != nullptr) {
    report_and_quarantine(fatal.text, "request type ", suspect);
    ::signal(number, SIG_DFL);
  } else if (const auto* plugin = is_of_this_thread ? plugin_on_stack() : nullptr) {
    report_and_quarantine(fatal.text, "plug-in ", *plugin);
    ::signal(number, SIG_DFL);
  } else {
    ::sigaction(number, &fatal.previous, nullptr);
  }
  ::raise(number);  // It is delivered when this function returns.
}

}  // namespace

void watch_for_crashes_of(const std::string& plugin, const void* base) {
  if (plugins_by_base == nullptr) {
    plugins_by_base = new std::map<const void*, std::string>;
    plugin_on_stack();  // The first backtrace loads a library, which a signal handler must not do.
    node_process_id = ::getpid();
    std::at_quick_exit([] { intercept_exit("a call of quick_exit()"); });
    struct sigaction action {};
    action.sa_sigaction = on_fatal_signal;
    action.sa_flags = SA_SIGINFO | SA_ONSTACK;
    for (auto& fatal : fatal_signals) ::sigaction(fatal.number, &action, &fatal.previous);
  }
  plugins_by_base->emplace(base, plugin);
}

void trap_threads_of(caf::actor_system_config& config) { config.add_thread_hook<trapping_hook>(); }

void intercept_exit(const char* cause) {
  if (::getpid() != node_process_id) return;  // No plug-in is loaded, or this is a child that a plug-in has forked.
  if (this_trap.cause != nullptr) stop_this_thread(cause);
  if (const auto* plugin = plugin_on_stack()) report_and_quarantine(cause, "plug-in ", *plugin);
}

crash_trap::crash_trap(const std::string& request_type, std::atomic<const char*>& cause) {
  this_trap.stack = &trap_this_thread().stack_for_handlers();
  auto& name = this_trap.request_type;
  name[request_type.copy(name.data(), name.size() - 1)] = '\0';
  running_type = name.data();
  this_trap.cause = &cause;
}

crash_trap::~crash_trap() {
  this_trap.cause = nullptr;
  running_type = nullptr;
}

void crash_trap::run(const std::function<void()>& handler) const { this_trap.stack->run(handler); }

crash_trap::in_node::in_node() { this_trap.is_in_node = true; }

crash_trap::in_node::~in_node() { this_trap.is_in_node = false; }

std::size_t crash_trap::free_stack_bytes() { return this_trap.stack->free_bytes(); }

}  // namespace troupe::actors
