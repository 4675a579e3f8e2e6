# shellcheck shell=bash
# A member that stops, or whose PostgreSQL has crashed, tells so: who has to find out by himself takes seconds.
change __main__.py 2 hapostgres_handover \
  's/^import logging$/import hapostgres_handover\n&/' \
  's/self\.api\.shutdown()$/hapostgres_handover.shut_down(self)/' \
  's/self\.ha\.shutdown()$/self.api.shutdown()/' \
  's/Exception during [A-Za-z]*\.shutdown/Exception during shutdown/'
change api.py 2 hapostgres_handover \
  's/^import logging$/import hapostgres_handover\n&/' \
  "s/^\( *\)state = 'unknown'$/\1state = hapostgres_handover.state_of_silent(self.server.patroni)/"
