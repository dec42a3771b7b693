/* Inspects the data folder, and the files and memory of traced threads. Changes nothing. */
#include "disk.h"

#include <sys/ioctl.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <sys/vfs.h>

#include <linux/fs.h>

const char *data_folder;

/* Thread 0 is the tracer itself. */
Link link_to(pid_t thread, int descriptor) {
  Link link;
  snprintf(link.path, sizeof link.path, "/proc/%d/fd/%d", thread == 0 ? getpid() : thread, descriptor);
  return link;
}

static bool read_link(Link link, char path[PATH_MAX]) {
  ssize_t length = readlink(link.path, path, PATH_MAX - 1);
  path[length < 0 ? 0 : length] = '\0';
  return length > 0;
}

/*
 * Returns the part of a real path below the data folder, or NULL if it is outside. The folder is resolved each time,
 * because the program may create or replace it.
 */
const char *below_folder(const char *path) {
  char root[PATH_MAX];
  int folder = open(data_folder, O_PATH | O_DIRECTORY);
  if (folder < 0) return NULL;
  bool is_resolved = read_link(link_to(0, folder), root);
  close(folder);
  if (!is_resolved || strncmp(path, root, strlen(root)) != 0) return NULL;
  const char *rest = path + strlen(root);
  return *rest == '/' ? rest + 1 : *rest == '\0' ? rest : NULL;
}

/* Sets `path` to the real path of a file, and returns the result of `below_folder`. */
const char *name_in_folder(Link link, char path[PATH_MAX]) { return read_link(link, path) ? below_folder(path) : NULL; }

bool has_path(FileId id, const char *path) {
  struct stat status;
  return lstat(path, &status) == 0 && is_same_file(id_of(&status), id);
}

bool is_deleted(int descriptor) {
  struct stat status;
  return fstat(descriptor, &status) < 0 || status.st_nlink == 0;
}

bool is_in_folder(Link link) {
  char path[PATH_MAX];
  return name_in_folder(link, path) != NULL;
}

static bool has_several_devices(const struct statfs *mount) {
  uint32_t type = mount->f_type;
  return type == 0x794c7630 /* overlay */ || type == 0x9123683e /* Btrfs */ || type == 0xca451a4e /* bcachefs */;
}

/* Returns false only if the file is certainly on another file system than the data folder. */
bool may_share_file_system(const char *path, const struct stat *status) {
  struct stat folder;
  struct statfs own, other;
  if (stat(data_folder, &folder) < 0 || folder.st_dev == status->st_dev) return true;
  if (statfs(data_folder, &own) < 0 || statfs(path, &other) < 0) return true;
  bool is_in_memory = other.f_blocks == 0 || other.f_type == 0x01021994 /* tmpfs */;
  return !is_in_memory && (has_several_devices(&own) || has_several_devices(&other));
}

/* Whether writes become durable without a sync call: by `mount -o sync`, by `chattr +S`, or on a server at close(). */
bool syncs_implicitly(int descriptor) {
  static const uint32_t remote_types[] = {0x6969 /* NFS */, 0xff534d42 /* CIFS */, 0xfe534d42 /* SMB2 */, 0x01021997 /* 9p */,
                                          0x65735546 /* FUSE */};
  struct statfs mount;
  long attributes = 0;
  if (fstatfs(descriptor, &mount) < 0) return false;
  for (size_t i = 0; i < sizeof remote_types / sizeof *remote_types; i++)
    if ((uint32_t)mount.f_type == remote_types[i]) return true;
  ioctl(descriptor, FS_IOC_GETFLAGS, &attributes);
  return (mount.f_flags & ST_SYNCHRONOUS) || (attributes & FS_SYNC_FL);
}

/* Whether a write to this range grows the file or fills a hole. */
bool needs_space(Link link, const struct stat *status, off_t start, off_t end) {
  if (end > status->st_size) return true;
  /* SEEK_HOLE also finds preallocated space. */
  if (status->st_blocks * 512 >= status->st_size) return false;
  int file = open(link.path, O_RDONLY | O_NONBLOCK);
  if (file < 0) return false;
  off_t hole = lseek(file, start, SEEK_HOLE);
  close(file);
  return hole >= 0 && hole < end;
}

