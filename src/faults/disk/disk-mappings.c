/*
 * Writes to a shared mapping need no system call. So each sync takes a snapshot of the mapped file, which a power failure
 * restores. A file without a valid snapshot is only reported.
 */
#include "disk.h"

#include <sys/inotify.h>

/* A file with more data counts as changed. */
enum { DIGEST_BYTES_MAX = 8 << 20 };
/* For all snapshots together. It bounds what a sync costs. */
enum { SNAPSHOT_BYTES_MAX = 16 << 20 };

typedef struct {
  FileId id;
  int descriptor;
  /* The start of the program that has mapped it. A later start that syncs it before mapping it proves nothing. */
  unsigned long start;
  unsigned long syncs;
  /* The content when it was mapped, or 0 if that is unknown. */
  uint64_t digest;
  /* The inotify watch, or -1 once a writer has closed the file: that may have been an untraced process, which has synced. */
  int watch;
  /* The content at the last sync. `bytes` is NULL if there is none, or if another call has changed the file since. */
  Snapshot synced;
} Mapping;

static Mapping mappings[MAPPINGS_MAX];
static size_t mapping_count;
static off_t snapshot_bytes;
static int watcher = -1;

/* Hashes the nonzero bytes with their offsets, so that holes and the length make no difference. */
static uint64_t digest_of(int descriptor) {
  unsigned char block[16 * PAGE_BYTES];
  uint64_t digest = 1;
  ssize_t size;
  for (off_t offset = 0, total = 0; (offset = lseek(descriptor, offset, SEEK_DATA)) >= 0; offset += size) {
    size = pread(descriptor, block, sizeof block, offset);
    if (size <= 0 || (total += size) > DIGEST_BYTES_MAX) return 0;
    for (ssize_t i = 0; i < size; i++)
      if (block[i] != 0) digest = (digest ^ ((uint64_t)(offset + i) << 8 | block[i])) * 0x100000001b3;
  }
  return errno == ENXIO ? digest : 0;
}

static Mapping *find_mapping(FileId id) {
  for (Mapping *mapping = mappings; mapping < mappings + mapping_count; mapping++)
    if (is_same_file(mapping->id, id)) return mapping;
  return NULL;
}

static void drop_snapshot(Mapping *mapping) {
  snapshot_bytes -= mapping->synced.size;
  free(mapping->synced.bytes);
  mapping->synced = (Snapshot){0};
}

/* Leaves out the hole at the end, which is most of a typical mapped file. */
static void renew_snapshot(Mapping *mapping) {
  struct stat status;
  drop_snapshot(mapping);
  if (mapping->watch < 0 || is_changing(mapping->id) || fstat(mapping->descriptor, &status) < 0) return;
  off_t size = 0;
  for (off_t data; (data = lseek(mapping->descriptor, size, SEEK_DATA)) >= 0;) {
    size = lseek(mapping->descriptor, data, SEEK_HOLE);
    if (size <= data || size > SNAPSHOT_BYTES_MAX - snapshot_bytes) return;
  }
  char *bytes = errno == ENXIO ? malloc(size + 1) : NULL;
  mapping->synced = (Snapshot){0, size, status.st_size, bytes};
  snapshot_bytes += size;
  if (bytes == NULL || pread(mapping->descriptor, bytes, size, 0) != size) drop_snapshot(mapping);
}

/* `id` is NULL for all files. */
void forget_mapping_snapshot(const FileId *id) {
  for (Mapping *mapping = mappings; mapping < mappings + mapping_count; mapping++)
    if (id == NULL || is_same_file(mapping->id, *id)) drop_snapshot(mapping);
}

static void unwatch(Mapping *mapping) {
  drop_snapshot(mapping);
  if (mapping->watch >= 0) inotify_rm_watch(watcher, mapping->watch);
  mapping->watch = -1;
}

static void watch(Mapping *mapping) {
  unwatch(mapping);
  if (watcher < 0) watcher = inotify_init1(IN_NONBLOCK);
  mapping->watch = inotify_add_watch(watcher, link_to(0, mapping->descriptor).path, IN_CLOSE_WRITE);
}

