/*
 * The launcher must connect the caller's own socket: a substitute would lack its options, its address and its place in epoll. Where
 * pidfd_getfd is refused, the preloaded library lends the socket just before the call. For a program that bypasses the library, such as
 * one in Go, the launcher creates the socket itself, and keeps a descriptor.
 *
 * That descriptor would keep a closed socket alive, and stopping every close() would be too slow. So it is released at connect() or
 * listen(), and until then the launcher polls for a close.
 */
#define _GNU_SOURCE
#include "tap-sockets.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "tap-callers.h"

/* The connections of further unconnected sockets are missed, and reported as such. */
enum { SHARED_MAX = 16384 };
/* The interval between checks grows with the age of a socket, up to this limit. */
enum { CHECK_MS_MAX = 250 };

static Shared table[SHARED_MAX];
static size_t count;

static long now_ms(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

void release(Shared *shared) {
  close(shared->own);
  *shared = table[--count];
}

/* Replaces earlier entries for the same socket or descriptor. Returns NULL, and closes `own`, if there is no room. */
static Shared *add(int own, pid_t process, int descriptor) {
  struct stat file = {0};
  fstat(own, &file);
  for (size_t at = count; at-- > 0;)
    if (table[at].inode == file.st_ino || (table[at].process == process && table[at].descriptor == descriptor)) release(&table[at]);
  if (count == SHARED_MAX) {
    close(own);
    return NULL;
  }
  long now = now_ms();
  table[count] = (Shared){own, file.st_ino, process, descriptor, .shared_ms = now, .next_check_ms = now + 1};
  return &table[count++];
}

int open_loans(const char *unique) {
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  snprintf(address.sun_path + 1, sizeof address.sun_path - 1, "%.48s-%d", unique, getpid());
  int loans = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (bind(loans, (struct sockaddr *)&address, sizeof address) < 0) return -1;
  if (setsockopt(loans, SOL_SOCKET, SO_PASSCRED, &(int){1}, sizeof(int)) < 0) return -1;
  return setenv(LOANS_VARIABLE, address.sun_path + 1, 1) < 0 ? -1 : loans;
}

void receive_loans(int loans) {
  for (;;) {
    Loan loan = {.to.v6 = {0}};
    /* The kernel writes the credentials first, and discards the descriptors that do not fit. */
    _Alignas(struct cmsghdr) char space[CMSG_SPACE(sizeof(struct ucred)) + CMSG_LEN(sizeof(int))] = {0};
    struct cmsghdr *credentials = (struct cmsghdr *)space, *rights = (struct cmsghdr *)(space + CMSG_SPACE(sizeof(struct ucred)));
    struct msghdr message = {
        .msg_iov = &(struct iovec){&loan, sizeof loan}, .msg_iovlen = 1, .msg_control = space, .msg_controllen = sizeof space};
    if (recvmsg(loans, &message, 0) < 0) return;
    if (rights->cmsg_type != SCM_RIGHTS) continue;
    struct ucred sender;
    int own;
    memcpy(&sender, CMSG_DATA(credentials), sizeof sender);
    memcpy(&own, CMSG_DATA(rights), sizeof own);
    Shared *shared = add(own, sender.pid, loan.descriptor);
    if (shared == NULL) continue;
    shared->is_lent = true;
    shared->to = loan.to;
  }
}

/* A close in a hidden process would go unnoticed. */
static void keep_only_inode(Shared *shared) {
  close(shared->own);
  shared->own = -1;
}

void share_created(int own, pid_t thread, int descriptor) {
  Shared *shared = add(own, process_of(thread), descriptor);
  if (shared != NULL && is_hidden(thread)) keep_only_inode(shared);
}

Shared *find_shared(pid_t thread, int descriptor) {
  if (count == 0) return NULL;
  ino_t inode = inode_of(thread, descriptor);
  pid_t hidden = inode == 0 && is_hidden(thread) ? process_of(thread) : -1;
  for (Shared *shared = table; shared < table + count; shared++)
    if (shared->inode == inode || (shared->process == hidden && shared->descriptor == descriptor)) return shared;
  return NULL;
}

/* Follows a socket that was moved to another descriptor. */
static bool is_still_open(Shared *shared) {
  if (inode_of(shared->process, shared->descriptor) == shared->inode) return true;
  if (is_hidden(shared->process)) {
    if (!shared->is_lent) keep_only_inode(shared);
    return true;
  }
  shared->descriptor = descriptor_of(shared->process, shared->inode);
  return shared->descriptor >= 0;
}

int release_closed(bool checks_all) {
  long now = now_ms(), due = now + CHECK_MS_MAX;
  for (size_t at = count; at-- > 0;) {
    Shared *shared = &table[at];
    if (checks_all || shared->next_check_ms <= now) {
      assume_user_of(shared->process);
      bool is_open = is_still_open(shared);
      restore_user();
      if (!is_open) {
        release(shared);
        continue;
      }
      long interval = 1 + (now - shared->shared_ms) / 4;
      shared->next_check_ms = now + (interval < CHECK_MS_MAX ? interval : CHECK_MS_MAX);
    }
    if (shared->next_check_ms < due) due = shared->next_check_ms;
  }
  return count == 0 ? -1 : due - now;
}
