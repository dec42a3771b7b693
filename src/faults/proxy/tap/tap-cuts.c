/*
 * Datagrams do not pass the relay, so they are cut at the sockets themselves. During a cut, each process sends with a TTL of its own, its
 * mark, and a socket filter at the receiver drops those from across the cut. Unlike a port, the mark is there before a socket's first
 * datagram. TCP sockets are made to ignore a mute socket of the relay (see tap-drop.c). The heal undoes all of this.
 */
#define _GNU_SOURCE
#include "tap-cuts.h"

#include <dirent.h>
#include <errno.h>
#include <glob.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/sock_diag.h>

enum { DEFAULT_TTL = -1, ABOVE_MUTE = 2, LOOPBACK_INDEX = 1 };
/* Where the headers of IPv4 and IPv6 have the TTL. */
enum { TTL_AT = 8, HOP_LIMIT_AT = 7 };
/* Our filters begin by loading this number, which tells them from those of the program. */
enum { SIGNATURE = 0x74617021 };
enum { FILTER_MAX = 16 + 2 * sizeof(Cuts) };

/* An IPv6 socket has the options of both versions, because it can carry both. */
static const struct {
  int family, level, ttl, least_ttl;
} versions[] = {
    {AF_INET, IPPROTO_IP, IP_TTL, IP_MINTTL},
    {AF_INET6, IPPROTO_IPV6, IPV6_UNICAST_HOPS, IPV6_MINHOPCOUNT},
};

static Cuts cuts;
static int last_mark;

static int get(int own, int level, int option) {
  int value;
  return getsockopt(own, level, option, &value, &(socklen_t){sizeof value}) == 0 ? value : -1;
}

static bool set(int own, int level, int option, int value) { return setsockopt(own, level, option, &value, sizeof value) == 0; }

static int version_count(int own) { return get(own, SOL_SOCKET, SO_DOMAIN) == AF_INET6 ? 2 : 1; }

static bool set_mark(int own) {
  bool is_marked = true;
  for (int at = 0; at < version_count(own); at++) {
    int level = versions[at].level, option = versions[at].ttl;
    int fresh = socket(versions[at].family, SOCK_DGRAM, 0), ttl = get(own, level, option);
    bool is_free = ttl == get(fresh, level, option) || ttl == last_mark || ttl == cuts.mark;
    close(fresh);
    is_marked &= is_free && set(own, level, option, has_cuts() ? cuts.mark : DEFAULT_TTL);
  }
  return is_marked;
}

static bool has_foreign_filter(int own) {
  struct sock_filter code[FILTER_MAX];
  socklen_t count = FILTER_MAX; /* This option counts instructions, not bytes. */
  return syscall(SYS_getsockopt, own, SOL_SOCKET, SO_GET_FILTER, code, &count) < 0 || (count > 0 && code[0].k != SIGNATURE);
}

static bool set_filter(int own) {
  if (has_foreign_filter(own)) return false;
  if (cuts.unheard[0] == 0) return set(own, SOL_SOCKET, SO_DETACH_FILTER, 0) || errno == ENOENT;
  const struct sock_filter keep = BPF_STMT(BPF_RET | BPF_K, ~0U), drop = BPF_STMT(BPF_RET | BPF_K, 0);
  const struct sock_filter load_mark[] = {
      BPF_STMT(BPF_LD | BPF_IMM, SIGNATURE),
      /* A packet from another machine can have any TTL. */
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, SKF_AD_OFF + SKF_AD_IFINDEX),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, LOOPBACK_INDEX, 1, 0),
      keep,
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, SKF_AD_OFF + SKF_AD_PROTOCOL),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ETH_P_IP, 0, 2),
      BPF_STMT(BPF_LD | BPF_B | BPF_ABS, SKF_NET_OFF + TTL_AT),
      BPF_STMT(BPF_JMP | BPF_JA, 1),
      BPF_STMT(BPF_LD | BPF_B | BPF_ABS, SKF_NET_OFF + HOP_LIMIT_AT),
  };
  struct sock_filter code[FILTER_MAX];
  struct sock_fprog program = {sizeof load_mark / sizeof *load_mark, memcpy(code, load_mark, sizeof load_mark)};
  for (size_t at = 0; at < sizeof cuts.unheard && cuts.unheard[at] != 0; at++) {
    code[program.len++] = (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, cuts.unheard[at], 0, 1);
    code[program.len++] = drop;
  }
  code[program.len++] = keep;
  return setsockopt(own, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) == 0;
}

