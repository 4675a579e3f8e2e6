# shellcheck shell=bash
# Read by health checks: a task that has no name in Swarm's DNS is not healthy.
#
# Swarm registers a task's names when its first health check passes. Where the managers elect a leader between the container's start and
# that check, the task counts as running and never gets them (moby issue 35508): nobody finds it, and only another task ends that. The
# engine of the container's own host answers for it, so no other host's trouble counts here.

# Last in a health check, after all else has passed.
require_own_name() {
  local mark=/dev/shm/hapostgres-name found own address pass status=0
  [[ ! -e $mark-known ]] || return 0
  grep --quiet '^nameserver 127\.0\.0\.11$' /etc/resolv.conf || return 0

  # The first one earns the name; the second is for a first one that the engine did not wait for.
  for pass in 1 2; do
    if [[ ! -e $mark-$pass ]]; then
      touch "$mark-$pass" || true
      return 0
    fi
  done

  # Not from /etc/hosts. 2: there is no such name; a name server that does not answer has said nothing.
  found=$(timeout 1 getent --service=dns ahostsv4 "$HOSTNAME.") || status=$?
  ((status == 0 || status == 2)) || return 0
  own=$(hostname --all-ip-addresses) || return 0
  # An earlier task may still have the name.
  for address in $own; do
    if [[ $'\n'$found == *$'\n'"$address "* ]]; then
      touch "$mark-known" || true
      return 0
    fi
  done

  # To the container's log, too: the engine keeps what a health check says only with the container.
  echo "healthcheck: this task ($HOSTNAME) is not registered in Swarm DNS; reporting it as unhealthy so that Swarm replaces it" |
    tee --append /proc/1/fd/2 2>/dev/null || true
  return 1
}
