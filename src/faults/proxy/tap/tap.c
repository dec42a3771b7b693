/*
 * The tap's launcher runs a command, and sends its TCP connections to other processes of the run through the relay. It needs Linux 5.9, and
 * no privileges.
 *
 *   tap SOCKET LIBRARY NAME FILE ARGV0 [ARG...]   runs FILE as the process NAME, with tap-retry.c preloaded from the path LIBRARY; the relay
 *                                                 listens at the abstract unix socket SOCKET
 *   tap --check                                   prints "borrows" or "shares" (see tap-sockets.c), or fails and says what the kernel refuses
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
#include <sys/resource.h>
#include <sys/signalfd.h>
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

#include "tap-callers.h"
#include "tap-cuts.h"
#include "tap-sockets.h"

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
/* How many source ports are kept free for the relay. */
enum { RESERVED_MAX = 256 };
/* This many look-ups miss the second listener at a port once in 8 million times. */
enum { SHARING_LOOKUPS = 24 };
/* The bits of a socket's type that are no flags. */
enum { TYPE_MASK = 0xf };
/* IPPROTO_MPTCP, which old headers lack. Go listens with it. */
enum { MPTCP = 262 };

/* Points into an Address. An IPv4 address counts as such in an IPv6 socket too. */
typedef struct { int family; unsigned char *bytes; size_t size; } Host;

static const char *relay_name, *own_name;
static int calls, diagnostics;
/* The connections to the relay: on the first the launcher asks, and on the second it is told of cuts. */
static int relay = -1, orders = -1;
/* Where the library sends sockets, or -1 if pidfd_getfd reaches all of them. */
static int loans = -1;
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

/* Sends the line "missed" for a connection that is left to the kernel, although it may belong in the relay. */
static int report_missed(void) {
  static bool has_reported;
  if (!has_reported) dprintf(orders, "missed\n");
  has_reported = true;
  errno = EPERM;
  warn("the tap needs CAP_SYS_PTRACE for this socket");
  return CONTINUE;
}

static bool read_address(struct seccomp_notif *call, const Shared *shared, Address *to) {
  size_t size = (socklen_t)call->data.args[2];
  if (size > sizeof *to) size = sizeof *to;
  struct iovec here = {to, size}, there = {(void *)(uintptr_t)call->data.args[1], size};
  ssize_t got = process_vm_readv(call->pid, &here, 1, &there, 1, 0);
  if (got >= 0 || errno != EPERM) return got == (ssize_t)size;
  if (loans < 0) warn("the kernel does not let the tap look into it");
  if (shared == NULL) return false;
  if (!shared->is_lent) report_missed();
  *to = shared->to;
  return shared->is_lent;
}

/* Reads the address of a call. Returns the inode of its socket, or 0 unless it is a TCP connection to this machine. */
static ino_t inspect(struct seccomp_notif *call, const Shared *shared, Address *to) {
  size_t size = (socklen_t)call->data.args[2];
  if (size < sizeof to->v4 || !read_address(call, shared, to)) return 0;
  if (to->any.sa_family != AF_INET && (to->any.sa_family != AF_INET6 || size < offsetof(struct sockaddr_in6, sin6_scope_id))) return 0;
  Host host = host_of(to);
  /* A shared socket is inspected at the launcher's descriptor, because the caller may be hidden. */
  bool is_own = shared != NULL && shared->own >= 0;
  int thread = is_own ? getpid() : (int)call->pid, descriptor = is_own ? shared->own : (int)call->data.args[0];
  if (shared != NULL && !is_own && is_hidden(thread)) report_missed();
  char path[64], protocol[32] = {0};
  snprintf(path, sizeof path, "/proc/%d/fd/%d", thread, descriptor);
  if (getxattr(path, "system.sockprotoname", protocol, sizeof protocol - 1) < 0 || strstr(protocol, "TCP") == NULL) return 0;
  bool is_same_family = (strstr(protocol, "v6") != NULL) == (to->any.sa_family == AF_INET6);
  return is_same_family && shares_network(thread) && (is_any(host) || is_local(host)) ? inode_of(thread, descriptor) : 0;
}

/* Returns a duplicate of a descriptor of the process, or -1. Docker, for one, refuses this. */
static int borrow(pid_t process, int descriptor) {
  int handle = syscall(SYS_pidfd_open, process, 0);
  int borrowed = syscall(SYS_pidfd_getfd, handle, descriptor, 0);
  close(handle);
  return borrowed;
}

static bool can_borrow_all(void) {
  return close(borrow(getpid(), diagnostics)) == 0 && !is_restricted_root();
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

/* False if the caller was interrupted or has died. Its pid may then be another's. */
static bool is_waiting(struct seccomp_notif *call) {
  return ioctl(calls, SECCOMP_IOCTL_NOTIF_ID_VALID, &call->id) == 0;
}

static bool is_unconnected(int own) {
  struct tcp_info info;
  return getsockopt(own, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof info}) < 0 || info.tcpi_state == TCP_CLOSE;
}

