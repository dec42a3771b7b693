/*
 * Decides what each stopped call means for the undo log, and whether a fault delays or fails it. An unseen write merely
 * survives a power failure, but an unseen sync would make the fault lie. So in doubt, a call counts as a sync.
 */
#include "disk.h"

#include <sys/mman.h>
#include <sys/uio.h>

#include <linux/fs.h>

/* In place of an offset: the position of the descriptor. */
enum { AT_POSITION = -1 };
/* Linux writes no more in one call. */
enum { WRITE_BYTES_MAX = 0x7ffff000 };
#ifndef RWF_NOAPPEND
#define RWF_NOAPPEND 0x20
#endif

Disk disk;
/* The calls that are changing a file now. */
static Call *running;

static int begin_change(Call *call, enum Change change, const struct stat *status) {
  call->change = change;
  call->file = id_of(status);
  call->next_running = running;
  running = call;
  return PROCEED;
}

/* Call this when a call has returned, or its thread has died. */
void end_call(Call *call) {
  if (call->change == UNCHANGED) return;
  Call **entry = &running;
  while (*entry != call) entry = &(*entry)->next_running;
  *entry = call->next_running;
  /* Only now, because other threads may have saved pages while the call was running. */
  if (call->change == BUFFERED) stamp_file(call->file);
  else forget_file(call->file);
  struct stat status;
  if (call->change == REWRITE) {
    if (fstat(call->rewritten, &status) == 0 && status.st_size == 0) log_rewrite(link_to(0, call->rewritten), &status);
    close(call->rewritten);
  }
  call->change = UNCHANGED;
}

static void check_untraced_change(const struct stat *status) {
  for (const Call *call = running; call != NULL; call = call->next_running)
    if (is_same_file(call->file, id_of(status))) return;
  check_stamp(status);
}

static int go_blind(const char *reason) {
  disk.blindness = reason;
  forget_all();
  return PROCEED;
}

/* Call this when /proc has refused access. It also does so for a thread that was just killed, and has no memory. */
static int check_hidden(const Call *call) {
  return !read_memory(call->thread, 0, &(char){0}, 1) && errno == EPERM ? go_blind("hidden") : PROCEED;
}

static bool inspect(const Call *call, Link link, struct stat *status) {
  if (stat(link.path, status) == 0) return true;
  /* ENOENT need not mean a closed descriptor: /proc may be mounted with hidepid. */
  check_hidden(call);
  return false;
}

static int refuse_space(void) {
  disk.refused_writes++;
  return ENOSPC;
}

/* Applies the faults to a sync in the data folder. */
static int admit_sync(const Call *call) {
  if (disk.holds_syncs || (disk.rule.delay_ms > 0 && !call->was_delayed)) {
    disk.delayed_syncs++;
    return HOLD;
  }
  /* sync() cannot report an error. */
  if (disk.rule.sync_error == 0 || call->number == SYS_sync) return PROCEED;
  disk.failed_syncs++;
  return disk.rule.sync_error;
}

/* The log goes by inode, so a sync counts through any descriptor, and through a name outside the folder. */
static int sync_file(const Call *call, Link link) {
  struct stat status;
  if (!inspect(call, link, &status)) return PROCEED;
  int decision = is_in_folder(link) ? admit_sync(call) : PROCEED;
  if (decision == PROCEED) forget_file(id_of(&status));
  return decision;
}

static int sync_everything(const Call *call) {
  int decision = admit_sync(call);
  if (decision == PROCEED) forget_all();
  return decision;
}

/* Subvolumes and overlays give one file system several device numbers, so a syncfs() elsewhere counts too. */
static int sync_file_system(const Call *call, Link link) {
  struct stat status, folder;
  if (!inspect(call, link, &status)) return PROCEED;
  if (stat(data_folder, &folder) == 0 && folder.st_dev == status.st_dev) return sync_everything(call);
  forget_all();
  return PROCEED;
}

