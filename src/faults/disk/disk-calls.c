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

/* Call this when a call has returned, or its thread has died. */
void end_call(Call *call) {
  if (call->change == UNCHANGED) return;
  Call **entry = &running_calls;
  while (*entry != call) entry = &(*entry)->next_running;
  *entry = call->next_running;
  if (call->change == BUFFERED || call->change == DIRECT) stamp_file(call->file);
  if (call->change == DIRECT) log_flush(call->file, 0, 0, SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER);
  /* Only now, because other threads may have saved pages while the call was running. */
  if (call->change == DURABLE || call->change == FOREIGN) forget_file(call->file);
  if (call->change == DURABLE || call->change == PERMANENT) commit_journal();
  if (call->change == JOURNALED) end_entry(call->entry);
  call->change = UNCHANGED;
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
  note_failed_call();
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
  note_failed_call();
  return disk.rule.sync_error;
}

/* A sync of such a descriptor fails with EBADF. */
static bool is_path_descriptor(const Call *call, int descriptor) {
  unsigned flags;
  return read_position(call->thread, descriptor, &(off_t){0}, &flags) && (flags & O_PATH);
}

/* The log goes by inode, so a sync counts through any descriptor, and through a name outside the folder. */
static int sync_file(Call *call, Link link) {
  char path[PATH_MAX];
  struct stat status;
  if (!inspect(call, link, &status)) return PROCEED;
  FileId id = id_of(&status);
  const char *name = name_in_folder(link, path);
  int decision = name == NULL ? PROCEED : pass_aim(call, SYNC, name, 0, &id) ? admit_sync(call) : WAIT;
  /* A logger may sync its pipe or terminal, which fails. */
  if (decision != PROCEED || !(S_ISREG(status.st_mode) || S_ISDIR(status.st_mode))) return decision;
  forget_file(id);
  log_mapping_sync(&id);
  if (name != NULL || may_share_journal(link.path, &status)) commit_journal();
  return PROCEED;
}

static int flush_range(const Call *call, Link link, off_t start, off_t length, unsigned flags) {
  struct stat status;
  if (!inspect(call, link, &status)) return PROCEED;
  FileId id = id_of(&status);
  forget_mapping_snapshot(&id);
  log_flush(id, start, length, flags);
  return PROCEED;
}

static int sync_everything(Call *call) {
  int decision = pass_aim(call, SYNC, "", 0, NULL) ? admit_sync(call) : WAIT;
  if (decision != PROCEED) return decision;
  forget_all();
  log_mapping_sync(NULL);
  return PROCEED;
}

static int sync_file_system(Call *call, Link link) {
  struct stat status, folder;
  if (!inspect(call, link, &status)) return PROCEED;
  if (stat(data_folder, &folder) == 0 && folder.st_dev == status.st_dev) return sync_everything(call);
  if (is_in_folder(link) || may_share_journal(link.path, &status)) forget_all();
  else forget_mapping_snapshot(NULL);
  return PROCEED;
}

/* `path` is from /proc/PID/maps, and cannot be opened. */
static bool is_shared_memory(const char *path) {
  static const char *const prefixes[] = {"/dev/zero ", "/dev/shm/", "/memfd:", "/SYSV"};
  for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++)
    if (strncmp(path, prefixes[i], strlen(prefixes[i])) == 0) return below_folder(path) == NULL;
  return false;
}

static int sync_mappings(Call *call, uint64_t start, uint64_t length) {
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
    else if (!is_shared_memory(path)) forget_all();
    if (file >= 0) close(file);
  }
  fclose(maps);
  return decision;
}

static uint64_t vector_length(const Call *call, uint64_t count) {
  struct iovec parts[IOV_MAX];
  uint64_t length = 0;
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
  if (!disk.rule.is_full || !inspect(call, link_to(call->thread, source), &status) || !S_ISREG(status.st_mode)) return length;
  off_t start = offset_at(call, offset_address);
  if (start < 0 && !read_position(call->thread, source, &start, &flags)) return length;
  uint64_t available = start >= 0 && start < status.st_size ? status.st_size - start : 0;
  return available < length ? available : length;
}

