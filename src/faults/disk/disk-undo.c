/*
 * The undo log has the durable length of each file with unsynced writes, and the durable image of each overwritten
 * page. Forgetting a file is always safe, because the kernel may write it back at any time.
 */
#include "disk.h"

#include <ftw.h>
#include <search.h>

enum { PAGE_BYTES = 4096 };
/* The limits of the log: 256 MiB of images, and one descriptor for each file. Tests define smaller ones. */
#ifndef PAGES_MAX
enum { PAGES_MAX = 65536, FILES_MAX = 4000 };
#endif
/* The log leaves this many descriptors for inspecting calls, and for mapped files. */
enum { SPARE_DESCRIPTORS = 64, MAPPED_MAX = 16 };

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
  off_t durable_length;
  /* The same pages as a list and as a tree of tsearch(3). */
  Page *pages;
  void *index;
  /* The file after its last traced change. A difference reveals an untraced one. */
  struct { off_t length; struct timespec modified; } stamp;
  /* It was emptied and is being written again. ext4 writes such a file back when it is closed. */
  bool is_rewritten;
  /* No byte of it was ever synced; only ext4's care for replaced files has moved `durable_length`. */
  bool is_empty_if_strict;
  /* Why some of its unsynced writes survive, or NULL. */
  const char *kept_reason;
} File;

static File files[FILES_MAX];
static size_t file_count, page_count;
/* Whether a file was left out of the log. */
static bool has_missed_files;
/* The first files with a writable shared mapping. No sync removes one, because its mapping may be written again. */
static struct { FileId id; int descriptor; } mapped[MAPPED_MAX];
static size_t mapped_count;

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
static void write_back(File *file, const char *reason) {
  tdestroy(file->index, free_page);
  *file = (File){.id = file->id, .descriptor = file->descriptor, .stamp = file->stamp, .kept_reason = reason};
  stamp(file);
  file->durable_length = file->stamp.length;
}

/* Imitates ext4's auto_da_alloc. POSIX promises nothing of the kind. */
static void write_back_replacement(File *file) {
  bool was_empty = file->durable_length == 0 || file->is_empty_if_strict;
  write_back(file, "replaced");
  file->is_empty_if_strict = was_empty;
  if (file->durable_length == 0) file->kept_reason = NULL;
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
    return NULL;
  }
  fcntl(descriptor, F_SETFL, O_NOATIME);
  file = &files[file_count++];
  *file = (File){.id = id_of(status), .descriptor = descriptor, .durable_length = opened.st_size};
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
  /* close() is not traced, but an append suggests that the file has been opened again. */
  if (file->is_rewritten && is_append) write_back_replacement(file);
  if (start >= file->durable_length) return;
  for (off_t offset = start - start % PAGE_BYTES; offset < end && offset < file->durable_length; offset += PAGE_BYTES) {
    if (save_page(file, offset)) continue;
    write_back(file, "limit");
    return;
  }
}

/* Call this after a file was truncated to length 0. */
void log_rewrite(Link link, const struct stat *status) {
  File *file = find_or_add_file(link, status);
  if (file != NULL) file->is_rewritten = true;
}

/* Call this when a file is renamed over another one. */
void log_replacement(FileId id) {
  File *file = find_file(id);
  if (file != NULL) write_back_replacement(file);
}

/* Call this when a file gets a writable shared mapping. */
void log_mapping(Link link, const struct stat *status) {
  for (size_t i = 0; i < mapped_count; i++)
    if (is_same_file(mapped[i].id, id_of(status))) return;
  int descriptor = mapped_count < MAPPED_MAX ? open(link.path, O_PATH) : -1;
  if (descriptor < 0) return;
  mapped[mapped_count].id = id_of(status);
  mapped[mapped_count++].descriptor = descriptor;
}

static void remove_mapping(size_t index) {
  close(mapped[index].descriptor);
  mapped[index] = mapped[--mapped_count];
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
  File *file = find_file(id);
  if (file != NULL) remove_file(file);
}

static bool is_deleted(int descriptor) {
  struct stat status;
  return fstat(descriptor, &status) < 0 || status.st_nlink == 0;
}

/* Releases the space of deleted files. */
void forget_deleted(void) {
  for (size_t i = file_count; i-- > 0;)
    if (is_deleted(files[i].descriptor)) remove_file(&files[i]);
  for (size_t i = mapped_count; i-- > 0;)
    if (is_deleted(mapped[i].descriptor)) remove_mapping(i);
}

