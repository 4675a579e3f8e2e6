/* Loaded into PgBouncer: keeps it from reading its clients until a time that follow-leader writes into a file.
 *
 * PgBouncer refuses a query with the error of the pool's last login to a server until a new login has succeeded. After a failover
 * follow-leader lets each pool log in first, and holds back whoever would come meanwhile: its sockets stay readable, and are read afterwards.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

enum { PORT = 6432 };

static const char path[] = "/run/pgbouncer/hold";
static const volatile int64_t *until; /* milliseconds of the monotonic clock */
static int (*next_epoll_wait)(int, struct epoll_event *, int, int);

__attribute__((constructor)) static void map(void) {
  int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  void *mapped = MAP_FAILED;

  next_epoll_wait = (int (*)(int, struct epoll_event *, int, int))dlsym(RTLD_NEXT, "epoll_wait");
  if (fd >= 0 && ftruncate(fd, sizeof *until) == 0)
    mapped = mmap(NULL, sizeof *until, PROT_READ, MAP_SHARED, fd, 0);
  if (mapped == MAP_FAILED) {
    perror(path);
    exit(1);
  }
  close(fd);
  until = mapped;
}

static int holds(void) {
  struct timespec now;

  if (*until == 0)
    return 0;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * INT64_C(1000) + now.tv_nsec / 1000000 < *until;
}

/* Clients come by the port that PgBouncer listens on, follow-leader by a unix socket. */
static int is_client(int fd) {
  union {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
  } own = {0};
  socklen_t size = sizeof own;

  if (getsockname(fd, &own.any, &size) != 0)
    return 0;
  return (own.any.sa_family == AF_INET && own.v4.sin_port == htons(PORT))
      || (own.any.sa_family == AF_INET6 && own.v6.sin6_port == htons(PORT));
}

int epoll_wait(int epoll, struct epoll_event *events, int most, int timeout) {
  int found = next_epoll_wait(epoll, events, most, timeout), kept = 0, at;

  if (found <= 0 || !holds())
    return found;
  for (at = 0; at < found; at++)
    if (!is_client(events[at].data.fd))
      events[kept++] = events[at];
  if (kept == 0)
    usleep(1000); /* the same ones are ready at once */
  return kept;
}