/*
 * Makes a write end at the border of a page, or else in its middle: any record may be the one that crosses a border. A
 * vector keeps half of its buffers. Returns the new length, or 0 if the call cannot be shortened.
 */
static uint64_t shorten(Call *call, off_t start, uint64_t length, unsigned flags) {
  uint64_t fitting = PAGE_BYTES - start % PAGE_BYTES;
  if (call->number == SYS_write || call->number == SYS_pwrite64)
    return call->short_count = fitting < length ? fitting : flags & O_DIRECT ? 0 : length / 2;
  if (call->number != SYS_writev && call->number != SYS_pwritev && call->number != SYS_pwritev2) return 0;
  fitting = vector_length(call, call->args[2] / 2);
  if (fitting == 0 || fitting >= length) return 0;
  call->short_count = call->args[2] / 2;
  return fitting;
}

/* `options` are the flags of pwritev2(). */
static int write_file(Call *call, int descriptor, off_t start, uint64_t length, int options) {
  Link link = link_to(call->thread, descriptor);
  struct stat status;
  off_t position, end;
  unsigned flags;
  if (!inspect(call, link, &status) || !S_ISREG(status.st_mode)) return PROCEED;
  char path[PATH_MAX];
  const char *name = name_in_folder(link, path);
  if (name != NULL && is_journaling()) return WAIT;
  bool has_flags = read_position(call->thread, descriptor, &position, &flags);
  /* O_SYNC includes the bit of O_DSYNC. */
  bool is_synchronous = has_flags && ((flags & O_DSYNC) || (options & (RWF_DSYNC | RWF_SYNC)));
  if (name == NULL || !has_flags) {
    /* The thread may just have been killed, and then writes nothing. */
    if (name != NULL && !inspect(call, link, &(struct stat){0})) return PROCEED;
    forget_file(id_of(&status));
    if (is_synchronous && may_share_journal(link.path, &status)) commit_journal();
    return PROCEED;
  }
  bool is_append = ((flags & O_APPEND) && !(options & RWF_NOAPPEND)) || (options & RWF_APPEND);
  start = is_append ? status.st_size : start == AT_POSITION ? position : start;
  if (length > WRITE_BYTES_MAX) length = WRITE_BYTES_MAX;
  bool is_invalid = (flags & O_ACCMODE) == O_RDONLY || start < 0 || __builtin_add_overflow(start, length, &end);
  if (is_invalid || length == 0) return PROCEED;
  if (status.st_nlink > 0 && !pass_aim(call, WRITE, name, length, NULL)) return WAIT;
  disk.writes++;
  bool lacks_space = disk.rule.is_full && needs_space(link, &status, start, end);
  if (lacks_space && (!disk.rule.writes_short || disk.has_written_short)) return refuse_space();
  int decision = is_synchronous ? admit_sync(call) : PROCEED;
  if (decision != PROCEED) return decision;
  if (lacks_space) {
    int error = refuse_space();
    end = start + shorten(call, start, length, flags);
    if (end == start) return error;
    disk.has_written_short = true;
  }
  if (is_synchronous) return begin_change(call, DURABLE, id_of(&status));
  check_untraced_change(&status);
  log_write(link, &status, start, end, is_append);
  return begin_change(call, flags & O_DIRECT ? DIRECT : BUFFERED, id_of(&status));
}

static int map_file(const Call *call, Link link, int protection, int flags) {
  struct stat status;
  if (!(protection & PROT_WRITE) || (flags & MAP_ANONYMOUS) || !inspect(call, link, &status)) return PROCEED;
  if (status.st_nlink == 0 || !is_in_folder(link)) return PROCEED;
  if (!disk.has_mapped) disk.writes = 0;
  disk.has_mapped = true;
  log_mapping(link, &status);
  return PROCEED;
}

