/*
 * client PORT STEP...: performs these steps on one TCP socket, and prints "ok", or the step that has failed and why. It has no use for the
 * tap's library, so with an empty LD_PRELOAD it stands for a static program.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <unistd.h>

static int own, events;
static struct sockaddr_in server = {.sin_family = AF_INET}, source = {.sin_family = AF_INET};

static bool open_socket(void) { return (own = socket(AF_INET, SOCK_STREAM, 0)) >= 0; }
static bool hide(void) { return prctl(PR_SET_DUMPABLE, 0) == 0; }
static bool close_socket(void) { return close(own) == 0; }
static bool connect_socket(void) { return connect(own, (struct sockaddr *)&server, sizeof server) == 0 || errno == EINPROGRESS; }

static bool bind_socket(void) {
  struct sockaddr *address = (struct sockaddr *)&source;
  return bind(own, address, sizeof source) == 0 && getsockname(own, address, &(socklen_t){sizeof source}) == 0;
}

static bool be_refused(void) {
  struct sockaddr_in closed = server;
  closed.sin_port = 0;
  return connect(own, (struct sockaddr *)&closed, sizeof closed) < 0 && errno == ECONNREFUSED;
}

static bool prepare(void) {
  events = epoll_create1(0);
  return bind_socket() && setsockopt(own, SOL_SOCKET, SO_KEEPALIVE, &(int){1}, sizeof(int)) == 0 && fcntl(own, F_SETFL, O_NONBLOCK) == 0 &&
         epoll_ctl(events, EPOLL_CTL_ADD, own, &(struct epoll_event){.events = EPOLLOUT}) == 0;
}

static bool is_still_prepared(void) {
  int keeps_alive = 0;
  struct sockaddr_in bound;
  getsockopt(own, SOL_SOCKET, SO_KEEPALIVE, &keeps_alive, &(socklen_t){sizeof keeps_alive});
  getsockname(own, (struct sockaddr *)&bound, &(socklen_t){sizeof bound});
  return keeps_alive && bound.sin_port == source.sin_port && epoll_wait(events, &(struct epoll_event){0}, 1, -1) == 1;
}

static bool echo(void) { return fcntl(own, F_SETFL, 0) == 0 && write(own, "x", 1) == 1 && read(own, &(char){0}, 1) == 1; }

int main(int count, char **words) {
  const struct { const char *name; bool (*run)(void); } steps[] = {
      {"open", open_socket}, {"hide", hide}, {"close", close_socket}, {"connect", connect_socket}, {"bind", bind_socket},
      {"refused", be_refused}, {"prepare", prepare}, {"verify", is_still_prepared}, {"echo", echo}};
  server.sin_port = htons(atoi(words[1]));
  server.sin_addr.s_addr = source.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  for (int word = 2; word < count; word++) {
    size_t at = 0;
    while (strcmp(steps[at].name, words[word]) != 0)
      if (++at == sizeof steps / sizeof *steps) return 2;
    if (steps[at].run()) continue;
    perror(words[word]);
    return 1;
  }
  puts("ok");
}
