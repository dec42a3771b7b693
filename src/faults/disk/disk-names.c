/*
 * Turns the calls that change names, lengths and attributes into entries of the journal. They run one at a time, so that
 * the entries have the order of the changes. What cannot be taken back commits the journal instead.
 */
#include "disk.h"

#include <sys/xattr.h>

#include <linux/fs.h>

enum { OUTSIDE_NAMES_MAX = 256 };

/* The last names that the program has created outside the folder, each with the number of commits at that time. */
static struct {
  char *path;
  unsigned long commits;
} outside_names[OUTSIDE_NAMES_MAX];

static int begin_entry(Call *call, Entry *entry) {
  call->entry = entry;
  return begin_change(call, JOURNALED, entry->id);
}

static int begin_commit(Call *call) {
  commit_journal();
  return begin_change(call, PERMANENT, (FileId){0});
}

/* A new file outside the folder commits nothing, or a log file would hide a missing sync. */
static int create_outside(const char *path) {
  static size_t count;
  size_t at = count++ % OUTSIDE_NAMES_MAX;
  free(outside_names[at].path);
  outside_names[at].path = strdup(path);
  outside_names[at].commits = commits;
  return PROCEED;
}

static bool is_temporary(const char *path) {
  for (size_t i = 0; i < OUTSIDE_NAMES_MAX; i++) {
    const char *created = outside_names[i].path;
    if (created != NULL && outside_names[i].commits == commits && strcmp(created, path) == 0) return true;
  }
  return false;
}

/* The file may be the other copy of what an uncommitted rename has stored, and ext4 cannot lose both. */
static int remove_outside(Call *call, const char *path) {
  struct stat status;
  if (is_temporary(path) || lstat(path, &status) < 0 || S_ISSOCK(status.st_mode)) return PROCEED;
  if (!may_share_journal(path, &status)) return PROCEED;
  return has_reached_aim() ? WAIT : begin_commit(call);
}

int create_name(Call *call, int folder, uint64_t address) {
  char path[PATH_MAX];
  struct stat status;
  if (!resolve_name(call->thread, folder, address, path)) return PROCEED;
  if (below_folder(path) == NULL) return lstat(path, &status) < 0 ? create_outside(path) : PROCEED;
  if (has_reached_aim() || is_journaling()) return WAIT;
  /* A creation that follows a commit is kept: an empty file is harder on a program than a missing one. */
  if (!has_uncommitted_entries()) return PROCEED;
  if (lstat(path, &status) < 0) return begin_entry(call, new_entry(CREATION, path, NULL));
  /* open() creates the target of a dangling link. */
  return stat(path, &status) < 0 ? begin_commit(call) : PROCEED;
}

int link_name(Call *call, int folder, uint64_t address) {
  char path[PATH_MAX];
  if (!resolve_name(call->thread, folder, address, path) || below_folder(path) == NULL) return PROCEED;
  return has_reached_aim() ? WAIT : begin_commit(call);
}

int delete_name(Call *call, int folder, uint64_t address) {
  char path[PATH_MAX];
  if (!resolve_name(call->thread, folder, address, path)) return PROCEED;
  const char *name = below_folder(path);
  if (name == NULL) return remove_outside(call, path);
  if (is_journaling()) return WAIT;
  if (lstat(path, &(struct stat){0}) < 0) return PROCEED;
  return pass_aim(call, DELETE, name, 0, NULL) ? begin_commit(call) : WAIT;
}

static bool snapshot_path(const char *path, const struct stat *status, off_t start, Snapshot *snapshot) {
  int file = S_ISREG(status->st_mode) && status->st_nlink == 1 ? open(path, O_PATH | O_NOFOLLOW) : -1;
  if (file < 0) return false;
  check_untraced_change(status);
  bool is_taken = take_snapshot(link_to(0, file), status, start, journal_space(), snapshot);
  close(file);
  return is_taken;
}

/* A recreated file would lack them. It gets its security label from the kernel. */
static bool has_attributes(const char *path) {
  char names[1024];
  ssize_t size = llistxattr(path, names, sizeof names);
  for (ssize_t at = 0; at < size; at += strlen(names + at) + 1)
    if (strcmp(names + at, "security.selinux") != 0) return true;
  return size < 0 && errno == ERANGE;
}