static int sync_mappings(const Call *call, uint64_t start, uint64_t length) {
  char line[PATH_MAX + 128];
  snprintf(line, sizeof line, "/proc/%d/maps", call->thread);
  FILE *maps = fopen(line, "r");
  if (maps == NULL) {
    forget_all();
    return check_hidden(call);
  }
  int decision = PROCEED;
  while (decision == PROCEED && fgets(line, sizeof line, maps) != NULL) {
    unsigned long from, to, inode;
    char sharing, *path = strchr(line, '/');
    if (path == NULL || sscanf(line, "%lx-%lx %*3c%c %*s %*s %lu", &from, &to, &sharing, &inode) != 4) continue;
    if (sharing != 's' || to <= start || from >= start + length) continue;
    path[strcspn(path, "\n")] = '\0';
    struct stat status;
    int file = open(path, O_PATH);
    if (file >= 0 && fstat(file, &status) == 0 && status.st_ino == inode) decision = sync_file(call, link_to(0, file));
    else forget_all();
    if (file >= 0) close(file);
  }
  fclose(maps);
  return decision;
}

static uint64_t vector_length(const Call *call) {
  struct iovec parts[IOV_MAX];
  uint64_t count = call->args[2], length = 0;
  if (count > IOV_MAX || !read_memory(call->thread, call->args[1], parts, count * sizeof *parts)) return 0;
  for (size_t i = 0; i < count; i++) length += parts[i].iov_len;
  return length;
}

static off_t offset_at(const Call *call, uint64_t address) {
  off_t offset;
  return address != 0 && read_memory(call->thread, address, &offset, sizeof offset) ? offset : AT_POSITION;
}

/* Programs request huge copies and rely on the end of the source. A full disk must not refuse a copy that fits. */
static uint64_t copy_length(const Call *call, int source, uint64_t offset_address, uint64_t length) {
  struct stat status;
  unsigned flags;
  if (!disk.rule.is_full || !inspect(call, link_to(call->thread, source), &status) || !S_ISREG(status.st_mode))
    return length;
  off_t start = offset_at(call, offset_address);
  if (start < 0 && !read_position(call->thread, source, &start, &flags)) return length;
  uint64_t available = start >= 0 && start < status.st_size ? status.st_size - start : 0;
  return available < length ? available : length;
}

/* `options` are the flags of pwritev2(). */
static int write_file(Call *call, int descriptor, off_t start, uint64_t length, int options) {
  Link link = link_to(call->thread, descriptor);
  struct stat status;
  off_t position, end;
  unsigned flags;
  if (!inspect(call, link, &status) || !S_ISREG(status.st_mode)) return PROCEED;
  if (!is_in_folder(link) || !read_position(call->thread, descriptor, &position, &flags)) {
    forget_file(id_of(&status));
    return PROCEED;
  }
  bool is_append = ((flags & O_APPEND) && !(options & RWF_NOAPPEND)) || (options & RWF_APPEND);
  start = is_append ? status.st_size : start == AT_POSITION ? position : start;
  if (length > WRITE_BYTES_MAX) length = WRITE_BYTES_MAX;
  bool is_invalid = (flags & O_ACCMODE) == O_RDONLY || start < 0 || __builtin_add_overflow(start, length, &end);
  if (is_invalid || length == 0) return PROCEED;
  disk.writes++;
  if (disk.rule.is_full && needs_space(link, &status, start, end)) return refuse_space();
  /* O_SYNC includes the bit of O_DSYNC. */
  if ((flags & O_DSYNC) || (options & (RWF_DSYNC | RWF_SYNC))) {
    int decision = admit_sync(call);
    return decision == PROCEED ? begin_change(call, DURABLE, &status) : decision;
  }
  check_untraced_change(&status);
  log_write(link, &status, start, end, is_append);
  return begin_change(call, BUFFERED, &status);
}

/* Writes to a shared mapping need no system call, so the log can only report the file. */
static int map_file(const Call *call, Link link, int protection, int flags) {
  struct stat status;
  if (!(protection & PROT_WRITE) || (flags & MAP_ANONYMOUS) || !inspect(call, link, &status)) return PROCEED;
  if (status.st_nlink == 0 || !is_in_folder(link)) return PROCEED;
  if (!disk.has_mapped) disk.writes = 0;
  disk.has_mapped = true;
  log_mapping(link, &status);
  return PROCEED;
}

/* Truncation, allocation and cloning count as syncs: the log cannot take them back. */
static int reshape_file(Call *call, Link link, bool is_emptied) {
  struct stat status;
  if (!inspect(call, link, &status) || !S_ISREG(status.st_mode)) return PROCEED;
  call->rewritten = is_emptied && status.st_size > 0 && is_in_folder(link) ? open(link.path, O_PATH) : -1;
  return begin_change(call, call->rewritten < 0 ? DURABLE : REWRITE, &status);
}

