/* See "Ptrace access mode checking" in ptrace(2) for who may inspect whom. */
#define _GNU_SOURCE
#include "tap-callers.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <linux/capability.h>

static bool has_other_user;

/* Returns the number after a label in /proc/THREAD/status, or -1. */
static long status_of(pid_t thread, const char *label, int base) {
  char path[64], text[4096] = {0};
  snprintf(path, sizeof path, "/proc/%d/status", thread);
  int file = open(path, O_RDONLY);
  if (file < 0) return -1;
  const char *found = read(file, text, sizeof text - 1) > 0 ? strstr(text, label) : NULL;
  close(file);
  return found == NULL ? -1 : strtol(found + strlen(label), NULL, base);
}

bool is_restricted_root(void) {
  static int known = -1;
  if (known < 0) known = geteuid() == 0 && !(status_of(getpid(), "\nCapEff:", 16) >> CAP_SYS_PTRACE & 1);
  return known;
}

/* The effective user stays root, and with it the right to change back. */
static void set_ids(uid_t user, gid_t group) {
  if (setresgid(group, -1, -1) == 0) setfsgid(group);
  if (setresuid(user, -1, -1) == 0) setfsuid(user);
}

void assume_user_of(pid_t thread) {
  if (!is_restricted_root() || !is_hidden(thread)) return;
  set_ids(status_of(thread, "\nUid:", 10), status_of(thread, "\nGid:", 10));
  has_other_user = true;
}

void restore_user(void) {
  if (!has_other_user) return;
  setfsuid(0); /* setresuid() would reset this id too, but not restore the capabilities for files. */
  set_ids(0, getegid());
  prctl(PR_SET_DUMPABLE, 1); /* The change has hidden the launcher from its supervisor. */
  has_other_user = false;
}

pid_t process_of(pid_t thread) { return status_of(thread, "\nTgid:", 10); }

pid_t parent_of(pid_t thread) { return status_of(thread, "\nPPid:", 10); }

static ino_t inode_at(const char *path) {
  struct stat file;
  return stat(path, &file) == 0 ? file.st_ino : 0;
}

ino_t inode_of(pid_t thread, int descriptor) {
  char path[64];
  snprintf(path, sizeof path, "/proc/%d/fd/%d", thread, descriptor);
  return inode_at(path);
}

int descriptor_of(pid_t process, ino_t inode) {
  char path[64];
  snprintf(path, sizeof path, "/proc/%d/fd", process);
  DIR *folder = opendir(path);
  if (folder == NULL) return -1;
  int found = -1;
  for (struct dirent *entry; found < 0 && (entry = readdir(folder)) != NULL;)
    if (inode_of(process, atoi(entry->d_name)) == inode) found = atoi(entry->d_name);
  closedir(folder);
  return found;
}

static ino_t inode_below(pid_t thread, const char *name) {
  char path[64];
  snprintf(path, sizeof path, "/proc/%d/%s", thread, name);
  return inode_at(path);
}

bool is_hidden(pid_t thread) { return inode_below(thread, "ns/net") == 0 && errno == EACCES; }

/* Each network namespace has its own inode for this table, which even a hidden thread shows. */
bool shares_network(pid_t thread) { return inode_below(thread, "net/tcp") == inode_below(getpid(), "net/tcp"); }
