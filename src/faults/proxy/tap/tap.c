/*
 * The tap's launcher runs a command, and sends its TCP connections to other processes of the run through the relay. It needs Linux 5.9, and
 * no privileges.
 *
 * `tap [--same-session] [--guards] SOCKET LIBRARY NAME FILE ARGV0 [ARG...]` runs FILE as the process NAME, with tap-retry.c preloaded from
 * the path LIBRARY. The relay listens at the abstract unix socket SOCKET. See `guards` and `Session` in tap.h for the options.
 *
 * `tap --check` prints "borrows" or "shares" (see tap-sockets.c), or fails and says what the kernel refuses.
 *
 * A seccomp filter stops each connect() of the command and its descendants, and each socket() for UDP: see seccomp_unotify(2). The command
 * leads a session of its own, so signals, pauses and limits reach it as they would without the launcher, and never reach the launcher.
 *
 * The launcher is two processes, both named "tap:PID" after the command. The first ends when and how the command does. Its child answers
 * the calls, and stays the ancestor of all that the command leaves behind, because Yama lets nobody else look into a process.
 */
#include "tap.h"

/* Waits for the next cuts, applies them, and sends the line "swept MISSED-TCP MISSED-UDP DROPPED". Without a relay, nothing is cut. */
static void take_order(void) {
  Cuts cuts;
  if (recv(orders, &cuts, sizeof cuts, MSG_WAITALL) == sizeof cuts) {
    Sweep sweep = apply_cuts(&cuts);
    dprintf(orders, "swept %u %u %lu\n", loans >= 0 ? 0 : sweep.missed_tcp, sweep.missed_udp, sweep.dropped);
    return;
  }
  apply_cuts(&(Cuts){0});
  close(orders);
  orders = -1;
}

/* Tries everything that the tap needs of the kernel on one connection. */
static int check(void) {
  Address address = {.v4 = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}}}, seen = {.v6 = {0}};
  int server = socket(AF_INET, SOCK_STREAM, 0);
  if (server < 0 || bind(server, &address.any, sizeof address) < 0 || listen(server, 1) < 0) fail("listening on 127.0.0.1");
  getsockname(server, &address.any, &(socklen_t){sizeof address});
  errno = ENOSYS;
  if (listener_at(&address, 0) == 0) fail("sock_diag");
  pid_t child = fork_filtered(NEW_SESSION);
  if (child == 0) _exit(connect(socket(AF_INET, SOCK_STREAM, 0), &address.any, sizeof address) < 0);
  struct seccomp_notif call = {0};
  struct pollfd wait = {.fd = arrivals, .events = POLLIN};
  errno = ENOSYS;
  if (poll(&wait, 1, 10000) < 1 || wait.revents != POLLIN || !receive_call(&call)) fail("seccomp");
  if (inspect(&call, NULL, &seen) == 0) fail("looking into a child process");
  if (give_socket(&call, server, 0) < 0) fail("SECCOMP_IOCTL_NOTIF_ADDFD");
  puts(can_borrow_all() ? "borrows" : "shares");
  kill(child, SIGKILL);
  return waitpid(child, NULL, 0) < 0;
}

/*
 * Answers calls and orders until no descendant is left, and returns the status of the command. If some outlive the command, as daemons do,
 * its status is written to `report` at once.
 */