static int truncate_path(Call *call, int folder, uint64_t path, off_t length) {
  int file = open_path(call->thread, folder, path, 0);
  if (file < 0) return PROCEED;
  reshape_file(call, link_to(0, file), length == 0);
  close(file);
  return PROCEED;
}

static int allocate(Call *call, Link link, int mode, off_t start, off_t end) {
  struct stat status;
  bool may_fail = disk.rule.is_full && (mode & ~FALLOC_FL_KEEP_SIZE) == 0 && is_in_folder(link);
  if (may_fail && inspect(call, link, &status) && needs_space(link, &status, start, end)) return refuse_space();
  return reshape_file(call, link, false);
}

static bool stat_path(const Call *call, int folder, uint64_t path, struct stat *status) {
  int file = open_path(call->thread, folder, path, O_NOFOLLOW);
  if (file < 0) return false;
  bool is_found = fstat(file, status) == 0;
  close(file);
  return is_found;
}

static int rename_file(const Call *call, int old_folder, uint64_t old_path, int new_folder, uint64_t new_path) {
  struct stat source, target;
  if (stat_path(call, new_folder, new_path, &target) && stat_path(call, old_folder, old_path, &source)) {
    check_untraced_change(&source);
    log_replacement(id_of(&source));
  }
  return PROCEED;
}

/* `cp -p` and tar set the modification time, which would otherwise look like an untraced write. */
static int set_times(Call *call, int descriptor, uint64_t path) {
  struct stat status;
  bool is_found = path == 0 ? inspect(call, link_to(call->thread, descriptor), &status)
                            : stat_path(call, descriptor, path, &status);
  if (!is_found) return PROCEED;
  check_untraced_change(&status);
  return begin_change(call, BUFFERED, &status);
}

/* A held call is passed in again at its release. If this sets `call->change`, `end_call` must follow. */
int begin_call(Call *call) {
  const uint64_t *args = call->args;
  if (call->arch != ARCH || call->number / X32_CALLS == 1) return go_blind("32-bit");
  Link first = link_to(call->thread, args[0]);
  switch (call->number) {
    case SYS_write: return write_file(call, args[0], AT_POSITION, args[2], 0);
    case SYS_writev: return write_file(call, args[0], AT_POSITION, vector_length(call), 0);
    case SYS_pwrite64: return write_file(call, args[0], args[3], args[2], 0);
    case SYS_pwritev: return write_file(call, args[0], args[3], vector_length(call), 0);
    case SYS_pwritev2: return write_file(call, args[0], args[3], vector_length(call), args[5]);
    case SYS_sendfile: return write_file(call, args[0], AT_POSITION, copy_length(call, args[1], args[2], args[3]), 0);
    case SYS_splice:
    case SYS_copy_file_range:
      return write_file(call, args[2], offset_at(call, args[3]), copy_length(call, args[0], args[1], args[4]), 0);
    case SYS_mmap: return map_file(call, link_to(call->thread, args[4]), args[2], args[3]);
    case SYS_fsync:
    case SYS_fdatasync: return sync_file(call, first);
    case SYS_msync: return args[2] & MS_SYNC ? sync_mappings(call, args[0], args[1]) : PROCEED;
    case SYS_syncfs: return sync_file_system(call, first);
    case SYS_sync: return sync_everything(call);
    case SYS_ftruncate: return reshape_file(call, first, args[1] == 0);
    case SYS_ioctl: return reshape_file(call, first, false);
    case SYS_fallocate: return allocate(call, first, args[1], args[2], args[2] + args[3]);
    case SYS_truncate: return truncate_path(call, AT_FDCWD, args[0], args[1]);
    case SYS_openat: return truncate_path(call, args[0], args[1], 0);
    case SYS_utimensat: return set_times(call, args[0], args[1]);
    case SYS_renameat: return rename_file(call, args[0], args[1], args[2], args[3]);
    case SYS_renameat2:
      return args[4] & RENAME_NOREPLACE ? PROCEED : rename_file(call, args[0], args[1], args[2], args[3]);
#ifdef __x86_64__
    case SYS_open:
    case SYS_creat: return truncate_path(call, AT_FDCWD, args[0], 0);
    case SYS_rename: return rename_file(call, AT_FDCWD, args[0], AT_FDCWD, args[1]);
#endif
    default: return PROCEED;
  }
}