static int connect_own(struct seccomp_notif *call, int own, Address *to) {
  /* Some clients call connect() again to learn whether the first call has succeeded. */
  if (!is_unconnected(own) || !reroute(to) || !is_waiting(call)) return CONTINUE;
  if (loans >= 0) prepare_for_cuts(own);
  return begin_connection(own, to);
}

/* Whether a socket is connecting or connected, for one to which the launcher has no descriptor. Takes milliseconds. */
static bool has_peer(ino_t inode, int family) {
  FILE *sockets = fopen(family == AF_INET ? "/proc/net/tcp" : "/proc/net/tcp6", "r");
  if (sockets == NULL) return false;
  unsigned long found = 0;
  for (char line[256]; found != inode && fgets(line, sizeof line, sockets) != NULL;)
    sscanf(line, "%*s %*s %*s %*s %*s %*s %*s %*s %*s %lu", &found);
  fclose(sockets);
  return found == inode;
}

static int connect_unreachable(Address *to) {
  /* One reading can skip a socket while others come and go. */
  for (int reading = 0; reading < 2; reading++)
    if (has_peer(answering, to->any.sa_family)) return CONTINUE;
  int port = route(to);
  return port == DIRECT ? CONTINUE : port == REFUSE ? -ECONNREFUSED : report_missed();
}

/* The kernel takes 0.0.0.0 for the address to which the socket is bound, or else, like ::, for loopback. `own` may be -1. */
static void resolve_any(int own, Host host) {
  Address bound = {.v6 = {0}};
  if (host.family == AF_INET && getsockname(own, &bound.any, &(socklen_t){sizeof bound}) == 0) memcpy(host.bytes, host_of(&bound).bytes, 4);
  if (is_any(host)) set_loopback(host);
}

/* Carries out connect() in the caller's place. Returns 0, a negative errno, or CONTINUE. */
static int redirect(struct seccomp_notif *call, const Shared *shared, Address *to) {
  answering = inspect(call, shared, to);
  if (answering == 0) {
    report_unix_socket(call);
    return CONTINUE;
  }
  if (answering == unanswered) {
    unanswered = 0;
    return -EINPROGRESS;
  }
  int own = shared != NULL ? dup(shared->own) : borrow(process_of(call->pid), call->data.args[0]);
  if (is_any(host_of(to))) resolve_any(own, host_of(to));
  if (own < 0) return is_waiting(call) ? connect_unreachable(to) : CONTINUE;
  int result = connect_own(call, own, to);
  close(own);
  return result;
}

static int handle_connect(struct seccomp_notif *call) {
  Address to = {.v6 = {0}};
  Shared *shared = find_shared(call->pid, call->data.args[0]);
  int result = redirect(call, shared, &to);
  if (shared == NULL) return result;
  /* A refused socket may be tried again. A non-blocking one is released all the same: after its close, epoll would still report it. */
  bool may_retry = answering != 0 && to.v4.sin_port == 0 && !shared->is_lent && !(fcntl(shared->own, F_GETFL) & O_NONBLOCK);
  bool will_restart = !is_waiting(call) && is_unconnected(shared->own);
  if (!may_retry && !will_restart) release(shared);
  return result;
}

/* Sends the line "listener INODE", because the supervisor may be unable to see whose socket it is. */
static int handle_listen(struct seccomp_notif *call) {
  Shared *shared = find_shared(call->pid, call->data.args[0]);
  ino_t inode = shared != NULL ? shared->inode : inode_of(call->pid, call->data.args[0]);
  if (inode != 0) dprintf(orders, "listener %lu\n", (unsigned long)inode);
  if (shared == NULL) return CONTINUE;
  prepare_for_cuts(shared->own);
  release(shared);
  return CONTINUE;
}

/* Returns the caller's new descriptor for the socket, or a negative errno. */
static int give_socket(struct seccomp_notif *call, int own, int flags) {
  struct seccomp_notif_addfd given = {.id = call->id, .srcfd = own, .newfd_flags = flags & SOCK_CLOEXEC};
  int result = ioctl(calls, SECCOMP_IOCTL_NOTIF_ADDFD, &given);
  return result < 0 ? -errno : result;
}

/*
 * Carries out socket(): for TCP in order to share it, and for UDP during a cut, so that not even the first datagram crosses. Returns a
 * descriptor, a negative errno, or CONTINUE.
 */
static int handle_socket(struct seccomp_notif *call) {
  int family = call->data.args[0], type = call->data.args[1], protocol = call->data.args[2];
  bool is_stream = (type & TYPE_MASK) == SOCK_STREAM;
  bool is_usual = protocol == 0 || (is_stream ? protocol == IPPROTO_TCP || protocol == MPTCP : protocol == IPPROTO_UDP);
  if (!is_usual || !(is_stream || has_cuts()) || !shares_network(call->pid)) return CONTINUE;
  int own = socket(family, type, protocol);
  if (own < 0) return is_stream ? CONTINUE : -errno;
  if (!is_stream && !cut_datagrams(own)) warn("UDP cannot be filtered");
  int result = give_socket(call, own, type);
  if (is_stream && result >= 0) share_created(own, call->pid, result);
  else close(own);
  return result;
}

