/* What the files of the launcher share. tap.c describes it. Each file uses only those that are declared before it. */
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
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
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

#include "tap-callers.h"
#include "tap-cuts.h"
#include "tap-sockets.h"

/* In place of the result of a call: the kernel is to carry it out. */
enum { CONTINUE = INT_MIN };
/* The bits of a socket's type that are not flags. */
enum { TYPE_MASK = 0xf };

static inline _Noreturn void fail(const char *what) {
  dprintf(2, "clusterctl: tap: %s: %s\n", what, strerror(errno));
  _exit(errno == ENOENT ? 127 : 126);
}

/* tap-addresses.c */
/* Points into an Address. An IPv4 address counts as such in an IPv6 socket too. */
typedef struct {
  int family;
  unsigned char *bytes;
  size_t size;
} Host;
/* The netlink socket for sock_diag(7). */
extern int diagnostics;
Host host_of(Address *address);
bool is_any(Host host);
void set_loopback(Host host);
bool is_local(Host host);
unsigned listener_at(Address *to, int choice);
int choose_source(Address *to, unsigned *listener);

/* tap-relay.c */
/*
 * The relay answers with one of these, or with the port to connect to instead. A port with the bit STAND_IN is one of 127.0.0.1, and takes
 * the place of a server that the caller must never reach.
 */
enum { DIRECT = 0, REFUSE = -1, STAND_IN = 1 << 16 };
extern const char *relay_name, *own_name;
/* Whether the relay also decides about unix sockets, and no call is made without it. */
extern bool guards;
/* The connection on which the launcher is told of cuts. */
extern int orders;
void warn(const char *why);
ssize_t read_memory(pid_t thread, uint64_t address, void *buffer, size_t size);
int connect_to_relay(void);
int route(Address *to);
int route_unix(struct seccomp_notif *call, struct sockaddr_un *to);
int report_missed(void);

/* tap-nesting.c */
/* Where stopped calls arrive, and where they are answered. They differ under an outer launcher. */
extern int arrivals, calls;
bool join_outer(void);
bool receive_call(struct seccomp_notif *call);
bool is_joining(struct seccomp_notif *call);
int admit_inner(struct seccomp_notif *call);
bool pass_to_inner(struct seccomp_notif *call);
int give_socket(struct seccomp_notif *call, int own, int flags);

/* tap-calls.c */
/* Where the library sends sockets, or -1 if pidfd_getfd reaches all of them. */
extern int loans;
ino_t inspect(struct seccomp_notif *call, const Shared *shared, Address *to);
bool can_borrow_all(void);
void answer_call(void);

/* tap-filter.c */
/* How the command begins: in the session of the launcher, or in one of its own, which may take over the terminal. */
typedef enum { SAME_SESSION, NEW_SESSION, NEW_SESSION_WITH_TERMINAL } Session;
pid_t fork_filtered(Session session);
