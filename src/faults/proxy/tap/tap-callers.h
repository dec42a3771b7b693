/* What the launcher can find out about the threads whose calls it answers. */
#include <stdbool.h>
#include <sys/types.h>

/* Whether this is root without CAP_SYS_PTRACE, as in a container, to which the processes of other users are hidden. */
bool is_restricted_root(void);

/* Lets a restricted root inspect a thread, by taking its real and file system ids until `restore_user`. */
void assume_user_of(pid_t thread);
void restore_user(void);

/* Returns the id of the thread's process, or -1. */
pid_t process_of(pid_t thread);
pid_t parent_of(pid_t thread);

/* Returns the inode of an open file, or 0. */
ino_t inode_of(pid_t thread, int descriptor);

/* Returns a descriptor under which the process has this inode open, or -1. */
int descriptor_of(pid_t process, ino_t inode);

/* Whether the kernel denies access to the thread. It does after a change of user without exec. */
bool is_hidden(pid_t thread);

bool shares_network(pid_t thread);
