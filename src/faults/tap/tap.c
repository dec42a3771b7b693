/*
 * The tap's launcher runs a command, and sends its TCP connections to other processes of the run through the relay. It needs Linux 5.9, and
 * no privileges.
 *
 *   tap SOCKET NAME FILE ARGV0 [ARG...]   runs FILE as the process NAME; the relay listens at the abstract unix socket SOCKET
 *   tap --check                           prints "borrows" or "replaces" (see `redirect`), or fails and says what the kernel refuses
 *
 * A seccomp filter stops each connect() of the command and its descendants, and no other call: see seccomp_unotify(2). The launcher stays
 * their ancestor, because Yama lets nobody else look into a process. The command leads a session of its own, so signals, pauses and limits
 * reach it as they would without the launcher, and never reach the launcher. The launcher names itself "tap:PID" after the command, and
 * ends in the same way as the command.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/seccomp.h>
#include <linux/sock_diag.h>

#if defined(__x86_64__)
#define ARCH AUDIT_ARCH_X86_64
#elif defined(__aarch64__)
#define ARCH AUDIT_ARCH_AARCH64
#else
#error "the tap knows only x64 and arm64"
#endif
#ifndef SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV
#define SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV (1UL << 5)
#endif

/* The relay answers with one of these, or with the port to connect to instead. */
enum { DIRECT = 0, REFUSE = -1 };
/* How many redirected sockets are remembered. */
enum { REDIRECTED_MAX = 4096 };

typedef union { struct sockaddr any; struct sockaddr_in v4; struct sockaddr_in6 v6; } Address;
/* Points into an Address. An IPv4 address counts as such in an IPv6 socket too. */
typedef struct { int family; unsigned char *bytes; size_t size; } Host;

static const char *relay_name, *own_name;
static int calls, diagnostics, relay = -1;

static _Noreturn void fail(const char *what) {
  dprintf(2, "clusterctl: tap: %s: %s\n", what, strerror(errno));
  _exit(errno == ENOENT ? 127 : 126);
}

/* Says once that connections go past the relay. */
static void warn(const char *why) {
  static bool has_warned;
  if (!has_warned) dprintf(2, "clusterctl: warning: faults miss connections of %s: %s: %s\n", own_name, why, strerror(errno));
  has_warned = true;
}

static Host host_of(Address *address) {
  if (address->any.sa_family == AF_INET) return (Host){AF_INET, (unsigned char *)&address->v4.sin_addr, 4};
  unsigned char *bytes = address->v6.sin6_addr.s6_addr;
  return IN6_IS_ADDR_V4MAPPED(&address->v6.sin6_addr) ? (Host){AF_INET, bytes + 12, 4} : (Host){AF_INET6, bytes, 16};
}

static bool is_loopback(Host host) {
  return host.family == AF_INET ? host.bytes[0] == 127 : memcmp(host.bytes, &in6addr_loopback, 16) == 0;
}

static void set_loopback(Host host) {
  memcpy(host.bytes, host.family == AF_INET ? (const void *)"\177\0\0\1" : &in6addr_loopback, host.size);
}

/* Whether the address belongs to this machine. Servers that listen everywhere often advertise that of a network card. */
static bool is_local(Host host) {
  struct ifaddrs *all;
  if (is_loopback(host)) return true;
  if ((host.family == AF_INET6 && IN6_IS_ADDR_LINKLOCAL((struct in6_addr *)host.bytes)) || getifaddrs(&all) < 0) return false;
  bool is_found = false;
  for (struct ifaddrs *one = all; one != NULL && !is_found; one = one->ifa_next)
    if (one->ifa_addr != NULL && one->ifa_addr->sa_family == host.family)
      is_found = memcmp(host_of((Address *)one->ifa_addr).bytes, host.bytes, host.size) == 0;
  freeifaddrs(all);
  return is_found;
}

/* Returns the inode of the socket that would accept a connection to this address, or 0 if there is none. See sock_diag(7). */
static unsigned listener_at(Address *to) {
  Host host = host_of(to);
  struct { struct nlmsghdr head; struct inet_diag_req_v2 body; } question = {
      {.nlmsg_len = sizeof question, .nlmsg_type = SOCK_DIAG_BY_FAMILY, .nlmsg_flags = NLM_F_REQUEST},
      {.sdiag_family = host.family, .sdiag_protocol = IPPROTO_TCP,
       .id = {.idiag_sport = to->v4.sin_port, .idiag_if = 1, .idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}}}};
  struct { struct nlmsghdr head; struct inet_diag_msg body; } answer;
  memcpy(question.body.id.idiag_src, host.bytes, host.size);
  if (send(diagnostics, &question, sizeof question, 0) < 0 || recv(diagnostics, &answer, sizeof answer, 0) < 0) return 0;
  return answer.head.nlmsg_type == SOCK_DIAG_BY_FAMILY ? answer.body.idiag_inode : 0;
}

