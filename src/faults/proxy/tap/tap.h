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
/* The relay answers with one of these, or with the port to connect to instead. */
enum { DIRECT = 0, REFUSE = -1 };
extern const char *relay_name, *own_name;
/* The connection on which the launcher is told of cuts. */
extern int orders;
void warn(const char *why);
ssize_t read_memory(pid_t thread, uint64_t address, void *buffer, size_t size);
int connect_to_relay(void);
int route(Address *to);
void report_unix_socket(struct seccomp_notif *call);
int report_missed(void);

/* tap-calls.c */
/* Where stopped calls arrive. */
extern int calls;
/* Where the library sends sockets, or -1 if pidfd_getfd reaches all of them. */
extern int loans;
ino_t inspect(struct seccomp_notif *call, const Shared *shared, Address *to);
bool can_borrow_all(void);
int give_socket(struct seccomp_notif *call, int own, int flags);
void answer_call(void);

/* tap-filter.c */
pid_t fork_filtered(bool has_terminal);
