/*
 * Makes the programs into which it is preloaded see Linux as if it were macOS, as docs/reference/platforms.md outlines. It knows
 * macOS only from Apple's manuals and sources. compile.sh compiles it, and defines LIBRARY and PLATFORM_SCRIPT as paths.
 *
 * It imitates macOS's file locks, loopback addresses, port binding, shorter socket paths, reaping of orphans, recursive file watchers
 * that miss their first 200 ms, and the connections that a profile of sandbox-exec denies, with their entries in the system log.
 */
#define _GNU_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <execinfo.h>
#include <fcntl.h>
#include <limits.h>
#include <netdb.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))
#define O_SHLOCK 0x10
#define O_EXLOCK 0x20

static int fail(int code) {
  errno = code;
  return -1;
}

static int begins(const char *text, const char *start) { return strncmp(text, start, strlen(start)) == 0; }

static int is_among(const char *word, const char *const *words) {
  while (*words != NULL && strcmp(word, *words) != 0) words++;
  return *words != NULL;
}
#define AMONG(word, ...) is_among(word, (const char *const[]){__VA_ARGS__, NULL})

/* Every Node runs platform.cjs first, which takes itself out of the variable again. */
__attribute__((constructor)) static void greet_node(void) {
  if (dlsym(RTLD_DEFAULT, "node_module_register") == NULL) return;
  const char *given = getenv("NODE_OPTIONS");
  char *options;
  if (asprintf(&options, "--require \"%s\"%s%s", PLATFORM_SCRIPT, given ? " " : "", given ? given : "") > 0)
    setenv("NODE_OPTIONS", options, 1);
}

/* Files */

static int is_called_by(const char *function) {
  void *frames[8];
  Dl_info found;
  for (int at = backtrace(frames, 8); at-- > 0;)
    if (dladdr(frames[at], &found) && found.dli_sname && strcmp(found.dli_sname, function) == 0) return 1;
  return 0;
}

/* /proc stays for the programs that macOS has too, and for what Node would ask the kernel of macOS in other ways. */
static int is_missing(const char *path) {
  if (AMONG(basename(path), "flock", "setsid", "prlimit", "unshare", "timeout", "pidof")) return 1;
  if (strcmp(path, "/dev/full") == 0) return 1;
  if (strcmp(path, "/proc") != 0 && !begins(path, "/proc/")) return 0;
  if (AMONG(program_invocation_short_name, "ps", "pgrep", "lsof")) return 0;
  if (AMONG(path, "/proc/self/exe", "/proc/stat", "/proc/cpuinfo", "/proc/meminfo")) return 0;
  return strcmp(path, "/proc/self/stat") != 0 || !is_called_by("uv_resident_set_memory");
}

/* Returns the descriptor that a path such as /dev/fd/3 names, or -1. */
static int descriptor_in(const char *path) {
  if (begins(path, "/dev/fd/")) return atoi(path + strlen("/dev/fd/"));
  return AMONG(path, "/dev/stdin") ? 0 : AMONG(path, "/dev/stdout") ? 1 : AMONG(path, "/dev/stderr") ? 2 : -1;
}

int open64(const char *path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  int mode = va_arg(rest, int);
  va_end(rest);
  if (is_missing(path)) return fail(ENOENT);
  /* The new descriptor shares its flags with the old one. */
  if (descriptor_in(path) >= 0) return fcntl(descriptor_in(path), flags & O_CLOEXEC ? F_DUPFD_CLOEXEC : F_DUPFD, 0);
  int file = REAL(open64)(path, flags & ~(O_SHLOCK | O_EXLOCK), mode);
  if (file < 0 || (flags & (O_SHLOCK | O_EXLOCK)) == 0) return file;
  if (flock(file, (flags & O_EXLOCK ? LOCK_EX : LOCK_SH) | (flags & O_NONBLOCK ? LOCK_NB : 0)) == 0) return file;
  int code = errno;
  close(file);
  return fail(code);
}
int open(const char *, int, ...) __attribute__((alias("open64")));