int rename_name(Call *call, int old_folder, uint64_t old_address, int folder, uint64_t address, unsigned flags) {
  char old_path[PATH_MAX], path[PATH_MAX];
  if (!resolve_name(call->thread, old_folder, old_address, old_path) || !resolve_name(call->thread, folder, address, path)) return PROCEED;
  const char *old_name = below_folder(old_path), *name = below_folder(path);
  if (old_name == NULL && name == NULL) return is_temporary(old_path) ? create_outside(path) : remove_outside(call, old_path);
  if (is_journaling()) return WAIT;
  struct stat source, target = {0};
  bool replaces = lstat(path, &target) == 0;
  if (lstat(old_path, &source) < 0) return PROCEED;
  if (replaces && ((flags & RENAME_NOREPLACE) || is_same_file(id_of(&source), id_of(&target)))) return PROCEED;
  if (!pass_aim(call, RENAME, name != NULL ? name : old_name, 0, NULL)) return WAIT;
  Entry *entry = new_entry(RENAMING, path, old_path);
  entry->id = id_of(&source);
  entry->replaces = replaces;
  entry->old_status = target;
  bool is_reversible = old_name != NULL && name != NULL && (flags & ~RENAME_NOREPLACE) == 0;
  /* A replacement writes the source back, so the undo log forgets its overwritten pages. */
  off_t start = replaces ? first_unsynced_offset(&source) : source.st_size;
  if (is_reversible && (replaces || !S_ISDIR(source.st_mode))) is_reversible = snapshot_path(old_path, &source, start, &entry->before);
  if (is_reversible && replaces) is_reversible = !has_attributes(path) && snapshot_path(path, &target, 0, &entry->replaced);
  if (!is_reversible) commit_journal();
  return begin_entry(call, entry);
}

/* `length` is the length that the call gives the file. */
int resize_file(Call *call, Link link, const struct stat *status, off_t length) {
  char path[PATH_MAX];
  if (!S_ISREG(status->st_mode) || status->st_nlink == 0 || length < 0) return PROCEED;
  const char *name = name_in_folder(link, path);
  if (name == NULL) return begin_change(call, FOREIGN, id_of(status));
  if (is_journaling()) return WAIT;
  if (!pass_aim(call, TRUNCATE, name, length, NULL)) return WAIT;
  if (is_changing(id_of(status))) return begin_change(call, DURABLE, id_of(status));
  check_stamp(status);
  if (length == status->st_size) return begin_change(call, BUFFERED, id_of(status));
  /* The path is stale after link() and unlink(). */
  if (!has_path(id_of(status), path)) return begin_change(call, DURABLE, id_of(status));
  Entry *entry = new_entry(RESIZING, path, NULL);
  entry->id = id_of(status);
  entry->length = length;
  if (!take_snapshot(link, status, length, journal_space(), &entry->before)) commit_journal();
  return begin_entry(call, entry);
}

int change_attributes(Call *call, enum Attributes attributes, Link link) {
  char path[PATH_MAX];
  struct stat status;
  if (stat(link.path, &status) < 0 || status.st_nlink == 0) return PROCEED;
  bool is_inside = name_in_folder(link, path) != NULL;
  if (is_inside && (has_reached_aim() || is_journaling())) return WAIT;
  check_untraced_change(&status);
  bool is_reversible = attributes == BASIC && has_path(id_of(&status), path) && (S_ISDIR(status.st_mode) || status.st_nlink == 1);
  if (is_inside && has_uncommitted_entries() && !is_reversible) commit_journal();
  /* `cp -p` and tar set the modification time, which would otherwise look like an untraced write. */
  if (!is_inside || !has_uncommitted_entries()) return begin_change(call, BUFFERED, id_of(&status));
  Entry *entry = new_entry(ATTRIBUTES, path, NULL);
  entry->id = id_of(&status);
  entry->old_status = status;
  return begin_entry(call, entry);
}

static bool has_taken_effect(const Entry *entry, const struct stat *status) {
  const struct stat *old = &entry->old_status;
  if (!is_same_file(id_of(status), entry->id)) return false;
  if (entry->type != ATTRIBUTES) return entry->type != RESIZING || status->st_size == entry->length;
  return status->st_mode != old->st_mode || status->st_uid != old->st_uid || status->st_gid != old->st_gid ||
         memcmp(&status->st_mtim, &old->st_mtim, sizeof old->st_mtim) != 0;
}

/* Takes ownership of the entry. The file shows whether the call has succeeded, because a killed thread has no result. */
void end_entry(Entry *entry) {
  struct stat status;
  bool is_found = lstat(entry->path, &status) == 0;
  if (is_found && entry->type == CREATION) entry->id = id_of(&status);
  if (!is_found || !has_taken_effect(entry, &status)) {
    free_entry(entry);
    return;
  }
  if (entry->type == ATTRIBUTES) stamp_file(entry->id);
  if (entry->type == RESIZING) log_resize(entry->id, entry->length);
  if (entry->replaces) log_replacement(entry->id, id_of(&entry->old_status));
  if (!append_entry(entry)) commit_journal();
}
