/* Asks the relay where a connection goes, and reports the connections that bypass it. */
#include "tap.h"

enum { LINE_BYTES = 2100 };

const char *relay_name, *own_name;
bool guards;
int orders = -1;
/* The connection on which the launcher asks. */
static int relay = -1;

/* Says once that connections go past the relay. */
void warn(const char *why) {
  static bool has_warned;
  /* The check has no relay, and reports its own error. */
  if (!has_warned && relay_name != NULL)
    dprintf(2, "clusterctl: warning: faults miss connections of %s: %s: %s\n", own_name, why, strerror(errno));
  has_warned = true;
}

/* Like process_vm_readv, which Docker 20.10 refuses although it allows ptrace. Fails with EPERM if the thread is hidden. */
ssize_t read_memory(pid_t thread, uint64_t address, void *buffer, size_t size) {
  struct iovec here = {buffer, size}, there = {(void *)(uintptr_t)address, size};
  ssize_t got = process_vm_readv(thread, &here, 1, &there, 1, 0);
  if (got >= 0 || errno != EPERM) return got;
  char path[32];
  snprintf(path, sizeof path, "/proc/%d/mem", thread);
  int memory = open(path, O_RDONLY | O_CLOEXEC);
  if (memory < 0) {
    errno = errno == ENOENT || errno == ESRCH ? ESRCH : EPERM;
    return -1;
  }
  got = pread(memory, buffer, size, address);
  close(memory);
  return got;
}

/* If this fails, so does the first use of the connection. */
int connect_to_relay(void) {
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  memcpy(address.sun_path + 1, relay_name, strnlen(relay_name, sizeof address.sun_path - 1));
  int own = socket(AF_UNIX, SOCK_STREAM, 0);
  (void)!connect(own, (struct sockaddr *)&address, sizeof address);
  return own;
}

/* Sends a line, and returns the answer, which has 32 bits. Without a relay, that is DIRECT, or REFUSE if it guards. */
static int ask(const char *line) {
  if (relay < 0) relay = connect_to_relay();
  uint32_t answer;
  errno = ECONNRESET; /* The end of a stream sets no error. */
  if (dprintf(relay, "%s\n", line) > 0 && recv(relay, &answer, sizeof answer, MSG_WAITALL) == sizeof answer) return (int32_t)ntohl(answer);
  if (!guards) warn("the relay does not answer");
  close(relay);
  relay = -1;
  return guards ? REFUSE : DIRECT;
}

/* Asks with the line "HOST PORT INODE SOURCE-PORT NAME". */
static int ask_relay(Address *to, unsigned listener) {
  int source = listener == 0 ? 0 : choose_source(to, &listener);
  char host[INET6_ADDRSTRLEN], line[LINE_BYTES];
  inet_ntop(host_of(to).family, host_of(to).bytes, host, sizeof host);
  snprintf(line, sizeof line, "%s %d %u %d %.1000s", host, ntohs(to->v4.sin_port), listener, source, own_name);
  return ask(line);
}

/* Tries an address at which nothing listens. A firewall may still lead it somewhere, or drop the attempt. */
static bool is_refused(Address *to) {
  int probe = socket(to->any.sa_family, SOCK_STREAM, 0);
  setsockopt(probe, SOL_SOCKET, SO_SNDTIMEO, &(struct timeval){.tv_usec = 100000}, sizeof(struct timeval));
  bool is_so = connect(probe, &to->any, sizeof *to) < 0 && errno == ECONNREFUSED;
  close(probe);
  return is_so;
}

/*
 * Decides where a connection goes. A call is never left to the kernel just because nothing listens: the server might begin to listen in
 * that moment, and the connection would escape all faults.
 */
int route(Address *to) {
  for (;;) {
    unsigned listener = listener_at(to, 0);
    int answer = ask_relay(to, listener);
    if (answer != DIRECT) return answer;
    if (listener == 0 && is_refused(to)) return REFUSE;
    if (listener_at(to, 0) == listener) return DIRECT;
  }
}

/* Writes the real path of a unix socket, of which only the folder must exist. Returns false if that is missing too. */
static bool resolve_path(pid_t thread, const char *called, char path[PATH_MAX]) {
  char given[64 + sizeof(struct sockaddr_un)], folder[PATH_MAX];
  snprintf(given, sizeof given, "/proc/%u/%s/%s", thread, called[0] == '/' ? "root" : "cwd", called);
  if (realpath(given, path) != NULL) return true;
  char *name = strrchr(given, '/');
  *name++ = '\0';
  return realpath(given, folder) != NULL && snprintf(path, PATH_MAX, "%.1000s/%s", folder, name) > 0;
}

/*
 * Decides where a call to a unix socket goes, and returns DIRECT for any other call. A relay that guards gets the line "path INODE
 * NAME<TAB>PATH". It answers with DIRECT, REFUSE, or the length of another path, which follows, and which is then in `to`. No fault hits a
 * socket that is reached directly, but faults name it, so it is reported with the line "unix PATH".
 */
int route_unix(struct seccomp_notif *call, struct sockaddr_un *to) {
  struct {
    struct sockaddr_un address;
    char end;
  } called = {0};
  size_t size = (socklen_t)call->data.args[2];
  if (size > sizeof *to) size = sizeof *to;
  if (read_memory(call->pid, call->data.args[1], &called, size) < 0 || called.address.sun_family != AF_UNIX) return DIRECT;
  const char *name = (const char *)&called + offsetof(struct sockaddr_un, sun_path);
  char path[PATH_MAX], line[LINE_BYTES];
  if (name[0] == '\0') snprintf(path, sizeof path, "@%s", name + 1);
  else if (!resolve_path(call->pid, name, path)) return DIRECT;
  if (strchr(path, '\n') != NULL) return DIRECT;
  struct stat file = {0};
  bool exists = name[0] == '\0' || stat(path, &file) == 0;
  snprintf(line, sizeof line, "path %lu %.1000s\t%.1000s", (unsigned long)file.st_ino, own_name, path);
  int answer = guards && name[0] != '\0' ? ask(line) : DIRECT;
  if (answer == DIRECT && exists) dprintf(orders, "unix %.1000s\n", path);
  if (answer == DIRECT || answer == REFUSE) return answer;
  *to = (struct sockaddr_un){.sun_family = AF_UNIX};
  return (size_t)answer < sizeof to->sun_path && recv(relay, to->sun_path, answer, MSG_WAITALL) == answer ? answer : REFUSE;
}

/* Sends the line "missed" for a connection that is left to the kernel, although it may belong in the relay. */
int report_missed(void) {
  static bool has_reported;
  if (!has_reported) dprintf(orders, "missed\n");
  has_reported = true;
  errno = EPERM;
  warn("the tap needs CAP_SYS_PTRACE for this socket");
  return CONTINUE;
}
