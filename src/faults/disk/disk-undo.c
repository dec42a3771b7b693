/*
 * The undo log has the durable length of each file with unsynced writes, and the durable image of each overwritten
 * page. Forgetting a file is always safe, because the kernel may write it back at any time. Its new length then
 * commits the journal. The log assumes that the journal is committed; disk-journal.c takes back the rest.
 */
#include "disk.h"

#include <ftw.h>
#include <search.h>

/* The limits of the log: 256 MiB of images, and one descriptor for each file. Tests define smaller ones. */
#ifndef PAGES_MAX
enum { PAGES_MAX = 65536, FILES_MAX = 4000 };
#endif
/* The log leaves this many descriptors for inspecting calls, and for mapped files. */
enum { SPARE_DESCRIPTORS = 48 + MAPPINGS_MAX };

typedef struct Page {
  off_t offset; /* Comes first, so that an offset is a search key. */
  struct Page *next;
  ssize_t size;
  char image[PAGE_BYTES];
} Page;

typedef struct {
  FileId id;
  /* Keeps the inode number from being reused. It is read-only, or the program could not execute the file. */
  int descriptor;
  /* The durable content has zeros from `data_length` on, where a truncation or an allocation has extended the file. */
  off_t data_length, durable_length;
  /* Encloses the unsynced writes. `end` is 0 if there are none. */
  struct {
    off_t start, end;
  } dirty;
  /* An unsynced write has begun beyond the end of the file. */
  bool has_hole;
  /* FLUSHED writes are in the cache of the device, which the next commit empties. */
  enum { CACHED, FLUSHING, FLUSHED } flush;
  /* The value of `appended_entries` when it became FLUSHED. */
  unsigned long flushed_at;
  /* The same pages as a list and as a tree of tsearch(3). */
  Page *pages;
  void *index;
  /* The file after its last traced change. A difference reveals an untraced one. */
  struct {
    off_t length;
    struct timespec modified;
  } stamp;
  /* It was emptied and is being written again. ext4 writes such a file back when it is closed. */
  bool is_rewritten;
  /* The number of commits when it was emptied. */
  unsigned long emptied_at;
  /* No byte of it was ever synced; only ext4's care for replaced files has moved `durable_length`. */
  bool is_empty_if_strict;
  /* Its names in the folder. Only a power failure counts them, and only if it has to. */
  nlink_t names;
  /* Why some of its unsynced writes survive, or NULL. */
  const char *kept_reason;
} File;

static File files[FILES_MAX];
static size_t file_count, page_count;
/* Whether a file was left out of the log. */
static bool has_missed_files;

static off_t page_of(off_t offset) { return offset - offset % PAGE_BYTES; }

static File *find_file(FileId id) {
  for (File *file = files; file < files + file_count; file++)
    if (is_same_file(file->id, id)) return file;
  return NULL;
}

static void free_page(void *page) {
  free(page);
  page_count--;
}

static void stamp(File *file) {
  struct stat status;
  if (fstat(file->descriptor, &status) < 0) return;
  file->stamp.length = status.st_size;
  file->stamp.modified = status.st_mtim;
}

/* Treats the present content as durable. */
static void mark_durable(File *file, const char *reason) {
  tdestroy(file->index, free_page);
  *file = (File){.id = file->id, .descriptor = file->descriptor, .stamp = file->stamp, .names = file->names, .kept_reason = reason};
  stamp(file);
  file->data_length = file->durable_length = file->stamp.length;
}

static void write_back(File *file, const char *reason) {
  mark_durable(file, reason);
  commit_journal();
}

/* Makes the present content durable without a commit. */
static void write_back_content(File *file, const char *reason) {
  File old = *file;
  mark_durable(file, reason);
  file->is_rewritten = old.is_rewritten;
  file->emptied_at = old.emptied_at;
  /* An untraced change must still show, and a running write may not have arrived yet. */
  file->stamp = old.stamp;
  if (is_changing(file->id)) file->dirty = old.dirty;
}

/* Imitates ext4's auto_da_alloc. POSIX promises nothing of the kind. */
static void write_back_replacement(File *file) {
  if (file->dirty.end == 0) return;
  bool is_empty_if_strict = file->data_length == 0 || file->is_empty_if_strict;
  write_back_content(file, "replaced");
  file->is_empty_if_strict = is_empty_if_strict;
}

/* close() is not traced, so each commit assumes that the rewritten files have been closed. */
void commit_journal(void) {
  clear_journal();
  for (File *file = files; file < files + file_count; file++) {
    if (file->is_rewritten) write_back_replacement(file);
    else if (file->flush == FLUSHED) write_back_content(file, file->kept_reason);
  }
}

