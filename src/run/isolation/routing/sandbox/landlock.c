/*
 * Executes a command that cannot connect to some TCP ports, on any host. It needs Linux 6.7, and no privileges.
 *
 *   landlock [--log LIBRARY LOG] PORT,PORT… FILE ARGV0 ARGUMENT…    LIBRARY is landlock-log.c, and LOG an existing file
 *   landlock --check    fails unless this kernel obeys
 */
#include "landlock-log.h"

#include <netinet/in.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>

/* The headers of older kernels lack these. The numbers of the system calls are the same on x64 and arm64. */
enum { CREATE_RULESET = 444, ADD_RULE = 445, RESTRICT_SELF = 446 };
enum { RULE_NET_PORT = 2, ACCESS_CONNECT_TCP = 2, PORT_COUNT = 65536 };
struct ruleset {
  uint64_t file_access, network_access;
};
struct port_rule {
  uint64_t access, port;
};

static bool is_denied[PORT_COUNT];

/* Landlock has only rules that allow, so each other port gets one. */
static bool restrict_self(void) {
  struct ruleset handled = {.network_access = ACCESS_CONNECT_TCP};
  int rules = (int)syscall(CREATE_RULESET, &handled, sizeof handled, 0);
  if (rules < 0) return false;
  for (int port = 0; port < PORT_COUNT; port++)
    if (!is_denied[port] && syscall(ADD_RULE, rules, RULE_NET_PORT, &(struct port_rule){ACCESS_CONNECT_TCP, port}, 0) < 0) return false;
  return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && syscall(RESTRICT_SELF, rules, 0) == 0 && close(rules) == 0;
}

/* Port 0 has no server, so a kernel that ignores the rules refuses the connection with another error. */
static bool does_kernel_deny(void) {
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  /* It stays open until the check exits. */
  static int client;
  is_denied[0] = true;
  client = socket(AF_INET, SOCK_STREAM, 0);
  return client >= 0 && restrict_self() && connect(client, (struct sockaddr *)&address, sizeof address) < 0 && errno == EACCES;
}

/* The user's own libraries come first. The library needs dlsym(), which glibc had only in libdl before 2.34. musl accepts that name too. */
static bool preload(const char *library, const char *log) {
  const char *others = getenv("LD_PRELOAD");
  char *all;
  return asprintf(&all, "%s%s%s:libdl.so.2", others ? others : "", others ? ":" : "", library) >= 0 && setenv("LD_PRELOAD", all, 1) == 0 &&
         setenv(LOG_VARIABLE, log, 1) == 0;
}

int main(int count, char **words) {
  if (count == 2 && strcmp(words[1], "--check") == 0) {
    if (does_kernel_deny()) return 0;
    fputs("clusterctl: landlock: no rules for TCP, which need Linux 6.7\n", stderr);
    return 1;
  }
  const char *library = NULL, *log = "";
  if (count > 3 && strcmp(words[1], "--log") == 0) {
    library = words[2];
    log = words[3];
    count -= 3;
    words += 3;
  }
  if (count < 4) {
    fputs("usage: landlock [--log LIBRARY LOG] PORT,PORT... FILE ARGV0 ARGUMENT...\n", stderr);
    return 2;
  }
  for (char *port = strtok(words[1], ","); port != NULL; port = strtok(NULL, ",")) is_denied[(uint16_t)atoi(port)] = true;
  if (!restrict_self() || (library != NULL && !preload(library, log))) {
    perror("clusterctl: landlock");
    return 126;
  }
  append_record(log, EXECUTING, getpid(), words[2]);
  execvp(words[2], words + 3);
  append_record(log, OBSERVED, getpid(), "");
  int code = errno == ENOENT ? 127 : 126;
  perror(words[2]);
  return code;
}
