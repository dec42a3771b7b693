/*
 * The tap's launcher runs a command, and sends its TCP connections to other processes of the run through the relay. It needs Linux 5.9, and
 * no privileges.
 *
 *   tap SOCKET LIBRARY NAME FILE ARGV0 [ARG...]   runs FILE as the process NAME, with tap-retry.c preloaded from the path LIBRARY; the relay
 *                                                 listens at the abstract unix socket SOCKET
 *   tap --check                                   prints "borrows" or "replaces" (see `redirect`), or fails and says what the kernel refuses
 *
 * A seccomp filter stops each connect() of the command and its descendants, and each socket() for UDP: see seccomp_unotify(2). The command
 * leads a session of its own, so signals, pauses and limits reach it as they would without the launcher, and never reach the launcher.
 *
 * The launcher is two processes, both named "tap:PID" after the command. The first ends when and how the command does. Its child answers the
 * calls, and stays the ancestor of all that the command leaves behind, because Yama lets nobody else look into a process.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <limits.h>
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

#include "tap-cuts.h"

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
/* In place of the result of a call: the kernel is to carry it out. */
enum { CONTINUE = INT_MIN };
/* How many replaced sockets are remembered, and how many source ports are kept free for the relay. */
enum { REPLACED_MAX = 4096, RESERVED_MAX = 256 };
/* This many look-ups miss the second listener at a port once in 8 million times. */
enum { SHARING_LOOKUPS = 24 };
/* The bits of a socket's type that are no flags. */
enum { TYPE_MASK = 0xf };

typedef union { struct sockaddr any; struct sockaddr_in v4; struct sockaddr_in6 v6; } Address;
/* Points into an Address. An IPv4 address counts as such in an IPv6 socket too. */
typedef struct { int family; unsigned char *bytes; size_t size; } Host;
/* A socket that has taken the place of a caller's. */
typedef struct { ino_t inode; Address from, to; } Replaced;

static const char *relay_name, *own_name;
static int calls, diagnostics;
/* The connections to the relay: on the first the launcher asks, and on the second it is told of cuts. */
static int relay = -1, orders = -1;
static Replaced replaced[REPLACED_MAX];
/* The socket of the call that is being answered, and that of the last call whose caller has missed its EINPROGRESS. */
static ino_t answering, unanswered;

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

static bool is_any(Host host) {
  return memcmp(host.bytes, &in6addr_any, host.size) == 0;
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

/* Returns the inode of the socket that would get a TCP packet with these addresses, or 0 if there is none. See sock_diag(7). */
static unsigned receiver_of(Address *from, Address *to) {
  Host host = host_of(to);
  struct { struct nlmsghdr head; struct inet_diag_req_v2 body; } question = {
      {.nlmsg_len = sizeof question, .nlmsg_type = SOCK_DIAG_BY_FAMILY, .nlmsg_flags = NLM_F_REQUEST},
      {.sdiag_family = host.family, .sdiag_protocol = IPPROTO_TCP,
       .id = {.idiag_sport = to->v4.sin_port, .idiag_dport = from->v4.sin_port, .idiag_if = 1,
              .idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}}}};
  struct { struct nlmsghdr head; struct inet_diag_msg body; } answer;
  memcpy(question.body.id.idiag_src, host.bytes, host.size);
  memcpy(question.body.id.idiag_dst, host_of(from).bytes, host.size);
  if (send(diagnostics, &question, sizeof question, 0) < 0 || recv(diagnostics, &answer, sizeof answer, 0) < 0) return 0;
  return answer.head.nlmsg_type == SOCK_DIAG_BY_FAMILY ? answer.body.idiag_inode : 0;
}

/* Returns the inode of a socket that listens at the address, or 0. If there are several, `choice` picks one. */
static unsigned listener_at(Address *to, int choice) {
  return receiver_of(&(Address){.v6 = {.sin6_family = AF_INET6, .sin6_port = htons(choice)}}, to);
}

