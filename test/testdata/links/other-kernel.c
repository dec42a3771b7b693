/* other-kernel docker|old COMMAND...: runs a command without pidfd_getfd, or without WAIT_KILLABLE_RECV as before Linux 5.19. */
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#define LOAD(field) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define FAIL_ELSE_ALLOW(error) BPF_STMT(BPF_RET, SECCOMP_RET_ERRNO | error), BPF_STMT(BPF_RET, SECCOMP_RET_ALLOW)

int main(int count, char **words) {
  struct sock_filter docker[] = {LOAD(nr), BPF_JUMP(BPF_JMP | BPF_JEQ, SYS_pidfd_getfd, 0, 1), FAIL_ELSE_ALLOW(EPERM)};
  struct sock_filter old[] = {LOAD(nr), BPF_JUMP(BPF_JMP | BPF_JEQ, SYS_seccomp, 0, 3), LOAD(args[1]),
                              BPF_JUMP(BPF_JMP | BPF_JSET, 1 << 5, 0, 1), FAIL_ELSE_ALLOW(EINVAL)};
  if (count < 3) return 2;
  struct sock_fprog filter = strcmp(words[1], "old") == 0 ? (struct sock_fprog){6, old} : (struct sock_fprog){4, docker};
  return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) || prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) || execvp(words[2], words + 2);
}