/* Sends the line "HOST PORT INODE NAME", and returns the answer, which has 32 bits. Without a relay, that is DIRECT. */
static int ask_relay(Address *to, unsigned listener) {
  if (relay < 0) {
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    memcpy(address.sun_path + 1, relay_name, strnlen(relay_name, sizeof address.sun_path - 1));
    relay = socket(AF_UNIX, SOCK_STREAM, 0);
    (void)!connect(relay, (struct sockaddr *)&address, sizeof address); /* If this fails, so does the question. */
  }
  char host[INET6_ADDRSTRLEN];
  inet_ntop(host_of(to).family, host_of(to).bytes, host, sizeof host);
  uint32_t answer;
  errno = ECONNRESET; /* The end of a stream sets no error. */
  if (dprintf(relay, "%s %d %u %s\n", host, ntohs(to->v4.sin_port), listener, own_name) > 0 &&
      recv(relay, &answer, sizeof answer, MSG_WAITALL) == sizeof answer)
    return (int32_t)ntohl(answer);
  warn("the relay does not answer");
  close(relay);
  relay = -1;
  return DIRECT;
}

/* Tries an address at which nothing listens. A firewall may still lead it somewhere, or drop the attempt. */
static bool is_refused(Address *to) {
  int probe = socket(to->any.sa_family, SOCK_STREAM, 0);
  setsockopt(probe, SOL_SOCKET, SO_SNDTIMEO, &(struct timeval){.tv_usec = 100000}, sizeof(struct timeval));
  bool is_so = connect(probe, &to->any, sizeof *to) < 0 && errno == ECONNREFUSED;
  close(probe);
  return is_so;
}

/*
 * Decides where a connection goes. A call is never left to the kernel just because nothing listens: the server might begin to listen in
 * that moment, and the connection would escape all faults.
 */
static int route(Address *to) {
  for (;;) {
    unsigned listener = listener_at(to);
    int answer = ask_relay(to, listener);
    if (answer != DIRECT) return answer;
    if (listener == 0 && is_refused(to)) return REFUSE;
    if (listener_at(to) == listener) return DIRECT;
  }
}

/* Returns the number after a label in a file of /proc, or -1. */
static long number_in(const char *path, const char *label, int base) {
  char text[1024] = {0};
  int file = open(path, O_RDONLY);
  const char *found = read(file, text, sizeof text - 1) > 0 ? strstr(text, label) : NULL;
  close(file);
  return found == NULL ? -1 : strtol(found + strlen(label), NULL, base);
}

static ino_t inode_at(const char *path) {
  struct stat file;
  return stat(path, &file) == 0 ? file.st_ino : 0;
}

/* Reads the address of a call. Returns the inode of its socket, or 0 unless it is a TCP connection to this machine. */
static ino_t inspect(struct seccomp_notif *call, Address *to) {
  size_t size = (socklen_t)call->data.args[2];
  if (size < sizeof to->v4) return 0;
  if (size > sizeof *to) size = sizeof *to;
  struct iovec here = {to, size}, there = {(void *)(uintptr_t)call->data.args[1], size};
  ssize_t got = process_vm_readv(call->pid, &here, 1, &there, 1, 0);
  if (got < 0 && errno == EPERM) warn("the kernel does not let the tap look into it");
  if (got != (ssize_t)size || (to->any.sa_family != AF_INET && to->any.sa_family != AF_INET6)) return 0;
  if (to->any.sa_family == AF_INET6 && size < offsetof(struct sockaddr_in6, sin6_scope_id)) return 0;
  Host host = host_of(to);
  if (memcmp(host.bytes, &in6addr_any, host.size) == 0) set_loopback(host); /* The kernel does the same. */
  char path[64], protocol[32] = {0};
  snprintf(path, sizeof path, "/proc/%u/ns/net", call->pid);
  if (inode_at(path) != inode_at("/proc/self/ns/net")) return 0;
  snprintf(path, sizeof path, "/proc/%u/fd/%d", call->pid, (int)call->data.args[0]);
  if (getxattr(path, "system.sockprotoname", protocol, sizeof protocol - 1) < 0 || strstr(protocol, "TCP") == NULL) return 0;
  bool is_same_family = (strstr(protocol, "v6") != NULL) == (to->any.sa_family == AF_INET6);
  return is_same_family && is_local(host) ? inode_at(path) : 0;
}

/* Returns a descriptor for the caller's own socket, or -1. Docker, for one, refuses this. */
static int borrow_socket(struct seccomp_notif *call) {
  char path[64];
  snprintf(path, sizeof path, "/proc/%u/status", call->pid);
  int process = syscall(SYS_pidfd_open, number_in(path, "\nTgid:", 10), 0);
  int borrowed = syscall(SYS_pidfd_getfd, process, (int)call->data.args[0], 0);
  close(process);
  return borrowed;
}

