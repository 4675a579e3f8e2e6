# shellcheck shell=bash
# Requests to etcd and answers of the REST API are sent in two parts, and the second waits 40 ms for the delayed ACK of the first
# (Nagle's algorithm). A change of leader takes some ten of them in a row. Both kinds of socket pass through this function.
change utils.py 1 TCP_NODELAY \
  's/^\( *\)for opt in keepalive_socket_options(.*/\1sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)\n&/'
