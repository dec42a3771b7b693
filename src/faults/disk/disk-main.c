/*
 * The commands and the protocol of the disk tracer. tracer.ts is the other side.
 *
 *   disk-tracer serve SOCKET FOLDER             traces the programs that connect to the abstract unix socket SOCKET,
 *                                               until standard input ends
 *   disk-tracer run SOCKET FILE ARGV0 [ARG...]  has that tracer attach to this process, and then executes FILE
 *   disk-tracer --check                         fails and says why if the kernel refuses what the tracer needs
 *
 * `serve` reads Requests from standard input. A response consists of NUL-terminated records, of which the last is
 * "status WRITES DELAYED FAILED REFUSED BLINDNESS". A power failure first reports files: "lost BYTES NAME",
 * "undone VERB NAME", "kept REASON NAME", "unsynced mapping NAME" and "failed ERRNO NAME". File calls are listed as
 * "call TYPE,BYTES,RISKS NAME", and the one that the aim has stopped as "held TYPE,BYTES,RISKS NAME".
 */
#include "disk.h"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>

enum Operation { STATUS, SET_RULE, HOLD_SYNCS, CUT_POWER, SET_AIM, LIST_CALLS };
typedef struct {
  int32_t operation;
  Rule rule;
  int32_t is_strict, keep;
  Aim aim;
} Request;

/* How often the log releases deleted files. */
enum { SWEEP_MS = 1000 };

static int open_socket(const char *name, bool is_server) {
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  memcpy(address.sun_path + 1, name, strnlen(name, sizeof address.sun_path - 1));
  int own = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (own < 0) fail("socket");
  if (is_server && (bind(own, (struct sockaddr *)&address, sizeof address) < 0 || listen(own, 16) < 0)) fail("listen");
  if (!is_server && connect(own, (struct sockaddr *)&address, sizeof address) < 0) fail("connecting to the tracer");
  return own;
}

/* Returns the process at the other end, or 0 if it belongs to another user. */
static pid_t peer_of(int connection) {
  struct ucred peer;
  bool is_known = getsockopt(connection, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof peer}) == 0;
  return is_known && peer.uid == geteuid() ? peer.pid : 0;
}

/* Sends one byte when the tracer may attach, and receives an errno. */
static void join_tracer(int connection) {
  prctl(PR_SET_PTRACER, peer_of(connection), 0, 0, 0); /* Otherwise Yama admits only ancestors. */
  int error = ECONNRESET;
  if (send(connection, "", 1, MSG_NOSIGNAL) == 1) recv(connection, &error, sizeof error, MSG_WAITALL);
  errno = error;
  if (error != 0) fail("ptrace");
  install_filter();
}

static void admit_program(int connection, pid_t program) {
  int error = read(connection, &(char){0}, 1) == 1 ? attach(program) : ECONNRESET;
  send(connection, &error, sizeof error, MSG_NOSIGNAL);
  close(connection);
}

static int accept_program(int listener) {
  int connection = accept(listener, NULL, NULL);
  if (connection < 0 || peer_of(connection) != 0) return connection;
  close(connection);
  return -1;
}

static const char *blindness(void) {
  int folder = open(data_folder, O_RDONLY | O_DIRECTORY);
  bool is_synchronous = folder >= 0 && syncs_implicitly(folder);
  if (folder >= 0) close(folder);
  return is_synchronous ? "synchronous" : disk.blindness != NULL ? disk.blindness : "none";
}

/* Returns false at the end of the input. */
static bool handle_request(void) {
  Request request;
  if (recv(0, &request, sizeof request, MSG_WAITALL) != sizeof request) return false;
  if (request.operation == SET_RULE) {
    disk.rule = request.rule;
    list_calls_until_failure();
  }
  if (request.operation == HOLD_SYNCS || request.operation == CUT_POWER) check_mappings();
  if (request.operation == HOLD_SYNCS) disk.holds_syncs = true;
  if (!disk.rule.writes_short) disk.has_written_short = false;
  if (request.operation == SET_AIM) set_aim(&request.aim);
  if (request.operation == LIST_CALLS) list_new_calls();
  if (request.operation == STATUS && has_reached_aim()) list_recent_calls(false);
  if (request.operation == CUT_POWER) {
    kill_threads();
    if (disk.blindness != NULL) forget_all();
    list_recent_calls(true);
    if (has_reached_aim()) set_aim(&(Aim){0});
    undo_mappings();
    undo_all(request.is_strict, request.keep);
    disk.holds_syncs = false;
  }
  printf("status %lu %lu %lu %lu %s%c", disk.writes, disk.delayed_syncs, disk.failed_syncs, disk.refused_writes, blindness(), '\0');
  return fflush(stdout) == 0;
}

