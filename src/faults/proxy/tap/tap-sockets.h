/* The TCP sockets that the launcher shares with its descendants until they connect or listen. */
#include <stdbool.h>
#include <sys/types.h>

#include "tap-loan.h"

typedef struct {
  /* The launcher's descriptor, or -1 if it only remembers the inode. */
  int own;
  ino_t inode;
  /* The socket's process, and its descriptor there. */
  pid_t process;
  int descriptor;
  /* Whether the library has sent the socket, with the address of its call. */
  bool is_lent;
  Address to;
  long shared_ms, next_check_ms;
} Shared;

/* Returns the socket at which loans arrive, or -1, and names it in the environment. `unique` identifies the run. */
int open_loans(const char *unique);

/* Takes the loans that have arrived. */
void receive_loans(int loans);

/* Takes over `own`, which the thread has as `descriptor`. */
void share_created(int own, pid_t thread, int descriptor);

/* Returns NULL if the socket is not shared. The pointer is valid until the next call of a function in this file. */
Shared *find_shared(pid_t thread, int descriptor);

void release(Shared *shared);

/* Releases sockets that their processes have closed. Returns the milliseconds until the next check is due, or -1. */
int release_closed(bool checks_all);