int access(const char *path, int mode) { return is_missing(path) ? fail(ENOENT) : REAL(access)(path, mode); }

int faccessat(int folder, const char *path, int mode, int flags) {
  return is_missing(path) ? fail(ENOENT) : REAL(faccessat)(folder, path, mode, flags);
}

ssize_t readlink(const char *path, char *target, size_t size) {
  return is_missing(path) ? fail(ENOENT) : REAL(readlink)(path, target, size);
}

DIR *opendir(const char *path) { return REAL(opendir)(is_missing(path) ? "" : path); }

int scandir64(const char *path, struct dirent64 ***list, int (*keep)(const struct dirent64 *),
              int (*compare)(const struct dirent64 **, const struct dirent64 **)) {
  return is_missing(path) ? fail(ENOENT) : REAL(scandir64)(path, list, keep, compare);
}

/* Programs. This runs between fork and exec, so it allocates nothing. */

#define PROFILE_VARIABLE "MACOS_SANDBOX_PROFILE"

static __typeof__(&execve) real_execve, real_execvpe;
/* NULL outside a sandbox. */
static const char *own_profile;

__attribute__((constructor)) static void find_exec(void) {
  real_execve = REAL(execve);
  real_execvpe = REAL(execvpe);
  if (getenv(PROFILE_VARIABLE) != NULL) own_profile = strdup(getenv(PROFILE_VARIABLE));
}

static int start(__typeof__(&execve) exec, const char *file, char *const *words, char *const *variables) {
  if (is_missing(file)) return fail(ENOENT);
  const char *profile = own_profile;
  if (strcmp(file, "/usr/bin/sandbox-exec") == 0) {
    /* Sandboxes cannot be nested. */
    if (profile != NULL || strcmp(words[1], "-p") != 0) _exit(71);
    profile = words[2], file = words[3], words += 3, exec = real_execvpe;
  }
  char profile_variable[sizeof PROFILE_VARIABLE "=" + (profile ? strlen(profile) : 0)];
  strcpy(stpcpy(profile_variable, PROFILE_VARIABLE "="), profile ? profile : "");
  size_t word_count = 0, count = 0;
  while (words[word_count] != NULL) word_count++;
  while (variables[count] != NULL) count++;
  char *own_words[word_count + 1], *own_variables[count + 3];
  memcpy(own_words, words, sizeof own_words);
  if (strcmp(file, "/usr/sbin/lsof") == 0) file = "/usr/bin/lsof";
  if (strcmp(file, "/usr/bin/log") == 0) file = LIBRARY ".log-stream";
  /* Linux's ps has another letter for the environment. */
  if (strcmp(file, "/bin/ps") == 0 && word_count > 1 && strcmp(words[1], "-axEww") == 0) own_words[1] = "axeww";
  /* A program that is started with an empty environment is on macOS too. */
  size_t kept = 0;
  for (size_t at = 0; at < count; at++)
    if (!begins(variables[at], "LD_PRELOAD=") && !begins(variables[at], PROFILE_VARIABLE "=")) own_variables[kept++] = variables[at];
  own_variables[kept++] = "LD_PRELOAD=" LIBRARY;
  if (profile != NULL) own_variables[kept++] = profile_variable;
  own_variables[kept] = NULL;
  return exec(file, own_words, own_variables);
}

int execve(const char *file, char *const *words, char *const *variables) { return start(real_execve, file, words, variables); }

int execvp(const char *file, char *const *words) { return start(real_execvpe, file, words, environ); }

/* Processes */

static int is_orphaned_zombie(pid_t pid) {
  char path[32], stat[128] = "";
  snprintf(path, sizeof path, "/proc/%d/stat", pid);
  int file = openat(AT_FDCWD, path, O_RDONLY | O_CLOEXEC);
  if (file < 0) return 0;
  ssize_t length = read(file, stat, sizeof stat - 1);
  close(file);
  return length > 0 && strstr(stat, ") Z 1 ") != NULL;
}

/* launchd reaps orphans at once. The first process of a container may take seconds, or never do it. */
int kill(pid_t pid, int signal) {
  return signal == 0 && pid > 0 && is_orphaned_zombie(pid) ? fail(ESRCH) : syscall(SYS_kill, pid, signal);
}

