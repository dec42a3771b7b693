/* Starts the command under the seccomp filter. */
#include "tap.h"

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

/* Loads the lower (0) or upper (1) 32 bits of a field. The conditions apply to the next instruction. */
#define LOAD(field, half) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field) + 4 * half)
#define IF(value) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 0, 1)
#define UNLESS(value) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 1, 0)

/* Filters this process and its descendants. Returns the descriptor at which their calls arrive. */
static int install_filter(void) {
  const struct sock_filter allow = BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW), stop = BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF);
  const struct sock_filter stop_if_sharing = loans >= 0 ? stop : allow;
  /* clang-format off */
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
  /* clang-format on */
  struct sock_fprog program = {sizeof code / sizeof *code, code};
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0) fail("no_new_privs");
  /* This is not a sandbox, so the kernel need not slow the process down against speculation. */
  unsigned flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_SPEC_ALLOW;
  /* From Linux 5.19 on, signals can be kept from interrupting a call that is being answered. Go sends itself many. */
  int listener = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV, &program);
  if (listener < 0 && errno == EINVAL) listener = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &program);
  if (listener < 0) fail(errno == EBUSY ? "a sandbox or WSL's mirrored networking already intercepts system calls" : "seccomp");
  return listener;
}

static void enter(Session session) {
  if (session == SAME_SESSION) return;
  if (setsid() < 0 || (session == NEW_SESSION_WITH_TERMINAL && ioctl(0, TIOCSCTTY, 0) < 0)) fail("a session for the command");
}

/* The child is filtered already, by the outer launcher. Returns once it has its session, as `fork_filtered` does. */
static pid_t fork_nested(Session session) {
  int entered[2];
  if (pipe2(entered, O_CLOEXEC) < 0) fail("pipe");
  pid_t child = fork();
  if (child < 0) fail("fork");
  if (child == 0) enter(session);
  close(entered[1]);
  if (child > 0) (void)!read(entered[0], &(char){0}, 1);
  close(entered[0]);
  return child;
}

/* Like fork(), but the child is filtered. Sets `arrivals` and `calls` in the parent. */
pid_t fork_filtered(Session session) {
  if (join_outer()) return fork_nested(session);
  int pair[2];
  _Alignas(struct cmsghdr) char space[CMSG_SPACE(sizeof(int))] = {0};
  struct msghdr message = {
      .msg_iov = &(struct iovec){&(char){0}, 1}, .msg_iovlen = 1, .msg_control = space, .msg_controllen = sizeof space};
  struct cmsghdr *header = CMSG_FIRSTHDR(&message);
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0) fail("socketpair");
  pid_t child = fork();
  if (child < 0) fail("fork");
  if (child == 0) {
    enter(session);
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
  arrivals = calls;
  close(pair[0]);
  return child;
}
