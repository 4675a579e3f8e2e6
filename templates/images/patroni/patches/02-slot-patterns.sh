# shellcheck shell=bash
# ignore_slots names single slots only; "all but those of members" needs a pattern. The name of a slot means itself as a pattern too.
change postgresql/slots.py 1 're\.fullmatch(matcher\["name"\], name)' \
  's/matcher\["name"\] == name/re.fullmatch(matcher["name"], name)/' \
  's/^import os$/&\nimport re/'