/* Returns a descriptor that announces events of threads. Blocks all other signals: the program must end first. */
static int open_signals(void) {
  sigset_t signals;
  sigfillset(&signals);
  sigprocmask(SIG_SETMASK, &signals, NULL);
  sigemptyset(&signals);
  sigaddset(&signals, SIGCHLD);
  int descriptor = signalfd(-1, &signals, 0);
  if (descriptor < 0) fail("signalfd");
  return descriptor;
}

static int serve(const char *socket_name) {
  prctl(PR_SET_NAME, "disk-tracer");
  struct rlimit files;
  if (getrlimit(RLIMIT_NOFILE, &files) == 0) setrlimit(RLIMIT_NOFILE, &(struct rlimit){files.rlim_max, files.rlim_max});
  int listener = open_socket(socket_name, true), signals = open_signals(), joining = -1;
  for (int64_t swept_ms = now_ms();;) {
    struct pollfd waits[] = {{signals, POLLIN, 0}, {0, POLLIN, 0}, {joining < 0 ? listener : joining, POLLIN, 0}};
    if (poll(waits, 3, resume_threads(SWEEP_MS)) < 0) continue;
    struct signalfd_siginfo info;
    if (waits[0].revents != 0 && read(signals, &info, sizeof info) > 0) collect_events();
    if (waits[1].revents != 0 && !handle_request()) return 0;
    if (waits[2].revents != 0 && joining < 0) {
      joining = accept_program(listener);
    } else if (waits[2].revents != 0) {
      admit_program(joining, peer_of(joining));
      joining = -1;
    }
    if (now_ms() - swept_ms < SWEEP_MS) continue;
    forget_deleted();
    check_mappings();
    swept_ms = now_ms();
  }
}

/* Makes a sync of a child fail, which takes all that the tracer needs of the kernel. */
static int check(void) {
  int pair[2];
  data_folder = "/proc";
  disk.rule.sync_error = EDQUOT;
  if (socketpair(AF_UNIX, SOCK_STREAM, 0, pair) < 0) fail("socketpair");
  pid_t child = fork();
  if (child < 0) fail("fork");
  if (child == 0) {
    join_tracer(pair[1]);
    if (fsync(open(data_folder, O_RDONLY)) == 0 || errno != EDQUOT) fail("failing a sync");
    _exit(send(pair[1], "", 1, 0) < 0);
  }
  close(pair[1]);
  int connection = dup(pair[0]);
  if (connection < 0) fail("dup");
  admit_program(connection, child);
  if (!read_memory(child, (uintptr_t)&disk, &(char){0}, 1) && errno != ESRCH) fail("process_vm_readv");
  while (waitid(P_ALL, 0, &(siginfo_t){0}, WEXITED | WNOWAIT) == 0 && collect_events()) resume_threads(0);
  return read(pair[0], &(char){0}, 1) != 1;
}

int main(int count, char **args) {
  if (count == 2 && strcmp(args[1], "--check") == 0) return check();
  if (count == 4 && strcmp(args[1], "serve") == 0) {
    data_folder = args[3];
    return serve(args[2]);
  }
  if (count >= 5 && strcmp(args[1], "run") == 0) {
    join_tracer(open_socket(args[2], false));
    execv(args[3], args + 4);
    fail(args[3]);
  }
  dprintf(2, "usage: disk-tracer serve SOCKET FOLDER | run SOCKET FILE ARGV0 [ARG...] | --check\n");
  return 2;
}