/* Puts a new socket in the place of the caller's, and returns it, or -1. The options of the old one cannot be read, and are lost. */
static int replace_socket(struct seccomp_notif *call, int family) {
  char path[64];
  snprintf(path, sizeof path, "/proc/%u/fdinfo/%d", call->pid, (int)call->data.args[0]);
  long flags = number_in(path, "flags:", 8);
  int fresh = flags < 0 ? -1 : socket(family, SOCK_STREAM | (flags & O_NONBLOCK), 0);
  if (fresh < 0) return -1;
  setsockopt(fresh, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
  struct seccomp_notif_addfd swap = {call->id, SECCOMP_ADDFD_FLAG_SETFD, fresh, call->data.args[0], flags & O_CLOEXEC};
  if (ioctl(calls, SECCOMP_IOCTL_NOTIF_ADDFD, &swap) >= 0) return fresh;
  close(fresh);
  return -1;
}

/* Carries out a call in the caller's place, and sets `error` to its errno or 0. Returns false if the kernel is to carry it out unchanged. */
static bool redirect(struct seccomp_notif *call, int *error) {
  static ino_t redirected[REDIRECTED_MAX];
  static size_t count;
  Address to = {.v6 = {0}};
  ino_t inode = inspect(call, &to);
  if (inode == 0) return false;
  /* Some clients call connect() again to learn whether the first call has succeeded. */
  for (size_t at = 0; at < REDIRECTED_MAX; at++)
    if (redirected[at] == inode) return false;
  int port = route(&to);
  if (port == DIRECT) return false;
  *error = ECONNREFUSED;
  if (port == REFUSE) return true;
  if (!is_loopback(host_of(&to))) set_loopback(host_of(&to));
  to.v4.sin_port = htons(port); /* The port has the same place in both families. */
  int own = borrow_socket(call);
  if (own < 0) own = replace_socket(call, to.any.sa_family);
  struct stat file;
  /* The caller may have died meanwhile, and its pid may be another's. */
  if (own >= 0 && fstat(own, &file) == 0 && ioctl(calls, SECCOMP_IOCTL_NOTIF_ID_VALID, &call->id) == 0) {
    *error = connect(own, &to.any, sizeof to) == 0 ? 0 : errno;
    if (*error == 0 || *error == EINPROGRESS) redirected[count++ % REDIRECTED_MAX] = file.st_ino;
  }
  close(own);
  return true;
}

static void answer_call(void) {
  struct seccomp_notif call = {0};
  if (ioctl(calls, SECCOMP_IOCTL_NOTIF_RECV, &call) < 0) return; /* A signal has interrupted it. */
  struct seccomp_notif_resp answer = {.id = call.id};
  int error;
  if (redirect(&call, &error)) answer.error = -error;
  else answer.flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE;
  ioctl(calls, SECCOMP_IOCTL_NOTIF_SEND, &answer);
}

/* Filters this process and its descendants. Returns the descriptor at which their calls arrive. */
static int install_filter(void) {
  struct sock_filter code[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, arch)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ARCH, 0, 3),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_connect, 0, 1),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
  };
  struct sock_fprog program = {sizeof code / sizeof *code, code};
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0) fail("no_new_privs");
  /* This is no sandbox, so the kernel need not slow the process down against speculation. */
  unsigned flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_SPEC_ALLOW;
  /* From Linux 5.19 on, signals can be kept from interrupting a call that is being answered. Go sends itself many. */
  int listener = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV, &program);
  if (listener < 0 && errno == EINVAL) listener = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &program);
  if (listener < 0) fail(errno == EBUSY ? "another tap or a sandbox already intercepts system calls" : "seccomp");
  return listener;
}

/* Like fork(), but the child is filtered, and leads a session that takes over the terminal. Sets `calls` in the parent. */
static pid_t fork_filtered(void) {
  int pair[2];
  _Alignas(struct cmsghdr) char space[CMSG_SPACE(sizeof(int))] = {0};
  struct msghdr message = {
      .msg_iov = &(struct iovec){&(char){0}, 1}, .msg_iovlen = 1, .msg_control = space, .msg_controllen = sizeof space};
  struct cmsghdr *header = CMSG_FIRSTHDR(&message);
  bool has_terminal = ioctl(0, TIOCNOTTY) == 0;
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0) fail("socketpair");
  pid_t child = fork();
  if (child < 0) fail("fork");
  if (child == 0) {
    if (setsid() < 0 || (has_terminal && ioctl(0, TIOCSCTTY, 0) < 0)) fail("a session for the command");
    *header = (struct cmsghdr){.cmsg_len = CMSG_LEN(sizeof(int)), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
    calls = install_filter();
    memcpy(CMSG_DATA(header), &calls, sizeof(int));
    if (sendmsg(pair[1], &message, 0) < 0) fail("sendmsg");
    close(calls);
    return 0;
  }
  close(pair[1]);
  if (recvmsg(pair[0], &message, 0) != 1) _exit(126); /* The child has said why. */
  memcpy(&calls, CMSG_DATA(header), sizeof(int));
  close(pair[0]);
  return child;
}

