/* Addresses of this machine, and the sockets that listen at them. */
#include "tap.h"

/* How many source ports are kept free for the relay. */
enum { RESERVED_MAX = 256 };
/* This many look-ups miss the second listener at a port once in 8 million times. */
enum { SHARING_LOOKUPS = 24 };

int diagnostics;

Host host_of(Address *address) {
  if (address->any.sa_family == AF_INET) return (Host){AF_INET, (unsigned char *)&address->v4.sin_addr, 4};
  unsigned char *bytes = address->v6.sin6_addr.s6_addr;
  return IN6_IS_ADDR_V4MAPPED(&address->v6.sin6_addr) ? (Host){AF_INET, bytes + 12, 4} : (Host){AF_INET6, bytes, 16};
}

static bool is_loopback(Host host) {
  return host.family == AF_INET ? host.bytes[0] == 127 : memcmp(host.bytes, &in6addr_loopback, 16) == 0;
}

bool is_any(Host host) { return memcmp(host.bytes, &in6addr_any, host.size) == 0; }

void set_loopback(Host host) { memcpy(host.bytes, host.family == AF_INET ? (const void *)"\177\0\0\1" : &in6addr_loopback, host.size); }

/* Whether the address belongs to this machine. Servers that listen everywhere often advertise that of a network card. */
bool is_local(Host host) {
  struct ifaddrs *all;
  if (is_loopback(host)) return true;
  if ((host.family == AF_INET6 && IN6_IS_ADDR_LINKLOCAL((struct in6_addr *)host.bytes)) || getifaddrs(&all) < 0) return false;
  bool is_found = false;
  for (struct ifaddrs *one = all; one != NULL && !is_found; one = one->ifa_next)
    if (one->ifa_addr != NULL && one->ifa_addr->sa_family == host.family)
      is_found = memcmp(host_of((Address *)one->ifa_addr).bytes, host.bytes, host.size) == 0;
  freeifaddrs(all);
  return is_found;
}

/* Returns the inode of the socket that would get a TCP packet with these addresses, or 0 if there is none. See sock_diag(7). */
static unsigned receiver_of(Address *from, Address *to) {
  Host host = host_of(to);
  struct {
    struct nlmsghdr head;
    struct inet_diag_req_v2 body;
  } question = {{.nlmsg_len = sizeof question, .nlmsg_type = SOCK_DIAG_BY_FAMILY, .nlmsg_flags = NLM_F_REQUEST},
                {.sdiag_family = host.family,
                 .sdiag_protocol = IPPROTO_TCP,
                 .id = {.idiag_sport = to->v4.sin_port,
                        .idiag_dport = from->v4.sin_port,
                        .idiag_if = 1,
                        .idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}}}};
  struct {
    struct nlmsghdr head;
    struct inet_diag_msg body;
  } answer;
  memcpy(question.body.id.idiag_src, host.bytes, host.size);
  memcpy(question.body.id.idiag_dst, host_of(from).bytes, host.size);
  if (send(diagnostics, &question, sizeof question, 0) < 0 || recv(diagnostics, &answer, sizeof answer, 0) < 0) return 0;
  return answer.head.nlmsg_type == SOCK_DIAG_BY_FAMILY ? answer.body.idiag_inode : 0;
}

/* Returns the inode of a socket that listens at the address, or 0. If there are several, `choice` picks one. */
unsigned listener_at(Address *to, int choice) {
  return receiver_of(&(Address){.v6 = {.sin6_family = AF_INET6, .sin6_port = htons(choice)}}, to);
}

/*
 * Among listeners that share a port (SO_REUSEPORT), the kernel chooses by a hash of the caller's address. Returns the port from which the
 * relay must connect, and sets `listener` to the one that it will reach. Returns 0 if there is only one.
 */
int choose_source(Address *to, unsigned *listener) {
  static int reserved[RESERVED_MAX];
  static size_t count;
  int choice = 1;
  while (choice < SHARING_LOOKUPS && listener_at(to, choice) == *listener) choice++;
  if (choice == SHARING_LOOKUPS) return 0;
  Address from = *to;
  from.v4.sin_port = 0;
  if (is_loopback(host_of(&from))) set_loopback(host_of(&from));
  if (count >= RESERVED_MAX) close(reserved[count % RESERVED_MAX]);
  int holder = reserved[count++ % RESERVED_MAX] = socket(from.any.sa_family, SOCK_STREAM, 0);
  if (bind(holder, &from.any, sizeof from) < 0 || getsockname(holder, &from.any, &(socklen_t){sizeof from}) < 0) return 0;
  setsockopt(holder, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
  *listener = receiver_of(&from, to);
  return ntohs(from.v4.sin_port);
}