int begin_change(Call *call, enum Change change, FileId file) {
  call->change = change;
  call->file = file;
  call->next_running = running_calls;
  running_calls = call;
  forget_mapping_snapshot(&file);
  return PROCEED;
}

void check_untraced_change(const struct stat *status) {
  if (!is_changing(id_of(status))) check_stamp(status);
}

/* Returns false only if a sync of the file certainly commits nothing in the data folder. */
bool may_share_journal(const char *path, const struct stat *status) {
  for (const File *file = files; file < files + file_count; file++)
    if (file->id.device == status->st_dev) return true;
  return may_share_file_system(path, status);
}

static File *find_or_add_file(Link link, const struct stat *status) {
  File *file = find_file(id_of(status));
  if (file != NULL || status->st_nlink == 0) return file;
  bool is_full = file_count == FILES_MAX || (long)file_count + SPARE_DESCRIPTORS >= sysconf(_SC_OPEN_MAX);
  int descriptor = is_full ? -1 : open(link.path, O_RDONLY | O_NONBLOCK | O_NOCTTY);
  struct stat opened;
  /* Another thread may have reused the descriptor behind the link. */
  if (descriptor < 0 || fstat(descriptor, &opened) < 0 || !is_same_file(id_of(&opened), id_of(status))) {
    if (descriptor >= 0) close(descriptor);
    has_missed_files = true;
    commit_journal();
    return NULL;
  }
  fcntl(descriptor, F_SETFL, O_NOATIME);
  file = &files[file_count++];
  *file = (File){.id = id_of(status), .descriptor = descriptor, .data_length = opened.st_size, .durable_length = opened.st_size};
  stamp(file);
  return file;
}

static void remove_file(File *file) {
  tdestroy(file->index, free_page);
  close(file->descriptor);
  *file = files[--file_count];
}

static int compare_offsets(const void *a, const void *b) {
  return (*(const off_t *)a > *(const off_t *)b) - (*(const off_t *)a < *(const off_t *)b);
}

static bool save_page(File *file, off_t offset) {
  if (tfind(&offset, &file->index, compare_offsets) != NULL) return true;
  Page *page = page_count < PAGES_MAX ? malloc(sizeof *page) : NULL;
  if (page == NULL) return false;
  page_count++;
  page->offset = offset;
  page->size = pread(file->descriptor, page->image, PAGE_BYTES, offset);
  if (page->size < 0 || tsearch(page, &file->index, compare_offsets) == NULL) {
    free_page(page);
    return false;
  }
  page->next = file->pages;
  file->pages = page;
  return true;
}

/* Call this before a write. */
void log_write(Link link, const struct stat *status, off_t start, off_t end, bool is_append) {
  File *file = find_or_add_file(link, status);
  if (file == NULL) return;
  /* An append suggests that the file has been closed, and opened again. */
  if (file->is_rewritten && is_append) {
    if (file->emptied_at != commits && file->dirty.end > 0) commit_journal();
    write_back_replacement(file);
    file->is_rewritten = false;
  }
  if (start > status->st_size) file->has_hole = true;
  file->dirty.start = file->dirty.end == 0 ? start : min(file->dirty.start, start);
  file->dirty.end = max(file->dirty.end, end);
  if (start >= file->data_length) return;
  for (off_t offset = page_of(start); offset < min(end, file->data_length); offset += PAGE_BYTES) {
    if (save_page(file, offset)) continue;
    write_back(file, "limit");
    return;
  }
}

/* The arguments are those of sync_file_range(). A range with any unsynced write stands for the whole file. */
void log_flush(FileId id, off_t start, off_t length, unsigned flags) {
  File *file = find_file(id);
  if (file == NULL || file->flush == FLUSHED || start < 0) return;
  if (page_of(start) >= file->dirty.end || (length != 0 && length <= page_of(file->dirty.start) - start)) return;
  if (file->flush == FLUSHING && (flags & SYNC_FILE_RANGE_WAIT_BEFORE)) file->flush = FLUSHED;
  if (file->flush == CACHED && (flags & SYNC_FILE_RANGE_WRITE)) file->flush = FLUSHING;
  if (file->flush == FLUSHING && (flags & SYNC_FILE_RANGE_WAIT_AFTER)) file->flush = FLUSHED;
  file->flushed_at = appended_entries;
}

