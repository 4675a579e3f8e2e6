# shellcheck shell=bash
# A second fault while a former leader is rewound leaves data that nobody may start; hapostgres_rewind.py says what happens in its place.
change postgresql/rewind.py 2 hapostgres_rewind \
  's/^import logging$/import hapostgres_rewind\n&/' \
  's/self\._postgresql\.cancellable\.call(cmd, env=env, /hapostgres_rewind.run(self._postgresql, cmd, env=env, /'
change ha.py 2 hapostgres_rewind \
  's/^import logging$/import hapostgres_rewind\n&/' \
  's/return self\.recover()$/return hapostgres_rewind.recover(self)/'
