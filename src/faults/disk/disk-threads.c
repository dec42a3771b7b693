/*
 * Follows all threads of a program and its descendants with ptrace(2). A request may fail at any time because its
 * thread was killed; the exit is then reported as usual.
 */
#include "disk.h"

#include <elf.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <time.h>

#include <linux/ptrace.h>

/* How PTRACE_O_TRACESYSGOOD marks the return from a call. */
enum { SYSCALL_STOP = SIGTRAP | 0x80 };

typedef struct Thread {
  pid_t id;
  Call call;
  /* The signal and event of a stop that is not handled yet, or 0. */
  int stop;
  /* The last result of `begin_call`. */
  int decision;
  int64_t stopped_ms;
  struct Thread *next;
} Thread;

static Thread *threads;

int64_t now_ms(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* The C libraries disagree about the declarations of ptrace(). */
static long trace(long request, pid_t id, uintptr_t address, uintptr_t data) {
  return syscall(SYS_ptrace, request, (long)id, address, data);
}

static Thread **entry_of(pid_t id) {
  Thread **entry = &threads;
  while (*entry != NULL && (*entry)->id != id) entry = &(*entry)->next;
  return entry;
}

static Thread *find_or_add_thread(pid_t id) {
  Thread **entry = entry_of(id);
  if (*entry == NULL && (*entry = calloc(1, sizeof(Thread))) == NULL) fail("calloc");
  (*entry)->id = id;
  return *entry;
}

static void remove_thread(pid_t id) {
  Thread **entry = entry_of(id), *thread = *entry;
  if (thread == NULL) return;
  end_call(&thread->call);
  *entry = thread->next;
  free(thread);
}

/* Returns 0 or an errno. The kernel kills the process and its descendants when the tracer ends. */
int attach(pid_t process) {
  int descendants = PTRACE_O_TRACEFORK | PTRACE_O_TRACEVFORK | PTRACE_O_TRACECLONE | PTRACE_O_TRACEEXEC;
  int options = descendants | PTRACE_O_TRACESECCOMP | PTRACE_O_TRACESYSGOOD | PTRACE_O_EXITKILL;
  if (trace(PTRACE_SEIZE, process, 0, options) < 0) return errno;
  if (threads == NULL) disk.blindness = NULL;
  disk.starts++;
  start_aim();
  find_or_add_thread(process);
  return 0;
}

static void skip_call(pid_t id, long result) {
#ifdef __x86_64__
  trace(PTRACE_POKEUSR, id, offsetof(struct pt_regs, orig_rax), -1);
  trace(PTRACE_POKEUSR, id, offsetof(struct pt_regs, rax), result);
#else
  trace(PTRACE_SETREGSET, id, NT_ARM_SYSTEM_CALL, (uintptr_t) & (struct iovec){&(int){-1}, sizeof(int)});
  trace(PTRACE_SETREGSET, id, NT_PRSTATUS, (uintptr_t) & (struct iovec){&result, sizeof result}); /* Sets only x0. */
#endif
}

static void set_third_argument(pid_t id, uint64_t value) {
#ifdef __x86_64__
  trace(PTRACE_POKEUSR, id, offsetof(struct pt_regs, rdx), value);
#else
  uint64_t registers[3];
  struct iovec first = {registers, sizeof registers};
  if (trace(PTRACE_GETREGSET, id, NT_PRSTATUS, (uintptr_t)&first) < 0) return;
  registers[2] = value;
  trace(PTRACE_SETREGSET, id, NT_PRSTATUS, (uintptr_t)&first);
#endif
}

static void dispatch_call(Thread *thread) {
  int decision = thread->decision = begin_call(&thread->call);
  if (decision == HOLD || decision == WAIT) return;
  if (thread->call.short_count != 0) set_third_argument(thread->id, thread->call.short_count);
  if (decision != PROCEED) skip_call(thread->id, -decision);
  trace(thread->call.change == UNCHANGED ? PTRACE_CONT : PTRACE_SYSCALL, thread->id, 0, 0);
}

static void handle_stop(Thread *thread) {
  int stop = thread->stop, event = stop >> 8;
  thread->stop = 0;
  /* A program may rely on a call preserving its registers. */
  if (thread->call.short_count != 0) set_third_argument(thread->id, thread->call.args[2]);
  thread->call.short_count = 0;
  end_call(&thread->call);
  struct ptrace_syscall_info info = {0};
  if (event != PTRACE_EVENT_SECCOMP) {
    trace(PTRACE_CONT, thread->id, 0, event == 0 && stop != SYSCALL_STOP ? stop : 0);
  } else if (trace(PTRACE_GET_SYSCALL_INFO, thread->id, sizeof info, (uintptr_t)&info) > 0) {
    thread->call = (Call){.thread = thread->id, .arch = info.arch, .number = info.seccomp.nr};
    memcpy(thread->call.args, info.seccomp.args, sizeof thread->call.args);
    thread->stopped_ms = now_ms();
    dispatch_call(thread);
  } else if (errno != ESRCH) {
    fail("PTRACE_GET_SYSCALL_INFO of Linux 5.3");
  }
}

static bool is_group_stop(int stop) { return stop >> 8 == PTRACE_EVENT_STOP && (stop & 0xff) != SIGTRAP; }

/* Takes the exit or stop that waitid() has announced. */
static void collect_event(const siginfo_t *event) {
  pid_t id = event->si_pid;
  int status;
  /*
   * A paused thread has the state `t`, like one in a stopped call. Its event is left unconsumed, so that /proc keeps
   * showing the stop signal, by which src/base/system/proc.ts tells the two apart.
   */
  if (event->si_code == CLD_TRAPPED && is_group_stop(event->si_status)) {
    trace(PTRACE_LISTEN, find_or_add_thread(id)->id, 0, 0);
    return;
  }
  if (waitpid(id, &status, __WALL | WNOHANG) != id) return;
  if (!WIFSTOPPED(status)) {
    remove_thread(id);
    return;
  }
  /* A thread that calls exec takes over the id of its leader. Neither reports an exit. */
  unsigned long former_id;
  if (status >> 16 == PTRACE_EVENT_EXEC && trace(PTRACE_GETEVENTMSG, id, 0, (uintptr_t)&former_id) == 0) {
    remove_thread(former_id);
    remove_thread(id);
  }
  find_or_add_thread(id)->stop = status >> 8;
}

/*
 * Collects all pending events, and returns whether any thread is left. No thread is resumed meanwhile: waitid() has a
 * fixed order, so busy threads would starve the others.
 */
bool collect_events(void) {
  for (;;) {
    siginfo_t event = {0};
    if (waitid(P_ALL, 0, &event, WEXITED | __WALL | WNOHANG | WNOWAIT) < 0) break;
    if (event.si_pid == 0) return true;
    collect_event(&event);
  }
  while (threads != NULL) remove_thread(threads->id);
  return false;
}

/* Handles the collected stops, the waiting calls and the due syncs. Returns the time until the next sync, at most `max_ms`. */
int resume_threads(int max_ms) {
  for (Thread *thread = threads; thread != NULL; thread = thread->next)
    if (thread->stop != 0) handle_stop(thread);
  for (Thread *thread = threads; thread != NULL; thread = thread->next) {
    if (thread->decision == WAIT && !has_reached_aim() && !is_journaling()) dispatch_call(thread);
    if (thread->decision != HOLD || disk.holds_syncs) continue;
    int64_t left_ms = thread->stopped_ms + disk.rule.delay_ms + 1 - now_ms();
    thread->call.was_delayed = left_ms <= 0;
    if (thread->call.was_delayed) dispatch_call(thread);
    else if (left_ms < max_ms) max_ms = left_ms;
  }
  return max_ms;
}

/* Returns when all threads are dead. A new thread stops before it runs, and is killed in the next round. */
void kill_threads(void) {
  while (collect_events()) {
    for (const Thread *thread = threads; thread != NULL; thread = thread->next) kill(thread->id, SIGKILL);
    waitid(P_ALL, 0, &(siginfo_t){0}, WEXITED | __WALL | WNOWAIT);
  }
}
