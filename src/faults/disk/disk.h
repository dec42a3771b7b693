/*
 * The disk tracer gives an unmodified program power failures and disk errors. It needs Linux 5.3, and no privileges.
 * docs/internals/design/0013-disk-tracer.md has the design. Each file uses only those that are declared before it.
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
#ifndef SYS_openat2
#define SYS_openat2 437
#endif
#ifndef SYS_fchmodat2
#define SYS_fchmodat2 452
#endif
#ifndef SYS_setxattrat
#define SYS_setxattrat 463
#define SYS_removexattrat 466
#endif

static inline _Noreturn void fail(const char *what) {
  int error = errno;
  dprintf(2, "clusterctl: disk-tracer: %s: %s\n", what, strerror(error));
  _exit(error == ENOENT ? 127 : 126);
}

static inline off_t min(off_t a, off_t b) { return a < b ? a : b; }
static inline off_t max(off_t a, off_t b) { return a > b ? a : b; }

/* disk-filter.c: which system calls stop. */
void install_filter(void);

/* disk-files.c: the data folder, and the files and memory of traced threads. */
typedef struct {
  dev_t device;
  ino_t inode;
} FileId;
/* A path in /proc that leads to the file of a descriptor. */
typedef struct {
  char path[48];
} Link;
extern const char *data_folder;
static inline FileId id_of(const struct stat *status) { return (FileId){status->st_dev, status->st_ino}; }
static inline bool is_same_file(FileId a, FileId b) { return a.inode == b.inode && a.device == b.device; }
Link link_to(pid_t thread, int descriptor);
const char *name_in_folder(Link link, char path[PATH_MAX]);
const char *below_folder(const char *path);
bool is_in_folder(Link link);
bool has_path(FileId id, const char *path);
bool is_deleted(int descriptor);
bool may_share_file_system(const char *path, const struct stat *status);
bool syncs_implicitly(int descriptor);
bool needs_space(Link link, const struct stat *status, off_t start, off_t end);
bool read_memory(pid_t thread, uint64_t address, void *buffer, size_t size);
bool read_position(pid_t thread, int descriptor, off_t *position, unsigned *flags);
int open_path(pid_t thread, int folder, uint64_t address, int flags);
bool resolve_parent(const char *path, char resolved[PATH_MAX]);
bool resolve_name(pid_t thread, int folder, uint64_t address, char resolved[PATH_MAX]);

/* disk-restore.c: writing durable content back. */
enum { PAGE_BYTES = 4096 };
/* The durable content of a file from `start` on: `size` bytes, and then zeros up to `length`. */
typedef struct {
  off_t start, size, length;
  char *bytes;
} Snapshot;
int open_for_writing(const char *path, mode_t mode);
off_t restore_zeros(int descriptor, int writable, off_t offset, off_t end);
off_t restore_page(int descriptor, int writable, const char *image, off_t offset, off_t length);
void print_loss(const char *name, off_t lost);

/* disk-journal.c: the uncommitted changes of names, lengths and attributes. */
typedef struct Entry {
  enum EntryType { CREATION, RENAMING, RESIZING, ATTRIBUTES } type;
  /* Absolute, and without symbolic links in their folders. */
  char *path, *old_path;
  /* The file at `path` after the call. `present_id` differs once a rewind has recreated the file. */
  FileId id, present_id;
  /* What the call has changed in that file, and its length after a RESIZING. */
  Snapshot before;
  off_t length;
  /* The file that a RENAMING has replaced. */
  bool replaces;
  Snapshot replaced;
  /* The status of the replaced file, or that before a change of ATTRIBUTES. */
  struct stat old_status;
  /* The number of commits when the call began. */
  unsigned long commits;
  struct Entry *older;
} Entry;
extern unsigned long commits, appended_entries;
bool has_uncommitted_entries(void);
off_t journal_space(void);
Entry *new_entry(enum EntryType type, const char *path, const char *old_path);
void free_entry(Entry *entry);
bool append_entry(Entry *entry);
void clear_journal(void);
void rewind_journal(void);

