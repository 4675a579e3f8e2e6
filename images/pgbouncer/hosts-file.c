/* Makes PgBouncer resolve names from /run/pgbouncer/hosts, where follow-leader writes the leader's address. Only the calling program can
 * select the hosts file of c-ares, and /etc/hosts is not writable in the container.
 *
 * Writing the address to pgbouncer.ini and reloading does not replace this. PgBouncer has no equivalent of libpq's hostaddr, so verify-full
 * would compare the certificate with a task address, which it cannot contain. With verify-ca, any server key of the cluster, including
 * HAProxy's and Grafana's, could impersonate the leader. */
#define _GNU_SOURCE
#include <ares.h>
#include <dlfcn.h>

typedef int (*initialize)(ares_channel_t **, const struct ares_options *, int);

int ares_init_options(ares_channel_t **channel, const struct ares_options *options, int mask) {
  initialize next = (initialize)dlsym(RTLD_NEXT, "ares_init_options");
  struct ares_options own = *options;
  own.hosts_path = "/run/pgbouncer/hosts";
  return next(channel, &own, mask | ARES_OPT_HOSTS_FILE);
}
