/* What the launcher does to the sockets of its descendants while one of their links is cut. */
#include <stdbool.h>

/* What the relay sends whenever the cuts change. launchers.ts writes it. */
typedef struct {
  /* The TTL by which others recognise datagrams of this process, or 0 if none of its links is cut. */
  unsigned char mark;
  /* The marks of the processes that it must not hear, up to the first 0. */
  unsigned char unheard[127];
} Cuts;

typedef struct {
  /* How many sockets could not be changed. */
  unsigned missed_tcp, missed_udp;
  /* How many datagrams the open sockets have ever dropped. */
  unsigned long dropped;
} Sweep;

/* Applies these cuts to all sockets of all descendants, in place of the earlier ones. */
Sweep apply_cuts(const Cuts *next);

bool has_cuts(void);

/* Does in advance what a cut does to a TCP socket, for one that will be out of reach then. Accepted sockets inherit it. */
void prepare_for_cuts(int own);

/* Applies the present cuts to a UDP socket. Returns false if that fails, or if the socket has a TTL or a filter of its own. */
bool cut_datagrams(int own);
