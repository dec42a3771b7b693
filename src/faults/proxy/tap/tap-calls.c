/* Carries out the stopped calls in the place of their callers. */
#include "tap.h"

/* IPPROTO_MPTCP, which old headers lack. Go listens with it. */
enum { MPTCP = 262 };

int loans = -1;
/* The socket of the call that is being answered, and that of the last call whose caller has missed its EINPROGRESS. */
static ino_t answering, unanswered;

static bool read_address(struct seccomp_notif *call, const Shared *shared, Address *to) {
  size_t size = (socklen_t)call->data.args[2];
  if (size > sizeof *to) size = sizeof *to;
  ssize_t got = read_memory(call->pid, call->data.args[1], to, size);
  if (got >= 0 || errno != EPERM) return got == (ssize_t)size;
  if (loans < 0) warn("the kernel does not let the tap look into it");
  if (shared == NULL) return false;
  if (!shared->is_lent) report_missed();
  *to = shared->to;
  return shared->is_lent;
}

/* Reads the address of a call. Returns the inode of its socket, or 0 unless it is a TCP connection to this machine. */
ino_t inspect(struct seccomp_notif *call, const Shared *shared, Address *to) {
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

bool can_borrow_all(void) { return close(borrow(getpid(), diagnostics)) == 0 && !is_restricted_root(); }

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
  if (port == DIRECT) return false;
  to->v4.sin_port = htons(port == REFUSE ? 0 : port & ~STAND_IN); /* The port has the same place in both families. */
  if (port == REFUSE || !(port & STAND_IN)) return true;
  if (to->any.sa_family == AF_INET6) inet_pton(AF_INET6, "::ffff:127.0.0.1", &to->v6.sin6_addr);
  else set_loopback(host_of(to));
  return true;
}

/* False if the caller was interrupted or has died. Its pid may then be another's. */
static bool is_waiting(struct seccomp_notif *call) { return ioctl(calls, SECCOMP_IOCTL_NOTIF_ID_VALID, &call->id) == 0; }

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
  return port == DIRECT ? CONTINUE : port == REFUSE || (port & STAND_IN) ? -ECONNREFUSED : report_missed();
}

/* The kernel takes 0.0.0.0 for the address to which the socket is bound, or else, like ::, for loopback. `own` may be -1. */
static void resolve_any(int own, Host host) {
  Address bound = {.v6 = {0}};
  if (host.family == AF_INET && getsockname(own, &bound.any, &(socklen_t){sizeof bound}) == 0) memcpy(host.bytes, host_of(&bound).bytes, 4);
  if (is_any(host)) set_loopback(host);
}

/* Connects a unix socket to the path that the relay names. One that cannot be borrowed is refused. */
static int redirect_unix(struct seccomp_notif *call) {
  struct sockaddr_un to;
  int answer = route_unix(call, &to);
  if (answer == DIRECT) return CONTINUE;
  int own = answer == REFUSE ? -1 : borrow(process_of(call->pid), call->data.args[0]);
  if (own < 0) return -ECONNREFUSED;
  /* A restarted call finds its socket connected. */
  int result = !is_waiting(call) || connect(own, (struct sockaddr *)&to, sizeof to) == 0 || errno == EISCONN ? 0 : -errno;
  close(own);
  return result;
}

/* Carries out connect() in the caller's place. Returns 0, a negative errno, or CONTINUE. */
static int redirect(struct seccomp_notif *call, const Shared *shared, Address *to) {
  answering = inspect(call, shared, to);
  if (answering == 0) return redirect_unix(call);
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
  if (is_joining(call)) return admit_inner(call);
  if (call->data.nr == SYS_bind) {
    release_closed(true); /* A closed socket must not keep its port. */
    return CONTINUE;
  }
  if (loans >= 0) receive_loans(loans);
  assume_user_of(call->pid);
  int result = call->data.nr == SYS_connect  ? handle_connect(call)
               : call->data.nr == SYS_listen ? handle_listen(call)
                                             : handle_socket(call);
  restore_user();
  return result;
}

void answer_call(void) {
  struct seccomp_notif call = {0};
  if (!receive_call(&call) || pass_to_inner(&call)) return;
  int result = handle_call(&call);
  struct seccomp_notif_resp answer = {.id = call.id};
  if (result == CONTINUE) answer.flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE;
  else if (result < 0) answer.error = result;
  else answer.val = result;
  /* Before Linux 5.19, a signal can restart a call that has been carried out already. */
  if (ioctl(calls, SECCOMP_IOCTL_NOTIF_SEND, &answer) < 0 && result == -EINPROGRESS) unanswered = answering;
}