static int serve(pid_t command, int report) {
  sigset_t ends;
  sigemptyset(&ends);
  sigaddset(&ends, SIGCHLD);
  int exits = signalfd(-1, &ends, 0), result = 0;
  if (exits < 0) fail("signalfd");
  struct rlimit files; /* Each shared socket takes a descriptor. */
  if (getrlimit(RLIMIT_NOFILE, &files) == 0) setrlimit(RLIMIT_NOFILE, &(struct rlimit){files.rlim_max, files.rlim_max});
  orders = connect_to_relay();
  dprintf(orders, "launcher %d %s\n", getpid(), own_name);
  if (loans >= 0) dprintf(orders, "shares\n");
  take_order(); /* The process may be starting behind a cut. */
  for (;;) {
    struct pollfd waits[] = {{arrivals, POLLIN, 0}, {orders, POLLIN, 0}, {exits, POLLIN, 0}, {loans, POLLIN, 0}};
    if (poll(waits, 4, release_closed(false)) < 0) continue;
    if (waits[3].revents != 0) receive_loans(loans);
    if (waits[1].revents != 0) take_order();
    if (waits[0].revents & POLLIN) answer_call();
    struct signalfd_siginfo info;
    if (waits[2].revents == 0 || read(exits, &info, sizeof info) < 0) continue;
    bool has_command_ended = false;
    pid_t ended;
    for (int status; (ended = waitpid(-1, &status, WNOHANG)) > 0;) {
      if (ended != command) continue;
      has_command_ended = true;
      result = status;
    }
    if (ended < 0) return result;
    if (has_command_ended) (void)!write(report, &result, sizeof result);
  }
}

static void take_name(pid_t command) {
  char title[16];
  snprintf(title, sizeof title, "tap:%d", command);
  prctl(PR_SET_NAME, title);
}

/* The work of the first process. Returns the status of the command, which the second one reports or ends with. */
static int await_command(pid_t second, int report) {
  pid_t command;
  int status;
  if (read(report, &command, sizeof command) == sizeof command) take_name(command);
  if (read(report, &status, sizeof status) != sizeof status && waitpid(second, &status, 0) < 0) fail("waitpid");
  return status;
}

/* The user's own libraries come first, so they still see every call. */
static void preload(const char *library) {
  const char *others = getenv("LD_PRELOAD");
  char *all;
  if (asprintf(&all, "%s%s%s", others ? others : "", others ? ":" : "", library) < 0 || setenv("LD_PRELOAD", all, 1) < 0) fail("setenv");
}

static int end_like(int status) {
  if (WIFEXITED(status)) return WEXITSTATUS(status);
  sigset_t others;
  sigfillset(&others);
  sigdelset(&others, WTERMSIG(status));
  prctl(PR_SET_DUMPABLE, 0); /* Our core file would replace that of the command. */
  signal(WTERMSIG(status), SIG_DFL);
  sigprocmask(SIG_SETMASK, &others, NULL);
  raise(WTERMSIG(status));
  return 128 + WTERMSIG(status);
}

/* Removes the first argument if it is this option. */
static bool take_option(const char *option, int *count, char ***words) {
  if (*count < 2 || strcmp((*words)[1], option) != 0) return false;
  --*count;
  ++*words;
  return true;
}

int main(int count, char **words) {
  bool keeps_session = take_option("--same-session", &count, &words);
  guards = take_option("--guards", &count, &words);
  bool is_check = count == 2 && strcmp(words[1], "--check") == 0;
  if (!is_check && count < 6) {
    dprintf(2, "usage: tap [--same-session] [--guards] SOCKET LIBRARY NAME FILE ARGV0 [ARG...]\n");
    return 2;
  }
  sigset_t all, before;
  sigfillset(&all);
  sigprocmask(SIG_SETMASK, &all, &before);
  relay_name = is_check ? NULL : words[1];
  own_name = is_check ? "the check" : words[3];
  diagnostics = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
  if (diagnostics < 0) fail("sock_diag");
  if (is_check) return check();
  Session session = keeps_session ? SAME_SESSION : ioctl(0, TIOCNOTTY) == 0 ? NEW_SESSION_WITH_TERMINAL : NEW_SESSION;
  int report[2];
  if (pipe2(report, O_CLOEXEC) < 0) fail("pipe");
  pid_t second = fork();
  if (second < 0) fail("fork");
  close(report[second == 0 ? 0 : 1]);
  if (second > 0) return end_like(await_command(second, report[0]));
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  if (!can_borrow_all() && (loans = open_loans(relay_name)) < 0) fail("a socket for loans");
  pid_t command = fork_filtered(session);
  if (command == 0) {
    preload(words[2]);
    sigprocmask(SIG_SETMASK, &before, NULL);
    execvp(words[4], words + 5);
    fail(words[4]);
  }
  take_name(command);
  (void)!write(report[1], &command, sizeof command);
  return end_like(serve(command, report[1]));
}