/* Cloning, and punching or moving a range, count as syncs: the log cannot take them back. */
static int reshape_file(Call *call, Link link) {
  struct stat status;
  if (!inspect(call, link, &status) || !S_ISREG(status.st_mode)) return PROCEED;
  if (!is_in_folder(link)) return begin_change(call, FOREIGN, id_of(&status));
  return has_reached_aim() ? WAIT : begin_change(call, DURABLE, id_of(&status));
}

static int truncate_file(Call *call, Link link, off_t length) {
  struct stat status;
  return inspect(call, link, &status) ? resize_file(call, link, &status, length) : PROCEED;
}

static int truncate_path(Call *call, uint64_t path, off_t length) {
  int file = open_path(call->thread, AT_FDCWD, path, 0);
  if (file < 0) return PROCEED;
  int decision = truncate_file(call, link_to(0, file), length);
  close(file);
  return decision;
}

static int open_file(Call *call, int folder, uint64_t path, uint64_t flags) {
  if (!(flags & (O_CREAT | O_TRUNC))) return PROCEED;
  int file = open_path(call->thread, folder, path, 0), decision = PROCEED;
  if (file < 0) return flags & O_CREAT ? create_name(call, folder, path) : PROCEED;
  struct stat status;
  if ((flags & O_TRUNC) && fstat(file, &status) == 0) {
    decision = resize_file(call, link_to(0, file), &status, 0);
    if (call->change == BUFFERED) log_rewrite(link_to(0, file), &status);
  }
  close(file);
  return decision;
}

/* The flags are the first field of `struct open_how`. */
static uint64_t flags_at(const Call *call, uint64_t address) {
  uint64_t flags;
  return read_memory(call->thread, address, &flags, sizeof flags) ? flags : 0;
}

static int allocate(Call *call, Link link, int mode, off_t start, off_t end) {
  struct stat status;
  if (mode & ~FALLOC_FL_KEEP_SIZE) return reshape_file(call, link);
  if (!inspect(call, link, &status)) return PROCEED;
  if (disk.rule.is_full && is_in_folder(link) && needs_space(link, &status, start, end)) return refuse_space();
  if (mode == 0 && end > status.st_size) return resize_file(call, link, &status, end);
  check_untraced_change(&status);
  return begin_change(call, BUFFERED, id_of(&status));
}

/* `flags` are those of fchownat(). A null or empty path stands for the descriptor itself. */
static int change_attributes_at(Call *call, enum Attributes attributes, int descriptor, uint64_t path, int flags) {
  char initial = '\0';
  read_memory(call->thread, path, &initial, 1);
  if (initial == '\0') return change_attributes(call, attributes, link_to(call->thread, descriptor));
  int file = open_path(call->thread, descriptor, path, flags & AT_SYMLINK_NOFOLLOW ? O_NOFOLLOW : 0);
  if (file < 0) return PROCEED;
  int decision = change_attributes(call, attributes, link_to(0, file));
  close(file);
  return decision;
}