/* Sockets */

/* `localhost` is ::1 and then 127.0.0.1, whatever /etc/hosts says. glibc gives these two for a missing name. */
int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints, struct addrinfo **found) {
  if (name == NULL || strcmp(name, "localhost") != 0) return REAL(getaddrinfo)(name, service, hints, found);
  struct addrinfo loopback = hints != NULL ? *hints : (struct addrinfo){0};
  loopback.ai_flags &= ~(AI_PASSIVE | AI_ADDRCONFIG | AI_CANONNAME);
  return REAL(getaddrinfo)(NULL, service != NULL ? service : "0", &loopback, found);
}

static int listens_everywhere(int port) {
  char wanted[64], line[256];
  int is_found = 0;
  FILE *table = fopen("/proc/net/tcp", "re");
  snprintf(wanted, sizeof wanted, ": 00000000:%04X 00000000:0000 0A", port);
  while (table != NULL && !is_found && fgets(line, sizeof line, table) != NULL) is_found = strstr(line, wanted) != NULL;
  if (table != NULL) fclose(table);
  return is_found;
}

int bind(int socket, __CONST_SOCKADDR_ARG address, socklen_t size) {
  const struct sockaddr_un *local = address.__sockaddr_un__;
  if (local->sun_family == AF_UNIX && local->sun_path[0] == '\0') return fail(ENOENT);
  if (local->sun_family == AF_UNIX && strnlen(local->sun_path, sizeof local->sun_path) > 103) return fail(ENAMETOOLONG);
  if (local->sun_family != AF_INET) return REAL(bind)(socket, address, size);
  struct sockaddr_in own = *address.__sockaddr_in__;
  in_addr_t host = ntohl(own.sin_addr.s_addr);
  if (host >> 24 == 127 && host != INADDR_LOOPBACK) return fail(EADDRNOTAVAIL);
  if (REAL(bind)(socket, address, size) == 0) return 0;
  if (errno != EADDRINUSE) return -1;
  if (host == INADDR_ANY || !listens_everywhere(ntohs(own.sin_port))) return fail(EADDRINUSE);
  /* macOS allows this. Here the socket gets another port, which is enough to deceive whoever only tests the address. */
  own.sin_port = 0;
  return REAL(bind)(socket, (struct sockaddr *)&own, size);
}

/* `message` is the rest of the rule, from the text of its modifier `with message` on. */
static void log_denial(const char *target, const char *message) {
  int log = openat(AT_FDCWD, LIBRARY ".log", O_WRONLY | O_APPEND | O_CLOEXEC);
  if (log < 0) return;
  dprintf(log, "{\"eventMessage\":\"Sandbox: %s(%d) deny(1) network-outbound %s\\n%.*s\"}\n", program_invocation_short_name, getpid(), target,
          (int)strcspn(message, "\""), message);
  close(log);
}

int connect(int socket, __CONST_SOCKADDR_ARG address, socklen_t size) {
  char rule[PATH_MAX + 80] = "", target[PATH_MAX];
  int family = address.__sockaddr__->sa_family;
  /* The port has the same place in both families. */
  if (own_profile != NULL && (family == AF_INET || family == AF_INET6)) {
    int port = ntohs(address.__sockaddr_in__->sin_port);
    sprintf(rule, "(deny network-outbound (remote tcp \"*:%d\")", port);
    sprintf(target, "remote:*:%d", port);
  }
  if (own_profile != NULL && family == AF_UNIX && realpath(address.__sockaddr_un__->sun_path, target) != NULL)
    sprintf(rule, "(deny network-outbound (remote unix-socket (path-literal \"%s\"))", target);
  const char *found = rule[0] == '\0' ? NULL : strstr(own_profile, rule), modifier[] = " (with message \"";
  if (found == NULL) return REAL(connect)(socket, address, size);
  found += strlen(rule);
  log_denial(target, begins(found, modifier) ? found + strlen(modifier) : "");
  return fail(EPERM);
}
