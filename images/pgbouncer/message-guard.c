/* Corrects when PgBouncer 1.26.1 and 1.26.2 release a server connection. The Dockerfile omits this library for later versions.
 *
 * PgBouncer registers each connection's stream buffer with libevent. This library then replaces the buffer's protocol handler, so that:
 * - a server connection is not released in the middle of a client's message, and is closed if that client leaves (CVE-2026-145683);
 * - a server connection is released after a COPY, even if the client ends it late or early;
 * - a startup message that does not fit into pkt_buf is rejected (CVE-2026-145687).
 *
 * The declarations describe the memory layout of these versions. PgBouncer serves with one thread, so nothing is locked.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <event2/event.h>
#include <event2/event_struct.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

enum { PKT_BUF = 8192 }; /* as in pgbouncer.ini */
enum { MESSAGE_BEGINS = 0, RECEIVE_FAILED = 1, ALL_FORWARDED = 5 }; /* events */
enum { FORWARD = 1, SKIP_THEN_FORWARD = 2 }; /* actions */

struct bytes {
  uint8_t *data;
  unsigned read, written, allocated;
  bool flags[2];
};

struct stream;
typedef bool (*handler)(struct stream *, int event, struct bytes *);

struct stream {
  struct event registration;
  uint8_t wait, action, tls;
  int socket; /* 0 if closed */
  unsigned remaining, to_skip; /* bytes of the current message */
  struct bytes inserted; /* messages that PgBouncer has rewritten */
  bool insert_after;
  handler handle;
  struct stream *destination;
  struct {
    unsigned sent, parsed;
  } *buffer;
  void *operations;
};

static int (*next_assign)(struct event *, struct event_base *, evutil_socket_t, short, event_callback_fn, void *);
static event_callback_fn stream_callback;
static handler client_handler, server_handler;

/* Indexed by a server's socket. */
static struct link {
  struct stream *client; /* forwarded to the server last; PgBouncer reuses a stream's memory only for another stream */
  bool simple_query; /* its last statement was a Query message */
  bool copy_ended; /* its last message was CopyDone or CopyFail */
  enum { NO_COPY, COPYING, REJECTED } copy; /* according to the server's responses */
} *links;
static size_t capacity;

__attribute__((constructor)) static void prepare(void) {
  next_assign = dlsym(RTLD_NEXT, "event_assign");
}

/* Returns the server to which the client has yet to send something, or NULL. */
static struct stream *owed_server(const struct stream *client) {
  bool incomplete = client->action == FORWARD ? client->remaining > 0
                                              : client->action == SKIP_THEN_FORWARD && client->remaining > client->to_skip;
  bool unsent = client->inserted.read < client->inserted.written || (client->buffer && client->buffer->sent < client->buffer->parsed);

  return incomplete || unsent ? client->destination : NULL;
}

static bool is_long_startup(const struct bytes *message) {
  const uint8_t *header = message->data + message->read;

  /* All other messages begin with a type that is not zero. */
  return message->written - message->read >= 4 && header[0] == 0 && (header[2] << 8 | header[3]) > PKT_BUF;
}

/* PgBouncer marks a server as busy when it forwards CopyDone or CopyFail, but a server that has rejected the COPY does not respond to them.
 * This function therefore shows PgBouncer the server's ReadyForQuery again, and cancels its forwarding. */
static void release_after_copy(struct stream *server) {
  uint8_t ready[] = {'Z', 0, 0, 0, 5, 'I'};
  struct bytes message = {ready, 0, sizeof ready, sizeof ready, {true, true}};

  links[server->socket].copy = NO_COPY;
  if (server->buffer == NULL && server_handler(server, MESSAGE_BEGINS, &message)) {
    server->remaining = 0;
    server_handler(server, ALL_FORWARDED, &message);
  }
}

static void note_message(struct link *link, uint8_t type) {
  link->copy_ended = type == 'c' || type == 'f';
  if (!link->copy_ended && type != 'd') {
    link->copy = NO_COPY;
    link->simple_query = type == 'Q';
  }
}

