/* Makes PgBouncer reject search_path in a startup message, if HAPG_REJECT_SEARCH_PATH is set.
 *
 * PgBouncer always tracks this parameter, but PostgreSQL reports its value only from version 18 on. With an older server, PgBouncer would
 * run a client's statements with the path of another client. It has no setting that rejects a tracked parameter, so this file appends a
 * space to the name. PgBouncer then reports an unsupported startup parameter.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <dlfcn.h>
#include <openssl/ssl.h>
#include <stdlib.h>
#include <string.h>

/* A startup message begins with its length and the protocol version. Pairs of strings follow. */
enum { HEADER = 8 };

static int (*next_read)(SSL *, void *, int);
static int started = -1; /* the index of the mark on connections that have sent their startup message */

__attribute__((constructor)) static void prepare(void) {
  next_read = (int (*)(SSL *, void *, int))dlsym(RTLD_NEXT, "SSL_read");
  if (getenv("HAPG_REJECT_SEARCH_PATH") != NULL)
    started = SSL_get_ex_new_index(0, NULL, NULL, NULL, NULL);
}

struct message {
  char *start, *end, *limit;
};

static void insert(struct message *message, char *at, const char *text) {
  size_t added = strlen(text);
  uint32_t length;

  if (added > (size_t)(message->limit - message->end))
    return;
  memmove(at + added, at, message->end - at);
  memcpy(at, text, added);
  message->end += added;
  memcpy(&length, message->start, sizeof length);
  length = htonl(ntohl(length) + added);
  memcpy(message->start, &length, sizeof length);
}

/* Returns the start of the next string, or NULL if this one is incomplete. */
static char *after(const struct message *message, char *text) {
  char *terminator = memchr(text, 0, message->end - text);

  return terminator == NULL ? NULL : terminator + 1;
}

static void rename_parameter(struct message *message) {
  char *name = message->start + HEADER, *value;

  for (; (value = after(message, name)) != NULL && after(message, value) != NULL; name = after(message, after(message, name))) {
    if (strcasecmp(name, "search_path") == 0)
      insert(message, value - 1, " ");
    else if (strcmp(name, "options") == 0)
      while ((value = strcasestr(value, "search_path=")) != NULL)
        insert(message, value += strlen("search_path"), "\\ ");
  }
}

int SSL_read(SSL *connection, void *buffer, int size) {
  int count = next_read(connection, buffer, size);

  if (started >= 0 && count > 0 && SSL_is_server(connection) && SSL_get_ex_data(connection, started) == NULL) {
    struct message first = {buffer, (char *)buffer + count, (char *)buffer + size};

    SSL_set_ex_data(connection, started, connection);
    if (count > HEADER)
      rename_parameter(&first);
    count = first.end - first.start;
  }
  return count;
}