/* Call this after a truncation or an allocation has changed the length of a file. */
void log_resize(FileId id, off_t length) {
  File *file = find_file(id);
  if (file == NULL) return;
  if (length == 0) {
    mark_durable(file, NULL);
    file->is_rewritten = true;
    file->emptied_at = commits;
  }
  file->data_length = min(file->data_length, length);
  file->durable_length = length;
  file->dirty.end = file->dirty.start < length ? min(file->dirty.end, length) : 0;
  stamp(file);
}

/* Call this when an empty file is opened with O_TRUNC, which changes no length. */
void log_rewrite(Link link, const struct stat *status) {
  File *file = find_or_add_file(link, status);
  if (file == NULL || file->is_rewritten) return;
  file->is_rewritten = true;
  file->emptied_at = commits - 1;
}

/* Call this after a file was renamed over another one. */
void log_replacement(FileId id, FileId replaced) {
  File *file = find_file(id);
  if (file != NULL) write_back_replacement(file);
  file = find_file(replaced);
  if (file != NULL && is_deleted(file->descriptor)) remove_file(file);
}

/* The range must end at or before `data_length`. */
static bool read_durable(const File *file, char *bytes, off_t start, off_t size) {
  if (pread(file->descriptor, bytes, size, start) != size) return false;
  for (const Page *page = file->pages; page != NULL; page = page->next) {
    off_t from = max(start, page->offset), to = min(start + size, page->offset + page->size);
    if (from < to) memcpy(bytes + (from - start), page->image + (from - page->offset), to - from);
  }
  return true;
}

/* Adds the file to the log, and copies its durable content from `start` on. The caller frees `snapshot->bytes`. */
bool take_snapshot(Link link, const struct stat *status, off_t start, off_t size_max, Snapshot *snapshot) {
  const File *file = find_or_add_file(link, status);
  if (file == NULL) return false;
  start = min(start, file->data_length);
  *snapshot = (Snapshot){start, file->data_length - start, file->durable_length, NULL};
  if (snapshot->size == 0) return true;
  if (snapshot->size <= size_max) snapshot->bytes = malloc(snapshot->size);
  return snapshot->bytes != NULL && read_durable(file, snapshot->bytes, start, snapshot->size);
}

/* Returns the offset of the first unsynced write, or the length of a file without one. */
off_t first_unsynced_offset(const struct stat *status) {
  const File *file = find_file(id_of(status));
  return file == NULL || file->dirty.end == 0 ? status->st_size : file->dirty.start;
}

static bool is_tearable(const File *file) { return file->dirty.end > page_of(file->dirty.start) + PAGE_BYTES; }

/* Returns whether the file `id`, which may be NULL, is TEARABLE, and whether any file is REPLACED. */
int risks_of(const FileId *id) {
  int risks = 0;
  for (const File *file = files; file < files + file_count; file++) {
    if (file->is_empty_if_strict || (file->is_rewritten && file->dirty.end > 0)) risks |= REPLACED;
    if (id != NULL && is_same_file(file->id, *id) && is_tearable(file)) risks |= TEARABLE;
  }
  return risks;
}

/* Call this after a write. */
void stamp_file(FileId id) {
  File *file = find_file(id);
  if (file != NULL) stamp(file);
}

/* Whoever has changed a file unseen may also have synced it. No traced call may be changing the file now. */
void check_stamp(const struct stat *status) {
  File *file = find_file(id_of(status));
  if (file == NULL) return;
  bool is_touched = memcmp(&file->stamp.modified, &status->st_mtim, sizeof status->st_mtim) != 0;
  if (is_touched || file->stamp.length != status->st_size) write_back(file, "untraced");
}

void forget_file(FileId id) {
  forget_mapping_snapshot(&id);
  File *file = find_file(id);
  if (file == NULL) return;
  remove_file(file);
  commit_journal();
}

/* Releases the space of deleted files. */
void forget_deleted(void) {
  for (size_t i = file_count; i-- > 0;)
    if (is_deleted(files[i].descriptor)) remove_file(&files[i]);
}

void forget_all(void) {
  while (file_count > 0) remove_file(&files[file_count - 1]);
  forget_mapping_snapshot(NULL);
  has_missed_files = false;
  commit_journal();
}

static void keep_first_page(File *file, off_t length) {
  off_t first = page_of(file->dirty.start);
  for (Page *page = file->pages; page != NULL; page = page->next)
    if (page->offset == first) page->size = 0;
  file->data_length = max(file->data_length, min(first + PAGE_BYTES, length));
  file->durable_length = max(file->durable_length, file->data_length);
}

static void keep_later_pages(File *file) {
  char image[PAGE_BYTES] = {0};
  off_t first = page_of(file->dirty.start);
  if (!is_tearable(file) || !read_durable(file, image, first, max(0, min(PAGE_BYTES, file->data_length - first)))) return;
  mark_durable(file, NULL);
  if (save_page(file, first)) memcpy(file->pages->image, image, PAGE_BYTES);
}

