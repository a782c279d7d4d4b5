#include "actors/extension/crash_trap.hpp"

#include <dlfcn.h>
#include <fmt/format.h>
#include <signal.h>
#include <unistd.h>
#include <unwind.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <caf/actor_system_config.hpp>
#include <caf/thread_hook.hpp>
#include <cstdlib>
#include <map>
#include <optional>
#include <utility>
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

struct crash {
  const char* cause = nullptr;
  const char* request_type = nullptr;
  const std::string* plugin = nullptr;  ///< the innermost one on the stack
  int frames = 0;
  std::array<char, max_backtrace_bytes> backtrace{};
  std::size_t backtrace_size = 0;
};

/// Empty while the thread runs no handler. It is not on the heap, which the handler may overwrite.
constinit thread_local std::array<char, 80> type_of_thread{};
constinit thread_local const crash* crash_being_traced = nullptr;
/// A running handler may have corrupted the memory in which another thread crashes.
std::atomic<const char*> running_type{nullptr};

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

_Unwind_Reason_Code add_frame(_Unwind_Context* frame, void* argument) {
  constexpr int max_frames = 64;
  auto& found = *static_cast<crash*>(argument);
  int is_exact = 0;
  auto address = _Unwind_GetIPInfo(frame, &is_exact);
  if (is_exact == 0) --address;  // A return address may belong to the source line after the call.
  Dl_info object{};
  if (::dladdr(reinterpret_cast<void*>(address), &object) == 0) return _URC_NO_REASON;
  const auto plugin = plugins_by_base->find(object.dli_fbase);
  if (found.plugin == nullptr && plugin != plugins_by_base->end()) found.plugin = &plugin->second;
  auto* text = found.backtrace.data();
  const auto written = fmt::format_to_n(text + found.backtrace_size, max_backtrace_bytes - found.backtrace_size,
                                        "  at {} {:#x} {:.200}\n", object.dli_fname,
                                        address - reinterpret_cast<std::uintptr_t>(object.dli_fbase),
                                        object.dli_sname != nullptr ? object.dli_sname : "");
  found.backtrace_size = static_cast<std::size_t>(written.out - text);
  return ++found.frames < max_frames ? _URC_NO_REASON : _URC_END_OF_STACK;
}

/// Returns only if the node does not restart: true if the crash was reported as that of a plug-in.
bool blame(const crash& found) {
  const std::string_view backtrace(found.backtrace.data(), found.backtrace_size);
  if (found.request_type != nullptr)
    report_and_quarantine(found.cause, "request type", found.request_type, backtrace);
  else if (found.plugin != nullptr)
    report_and_quarantine(found.cause, "plug-in", *found.plugin, backtrace);
  return found.request_type != nullptr || found.plugin != nullptr;
}

bool trace_and_blame(const char* cause, const char* suspected_type) {
  crash found{cause, type_of_thread.front() != '\0' ? type_of_thread.data() : suspected_type};
  crash_being_traced = &found;
  _Unwind_Backtrace(add_frame, &found);
  crash_being_traced = nullptr;
  return blame(found);
}

void on_fatal_signal(int number, siginfo_t* info, void*) {
  const auto& fatal = *std::ranges::find(fatal_signals, number, &fatal_signal::number);
  bool is_reported = false;
  // Tracing a corrupt stack causes a second signal. The frames up to there must do.
  if (const auto* interrupted = std::exchange(crash_being_traced, nullptr))
    is_reported = blame(*interrupted);
  else if (info->si_code > 0 || (info->si_code == SI_TKILL && info->si_pid == ::getpid()))
    is_reported = trace_and_blame(fatal.text, running_type);
  if (is_reported)
    ::signal(number, SIG_DFL);
  else
    ::sigaction(number, &fatal.previous, nullptr);
  ::raise(number);
}

}  // namespace

void watch_for_crashes_of(const std::string& plugin, const void* base) {
  if (plugins_by_base == nullptr) {
    plugins_by_base = new std::map<const void*, std::string>;
    node_process_id = ::getpid();
    std::at_quick_exit([] { intercept_exit("a call of quick_exit()"); });
    struct sigaction action {};
    action.sa_sigaction = on_fatal_signal;
    action.sa_flags = SA_SIGINFO | SA_ONSTACK | SA_NODEFER;
    for (auto& fatal : fatal_signals) ::sigaction(fatal.number, &action, &fatal.previous);
  }
  plugins_by_base->emplace(base, plugin);
}

void trap_threads_of(caf::actor_system_config& config) { config.add_thread_hook<trapping_hook>(); }

void intercept_exit(const char* cause) {
  // Otherwise no plug-in is loaded, or this is a child that a plug-in has forked.
  if (::getpid() == node_process_id) trace_and_blame(cause, nullptr);
}

void run_on_handler_stack(const std::function<void()>& work) { trap_this_thread().stack_for_handlers().run(work); }

blame_scope::blame_scope(const std::string& request_type) {
  type_of_thread[request_type.copy(type_of_thread.data(), type_of_thread.size() - 1)] = '\0';
  running_type = type_of_thread.data();
}

blame_scope::~blame_scope() {
  running_type = nullptr;
  type_of_thread.front() = '\0';
}

}  // namespace troupe::actors
