/*
 * Makes the kernel drop the packets of TCP sockets that this program inherits. Node cannot set these options. They need no privileges.
 *
 *   tap-drop STATES    each digit is the new state of one descriptor, from 3 on: the sum of DEAF and MUTE
 *   tap-drop --check   fails unless this kernel obeys
 *
 * A deaf socket requires a higher TTL than packets have, so it receives and acknowledges nothing (RFC 5082). A mute one sends with a TTL of
 * 1, which a process under the tap does not accept during a cut: see tap-cuts.c.
 */
#define _GNU_SOURCE
#include <netinet/in.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

enum { DEAF = 1, MUTE = 2 };
enum { FIRST_DESCRIPTOR = 3, DEFAULT_TTL = -1 };

static bool set(int own, int level, int option, int value) { return setsockopt(own, level, option, &value, sizeof value) == 0; }

static bool set_state(int own, int state) {
  int family, required = state & DEAF ? 255 : 0, sent = state & MUTE ? 1 : DEFAULT_TTL;
  if (getsockopt(own, SOL_SOCKET, SO_DOMAIN, &family, &(socklen_t){sizeof family}) < 0) return false;
  if (family == AF_INET) return set(own, IPPROTO_IP, IP_MINTTL, required) && set(own, IPPROTO_IP, IP_TTL, sent);
  return set(own, IPPROTO_IPV6, IPV6_MINHOPCOUNT, required) && set(own, IPPROTO_IPV6, IPV6_UNICAST_HOPS, sent);
}

/* Sandboxes may accept the option and ignore it. It is also useless where the default TTL is 255. */
static bool does_kernel_drop(void) {
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  struct sockaddr *any = (struct sockaddr *)&address;
  /* They stay open until the check exits. */
  static int server, client;
  server = socket(AF_INET, SOCK_STREAM, 0), client = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
  if (server < 0 || client < 0) return false;
  if (bind(server, any, sizeof address) < 0 || listen(server, 1) < 0 || !set_state(server, DEAF)) return false;
  getsockname(server, any, &(socklen_t){sizeof address});
  return connect(client, any, sizeof address) < 0 && poll(&(struct pollfd){.fd = client, .events = POLLOUT}, 1, 5) == 0;
}

int main(int count, char **words) {
  if (count != 2) {
    fputs("usage: tap-drop STATES\n", stderr);
    return 2;
  }
  if (strcmp(words[1], "--check") == 0) {
    if (does_kernel_drop()) return 0;
    fputs("IP_MINTTL has no effect here\n", stderr);
    return 1;
  }
  for (int at = 0; words[1][at] != '\0'; at++) {
    if (set_state(FIRST_DESCRIPTOR + at, words[1][at] - '0')) continue;
    perror("setsockopt");
    return 1;
  }
  return 0;
}
