/* The log that landlock.c and its preloaded library write, and that landlock-records.ts reads. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#define LOG_VARIABLE "CLUSTERCTL_SANDBOX_LOG"

typedef enum {
  /* The process is about to execute the program. */
  EXECUTING = 1,
  /* The process was spawned to execute the program. Its parent writes this, so it may follow the process's own records. */
  SPAWNED,
  /* The library sees the calls of the process: it has been loaded, or an exec has failed. */
  OBSERVED,
  /* The program was denied a connection. The number is the port, and not a pid. */
  DENIED,
  /* The program is started without the library, and its pid is unknown. */
  LOST
} Kind;

/* Appends one record of 64 bytes, and keeps errno. It is safe after vfork(), and keeps no descriptor that the program could notice. */
static inline void append_record(const char *log, Kind kind, long number, const char *program) {
  struct {
    int32_t kind, number;
    char name[56];
  } record = {kind, number, {0}};
  const char *slash = strrchr(program, '/');
  const char *name = slash == NULL ? program : slash + 1;
  memcpy(record.name, name, strnlen(name, sizeof record.name - 1));
  int before = errno;
  long file = syscall(SYS_openat, AT_FDCWD, log, O_WRONLY | O_APPEND | O_CLOEXEC);
  if (file >= 0) {
    /* A write beyond `ulimit -f` would kill the process. Half of the limit is left for those that write meanwhile. */
    uint64_t limits[2] = {0};
    syscall(SYS_prlimit64, 0, RLIMIT_FSIZE, NULL, limits);
    if ((uint64_t)syscall(SYS_lseek, file, 0L, SEEK_END) < limits[0] / 2) syscall(SYS_write, file, &record, sizeof record);
    syscall(SYS_close, file);
  }
  errno = before;
}
