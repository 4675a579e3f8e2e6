postgresql:
  pre_promote: python3 /usr/local/bin/election check
