postgresql:
  pre_promote: bash /usr/local/bin/pre-promote