/*
 * Among listeners that share a port (SO_REUSEPORT), the kernel chooses by a hash of the caller's address. Returns the port from which the
 * relay must connect, and sets `listener` to the one that it will reach. Returns 0 if there is only one.
 */
static int choose_source(Address *to, unsigned *listener) {
  static int reserved[RESERVED_MAX];
  static size_t count;
  int choice = 1;
  while (choice < SHARING_LOOKUPS && listener_at(to, choice) == *listener) choice++;
  if (choice == SHARING_LOOKUPS) return 0;
  Address from = *to;
  from.v4.sin_port = 0;
  if (is_loopback(host_of(&from))) set_loopback(host_of(&from));
  if (count >= RESERVED_MAX) close(reserved[count % RESERVED_MAX]);
  int holder = reserved[count++ % RESERVED_MAX] = socket(from.any.sa_family, SOCK_STREAM, 0);
  if (bind(holder, &from.any, sizeof from) < 0 || getsockname(holder, &from.any, &(socklen_t){sizeof from}) < 0) return 0;
  setsockopt(holder, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
  *listener = receiver_of(&from, to);
  return ntohs(from.v4.sin_port);
}

/* If this fails, so does the first use of the connection. */
static int connect_to_relay(void) {
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  memcpy(address.sun_path + 1, relay_name, strnlen(relay_name, sizeof address.sun_path - 1));
  int own = socket(AF_UNIX, SOCK_STREAM, 0);
  (void)!connect(own, (struct sockaddr *)&address, sizeof address);
  return own;
}

/* Sends the line "HOST PORT INODE SOURCE-PORT NAME", and returns the answer, which has 32 bits. Without a relay, that is DIRECT. */
static int ask_relay(Address *to, unsigned listener) {
  if (relay < 0) relay = connect_to_relay();
  int source = listener == 0 ? 0 : choose_source(to, &listener);
  char host[INET6_ADDRSTRLEN];
  inet_ntop(host_of(to).family, host_of(to).bytes, host, sizeof host);
  uint32_t answer;
  errno = ECONNRESET; /* The end of a stream sets no error. */
  if (dprintf(relay, "%s %d %u %d %s\n", host, ntohs(to->v4.sin_port), listener, source, own_name) > 0 &&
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
    unsigned listener = listener_at(to, 0);
    int answer = ask_relay(to, listener);
    if (answer != DIRECT) return answer;
    if (listener == 0 && is_refused(to)) return REFUSE;
    if (listener_at(to, 0) == listener) return DIRECT;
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

static bool shares_network(struct seccomp_notif *call) {
  char path[64];
  snprintf(path, sizeof path, "/proc/%u/ns/net", call->pid);
  return inode_at(path) == inode_at("/proc/self/ns/net");
}

/* Sends the line "unix PATH" if the call is for a unix socket. No fault hits those, but faults name them. */
static void report_unix_socket(struct seccomp_notif *call) {
  struct sockaddr_un to = {0};
  size_t size = (socklen_t)call->data.args[2];
  struct iovec here = {&to, sizeof to - 1}, there = {(void *)(uintptr_t)call->data.args[1], size};
  if (process_vm_readv(call->pid, &here, 1, &there, 1, 0) < 0 || to.sun_family != AF_UNIX) return;
  char given[64 + sizeof to], path[PATH_MAX];
  snprintf(given, sizeof given, "/proc/%u/%s/%s", call->pid, to.sun_path[0] == '/' ? "root" : "cwd", to.sun_path);
  if (to.sun_path[0] == '\0') snprintf(path, sizeof path, "@%s", to.sun_path + 1);
  else if (realpath(given, path) == NULL) return;
  if (strchr(path, '\n') == NULL) dprintf(orders, "unix %.1000s\n", path);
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
  char path[64], protocol[32] = {0};
  snprintf(path, sizeof path, "/proc/%u/fd/%d", call->pid, (int)call->data.args[0]);
  if (getxattr(path, "system.sockprotoname", protocol, sizeof protocol - 1) < 0 || strstr(protocol, "TCP") == NULL) return 0;
  bool is_same_family = (strstr(protocol, "v6") != NULL) == (to->any.sa_family == AF_INET6);
  return is_same_family && shares_network(call) && (is_any(host) || is_local(host)) ? inode_at(path) : 0;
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

/* Returns the flags of the caller's descriptor, such as O_NONBLOCK and O_CLOEXEC, or -1. */
static long flags_of(struct seccomp_notif *call) {
  char path[64];
  snprintf(path, sizeof path, "/proc/%u/fdinfo/%d", call->pid, (int)call->data.args[0]);
  return number_in(path, "flags:", 8);
}

/* Puts a new socket in the place of the caller's, and returns it, or -1. The options of the old one cannot be read, and are lost. */
static int replace_socket(struct seccomp_notif *call, int family) {
  long flags = flags_of(call);
  int fresh = flags < 0 ? -1 : socket(family, SOCK_STREAM | (flags & O_NONBLOCK), 0);
  if (fresh < 0) return -1;
  setsockopt(fresh, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
  struct seccomp_notif_addfd swap = {call->id, SECCOMP_ADDFD_FLAG_SETFD, fresh, call->data.args[0], flags & O_CLOEXEC};
  if (ioctl(calls, SECCOMP_IOCTL_NOTIF_ADDFD, &swap) >= 0) return fresh;
  close(fresh);
  return -1;
}

/*
 * Begins a connection without waiting for it, and returns the result of the call. A blocking call then continues in the kernel, which
 * ignores its address and waits for this connection. So signals and time-outs end the wait as usual.
 */
static int begin_connection(int own, Address *to) {
  int flags = fcntl(own, F_GETFL);
  fcntl(own, F_SETFL, flags | O_NONBLOCK);
  int result = connect(own, &to->any, sizeof *to) == 0 ? 0 : -errno;
  fcntl(own, F_SETFL, flags);
  return result == -EINPROGRESS && !(flags & O_NONBLOCK) ? CONTINUE : result;
}

/* Changes the port to the one that the relay names, or for a refusal to 0, where nothing can listen. Returns false if it stays. */
static bool reroute(Address *to) {
  int port = route(to);
  if (port != DIRECT) to->v4.sin_port = htons(port == REFUSE ? 0 : port); /* The port has the same place in both families. */
  return port != DIRECT;
}

static int connect_borrowed(struct seccomp_notif *call, int own, Address *to) {
  struct tcp_info info;
  /* Some clients call connect() again to learn whether the first call has succeeded. */
  if (getsockopt(own, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof info}) == 0 && info.tcpi_state != TCP_CLOSE) return CONTINUE;
  /* The caller may have died meanwhile, and its pid may be another's. */
  return reroute(to) && ioctl(calls, SECCOMP_IOCTL_NOTIF_ID_VALID, &call->id) == 0 ? begin_connection(own, to) : CONTINUE;
}

static int connect_replacement(struct seccomp_notif *call, Address *to) {
  static size_t count;
  for (Replaced *known = replaced; known < replaced + REPLACED_MAX; known++) {
    if (known->inode != answering) continue;
    if (receiver_of(&known->to, &known->from) == answering) return CONTINUE;
    /* The connection has failed. A non-blocking socket reports that in one more call, and only the next one tries again. */
    known->inode = 0;
    if (flags_of(call) & O_NONBLOCK) return CONTINUE;
  }
  if (!reroute(to)) return CONTINUE;
  int own = replace_socket(call, to->any.sa_family);
  if (own < 0) return -ECONNREFUSED;
  int result = begin_connection(own, to);
  struct stat file;
  answering = fstat(own, &file) == 0 ? file.st_ino : 0;
  Replaced *entry = &replaced[count++ % REPLACED_MAX];
  *entry = (Replaced){.inode = answering, .to = *to};
  getsockname(own, &entry->from.any, &(socklen_t){sizeof entry->from});
  close(own);
  return result;
}

/* The kernel takes 0.0.0.0 for the address to which the socket is bound, or else, like ::, for loopback. `own` may be -1. */
static void resolve_any(int own, Host host) {
  Address bound = {.v6 = {0}};
  if (host.family == AF_INET && getsockname(own, &bound.any, &(socklen_t){sizeof bound}) == 0) memcpy(host.bytes, host_of(&bound).bytes, 4);
  if (is_any(host)) set_loopback(host);
}

/* Carries out connect() in the caller's place. Returns 0, a negative errno, or CONTINUE. */
static int redirect(struct seccomp_notif *call) {
  Address to = {.v6 = {0}};
  answering = inspect(call, &to);
  if (answering == 0) {
    report_unix_socket(call);
    return CONTINUE;
  }
  if (answering == unanswered) {
    unanswered = 0;
    return -EINPROGRESS;
  }
  int own = borrow_socket(call);
  if (is_any(host_of(&to))) resolve_any(own, host_of(&to));
  if (own < 0) return connect_replacement(call, &to);
  int result = connect_borrowed(call, own, &to);
  close(own);
  return result;
}

/* Carries out socket() during a cut, so that not even the first datagram crosses it. Returns a descriptor, a negative errno, or CONTINUE. */
static int open_datagram_socket(struct seccomp_notif *call) {
  int family = call->data.args[0], type = call->data.args[1], protocol = call->data.args[2];
  if (!has_cuts() || (protocol != 0 && protocol != IPPROTO_UDP) || !shares_network(call)) return CONTINUE;
  int own = socket(family, type, protocol);
  if (own < 0) return -errno;
  if (!cut_datagrams(own)) warn("UDP cannot be filtered");
  struct seccomp_notif_addfd given = {.id = call->id, .srcfd = own, .newfd_flags = type & SOCK_CLOEXEC};
  int result = ioctl(calls, SECCOMP_IOCTL_NOTIF_ADDFD, &given);
  if (result < 0) result = -errno;
  close(own);
  return result;
}

static void answer_call(void) {
  struct seccomp_notif call = {0};
  if (ioctl(calls, SECCOMP_IOCTL_NOTIF_RECV, &call) < 0) return; /* A signal has interrupted it. */
  int result = call.data.nr == SYS_connect ? redirect(&call) : open_datagram_socket(&call);
  struct seccomp_notif_resp answer = {.id = call.id};
  if (result == CONTINUE) answer.flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE;
  else if (result < 0) answer.error = result;
  else answer.val = result;
  /* Before Linux 5.19, a signal can restart a call that has been carried out already. */
  if (ioctl(calls, SECCOMP_IOCTL_NOTIF_SEND, &answer) < 0 && result == -EINPROGRESS) unanswered = answering;
}

/* Waits for the next cuts, applies them, and sends the line "swept MISSED DROPPED". Without a relay, nothing is cut. */
static void take_order(void) {
  Cuts cuts;
  if (recv(orders, &cuts, sizeof cuts, MSG_WAITALL) == sizeof cuts) {
    Sweep sweep = apply_cuts(&cuts);
    dprintf(orders, "swept %u %lu\n", sweep.missed, sweep.dropped);
    return;
  }
  apply_cuts(&(Cuts){0});
  close(orders);
  orders = -1;
}

/* Filters this process and its descendants. Returns the descriptor at which their calls arrive. */
static int install_filter(void) {
  struct sock_filter code[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, arch)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ARCH, 0, 10),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_connect, 7, 0),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_socket, 0, 7),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args[0])),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, AF_INET, 1, 0),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, AF_INET6, 0, 4),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args[1])),
      BPF_STMT(BPF_ALU | BPF_AND | BPF_K, TYPE_MASK),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SOCK_DGRAM, 0, 1),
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
static pid_t fork_filtered(bool has_terminal) {
  int pair[2];
  _Alignas(struct cmsghdr) char space[CMSG_SPACE(sizeof(int))] = {0};
  struct msghdr message = {
      .msg_iov = &(struct iovec){&(char){0}, 1}, .msg_iovlen = 1, .msg_control = space, .msg_controllen = sizeof space};
  struct cmsghdr *header = CMSG_FIRSTHDR(&message);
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
  if (listener_at(&address, 0) == 0) fail("sock_diag");
  pid_t child = fork_filtered(false);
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

/*
 * Answers calls and orders until no descendant is left, and returns the status of the command. If some outlive the command, as daemons do,
 * its status is written to `report` at once.
 */
static int serve(pid_t command, int report) {
  sigset_t ends;
  sigemptyset(&ends);
  sigaddset(&ends, SIGCHLD);
  int exits = signalfd(-1, &ends, 0), result = 0;
  if (exits < 0) fail("signalfd");
  orders = connect_to_relay();
  dprintf(orders, "launcher %d %s\n", getpid(), own_name);
  take_order(); /* The process may be starting behind a cut. */
  for (;;) {
    struct pollfd waits[] = {{.fd = calls, .events = POLLIN}, {.fd = orders, .events = POLLIN}, {.fd = exits, .events = POLLIN}};
    if (poll(waits, 3, -1) < 0) continue;
    if (waits[1].revents != 0) take_order();
    if (waits[0].revents & POLLIN) answer_call();
    struct signalfd_siginfo info;
    if (waits[2].revents == 0 || read(exits, &info, sizeof info) < 0) continue;
    bool has_command_ended = false;
    pid_t ended;
    for (int status; (ended = waitpid(-1, &status, WNOHANG)) > 0;) {
      if (ended != command) continue;
      has_command_ended = true;
      result = status;
    }
    if (ended < 0) return result;
    if (has_command_ended) (void)!write(report, &result, sizeof result);
  }
}

static void take_name(pid_t command) {
  char title[16];
  snprintf(title, sizeof title, "tap:%d", command);
  prctl(PR_SET_NAME, title);
}

/* The work of the first process. Returns the status of the command, which the second one reports or ends with. */
static int await_command(pid_t second, int report) {
  pid_t command;
  int status;
  if (read(report, &command, sizeof command) == sizeof command) take_name(command);
  if (read(report, &status, sizeof status) != sizeof status && waitpid(second, &status, 0) < 0) fail("waitpid");
  return status;
}

/* The user's own libraries come first, so they still see every call. */
static void preload(const char *library) {
  const char *others = getenv("LD_PRELOAD");
  char *all;
  if (asprintf(&all, "%s%s%s", others ? others : "", others ? ":" : "", library) < 0 || setenv("LD_PRELOAD", all, 1) < 0) fail("setenv");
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
  if (!is_check && count < 6) {
    dprintf(2, "usage: tap SOCKET LIBRARY NAME FILE ARGV0 [ARG...]\n");
    return 2;
  }
  sigset_t all, before;
  sigfillset(&all);
  sigprocmask(SIG_SETMASK, &all, &before);
  relay_name = words[1];
  own_name = is_check ? "the check" : words[3];
  diagnostics = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
  if (diagnostics < 0) fail("sock_diag");
  if (is_check) return check();
  bool has_terminal = ioctl(0, TIOCNOTTY) == 0;
  int report[2];
  if (pipe2(report, O_CLOEXEC) < 0) fail("pipe");
  pid_t second = fork();
  if (second < 0) fail("fork");
  close(report[second == 0 ? 0 : 1]);
  if (second > 0) return end_like(await_command(second, report[0]));
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  pid_t command = fork_filtered(has_terminal);
  if (command == 0) {
    preload(words[2]);
    sigprocmask(SIG_SETMASK, &before, NULL);
    execv(words[4], words + 5);
    fail(words[4]);
  }
  take_name(command);
  (void)!write(report[1], &command, sizeof command);
  return end_like(serve(command, report[1]));
}
