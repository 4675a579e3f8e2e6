# shellcheck shell=bash
# Read by the entrypoint. Keeps etcd from serving a record of the cluster that may be older than the members' data.

# A file-level copy has new inodes. A copy over the original files, as rsync makes, changes the WAL but not the identity file.
# A restored disk image has neither sign. The members detect it instead (hapg_agent/election).
is_copy() { # DATA
  [[ -s $1/identity ]] || return 1
  [[ $(<"$1/identity") == $(stat --format '%i %W' "$1/identity") ]] || return 0
  local logs=("$1"/wal/*.wal) written changed
  read -r written changed < <(stat --format '%Y %Z' "${logs[-1]}") || return 1
  ((changed > written + 2 && changed > $(stat --format %Z "$1/identity") + 2))
}

# A full disk must not prevent the start. The volume is then taken for the original.
record_identity() { # DATA
  rm -f "$1/identity"
  # shellcheck disable=SC2094 # stat reads the inode, not the contents.
  { install -d -m 0700 "$1" && touch "$1/identity" && stat --format '%i %W' "$1/identity" >"$1/identity"; } || true
}

# Whether the other members serve requests without this one. Their data is then current.
has_quorum_elsewhere() {
  local entry url
  for entry in ${ETCD_INITIAL_CLUSTER//,/ }; do
    url=${entry#*=}
    [[ $url != "$ETCD_INITIAL_ADVERTISE_PEER_URLS" ]] || continue
    url=${url%:*}:${ETCD_ADVERTISE_CLIENT_URLS##*:}
    ETCDCTL_ENDPOINTS=$url "$0" etcdctl --command-timeout $((2 * ${HAPG_TIME_SCALE-1}))s get / &>/dev/null && return
  done
  return 1
}

# A forced quorum keeps only the log of this member. The record is deleted before any client can read it.
#
# etcd also cuts that log at the last commit index that it has stored, although the database can contain later entries. A member that
# replays the log would then have other data. After a Raft snapshot and a restart, new members receive a copy of the database instead.
# etcd skips as many new entries as it has cut, so the deletion is repeated until it is acknowledged.
discard_forced_record() { # DATA
  local url=http://127.0.0.1:2378 server
  [[ -d $1/wal && -n ${HAPG_LEADER_KEY-} ]] || return 0
  # etcd accepts these spellings. The file makes the next start repeat an interrupted deletion.
  [[ ! ${ETCD_FORCE_NEW_CLUSTER-} =~ ^(1|t|T|true|True|TRUE)$ ]] || { touch "$1/forced" && sync "$1"; }
  [[ -e $1/forced ]] || return 0
  echo "entrypoint: the quorum is forced, so the record of the cluster may be outdated. Deleting it" >&2
  ETCD_FORCE_NEW_CLUSTER=true ETCD_SNAPSHOT_COUNT=1 ETCD_LISTEN_CLIENT_URLS=$url ETCD_LOG_LEVEL=error etcd >&2 &
  server=$!
  trap 'kill "$server"; exit 143' TERM INT
  until etcdctl --endpoints "$url" del --prefix "$(tr --squeeze-repeats / <<<"/${HAPG_LEADER_KEY%leader}")" &>/dev/null; do
    kill -0 "$server" 2>/dev/null || fail "etcd exited before the record was deleted; see the error above"
    sleep 0.2
  done
  kill "$server"
  wait "$server" || true
  trap - TERM INT
  record_identity "$1"
  rm "$1/forced"
  unset ETCD_FORCE_NEW_CLUSTER
}