static void remove_mapping(Mapping *mapping) {
  unwatch(mapping);
  close(mapping->descriptor);
  *mapping = mappings[--mapping_count];
}

/* Call this when a file gets a writable shared mapping. */
void log_mapping(Link link, const struct stat *status) {
  Mapping *known = find_mapping(id_of(status));
  if (known != NULL && (known->start == disk.starts || known->syncs == 0)) {
    if (known->start != disk.starts) watch(known);
    known->start = disk.starts;
    return;
  }
  if (known != NULL) remove_mapping(known);
  for (size_t i = 0; i < mapping_count && mapping_count == MAPPINGS_MAX; i++)
    if (mappings[i].syncs > 0) remove_mapping(&mappings[i]);
  int descriptor = mapping_count < MAPPINGS_MAX ? open(link.path, O_RDONLY | O_NONBLOCK | O_NOCTTY) : -1;
  if (descriptor < 0) return;
  mappings[mapping_count] = (Mapping){id_of(status), descriptor, disk.starts, .digest = digest_of(descriptor), .watch = -1};
  watch(&mappings[mapping_count++]);
}

/* `id` is NULL for a sync of all files. A first sync may only prepare the file, but each later one stands for a write. */
void log_mapping_sync(const FileId *id) {
  for (Mapping *mapping = mappings; mapping < mappings + mapping_count; mapping++) {
    if (mapping->start != disk.starts || (id != NULL && !is_same_file(mapping->id, *id))) continue;
    if (mapping->syncs++ > 0) disk.writes++;
    renew_snapshot(mapping);
  }
}

/* Releases deleted files, and notices closed ones. Once syncs are held, it is the power failure that closes them. */
void check_mappings(void) {
  for (size_t i = mapping_count; i-- > 0;)
    if (is_deleted(mappings[i].descriptor)) remove_mapping(&mappings[i]);
  for (struct inotify_event event; watcher >= 0 && !disk.holds_syncs && read(watcher, &event, sizeof event) > 0;)
    for (Mapping *mapping = mappings; mapping < mappings + mapping_count; mapping++)
      if (mapping->watch == event.wd || (event.mask & IN_Q_OVERFLOW)) unwatch(mapping);
}

/* Returns false if the file has no valid snapshot. */
static bool restore_snapshot(const Mapping *mapping, const char *path, const char *name) {
  const Snapshot *synced = &mapping->synced;
  struct stat status;
  if (synced->bytes == NULL || fstat(mapping->descriptor, &status) < 0 || status.st_size != synced->length) return false;
  if (status.st_nlink != 1 || !has_path(mapping->id, path) || syncs_implicitly(mapping->descriptor)) return false;
  int writable = open_for_writing(link_to(0, mapping->descriptor).path, status.st_mode);
  if (writable < 0) return false;
  off_t lost = restore_zeros(mapping->descriptor, writable, synced->size, synced->length);
  for (off_t offset = 0; offset < synced->size && lost >= 0; offset += PAGE_BYTES) {
    off_t changed = restore_page(mapping->descriptor, writable, synced->bytes + offset, offset, synced->size - offset);
    lost = changed < 0 ? -1 : lost + changed;
  }
  print_loss(name, lost);
  close(writable);
  disk.writes++;
  return true;
}

/* Takes back what it can, prints the records described in disk-main.c, and forgets all mappings. */
void undo_mappings(void) {
  for (char path[PATH_MAX]; mapping_count > 0; remove_mapping(mappings)) {
    const char *name = name_in_folder(link_to(0, mappings->descriptor), path);
    if (name == NULL || is_deleted(mappings->descriptor) || restore_snapshot(mappings, path, name)) continue;
    printf("kept mapped %s%c", name, '\0');
    if (mappings->syncs == 0 && (mappings->digest == 0 || mappings->digest != digest_of(mappings->descriptor)))
      printf("unsynced mapping %s%c", name, '\0');
  }
}
