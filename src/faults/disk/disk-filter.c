/* The seccomp filter that stops the calls which disk-calls.c handles. All other calls run at full speed. */
#include "disk.h"

#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>

#include <linux/filter.h>
#include <linux/fs.h>
#include <linux/seccomp.h>

#define LOAD(field) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define RETURN(action) BPF_STMT(BPF_RET | BPF_K, action)
/* Skips the next `length` instructions unless the loaded value passes the test. */
#define IF(test, value, length) BPF_JUMP(BPF_JMP | test | BPF_K, value, 0, length)
#define STOP(value) IF(BPF_JEQ, value, 1), RETURN(SECCOMP_RET_TRACE)
#define STOP_IF_SET(call, flags, flag) \
  IF(BPF_JEQ, call, 4), LOAD(flags), IF(BPF_JSET, flag, 1), RETURN(SECCOMP_RET_TRACE), RETURN(SECCOMP_RET_ALLOW)
#define REFUSE(call) IF(BPF_JEQ, call, 1), RETURN(SECCOMP_RET_ERRNO | ENOSYS)

/* Filters this process and its descendants. Without a tracer, the stopped calls fail with ENOSYS. */
void install_filter(void) {
  /* clang-format off */
  struct sock_filter code[] = {
      LOAD(arch), BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ARCH, 1, 0), RETURN(SECCOMP_RET_TRACE),
      LOAD(nr), IF(BPF_JGE, X32_CALLS, 1), RETURN(SECCOMP_RET_TRACE),
      STOP(SYS_write), STOP(SYS_writev), STOP(SYS_pwrite64), STOP(SYS_pwritev), STOP(SYS_pwritev2),
      STOP(SYS_sendfile), STOP(SYS_splice), STOP(SYS_copy_file_range),
      STOP(SYS_fsync), STOP(SYS_fdatasync), STOP(SYS_msync), STOP(SYS_syncfs), STOP(SYS_sync),
      STOP(SYS_ftruncate), STOP(SYS_truncate), STOP(SYS_fallocate), STOP_IF_SET(SYS_openat, args[2], O_TRUNC | O_CREAT),
      STOP(SYS_openat2), STOP(SYS_mkdirat), STOP(SYS_mknodat), STOP(SYS_symlinkat), STOP(SYS_linkat), STOP(SYS_unlinkat),
      STOP(SYS_renameat), STOP(SYS_renameat2), STOP(SYS_utimensat), STOP_IF_SET(SYS_mmap, args[3], MAP_SHARED),
      STOP(SYS_sync_file_range), STOP(SYS_fchmod), STOP(SYS_fchmodat), STOP(SYS_fchmodat2), STOP(SYS_fchown), STOP(SYS_fchownat),
      STOP(SYS_setxattr), STOP(SYS_lsetxattr), STOP(SYS_fsetxattr), STOP(SYS_setxattrat),
      STOP(SYS_removexattr), STOP(SYS_lremovexattr), STOP(SYS_fremovexattr), STOP(SYS_removexattrat),
#ifdef __x86_64__
      STOP(SYS_rename), STOP(SYS_creat), STOP_IF_SET(SYS_open, args[1], O_TRUNC | O_CREAT),
      STOP(SYS_mkdir), STOP(SYS_mknod), STOP(SYS_symlink), STOP(SYS_link), STOP(SYS_unlink), STOP(SYS_rmdir),
      STOP(SYS_chmod), STOP(SYS_chown), STOP(SYS_lchown), STOP(SYS_utime), STOP(SYS_utimes), STOP(SYS_futimesat),
#endif
      /* Asynchronous I/O would hide syncs. Most programs fall back to ordinary calls. */
      REFUSE(SYS_io_uring_setup), REFUSE(SYS_io_setup),
      IF(BPF_JEQ, SYS_ioctl, 5), LOAD(args[1]), STOP(FICLONE), STOP(FICLONERANGE),
      RETURN(SECCOMP_RET_ALLOW),
  };
  /* clang-format on */
  struct sock_fprog program = {sizeof code / sizeof *code, code};
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0) fail("no_new_privs");
  /* This is not a sandbox, so the kernel need not slow the process down against speculation. */
  if (syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW, &program) < 0) fail("seccomp");
}