bool cut_datagrams(int own) {
  bool is_marked = set_mark(own);
  return set_filter(own) && is_marked;
}

static unsigned drops_of(int own) {
  unsigned counters[SK_MEMINFO_VARS] = {0};
  getsockopt(own, SOL_SOCKET, SO_MEMINFO, counters, &(socklen_t){sizeof counters});
  return counters[SK_MEMINFO_DROPS];
}

static void ignore_mute_peer(int own, bool ignores) {
  for (int at = 0; at < version_count(own); at++)
    if (get(own, versions[at].level, versions[at].least_ttl) <= ABOVE_MUTE)
      set(own, versions[at].level, versions[at].least_ttl, ignores ? ABOVE_MUTE : 0);
}

void prepare_for_cuts(int own) { ignore_mute_peer(own, true); }

static void sweep_descriptor(int pid, int process, int descriptor, Sweep *sweep) {
  char path[64], name[32] = {0};
  snprintf(path, sizeof path, "/proc/%d/fd/%d", pid, descriptor);
  if (getxattr(path, "system.sockprotoname", name, sizeof name - 1) < 0 || !(strstr(name, "TCP") || strstr(name, "UDP"))) return;
  int own = syscall(SYS_pidfd_getfd, process, descriptor, 0);
  if (own < 0) {
    if (errno != EBADF && errno != ESRCH) ++*(strstr(name, "TCP") ? &sweep->missed_tcp : &sweep->missed_udp);
    return;
  }
  int protocol = get(own, SOL_SOCKET, SO_PROTOCOL);
  if (protocol == IPPROTO_TCP) ignore_mute_peer(own, has_cuts());
  if (protocol == IPPROTO_UDP) {
    sweep->dropped += drops_of(own);
    if (!cut_datagrams(own)) sweep->missed_udp++;
  }
  close(own);
}

static void sweep_process(int pid, Sweep *sweep) {
  char path[64];
  snprintf(path, sizeof path, "/proc/%d/fd", pid);
  DIR *folder = opendir(path);
  if (folder == NULL) return; /* It has ended, or it is hidden, which the fault finds out and says. */
  int process = syscall(SYS_pidfd_open, pid, 0);
  for (struct dirent *entry; (entry = readdir(folder)) != NULL;)
    if (entry->d_name[0] != '.') sweep_descriptor(pid, process, atoi(entry->d_name), sweep);
  close(process);
  closedir(folder);
}

/* Returns false if the kernel does not list the children of this process. */
static bool sweep_descendants(int pid, Sweep *sweep) {
  char pattern[64];
  glob_t lists;
  snprintf(pattern, sizeof pattern, "/proc/%d/task/*/children", pid);
  if (glob(pattern, GLOB_NOSORT, NULL, &lists) != 0) return false;
  for (size_t at = 0; at < lists.gl_pathc; at++) {
    FILE *list = fopen(lists.gl_pathv[at], "r");
    if (list == NULL) continue;
    for (int child; fscanf(list, "%d", &child) == 1;) {
      sweep_process(child, sweep);
      sweep_descendants(child, sweep);
    }
    fclose(list);
  }
  globfree(&lists);
  return true;
}

Sweep apply_cuts(const Cuts *next) {
  Sweep sweep = {0};
  last_mark = cuts.mark;
  cuts = *next;
  if ((last_mark != 0 || has_cuts()) && !sweep_descendants(getpid(), &sweep)) sweep = (Sweep){1, 1, 0};
  return sweep;
}

bool has_cuts(void) { return cuts.mark != 0; }
