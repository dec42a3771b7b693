/*
 * The changes of names, lengths and attributes since the last commit of ext4's journal. They reach the disk in order, so a
 * power failure takes them back from the newest to the oldest. Committing is always safe, because ext4 may do so at any time.
 */
#include "disk.h"

enum { ENTRIES_MAX = 16384, BYTES_MAX = 64 << 20 };

unsigned long commits, appended_entries;
static Entry *newest;
static size_t entry_count;
static off_t byte_count;

bool has_uncommitted_entries(void) { return newest != NULL; }

off_t journal_space(void) { return entry_count < ENTRIES_MAX ? BYTES_MAX - byte_count : -1; }

/* `old_path` is NULL except for a rename. */
Entry *new_entry(enum EntryType type, const char *path, const char *old_path) {
  Entry *entry = calloc(1, sizeof *entry);
  if (entry == NULL || (entry->path = strdup(path)) == NULL) fail("calloc");
  if (old_path != NULL && (entry->old_path = strdup(old_path)) == NULL) fail("strdup");
  entry->type = type;
  entry->commits = commits;
  return entry;
}

void free_entry(Entry *entry) {
  free(entry->path);
  free(entry->old_path);
  free(entry->before.bytes);
  free(entry->replaced.bytes);
  free(entry);
}

/* Takes ownership of the entry of a call that has succeeded. If it returns false, the caller must commit the journal. */
bool append_entry(Entry *entry) {
  /* A commit during the call may have included it. */
  if (entry->commits != commits || journal_space() < 0) {
    free_entry(entry);
    return false;
  }
  entry->present_id = entry->id;
  entry->older = newest;
  newest = entry;
  appended_entries++;
  entry_count++;
  byte_count += entry->before.size + entry->replaced.size;
  return true;
}

static void drop_newest(void) {
  Entry *entry = newest;
  newest = entry->older;
  entry_count--;
  byte_count -= entry->before.size + entry->replaced.size;
  free_entry(entry);
}

/* The part of `commit_journal` that is not about the content of files. */
void clear_journal(void) {
  commits++;
  while (newest != NULL) drop_newest();
}

/* Closes `writable`, which is -1 if the file could not be opened. */
static bool apply_snapshot(int writable, const Snapshot *snapshot) {
  if (writable < 0) return false;
  errno = ENOSPC; /* A short write sets no errno. */
  bool is_done = ftruncate(writable, snapshot->start) == 0 &&
                 (snapshot->size == 0 || pwrite(writable, snapshot->bytes, snapshot->size, snapshot->start) == snapshot->size) &&
                 ftruncate(writable, snapshot->length) == 0;
  close(writable);
  return is_done;
}

static bool restore_attributes(const char *path, const struct stat *old) {
  /* A user may touch a file of another user, or take a file out of a foreign group, but cannot reverse either. */
  struct timespec times[] = {old->st_atim, old->st_mtim};
  if (utimensat(AT_FDCWD, path, times, AT_SYMLINK_NOFOLLOW) < 0) return errno == EPERM;
  if (lchown(path, old->st_uid, old->st_gid) < 0 && errno != EPERM) return false;
  return S_ISLNK(old->st_mode) || chmod(path, old->st_mode & 07777) == 0;
}

/* The file comes back with a new inode, which the older entries must expect. */
static bool recreate_replaced(const Entry *entry) {
  const struct stat *old = &entry->old_status;
  struct stat status;
  if (!apply_snapshot(open(entry->path, O_WRONLY | O_CREAT | O_EXCL, 0600), &entry->replaced)) return false;
  if (!restore_attributes(entry->path, old) || lstat(entry->path, &status) < 0) return false;
  for (Entry *older = entry->older; older != NULL; older = older->older) {
    if (!is_same_file(older->id, id_of(old))) continue;
    older->present_id = id_of(&status);
    if (older->type == CREATION) break;
  }
  return true;
}

/* Whether the path still leads into the data folder, through no symbolic link. */
static bool is_confined(const char *path) {
  char resolved[PATH_MAX];
  return resolve_parent(path, resolved) && strcmp(path, resolved) == 0 && below_folder(path) != NULL;
}

/* Sets errno on failure. ESTALE means that an untraced process has changed the file or its name. */
static bool undo_entry(const Entry *entry) {
  struct stat status;
  bool is_intact = is_confined(entry->path) && lstat(entry->path, &status) == 0 && is_same_file(id_of(&status), entry->present_id) &&
                   (S_ISDIR(status.st_mode) || status.st_nlink == 1);
  if (is_intact && entry->type == CREATION) is_intact = !S_ISREG(status.st_mode) || status.st_size == 0;
  if (is_intact && entry->type == RENAMING) is_intact = is_confined(entry->old_path) && lstat(entry->old_path, &(struct stat){0}) < 0;
  errno = ESTALE;
  if (!is_intact) return false;
  if (entry->type == CREATION) return remove(entry->path) == 0;
  if (entry->type == ATTRIBUTES) return restore_attributes(entry->path, &entry->old_status);
  if (entry->type == RESIZING) return apply_snapshot(open_for_writing(entry->path, status.st_mode), &entry->before);
  if (rename(entry->path, entry->old_path) < 0) return false;
  if (!entry->replaces) return true;
  off_t allocated = status.st_blocks * 512;
  print_loss(below_folder(entry->path), allocated > 0 && allocated < status.st_size ? allocated : status.st_size);
  if (!recreate_replaced(entry)) return false;
  bool is_unchanged = entry->before.start == status.st_size && entry->before.length == status.st_size;
  return is_unchanged || apply_snapshot(open_for_writing(entry->old_path, status.st_mode), &entry->before);
}

/* Call this after the unsynced writes were taken back. Prints the records described in disk-main.c. */
void rewind_journal(void) {
  static const char *const verbs[] = {[CREATION] = "create", [RENAMING] = "rename", [RESIZING] = "truncate", [ATTRIBUTES] = "setattr"};
  for (; newest != NULL; drop_newest()) {
    const char *name = below_folder(newest->path);
    if (name == NULL) return;
    if (!undo_entry(newest)) {
      printf("failed %d %s%c", errno, name, '\0');
      return;
    }
    printf("undone %s %s%c", verbs[newest->type], *name == '\0' ? "." : name, '\0');
  }
}