/* Returns the number of bytes that were removed or changed, or -1 with errno. Never grows the file. */
static off_t restore(const File *file, int writable, off_t length) {
  off_t appended = max(0, length - file->durable_length);
  if (appended > 0 && file->has_hole) appended = max(1, restore_zeros(file->descriptor, -1, file->durable_length, length));
  if (appended > 0 && ftruncate(writable, file->durable_length) < 0) return -1;
  off_t lost = restore_zeros(file->descriptor, writable, max(file->data_length, file->dirty.start), file->dirty.end);
  for (const Page *page = file->pages; page != NULL && lost >= 0; page = page->next) {
    off_t size = min(page->size, file->data_length - page->offset);
    off_t changed = restore_page(file->descriptor, writable, page->image, page->offset, size);
    lost = changed < 0 ? -1 : lost + changed;
  }
  return lost < 0 ? -1 : lost + appended;
}

/* A callback of nftw(3). */
static int reopen_file(const char *path, const struct stat *status, int type, struct FTW *position) {
  (void)position;
  File *file = type == FTW_F ? find_file(id_of(status)) : NULL;
  int descriptor = file == NULL ? -1 : open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_NOFOLLOW);
  if (descriptor < 0) return 0;
  file->names++;
  struct stat opened;
  if (fstat(descriptor, &opened) == 0 && is_same_file(id_of(&opened), file->id)) dup2(descriptor, file->descriptor);
  close(descriptor);
  return 0;
}

/* A descriptor follows rename(), but not link() and unlink(), with which Git and Maildir move their files. */
static void find_relinked_files(void) {
  char path[PATH_MAX];
  for (const File *file = files; file < files + file_count; file++) {
    struct stat status;
    if (name_in_folder(link_to(0, file->descriptor), path) == NULL || fstat(file->descriptor, &status) < 0) continue;
    if (status.st_nlink == 1 && has_path(file->id, path)) continue;
    if (realpath(data_folder, path) != NULL) nftw(path, reopen_file, 32, FTW_PHYS);
    return;
  }
}

/* Keeps a file whose writes may have been synced unseen. */
static void check_file(File *file) {
  char path[PATH_MAX];
  struct stat status;
  if (name_in_folder(link_to(0, file->descriptor), path) == NULL || fstat(file->descriptor, &status) < 0) return;
  check_stamp(&status);
  /* Another name of the file may be outside the folder. */
  if ((status.st_nlink > 1 && status.st_nlink != file->names) || !has_path(file->id, path)) write_back(file, "linked");
  else if (status.st_nlink > 1) commit_journal();
  if (syncs_implicitly(file->descriptor)) write_back(file, "synchronous");
}

static void undo_file(File *file, bool is_strict, enum Keep keep) {
  char path[PATH_MAX];
  struct stat status;
  Link link = link_to(0, file->descriptor);
  const char *name = name_in_folder(link, path);
  if (name == NULL || fstat(file->descriptor, &status) < 0 || status.st_nlink == 0) return;
  if (is_strict && file->is_empty_if_strict) {
    file->data_length = file->durable_length = 0;
  } else {
    if (file->kept_reason != NULL) printf("kept %s %s%c", file->kept_reason, name, '\0');
    if (file->dirty.end == 0 && status.st_size <= file->durable_length) return;
    if (keep == KEEP_FIRST) keep_first_page(file, status.st_size);
    if (keep == KEEP_LATER) keep_later_pages(file);
  }
  int writable = open_for_writing(link.path, status.st_mode);
  print_loss(name, writable < 0 ? -1 : restore(file, writable, status.st_size));
  if (writable >= 0) close(writable);
}

/* Takes back what is not durable, prints the records described in disk-main.c, and empties the log. */
void undo_all(bool is_strict, enum Keep keep) {
  forget_deleted();
  find_relinked_files();
  for (File *file = files; file < files + file_count; file++) check_file(file);
  /* The commit below can precede a flush that is newer than all entries, so that write can still be torn. */
  for (File *file = files; file < files + file_count; file++)
    if (file->flushed_at == appended_entries) file->flush = CACHED;
  /* A page that extends its file is visible only after a commit. */
  if (is_strict || keep != KEEP_NONE) commit_journal();
  for (File *file = files; file < files + file_count; file++) undo_file(file, is_strict, keep);
  rewind_journal();
  if (has_missed_files) printf("kept limit %c", '\0');
  forget_all();
}