static bool handle_client(struct stream *client, int event, struct bytes *message) {
  struct stream *server = owed_server(client);
  uint8_t type = event == MESSAGE_BEGINS ? message->data[message->read] : 0;
  bool result = client_handler(client, event == MESSAGE_BEGINS && is_long_startup(message) ? RECEIVE_FAILED : event, message);
  struct link *link;

  if (client->socket == 0 && server != NULL && server->socket != 0)
    shutdown(server->socket, SHUT_RDWR);
  if (client->destination == NULL)
    return result;
  link = &links[client->destination->socket];
  if (owed_server(client) != NULL)
    link->client = client;
  if (link->client == client && event == MESSAGE_BEGINS && result)
    note_message(link, type);
  else if (link->client == client && event == ALL_FORWARDED && link->copy == REJECTED && link->copy_ended)
    release_after_copy(client->destination);
  return result;
}

/* A client can end a COPY before CopyInResponse arrives. PgBouncer would wait for that end forever, so show it a CopyOutResponse. */
static bool pass_late_response(struct stream *server, struct bytes *message) {
  uint8_t *type = message->data + message->read;
  bool result;

  *type = 'H';
  result = server_handler(server, MESSAGE_BEGINS, message);
  *type = 'G';
  return result;
}

static bool handle_server(struct stream *server, int event, struct bytes *message) {
  struct link *link = &links[server->socket];

  if (event == MESSAGE_BEGINS) {
    const uint8_t *header = message->data + message->read;

    if (header[0] == 'G' && link->copy_ended && link->simple_query)
      return pass_late_response(server, message);
    if (header[0] == 'G')
      link->copy = COPYING;
    else if (link->copy != COPYING)
      link->copy = NO_COPY;
    else if (header[0] == 'Z' && message->written - message->read > 5)
      link->copy = header[5] == 'I' && !link->copy_ended ? REJECTED : NO_COPY;
  }
  /* PgBouncer releases a server on this event. It gets the event again after the server's next response. */
  if (event == ALL_FORWARDED && link->client != NULL && owed_server(link->client) == server)
    return true;
  return server_handler(server, event, message);
}

static void make_room(size_t socket) {
  if (socket < capacity)
    return;
  if ((links = reallocarray(links, 2 * socket + 1, sizeof *links)) == NULL) {
    perror("message-guard");
    exit(1);
  }
  memset(links + capacity, 0, (2 * socket + 1 - capacity) * sizeof *links);
  capacity = 2 * socket + 1;
}

static bool is_in_same_program(const void *one, const void *other) {
  Dl_info first, second;

  return dladdr(one, &first) != 0 && dladdr(other, &second) != 0 && first.dli_fbase == second.dli_fbase;
}

/* In a new stream, the members at the start, the middle and the end have known values. An added or removed member would displace them. */
static void check_layout(const struct stream *stream, evutil_socket_t socket, event_callback_fn callback) {
  if (stream->socket != socket || stream->remaining != 0 || !is_in_same_program(stream->handle, callback) || stream->destination != NULL
      || stream->buffer != NULL || !is_in_same_program(stream->operations, callback)) {
    fputs("message-guard: this build of PgBouncer has an unknown memory layout. Update HAPostgres, or use a custom image.\n", stderr);
    exit(1);
  }
}

int event_assign(struct event *event, struct event_base *base, evutil_socket_t socket, short what, event_callback_fn callback, void *own) {
  struct stream *stream = own;

  /* The first event that is its own argument belongs to a client, because PgBouncer connects to servers only for clients. */
  if (stream_callback == NULL && own == event) {
    check_layout(stream, socket, callback);
    stream_callback = callback;
    client_handler = stream->handle;
  }
  if (callback == stream_callback) {
    make_room(socket);
    if (stream->handle == client_handler) {
      stream->handle = handle_client;
    } else if (stream->handle != handle_client && stream->handle != handle_server) {
      links[socket] = (struct link){0};
      server_handler = stream->handle;
      stream->handle = handle_server;
    }
  }
  return next_assign(event, base, socket, what, callback, own);
}
