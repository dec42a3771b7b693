/* Writes durable content back into files, and reports what was lost. */
#include "disk.h"

/* Also opens a file that the program has made read-only. */
int open_for_writing(const char *path, mode_t mode) {
  int writable = open(path, O_WRONLY);
  if (writable >= 0 || errno != EACCES || chmod(path, (mode & 07777) | S_IWUSR) < 0) return writable;
  writable = open(path, O_WRONLY);
  chmod(path, mode & 07777);
  return writable;
}

/* Returns the number of nonzero bytes in a range, or -1 with errno. Zeroes them, unless `writable` is -1. */
off_t restore_zeros(int descriptor, int writable, off_t offset, off_t end) {
  static const char zeros[PAGE_BYTES];
  off_t lost = 0;
  while ((offset = lseek(descriptor, offset, SEEK_DATA)) >= 0 && offset < end) {
    char present[PAGE_BYTES];
    ssize_t size = pread(descriptor, present, min(PAGE_BYTES, end - offset), offset), changed = 0;
    for (ssize_t i = 0; i < size; i++) changed += present[i] != 0;
    if (size <= 0 || (changed > 0 && writable >= 0 && pwrite(writable, zeros, size, offset) != size)) return -1;
    lost += changed;
    offset += size;
  }
  return lost;
}

/* Writes back at most a page of `image`. Returns the number of changed bytes, or -1 with errno. */
off_t restore_page(int descriptor, int writable, const char *image, off_t offset, off_t length) {
  char present[PAGE_BYTES];
  ssize_t size = pread(descriptor, present, max(0, min(PAGE_BYTES, length)), offset), changed = 0;
  if (size < 0) return -1;
  for (ssize_t i = 0; i < size; i++) changed += present[i] != image[i];
  errno = ENOSPC; /* A short write sets no errno. */
  return changed > 0 && pwrite(writable, image, size, offset) != size ? -1 : changed;
}

/* `lost` is a number of bytes, or -1 with errno. */
void print_loss(const char *name, off_t lost) {
  if (lost < 0) printf("failed %d %s%c", errno, name, '\0');
  if (lost > 0) printf("lost %ld %s%c", lost, name, '\0');
}
