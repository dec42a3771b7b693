/* Writes to a shared mapping need no system call, so the tracer can only report the files, and whether they are synced. */
#include "disk.h"

/* A file with more data counts as changed. */
enum { DIGEST_BYTES_MAX = 8 << 20 };

typedef struct {
  FileId id;
  int descriptor;
  /* The start of the program that has mapped it. A later start that syncs it before mapping it proves nothing. */
  unsigned long start;
  unsigned long syncs;
  /* The content when it was mapped, or 0 if that is unknown. */
  uint64_t digest;
} Mapping;

static Mapping mappings[MAPPINGS_MAX];
static size_t mapping_count;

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

static void remove_mapping(Mapping *mapping) {
  close(mapping->descriptor);
  *mapping = mappings[--mapping_count];
}

/* Call this when a file gets a writable shared mapping. */
void log_mapping(Link link, const struct stat *status) {
  Mapping *known = find_mapping(id_of(status));
  if (known != NULL && (known->start == disk.starts || known->syncs == 0)) {
    known->start = disk.starts;
    return;
  }
  if (known != NULL) remove_mapping(known);
  for (size_t i = 0; i < mapping_count && mapping_count == MAPPINGS_MAX; i++)
    if (mappings[i].syncs > 0) remove_mapping(&mappings[i]);
  int descriptor = mapping_count < MAPPINGS_MAX ? open(link.path, O_RDONLY | O_NONBLOCK | O_NOCTTY) : -1;
  if (descriptor >= 0) mappings[mapping_count++] = (Mapping){id_of(status), descriptor, disk.starts, 0, digest_of(descriptor)};
}

/* `id` is NULL for a sync of all files. A first sync may only prepare the file, but each later one stands for a write. */
void log_mapping_sync(const FileId *id) {
  for (Mapping *mapping = mappings; mapping < mappings + mapping_count; mapping++)
    if (mapping->start == disk.starts && (id == NULL || is_same_file(mapping->id, *id)) && mapping->syncs++ > 0) disk.writes++;
}

void forget_deleted_mappings(void) {
  for (size_t i = mapping_count; i-- > 0;)
    if (is_deleted(mappings[i].descriptor)) remove_mapping(&mappings[i]);
}

/* Prints the records described in disk-main.c, and forgets all mappings. */
void report_mappings(void) {
  forget_deleted_mappings();
  for (char path[PATH_MAX]; mapping_count > 0; remove_mapping(mappings)) {
    const char *name = name_in_folder(link_to(0, mappings->descriptor), path);
    if (name == NULL) continue;
    printf("kept mapped %s%c", name, '\0');
    if (mappings->syncs == 0 && (mappings->digest == 0 || mappings->digest != digest_of(mappings->descriptor)))
      printf("unsynced mapping %s%c", name, '\0');
  }
}