void forget_all(void) {
  while (file_count > 0) remove_file(&files[file_count - 1]);
  has_missed_files = false;
}

/* Also opens a file that the program has made read-only. */
static int open_for_writing(const File *file, mode_t mode) {
  Link link = link_to(0, file->descriptor);
  int writable = open(link.path, O_WRONLY);
  if (writable >= 0 || errno != EACCES || fchmod(file->descriptor, mode | S_IWUSR) < 0) return writable;
  writable = open(link.path, O_WRONLY);
  fchmod(file->descriptor, mode);
  return writable;
}

/* Returns the number of bytes that were removed or changed, or -1 with errno. Never grows the file. */
static off_t restore(const File *file, int writable, off_t length) {
  off_t lost = length > file->durable_length ? length - file->durable_length : 0;
  if (lost > 0 && ftruncate(writable, file->durable_length) < 0) return -1;
  for (const Page *page = file->pages; page != NULL; page = page->next) {
    char present[PAGE_BYTES];
    ssize_t size = pread(file->descriptor, present, page->size, page->offset), changed = 0;
    for (ssize_t i = 0; i < size; i++) changed += present[i] != page->image[i];
    if (size < 0) return -1;
    errno = ENOSPC; /* A short write sets no errno. */
    if (changed > 0 && pwrite(writable, page->image, size, page->offset) != size) return -1;
    lost += changed;
  }
  return lost;
}

static bool has_path(const File *file, const char *path) {
  struct stat status;
  return lstat(path, &status) == 0 && is_same_file(id_of(&status), file->id);
}

/* A callback of nftw(3). */
static int reopen_file(const char *path, const struct stat *status, int type, struct FTW *position) {
  (void)position;
  File *file = type == FTW_F ? find_file(id_of(status)) : NULL;
  int descriptor = file == NULL ? -1 : open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_NOFOLLOW);
  if (descriptor < 0) return 0;
  struct stat opened;
  if (fstat(descriptor, &opened) == 0 && is_same_file(id_of(&opened), file->id)) dup2(descriptor, file->descriptor);
  close(descriptor);
  return 0;
}

/* A descriptor follows rename(), but not link() and unlink(), with which Git and Maildir move their files. */
static void find_relinked_files(void) {
  char path[PATH_MAX];
  for (const File *file = files; file < files + file_count; file++) {
    if (name_in_folder(link_to(0, file->descriptor), path) == NULL || has_path(file, path)) continue;
    if (realpath(data_folder, path) != NULL) nftw(path, reopen_file, SPARE_DESCRIPTORS / 2, FTW_PHYS);
    return;
  }
}

static void undo_file(File *file, bool is_strict) {
  char path[PATH_MAX];
  struct stat status;
  const char *name = name_in_folder(link_to(0, file->descriptor), path);
  if (name == NULL || fstat(file->descriptor, &status) < 0 || status.st_nlink == 0) return;
  check_stamp(&status);
  if (file->is_rewritten) write_back_replacement(file);
  /* Another name of the file may be outside the folder. */
  if (status.st_nlink > 1 || !has_path(file, path)) write_back(file, "linked");
  if (syncs_implicitly(file->descriptor)) write_back(file, "synchronous");
  if (is_strict && file->is_empty_if_strict) file->durable_length = 0;
  else if (file->kept_reason != NULL) printf("kept %s %s%c", file->kept_reason, name, '\0');
  if (file->pages == NULL && status.st_size <= file->durable_length) return;
  int writable = open_for_writing(file, status.st_mode & 07777);
  off_t lost = writable < 0 ? -1 : restore(file, writable, status.st_size);
  if (lost < 0) printf("failed %d %s%c", errno, name, '\0');
  if (lost > 0) printf("lost %ld %s%c", lost, name, '\0');
  if (writable >= 0) close(writable);
}

/* Takes back the unsynced writes, prints the records described in disk-main.c, and empties the log. */
void undo_all(bool is_strict) {
  forget_deleted();
  find_relinked_files();
  for (char path[PATH_MAX]; mapped_count > 0; remove_mapping(0)) {
    const char *name = name_in_folder(link_to(0, mapped[0].descriptor), path);
    if (name != NULL) printf("kept mapped %s%c", name, '\0');
  }
  for (File *file = files; file < files + file_count; file++) undo_file(file, is_strict);
  if (has_missed_files) printf("kept limit %c", '\0');
  forget_all();
}
