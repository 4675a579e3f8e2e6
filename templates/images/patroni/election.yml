postgresql:
  pre_promote: bash /usr/local/bin/elect check
