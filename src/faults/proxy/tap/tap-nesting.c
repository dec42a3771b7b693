/*
 * Lets a launcher run below another, as when the command of a test starts a cluster. A process can have only one filter with a listener. So
 * the inner launcher installs none: the outer one passes on the calls of the inner one's descendants, and the inner one answers them on a
 * duplicate of the listener.
 *
 * A launcher joins with two calls of connect() on the descriptor -1, whose length says what it wants. Without an outer launcher they fail.
 */
#include "tap.h"

enum { WANTS_CALLS = 0x74617001, WANTS_ARRIVALS = 0x74617002 };
enum { INNER_MAX = 4096 };

int arrivals, calls;

static struct {
  pid_t pid;
  int channel;
} inner[INNER_MAX];
static size_t count;

/* Returns false if no launcher is above this process. */
bool join_outer(void) {
  calls = syscall(SYS_connect, -1, NULL, WANTS_CALLS);
  arrivals = calls < 0 ? -1 : syscall(SYS_connect, -1, NULL, WANTS_ARRIVALS);
  return arrivals >= 0;
}

/* Returns false if a signal has interrupted the call, or the outer launcher is gone. */
bool receive_call(struct seccomp_notif *call) {
  if (arrivals == calls) return ioctl(calls, SECCOMP_IOCTL_NOTIF_RECV, call) == 0;
  ssize_t got = recv(arrivals, call, sizeof *call, 0);
  /* The kernel then fails all calls, as it does for any process whose launcher is gone. */
  if (got == 0 && close(calls) == 0 && close(arrivals) == 0) arrivals = calls = -1;
  return got == sizeof *call;
}

/* Returns the caller's new descriptor for the socket, or a negative errno. */
int give_socket(struct seccomp_notif *call, int own, int flags) {
  struct seccomp_notif_addfd given = {.id = call->id, .srcfd = own, .newfd_flags = flags & SOCK_CLOEXEC};
  int result = ioctl(calls, SECCOMP_IOCTL_NOTIF_ADDFD, &given);
  return result < 0 ? -errno : result;
}

bool is_joining(struct seccomp_notif *call) {
  unsigned wanted = call->data.args[2];
  return call->data.nr == SYS_connect && (int)call->data.args[0] == -1 && (wanted == WANTS_CALLS || wanted == WANTS_ARRIVALS);
}

/* An inner launcher that has ended has closed its channel, and its pid may be another's. */
static void forget_ended(void) {
  for (size_t at = count; at-- > 0;) {
    if (poll(&(struct pollfd){.fd = inner[at].channel}, 1, 0) < 1) continue;
    close(inner[at].channel);
    inner[at] = inner[--count];
  }
}

/* Returns the descriptor that a joining launcher wants, or a negative errno. */
int admit_inner(struct seccomp_notif *call) {
  if ((unsigned)call->data.args[2] == WANTS_CALLS) return give_socket(call, calls, SOCK_CLOEXEC);
  int pair[2];
  if (count == INNER_MAX || socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) < 0) return -EMFILE;
  int result = give_socket(call, pair[1], SOCK_CLOEXEC);
  close(pair[1]);
  inner[count].pid = call->pid;
  inner[count++].channel = pair[0];
  return result;
}

/* Returns false if the call is this launcher's to answer. So are the calls that an inner launcher makes itself. */
bool pass_to_inner(struct seccomp_notif *call) {
  forget_ended();
  if (count == 0) return false;
  for (pid_t ancestor = parent_of(call->pid); ancestor > 1 && ancestor != getpid(); ancestor = parent_of(ancestor))
    for (size_t at = 0; at < count; at++)
      if (inner[at].pid == ancestor) return send(inner[at].channel, call, sizeof *call, MSG_NOSIGNAL) == sizeof *call;
  return false;
}
