/*
 * other-kernel docker|old COMMAND...: runs a command under the default restrictions of Docker, as far as they concern clusterctl and Node,
 * or without WAIT_KILLABLE_RECV, as before Linux 5.19.
 */
#include <errno.h>
#include <linux/capability.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#define COUNT(array) (sizeof array / sizeof *array)
#define LOAD(field) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define FAIL_ELSE_ALLOW(error) BPF_STMT(BPF_RET, SECCOMP_RET_ERRNO | error), BPF_STMT(BPF_RET, SECCOMP_RET_ALLOW)

static void install(struct sock_filter *code, size_t count) {
  struct sock_fprog filter = {count, code};
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) == 0) return;
  perror("seccomp");
  _exit(126);
}

static void refuse(int call, int error) {
  struct sock_filter code[] = {LOAD(nr), BPF_JUMP(BPF_JMP | BPF_JEQ, call, 0, 1), FAIL_ELSE_ALLOW(error)};
  install(code, COUNT(code));
}

static void imitate_docker(void) {
  const int granted[] = {CAP_AUDIT_WRITE, CAP_CHOWN, CAP_DAC_OVERRIDE, CAP_FOWNER, CAP_FSETID, CAP_KILL, CAP_MKNOD,
                         CAP_NET_BIND_SERVICE, CAP_NET_RAW, CAP_SETFCAP, CAP_SETGID, CAP_SETPCAP, CAP_SETUID, CAP_SYS_CHROOT};
  const int refused[] = {SYS_bpf, SYS_io_uring_setup, SYS_kcmp, SYS_mount, SYS_perf_event_open, SYS_pidfd_getfd, SYS_setns, SYS_unshare};
  for (int capability = 0; capability <= CAP_LAST_CAP; capability++) {
    size_t at = 0;
    while (at < COUNT(granted) && granted[at] != capability) at++;
    if (at == COUNT(granted)) prctl(PR_CAPBSET_DROP, capability); /* Fails for an ordinary user, who has none. */
  }
  for (size_t at = 0; at < COUNT(refused); at++) refuse(refused[at], EPERM);
  refuse(SYS_clone3, ENOSYS);
}

int main(int count, char **words) {
  struct sock_filter old[] = {LOAD(nr), BPF_JUMP(BPF_JMP | BPF_JEQ, SYS_seccomp, 0, 3), LOAD(args[1]),
                              BPF_JUMP(BPF_JMP | BPF_JSET, 1 << 5, 0, 1), FAIL_ELSE_ALLOW(EINVAL)};
  if (count < 3) return 2;
  if (strcmp(words[1], "old") == 0) install(old, COUNT(old));
  else imitate_docker();
  execvp(words[2], words + 2);
  perror(words[2]);
  return 127;
}
