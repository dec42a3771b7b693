/* Asks the relay where a connection goes, and reports the connections that bypass it. */
#include "tap.h"

const char *relay_name, *own_name;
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

/* Sends the line "HOST PORT INODE SOURCE-PORT NAME", and returns the answer, which has 32 bits. Without a relay, that is DIRECT. */
static int ask_relay(Address *to, unsigned listener) {
  if (relay < 0) relay = connect_to_relay();
  int source = listener == 0 ? 0 : choose_source(to, &listener);
  char host[INET6_ADDRSTRLEN];
  inet_ntop(host_of(to).family, host_of(to).bytes, host, sizeof host);
  uint32_t answer;
  errno = ECONNRESET; /* The end of a stream sets no error. */
  if (dprintf(relay, "%s %d %u %d %s\n", host, ntohs(to->v4.sin_port), listener, source, own_name) > 0 &&
      recv(relay, &answer, sizeof answer, MSG_WAITALL) == sizeof answer)
    return (int32_t)ntohl(answer);
  warn("the relay does not answer");
  close(relay);
  relay = -1;
  return DIRECT;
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

/* Sends the line "unix PATH" if the call is for a unix socket. No fault hits those, but faults name them. */
void report_unix_socket(struct seccomp_notif *call) {
  struct sockaddr_un to = {0};
  size_t size = (socklen_t)call->data.args[2];
  if (size >= sizeof to) size = sizeof to - 1;
  if (read_memory(call->pid, call->data.args[1], &to, size) < 0 || to.sun_family != AF_UNIX) return;
  char given[64 + sizeof to], path[PATH_MAX];
  snprintf(given, sizeof given, "/proc/%u/%s/%s", call->pid, to.sun_path[0] == '/' ? "root" : "cwd", to.sun_path);
  if (to.sun_path[0] == '\0') snprintf(path, sizeof path, "@%s", to.sun_path + 1);
  else if (realpath(given, path) == NULL) return;
  if (strchr(path, '\n') == NULL) dprintf(orders, "unix %.1000s\n", path);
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
