/* How the preloaded library (tap-retry.c) lends a socket to a launcher that cannot use pidfd_getfd (tap-sockets.c). */
#include <netinet/in.h>

/* Names the launcher's abstract datagram socket. It is set only if the launcher needs loans. */
#define LOANS_VARIABLE "CLUSTERCTL_TAP_LOANS"

/* The library announces a later loan with this value in the upper half of socket()'s protocol, which the kernel ignores. */
enum { WILL_LEND = 0x74617021 };

typedef union {
  struct sockaddr any;
  struct sockaddr_in v4;
  struct sockaddr_in6 v6;
} Address;

/* The datagram that carries a socket (SCM_RIGHTS). Only as many bytes of the address are sent as connect() was given. */
typedef struct {
  int descriptor;
  Address to;
} Loan;