static int handle_call(struct seccomp_notif *call) {
  if (call->data.nr == SYS_bind) {
    release_closed(true); /* A closed socket must not keep its port. */
    return CONTINUE;
  }
  if (loans >= 0) receive_loans(loans);
  assume_user_of(call->pid);
  int result = call->data.nr == SYS_connect ? handle_connect(call) : call->data.nr == SYS_listen ? handle_listen(call) : handle_socket(call);
  restore_user();
  return result;
}

static void answer_call(void) {
  struct seccomp_notif call = {0};
  if (ioctl(calls, SECCOMP_IOCTL_NOTIF_RECV, &call) < 0) return; /* A signal has interrupted it. */
  int result = handle_call(&call);
  struct seccomp_notif_resp answer = {.id = call.id};
  if (result == CONTINUE) answer.flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE;
  else if (result < 0) answer.error = result;
  else answer.val = result;
  /* Before Linux 5.19, a signal can restart a call that has been carried out already. */
  if (ioctl(calls, SECCOMP_IOCTL_NOTIF_SEND, &answer) < 0 && result == -EINPROGRESS) unanswered = answering;
}

/* Waits for the next cuts, applies them, and sends the line "swept MISSED-TCP MISSED-UDP DROPPED". Without a relay, nothing is cut. */
static void take_order(void) {
  Cuts cuts;
  if (recv(orders, &cuts, sizeof cuts, MSG_WAITALL) == sizeof cuts) {
    Sweep sweep = apply_cuts(&cuts);
    dprintf(orders, "swept %u %u %lu\n", loans >= 0 ? 0 : sweep.missed_tcp, sweep.missed_udp, sweep.dropped);
    return;
  }
  apply_cuts(&(Cuts){0});
  close(orders);
  orders = -1;
}

/* Loads the lower (0) or upper (1) 32 bits of a field. The conditions apply to the next instruction. */
#define LOAD(field, half) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field) + 4 * half)
#define IF(value) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 0, 1)
#define UNLESS(value) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 1, 0)

/* Filters this process and its descendants. Returns the descriptor at which their calls arrive. */
static int install_filter(void) {
  const struct sock_filter allow = BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW), stop = BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF);
  const struct sock_filter stop_if_sharing = loans >= 0 ? stop : allow;
  struct sock_filter code[] = {
      LOAD(arch, 0), UNLESS(ARCH), allow,
      LOAD(nr, 0), IF(SYS_connect), stop,
      IF(SYS_listen), stop_if_sharing,
      /* The C library binds netlink sockets itself, and would not repeat an interrupted call. */
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_bind, 0, 4), LOAD(args[2], 0), IF(sizeof(struct sockaddr_nl)), allow, stop_if_sharing,
      UNLESS(SYS_socket), allow,
      LOAD(args[0], 0), BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, AF_INET, 2, 0), UNLESS(AF_INET6), allow,
      LOAD(args[1], 0), BPF_STMT(BPF_ALU | BPF_AND | BPF_K, TYPE_MASK), IF(SOCK_DGRAM), stop,
      UNLESS(SOCK_STREAM), allow,
      LOAD(args[2], 1), IF(WILL_LEND), allow,
      stop_if_sharing,
  };
  struct sock_fprog program = {sizeof code / sizeof *code, code};
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0) fail("no_new_privs");
  /* This is no sandbox, so the kernel need not slow the process down against speculation. */
  unsigned flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_SPEC_ALLOW;
  /* From Linux 5.19 on, signals can be kept from interrupting a call that is being answered. Go sends itself many. */
  int listener = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV, &program);
  if (listener < 0 && errno == EINVAL) listener = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &program);
  if (listener < 0) fail(errno == EBUSY ? "another tap, a sandbox or WSL's mirrored networking already intercepts system calls" : "seccomp");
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
  if (inspect(&call, NULL, &seen) == 0) fail("looking into a child process");
  if (give_socket(&call, server, 0) < 0) fail("SECCOMP_IOCTL_NOTIF_ADDFD");
  puts(can_borrow_all() ? "borrows" : "shares");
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
  struct rlimit files; /* Each shared socket takes a descriptor. */
  if (getrlimit(RLIMIT_NOFILE, &files) == 0) setrlimit(RLIMIT_NOFILE, &(struct rlimit){files.rlim_max, files.rlim_max});
  orders = connect_to_relay();
  dprintf(orders, "launcher %d %s\n", getpid(), own_name);
  if (loans >= 0) dprintf(orders, "shares\n");
  take_order(); /* The process may be starting behind a cut. */
  for (;;) {
    struct pollfd waits[] = {{calls, POLLIN, 0}, {orders, POLLIN, 0}, {exits, POLLIN, 0}, {loans, POLLIN, 0}};
    if (poll(waits, 4, release_closed(false)) < 0) continue;
    if (waits[3].revents != 0) receive_loans(loans);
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
  if (!can_borrow_all() && (loans = open_loans(relay_name)) < 0) fail("a socket for loans");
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