/* Tries everything that the tap needs of the kernel on one connection. */
static int check(void) {
  Address address = {.v4 = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}}}, seen = {.v6 = {0}};
  int server = socket(AF_INET, SOCK_STREAM, 0);
  if (bind(server, &address.any, sizeof address) < 0 || listen(server, 1) < 0) fail("listening on 127.0.0.1");
  getsockname(server, &address.any, &(socklen_t){sizeof address});
  errno = ENOSYS;
  if (listener_at(&address) == 0) fail("sock_diag");
  pid_t child = fork_filtered();
  if (child == 0) _exit(connect(socket(AF_INET, SOCK_STREAM, 0), &address.any, sizeof address) < 0);
  struct seccomp_notif call = {0};
  struct pollfd wait = {.fd = calls, .events = POLLIN};
  errno = ENOSYS;
  if (poll(&wait, 1, 10000) < 1 || wait.revents != POLLIN || ioctl(calls, SECCOMP_IOCTL_NOTIF_RECV, &call) < 0) fail("seccomp");
  if (inspect(&call, &seen) == 0) fail("looking into a child process");
  if (replace_socket(&call, AF_INET) < 0) fail("SECCOMP_IOCTL_NOTIF_ADDFD");
  puts(borrow_socket(&call) < 0 ? "replaces" : "borrows");
  kill(child, SIGKILL);
  return waitpid(child, NULL, 0) < 0;
}

/* Answers calls until the command has ended, and returns its status. Orphans are reaped on the way. */
static int serve(pid_t command) {
  sigset_t ends;
  sigemptyset(&ends);
  sigaddset(&ends, SIGCHLD);
  struct pollfd waits[] = {{.fd = calls, .events = POLLIN}, {.fd = signalfd(-1, &ends, 0), .events = POLLIN}};
  if (waits[1].fd < 0) fail("signalfd");
  for (;;) {
    if (poll(waits, 2, -1) < 0) continue;
    if (waits[0].revents & POLLIN) answer_call();
    struct signalfd_siginfo info;
    if (waits[1].revents == 0 || read(waits[1].fd, &info, sizeof info) < 0) continue;
    int status;
    for (pid_t ended; (ended = waitpid(-1, &status, WNOHANG)) > 0;)
      if (ended == command) return status;
  }
}

/* The command's children may outlive it, and need to connect while they shut down. A copy of the launcher answers until the last is gone. */
static void serve_leftovers(void) {
  pid_t ended;
  while ((ended = waitpid(-1, NULL, WNOHANG)) > 0) continue;
  if (ended < 0 || fork() != 0) return;
  struct pollfd wait = {.fd = calls, .events = POLLIN};
  while (poll(&wait, 1, -1) < 0 || !(wait.revents & POLLHUP))
    if (wait.revents & POLLIN) answer_call();
  _exit(0);
}

static int end_like(int status) {
  if (WIFEXITED(status)) return WEXITSTATUS(status);
  sigset_t others;
  sigfillset(&others);
  sigdelset(&others, WTERMSIG(status));
  prctl(PR_SET_DUMPABLE, 0); /* Our core file would replace that of the command. */
  signal(WTERMSIG(status), SIG_DFL);
  sigprocmask(SIG_SETMASK, &others, NULL);
  raise(WTERMSIG(status));
  return 128 + WTERMSIG(status);
}

int main(int count, char **words) {
  bool is_check = count == 2 && strcmp(words[1], "--check") == 0;
  if (!is_check && count < 5) {
    dprintf(2, "usage: tap SOCKET NAME FILE ARGV0 [ARG...]\n");
    return 2;
  }
  sigset_t all, before;
  sigfillset(&all);
  sigprocmask(SIG_SETMASK, &all, &before);
  relay_name = words[1];
  own_name = is_check ? "the check" : words[2];
  diagnostics = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
  if (diagnostics < 0) fail("sock_diag");
  if (is_check) return check();
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  pid_t command = fork_filtered();
  if (command == 0) {
    sigprocmask(SIG_SETMASK, &before, NULL);
    execv(words[3], words + 4);
    fail(words[3]);
  }
  char title[16];
  snprintf(title, sizeof title, "tap:%d", command);
  prctl(PR_SET_NAME, title);
  int status = serve(command);
  serve_leftovers();
  return end_like(status);
}
