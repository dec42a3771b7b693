/* Records the file calls in the data folder, and stops the program before the one that a fault is aimed at. */
#include "disk.h"

#include <fnmatch.h>

enum { RECORDS_MAX = 32768, RECENT_MAX = 8 };

typedef struct {
  enum CallType type;
  off_t bytes;
  int risks;
  char *name;
} Record;

static Record records[RECORDS_MAX], held;
/* The number of all calls, and that number at the last listing, the last power failure, and a rule's first error. */
static size_t total, listed, reported, failed;
static Aim aim;

bool has_reached_aim(void) { return held.name != NULL; }

/* An `nth` of 0 aims at nothing. The held calls continue. */
void set_aim(const Aim *next) {
  aim = *next;
  aim.pattern[sizeof aim.pattern - 1] = '\0';
  free(held.name);
  held.name = NULL;
}

/* Call this when the program starts. */
void start_aim(void) {
  if (has_reached_aim()) set_aim(&(Aim){0});
  aim.awaits_start = false;
}

static bool matches(const char *name) {
  const char *slash = strrchr(name, '/');
  return fnmatch(aim.pattern, name, 0) == 0 || (slash != NULL && fnmatch(aim.pattern, slash + 1, 0) == 0);
}

/* Returns false if the call must be held: it is the chosen one, or a later one. `file` is NULL except for a sync. */
bool pass_aim(Call *call, enum CallType type, const char *name, off_t bytes, const FileId *file) {
  if (has_reached_aim()) return false;
  if (call->is_recorded) return true;
  /* A held sync never happens, so the report must not show it. */
  if (type == SYNC && disk.holds_syncs) return true;
  int risks = risks_of(file) | (has_uncommitted_entries() ? UNCOMMITTED : 0);
  Record record = {type, bytes, risks, strdup(*name == '\0' ? "." : name)};
  if (record.name == NULL) fail("strdup");
  if (aim.nth > 0 && !aim.awaits_start && (aim.types & 1 << type) && matches(record.name) && --aim.nth == 0) {
    held = record;
    return false;
  }
  free(records[total % RECORDS_MAX].name);
  records[total++ % RECORDS_MAX] = record;
  return call->is_recorded = true;
}

static void print_record(const char *kind, const Record *record) {
  printf("%s %d,%ld,%d %s%c", kind, record->type, record->bytes, record->risks, record->name, '\0');
}

static void print_calls(size_t from, size_t to, size_t count_max) {
  for (size_t i = to - from > count_max ? to - count_max : from; i < to; i++) print_record("call", &records[i % RECORDS_MAX]);
}

void note_failed_call(void) {
  if (failed == 0) failed = total;
}

/* Call this when the rule changes. Lists nothing if a power failure has followed the error. */
void list_calls_until_failure(void) {
  if (failed > reported && total - failed <= RECORDS_MAX - RECENT_MAX) print_calls(reported, failed, RECENT_MAX);
  failed = 0;
}

void list_new_calls(void) {
  print_calls(listed, total, RECORDS_MAX);
  listed = total;
}

void list_recent_calls(bool is_power_failure) {
  print_calls(reported, total, RECENT_MAX);
  if (has_reached_aim()) print_record("held", &held);
  if (is_power_failure) reported = total;
}
