/*
 * Linux shows only to root what Landlock denies, so landlock.c preloads this library, which logs the denied calls. It changes no call.
 *
 * It cannot see the calls of every program: a static one does not load it, and Go bypasses the C library. So it also logs each exec, and
 * each start of its own. An exec that no start follows tells of such a program.
 *
 * It is linked against no C library, so that it fits whichever one the program has.
 */
#include "landlock-log.h"

#include <dlfcn.h>
#include <elf.h>
#include <netinet/in.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/auxv.h>

/* Every Go program that loads C libraries exports this. */
extern void _cgo_topofstack(void) __attribute__((weak));

/* They are copies, because a program that sets its title overwrites its environment. */
static char log_path[4096], own_path[4096];

static void append(Kind kind, long number, const char *program) {
  if (log_path[0] != '\0' && program != NULL) append_record(log_path, kind, number, program);
}

/* C libraries disagree about the types of these functions, so only the linker gets their real names. */
#define DEFINE(type, name, ...)                    \
  type logging_##name(__VA_ARGS__) __asm__(#name); \
  type logging_##name(__VA_ARGS__)
#define REPLACE(name, ...)                \
  static int (*next_##name)(__VA_ARGS__); \
  DEFINE(int, name, __VA_ARGS__)
/* The constructor of another library may call a function before ours has run. */
#define FIND(name) (next_##name != NULL || (*(void **)&next_##name = dlsym(RTLD_NEXT, #name)) != NULL)
#define NEXT(name, ...) (FIND(name) ? next_##name(__VA_ARGS__) : (errno = ENOSYS, -1))

REPLACE(connect, int own, const struct sockaddr_in *to, socklen_t size) {
  static in_port_t last_port;
  int result = NEXT(connect, own, to, size);
  if (result == 0 || errno != EACCES || (to->sin_family != AF_INET && to->sin_family != AF_INET6)) return result;
  /* The port has the same place in both families. A client that retries must not fill the disk. */
  if (to->sin_port != last_port) append(DENIED, ntohs(last_port = to->sin_port), own_path);
  return result;
}

static int after_failed_exec(int result) {
  append(OBSERVED, getpid(), "");
  return result;
}

#define EXEC(name, file, ...) (append(EXECUTING, getpid(), file), after_failed_exec(NEXT(name, file, __VA_ARGS__)))
REPLACE(execv, const char *file, char **words) { return EXEC(execv, file, words); }
REPLACE(execvp, const char *file, char **words) { return EXEC(execvp, file, words); }
REPLACE(execve, const char *file, char **words, char **env) { return EXEC(execve, file, words, env); }
REPLACE(execvpe, const char *file, char **words, char **env) { return EXEC(execvpe, file, words, env); }

/* The C library's functions for lists would not call ours. execle() has the environment after the end of its list. */
#define EXEC_LIST(exec)                                                        \
  va_list list;                                                                \
  size_t count = 0;                                                            \
  va_start(list, first);                                                       \
  for (char *word = first; word != NULL; word = va_arg(list, char *)) count++; \
  va_end(list);                                                                \
  char *words[count + 1];                                                      \
  words[0] = first;                                                            \
  va_start(list, first);                                                       \
  for (size_t at = 1; at <= count; at++) words[at] = va_arg(list, char *);     \
  int result = exec;                                                           \
  va_end(list);                                                                \
  return result
DEFINE(int, execl, const char *file, char *first, ...) { EXEC_LIST(logging_execv(file, words)); }
DEFINE(int, execlp, const char *file, char *first, ...) { EXEC_LIST(logging_execvp(file, words)); }
DEFINE(int, execle, const char *file, char *first, ...) { EXEC_LIST(logging_execve(file, words, va_arg(list, char **))); }

/* Nor do system() and popen(). Their shell loads this library unless the program has changed its own environment. */
static void before_shell(void) {
  const char *libraries = getenv("LD_PRELOAD");
  if (libraries == NULL || strstr(libraries, "landlock-log.so") == NULL || getenv(LOG_VARIABLE) == NULL) append(LOST, 0, "sh");
}

REPLACE(system, const char *command) { return before_shell(), NEXT(system, command); }

static void *(*next_popen)(const char *, const char *);
DEFINE(void *, popen, const char *command, const char *mode) {
  before_shell();
  return FIND(popen) ? next_popen(command, mode) : NULL;
}

static int after_spawn(int error, const pid_t *child, const char *file) {
  if (error == 0 && child != NULL) append(SPAWNED, *child, file);
  return error;
}

REPLACE(posix_spawn, pid_t *child, const char *file, void *actions, void *attributes, char **words, char **env) {
  return after_spawn(NEXT(posix_spawn, child, file, actions, attributes, words, env), child, file);
}

REPLACE(posix_spawnp, pid_t *child, const char *file, void *actions, void *attributes, char **words, char **env) {
  return after_spawn(NEXT(posix_spawnp, child, file, actions, attributes, words, env), child, file);
}

/* A program may have a loader but no C library, as position-independent Go has. */
static bool needs_libraries(void) {
  const Elf64_Phdr *headers = (const Elf64_Phdr *)getauxval(AT_PHDR), *end = headers + getauxval(AT_PHNUM);
  if (headers == NULL || headers->p_type != PT_PHDR) return false;
  uintptr_t base = (uintptr_t)headers - headers->p_vaddr;
  for (const Elf64_Phdr *header = headers; header < end; header++) {
    if (header->p_type != PT_DYNAMIC) continue;
    for (const Elf64_Dyn *entry = (const Elf64_Dyn *)(base + header->p_vaddr); entry->d_tag != DT_NULL; entry++)
      if (entry->d_tag == DT_NEEDED) return true;
  }
  return false;
}

__attribute__((constructor)) static void initialize(void) {
  int before = errno;
  /* dlsym() is not safe after vfork(). */
  (void)(FIND(connect) && FIND(execv) && FIND(execvp) && FIND(execve) && FIND(execvpe) && FIND(posix_spawn) && FIND(posix_spawnp));
  const char *log = getenv(LOG_VARIABLE), *own = (const char *)getauxval(AT_EXECFN);
  if (log != NULL) strncpy(log_path, log, sizeof log_path - 1);
  if (own != NULL) strncpy(own_path, own, sizeof own_path - 1);
  append(_cgo_topofstack == NULL && needs_libraries() ? OBSERVED : EXECUTING, getpid(), own_path);
  errno = before;
}

/* Without this, a program with GCC's address sanitizer refuses to start behind a preloaded library. */
const char *__asan_default_options(void) { return "verify_asan_link_order=0"; }
