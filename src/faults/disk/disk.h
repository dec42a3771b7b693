/*
 * The disk tracer gives an unmodified program power failures and disk errors. It needs Linux 5.3, and no privileges.
 * docs/internals/design/0013-disk-tracer.md has the design. Each file uses only those listed before it here.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <linux/audit.h>

#if defined(__x86_64__)
#define ARCH AUDIT_ARCH_X86_64
#elif defined(__aarch64__)
#define ARCH AUDIT_ARCH_AARCH64
#else
#error "the disk tracer supports only x64 and arm64"
#endif
/* Calls of the x32 ABI have the architecture of x64, and numbers from here on. */
#define X32_CALLS 0x40000000

static inline _Noreturn void fail(const char *what) {
  int error = errno;
  dprintf(2, "clusterctl: disk-tracer: %s: %s\n", what, strerror(error));
  _exit(error == ENOENT ? 127 : 126);
}

/* disk-filter.c: which system calls stop. */
void install_filter(void);

/* disk-files.c: the data folder, and the files and memory of traced threads. */
typedef struct { dev_t device; ino_t inode; } FileId;
/* A path in /proc that leads to the file of a descriptor. */
typedef struct { char path[48]; } Link;
extern const char *data_folder;
static inline FileId id_of(const struct stat *status) { return (FileId){status->st_dev, status->st_ino}; }
static inline bool is_same_file(FileId a, FileId b) { return a.inode == b.inode && a.device == b.device; }
Link link_to(pid_t thread, int descriptor);
const char *name_in_folder(Link link, char path[PATH_MAX]);
bool is_in_folder(Link link);
bool syncs_implicitly(int descriptor);
bool needs_space(Link link, const struct stat *status, off_t start, off_t end);
bool read_memory(pid_t thread, uint64_t address, void *buffer, size_t size);
bool read_position(pid_t thread, int descriptor, off_t *position, unsigned *flags);
int open_path(pid_t thread, int folder, uint64_t address, int flags);

/* disk-undo.c: the undo log. */
void log_write(Link link, const struct stat *status, off_t start, off_t end, bool is_append);
void log_rewrite(Link link, const struct stat *status);
void log_replacement(FileId id);
void log_mapping(Link link, const struct stat *status);
void stamp_file(FileId id);
void check_stamp(const struct stat *status);
void forget_file(FileId id);
void forget_deleted(void);
void forget_all(void);
void undo_all(bool is_strict);

/* disk-calls.c: what each call means for the undo log, and what the active faults do to it. */
typedef struct { int32_t delay_ms, sync_error, is_full; } Rule;
typedef struct {
  Rule rule;
  /* A power failure is imminent, so no sync completes. */
  bool holds_syncs;
  /* Counts the writes in the folder. The first writable mapping resets it: earlier writes only prepare the files. */
  unsigned long writes;
  bool has_mapped;
  /* Counts the calls that each part of the rule has hit. */
  unsigned long delayed_syncs, failed_syncs, refused_writes;
  /* Why a sync may have gone unseen, or NULL. */
  const char *blindness;
} Disk;
extern Disk disk;
typedef struct Call {
  pid_t thread;
  uint32_t arch;
  uint64_t number, args[6];
  /* Whether it has already waited for the delay of the rule. */
  bool was_delayed;
  /* Set while it changes `file`. DURABLE changes are never taken back; a REWRITE empties the file. */
  enum Change { UNCHANGED, BUFFERED, DURABLE, REWRITE } change;
  FileId file;
  /* During a REWRITE: a descriptor of the tracer for the file. */
  int rewritten;
  struct Call *next_running;
} Call;
/* `begin_call` returns one of these, or the errno with which the call must fail. */
enum { PROCEED = 0, HOLD = -1 };
int begin_call(Call *call);
void end_call(Call *call);

/* disk-threads.c: ptrace. */
int64_t now_ms(void);
int attach(pid_t process);
bool collect_events(void);
int resume_threads(int max_ms);
void kill_threads(void);