/* disk-state.c: the active faults, and the calls that are changing a file now. */
typedef struct {
  int32_t delay_ms, sync_error, is_full, writes_short;
} Rule;
typedef struct {
  Rule rule;
  /* A power failure is imminent, so no sync completes. */
  bool holds_syncs;
  /* Counts the writes in the folder. The first writable mapping resets it: earlier writes only prepare the files. */
  unsigned long writes;
  bool has_mapped;
  /* How often the program was started. */
  unsigned long starts;
  /* A short write has used the last space of the full disk. */
  bool has_written_short;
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
  bool is_recorded;
  /*
   * Set while it changes `file`. A DIRECT change bypasses the page cache, a DURABLE one syncs the file, a FOREIGN one
   * reaches it from outside the folder, a JOURNALED one has an `entry`, and a PERMANENT one commits the journal.
   */
  enum Change { UNCHANGED, BUFFERED, DIRECT, DURABLE, FOREIGN, JOURNALED, PERMANENT } change;
  FileId file;
  Entry *entry;
  /* Replaces the third argument to make a write short, unless it is 0. */
  uint64_t short_count;
  struct Call *next_running;
} Call;
/* `begin_call` returns one of these, or the errno with which the call must fail. HOLD is for the delay of a sync. */
enum { PROCEED = 0, HOLD = -1, WAIT = -2 };
extern Call *running_calls;
bool is_changing(FileId file);
bool is_journaling(void);

/* disk-mappings.c: the files with a writable shared mapping. */
enum { MAPPINGS_MAX = 128 };
void log_mapping(Link link, const struct stat *status);
void log_mapping_sync(const FileId *id);
void forget_mapping_snapshot(const FileId *id);
void check_mappings(void);
void undo_mappings(void);

/* disk-undo.c: the undo log, for the content of files. */
/* Which unsynced pages of each file survive a power failure. */
enum Keep { KEEP_NONE, KEEP_FIRST, KEEP_LATER };
/* What a power failure could do now: tear a file, empty a replaced file if it is strict, or rewind the journal. */
enum Risk { TEARABLE = 1, REPLACED = 2, UNCOMMITTED = 4 };
void log_write(Link link, const struct stat *status, off_t start, off_t end, bool is_append);
void log_flush(FileId id, off_t start, off_t length, unsigned flags);
void log_resize(FileId id, off_t length);
void log_rewrite(Link link, const struct stat *status);
void log_replacement(FileId id, FileId replaced);
off_t first_unsynced_offset(const struct stat *status);
bool take_snapshot(Link link, const struct stat *status, off_t start, off_t size_max, Snapshot *snapshot);
void commit_journal(void);
bool may_share_journal(const char *path, const struct stat *status);
int risks_of(const FileId *id);
void stamp_file(FileId id);
void check_stamp(const struct stat *status);
void forget_file(FileId id);
void forget_deleted(void);
void forget_all(void);
void undo_all(bool is_strict, enum Keep keep);
int begin_change(Call *call, enum Change change, FileId file);
void check_untraced_change(const struct stat *status);

/* disk-aim.c: the list of file calls, and the call that a fault waits for. */
enum CallType { WRITE, SYNC, RENAME, TRUNCATE, DELETE };
/* `types` has a bit for each CallType. `pattern` is for fnmatch(3). */
typedef struct {
  int32_t types, nth, awaits_start;
  char pattern[1024];
} Aim;
void set_aim(const Aim *aim);
void start_aim(void);
bool has_reached_aim(void);
bool pass_aim(Call *call, enum CallType type, const char *name, off_t bytes, const FileId *file);
void note_failed_call(void);
void list_calls_until_failure(void);
void list_new_calls(void);
void list_recent_calls(bool is_power_failure);

/* disk-names.c: the part of `begin_call` and `end_call` for names, lengths and attributes. */
/* BASIC attributes are the mode, the owner and the times. */
enum Attributes { BASIC, EXTENDED };
int change_attributes(Call *call, enum Attributes attributes, Link link);
int create_name(Call *call, int folder, uint64_t address);
int link_name(Call *call, int folder, uint64_t address);
int delete_name(Call *call, int folder, uint64_t address);
int rename_name(Call *call, int old_folder, uint64_t old_address, int folder, uint64_t address, unsigned flags);
int resize_file(Call *call, Link link, const struct stat *status, off_t length);
void end_entry(Entry *entry);

/* disk-calls.c: what each call means for the undo log, and what the active faults do to it. */
int begin_call(Call *call);
void end_call(Call *call);

/* disk-threads.c: ptrace. */
int64_t now_ms(void);
int attach(pid_t process);
bool collect_events(void);
int resume_threads(int max_ms);
void kill_threads(void);
