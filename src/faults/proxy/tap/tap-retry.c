/*
 * The launcher preloads this library to hide the tap from programs whose signal handlers lack SA_RESTART, such as Python.
 *
 * A signal can interrupt a stopped call before the launcher has received it, and nothing outside the process learns what the call was.
 * POSIX says that an interrupted connect() goes on in the background, so the caller would take an untouched socket for a connected one.
 * Such a call is repeated here, as if the signal had come just before it.
 *
 * Where the launcher cannot take the socket of a call, this library also lends it: see tap-sockets.c.
 *
 * It is linked against no C library, so that it fits whichever one the program has.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "tap-loan.h"

/* Before glibc 2.34, only some programs have it. */
#pragma weak dlsym
/* A position-independent Go program may have a loader, but no C library. It calls none of the other functions here. */
#pragma weak getenv

/* A call on a unix socket that has lasted this long was waiting for its server, and not for the launcher. */
enum { LAUNCHER_MS_MAX = 250 };
enum { NOT_TCP = -1 };

/* Unlike the bare system call, the C library's function lets a thread be cancelled. */
static int (*next_connect)(int, const struct sockaddr *, socklen_t);

/* Its family is 0 if the launcher needs no loans. */
static struct sockaddr_un launcher;

/* Programs such as nginx clear their environment later. */
__attribute__((constructor)) static void initialize(void) {
  if (dlsym != NULL) *(void **)&next_connect = dlsym(RTLD_NEXT, "connect");
  const char *name = getenv != NULL ? getenv(LOANS_VARIABLE) : NULL;
  if (name == NULL) return;
  launcher.sun_family = AF_UNIX;
  strncpy(launcher.sun_path + 1, name, sizeof launcher.sun_path - 2);
}

static long retrying_call(long number, long first, long second, long third) {
  long result;
  do result = syscall(number, first, second, third);
  while (result < 0 && errno == EINTR);
  return result;
}

static int tcp_state(int own) {
  unsigned char state; /* The first field of struct tcp_info. */
  return getsockopt(own, IPPROTO_TCP, TCP_INFO, &state, &(socklen_t){sizeof state}) == 0 ? state : NOT_TCP;
}

/* Sends a Loan. After a failure, the launcher finds no socket for the call. */
static void lend(int own, const struct sockaddr *to, socklen_t size) {
  if (launcher.sun_family == 0 || tcp_state(own) == NOT_TCP) return;
  struct {
    _Alignas(long) char header[CMSG_LEN(0)];
    int own;
  } rights = {.own = own};
  struct cmsghdr header = {.cmsg_len = CMSG_LEN(sizeof own), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
  memcpy(rights.header, &header, sizeof header);
  struct iovec loan[] = {{&own, sizeof own}, {(void *)to, size < sizeof(Address) ? size : sizeof(Address)}};
  struct msghdr message = {.msg_name = &launcher,
                           .msg_namelen = sizeof launcher,
                           .msg_iov = loan,
                           .msg_iovlen = 2,
                           .msg_control = &rights,
                           .msg_controllen = sizeof rights};
  long channel = syscall(SYS_socket, AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  retrying_call(SYS_sendmsg, channel, (long)&message, MSG_NOSIGNAL);
  syscall(SYS_close, channel);
}

static long now_ms(void) {
  struct timespec now;
  syscall(SYS_clock_gettime, CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* Whether the call would have been interrupted without the tap as well. */
static bool was_waiting(int own, long since_ms) {
  if (fcntl(own, F_GETFL) & O_NONBLOCK) return false;
  int state = tcp_state(own);
  return state == NOT_TCP ? now_ms() - since_ms > LAUNCHER_MS_MAX : state == TCP_SYN_SENT;
}

/* C libraries disagree about the type of the address, so only the linker gets the real name. */
int retrying_connect(int own, const struct sockaddr *to, socklen_t size) __asm__("connect");
int retrying_connect(int own, const struct sockaddr *to, socklen_t size) {
  int before = errno, result, error;
  bool is_first = tcp_state(own) == TCP_CLOSE;
  long since_ms = now_ms();
  do {
    lend(own, to, size);
    result = next_connect != NULL ? next_connect(own, to, size) : syscall(SYS_connect, own, to, size);
    error = result == 0 ? before : errno;
  } while (result < 0 && error == EINTR && !was_waiting(own, since_ms));
  /* The launcher has begun the connection, so the kernel takes the caller's call for a second one when SO_SNDTIMEO ends it. */
  errno = result < 0 && is_first && error == EALREADY ? EINPROGRESS : error;
  return result;
}

int socket(int family, int type, int protocol) {
  if (launcher.sun_family != 0 && (family == AF_INET || family == AF_INET6)) {
    int own = retrying_call(SYS_socket, family, type, (long)WILL_LEND << 32 | (unsigned)protocol);
    if (own < 0 || syscall(SYS_close, fcntl(own, F_DUPFD_CLOEXEC, 0)) == 0) return own;
    /* No descriptor is left for a loan, so the launcher has to create the socket. */
    syscall(SYS_close, own);
  }
  return retrying_call(SYS_socket, family, type, (unsigned)protocol);
}

int retrying_bind(int own, const struct sockaddr *address, socklen_t size) __asm__("bind");
int retrying_bind(int own, const struct sockaddr *address, socklen_t size) { return retrying_call(SYS_bind, own, (long)address, size); }

int listen(int own, int backlog) {
  int before = errno;
  lend(own, NULL, 0);
  errno = before;
  return retrying_call(SYS_listen, own, backlog, 0);
}

/* Without this, a program with GCC's address sanitizer refuses to start behind a preloaded library. */
const char *__asan_default_options(void) { return "verify_asan_link_order=0"; }