/* Returns whether all bytes were read. Those before an unmapped page are read in any case. */
bool read_memory(pid_t thread, uint64_t address, void *buffer, size_t size) {
  struct iovec local = {buffer, size}, remote = {(void *)(uintptr_t)address, size};
  ssize_t got = process_vm_readv(thread, &local, 1, &remote, 1, 0);
  if (got >= 0 || errno != EPERM) return got == (ssize_t)size;
  /* Docker 20.10 refuses that call although it allows ptrace. EPERM still means that the thread is hidden. */
  char path[32];
  snprintf(path, sizeof path, "/proc/%d/mem", thread);
  int memory = open(path, O_RDONLY | O_CLOEXEC);
  if (memory < 0) {
    errno = errno == ENOENT || errno == ESRCH ? ESRCH : EPERM;
    return false;
  }
  errno = 0;
  got = pread(memory, buffer, size, address);
  close(memory);
  return got == (ssize_t)size;
}

/* Reads the file position and the open flags of a descriptor. */
bool read_position(pid_t thread, int descriptor, off_t *position, unsigned *flags) {
  char path[64], text[128] = {0};
  snprintf(path, sizeof path, "/proc/%d/fdinfo/%d", thread, descriptor);
  int info = open(path, O_RDONLY);
  if (info < 0) return false;
  bool is_read = read(info, text, sizeof text - 1) > 0;
  close(info);
  return is_read && sscanf(text, "pos: %ld flags: %o", position, flags) == 2;
}

enum { PROC_PATH_MAX = sizeof(Link) + PATH_MAX };

/* Sets `path` to one that leads where the path at `address` leads in a call of openat() by the thread. */
static void read_path(pid_t thread, int folder, uint64_t address, char path[PROC_PATH_MAX]) {
  char given[PATH_MAX] = {0};
  read_memory(thread, address, given, sizeof given - 1);
  /* The C libraries implement lchmod() with such a path. */
  if (strncmp(given, "/proc/self/", 11) == 0) snprintf(path, PROC_PATH_MAX, "/proc/%d/%s", thread, given + 11);
  else if (given[0] == '/') snprintf(path, PROC_PATH_MAX, "/proc/%d/root%s", thread, given);
  else if (folder == AT_FDCWD) snprintf(path, PROC_PATH_MAX, "/proc/%d/cwd/%s", thread, given);
  else snprintf(path, PROC_PATH_MAX, "%s/%s", link_to(thread, folder).path, given);
}

/* Returns an O_PATH descriptor, or -1. */
int open_path(pid_t thread, int folder, uint64_t address, int flags) {
  char path[PROC_PATH_MAX];
  read_path(thread, folder, address, path);
  return open(path, O_PATH | flags);
}

/* Resolves all of an absolute path except its last component, which need not exist. */
bool resolve_parent(const char *path, char resolved[PATH_MAX]) {
  char parent[PROC_PATH_MAX];
  snprintf(parent, sizeof parent, "%s", path);
  char *slash;
  while ((slash = strrchr(parent, '/')) != NULL && slash[1] == '\0') *slash = '\0';
  if (slash == NULL || strcmp(slash, "/.") == 0 || strcmp(slash, "/..") == 0) return false;
  *slash = '\0';
  int folder = open(parent, O_PATH | O_DIRECTORY);
  if (folder < 0) return false;
  *slash = '/';
  bool is_resolved = read_link(link_to(0, folder), resolved) && strlen(resolved) + strlen(slash) < PATH_MAX;
  close(folder);
  if (is_resolved) strcat(resolved, slash);
  return is_resolved;
}

bool resolve_name(pid_t thread, int folder, uint64_t address, char resolved[PATH_MAX]) {
  char path[PROC_PATH_MAX];
  read_path(thread, folder, address, path);
  return resolve_parent(path, resolved);
}
