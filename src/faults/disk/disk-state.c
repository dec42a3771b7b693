/* The active faults, and the calls that are changing a file now. */
#include "disk.h"

Disk disk;
Call *running_calls;

bool is_changing(FileId file) {
  for (const Call *call = running_calls; call != NULL; call = call->next_running)
    if (is_same_file(call->file, file)) return true;
  return false;
}

/* Whether a change of a name or a length is running. Others wait for it, and so do writes. */
bool is_journaling(void) {
  for (const Call *call = running_calls; call != NULL; call = call->next_running)
    if (call->change == JOURNALED) return true;
  return false;
}