/* A held or waiting call is passed in again at its release. If this sets `call->change`, `end_call` must follow. */
int begin_call(Call *call) {
  const uint64_t *args = call->args;
  if (call->arch != ARCH || call->number / X32_CALLS == 1) return go_blind("32-bit");
  Link first = link_to(call->thread, args[0]);
  switch (call->number) {
    case SYS_write: return write_file(call, args[0], AT_POSITION, args[2], 0);
    case SYS_writev: return write_file(call, args[0], AT_POSITION, vector_length(call, args[2]), 0);
    case SYS_pwrite64: return write_file(call, args[0], args[3], args[2], 0);
    case SYS_pwritev: return write_file(call, args[0], args[3], vector_length(call, args[2]), 0);
    case SYS_pwritev2: return write_file(call, args[0], args[3], vector_length(call, args[2]), args[5]);
    case SYS_sendfile: return write_file(call, args[0], AT_POSITION, copy_length(call, args[1], args[2], args[3]), 0);
    case SYS_splice:
    case SYS_copy_file_range: return write_file(call, args[2], offset_at(call, args[3]), copy_length(call, args[0], args[1], args[4]), 0);
    case SYS_mmap: return map_file(call, link_to(call->thread, args[4]), args[2], args[3]);
    case SYS_fsync:
    case SYS_fdatasync: return is_path_descriptor(call, args[0]) ? PROCEED : sync_file(call, first);
    case SYS_sync_file_range: return flush_range(call, first, args[1], args[2], args[3]);
    case SYS_msync: return args[2] & MS_SYNC ? sync_mappings(call, args[0], args[1]) : PROCEED;
    case SYS_syncfs: return is_path_descriptor(call, args[0]) ? PROCEED : sync_file_system(call, first);
    case SYS_sync: return sync_everything(call);
    case SYS_ftruncate: return truncate_file(call, first, args[1]);
    case SYS_ioctl: return reshape_file(call, first);
    case SYS_fallocate: return allocate(call, first, args[1], args[2], args[2] + args[3]);
    case SYS_truncate: return truncate_path(call, args[0], args[1]);
    case SYS_openat: return open_file(call, args[0], args[1], args[2]);
    case SYS_openat2: return open_file(call, args[0], args[1], flags_at(call, args[2]));
    case SYS_fchmod:
    case SYS_fchown: return change_attributes(call, BASIC, first);
    case SYS_fchmodat: return change_attributes_at(call, BASIC, args[0], args[1], 0);
    case SYS_fchmodat2:
    case SYS_utimensat: return change_attributes_at(call, BASIC, args[0], args[1], args[3]);
    case SYS_fchownat: return change_attributes_at(call, BASIC, args[0], args[1], args[4]);
    case SYS_fsetxattr:
    case SYS_fremovexattr: return change_attributes(call, EXTENDED, first);
    case SYS_setxattr:
    case SYS_removexattr: return change_attributes_at(call, EXTENDED, AT_FDCWD, args[0], 0);
    case SYS_lsetxattr:
    case SYS_lremovexattr: return change_attributes_at(call, EXTENDED, AT_FDCWD, args[0], AT_SYMLINK_NOFOLLOW);
    case SYS_setxattrat:
    case SYS_removexattrat: return change_attributes_at(call, EXTENDED, args[0], args[1], args[2]);
    case SYS_renameat: return rename_name(call, args[0], args[1], args[2], args[3], 0);
    case SYS_renameat2: return rename_name(call, args[0], args[1], args[2], args[3], args[4]);
    case SYS_mkdirat:
    case SYS_mknodat: return create_name(call, args[0], args[1]);
    case SYS_symlinkat: return create_name(call, args[1], args[2]);
    case SYS_linkat: return link_name(call, args[2], args[3]);
    case SYS_unlinkat: return delete_name(call, args[0], args[1]);
#ifdef __x86_64__
    case SYS_open: return open_file(call, AT_FDCWD, args[0], args[1]);
    case SYS_creat: return open_file(call, AT_FDCWD, args[0], O_CREAT | O_TRUNC);
    case SYS_rename: return rename_name(call, AT_FDCWD, args[0], AT_FDCWD, args[1], 0);
    case SYS_mkdir:
    case SYS_mknod: return create_name(call, AT_FDCWD, args[0]);
    case SYS_symlink: return create_name(call, AT_FDCWD, args[1]);
    case SYS_link: return link_name(call, AT_FDCWD, args[1]);
    case SYS_unlink:
    case SYS_rmdir: return delete_name(call, AT_FDCWD, args[0]);
    case SYS_chmod:
    case SYS_chown:
    case SYS_utime:
    case SYS_utimes: return change_attributes_at(call, BASIC, AT_FDCWD, args[0], 0);
    case SYS_lchown: return change_attributes_at(call, BASIC, AT_FDCWD, args[0], AT_SYMLINK_NOFOLLOW);
    case SYS_futimesat: return change_attributes_at(call, BASIC, args[0], args[1], 0);
#endif
    default: return PROCEED;
  }
}
