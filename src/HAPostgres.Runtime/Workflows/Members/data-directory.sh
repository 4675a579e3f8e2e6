# shellcheck shell=bash
# Put before the scripts that put a member's data aside or delete it. A tablespace lies where its link in the data leads to, and restored
# data may have one in the same place.

# Puts the tablespaces of a data directory aside, which goes on to work with them.
tablespaces_aside() { # DATA_DIRECTORY ID
  local link place
  for link in "$1"/pg_tblspc/*; do
    [[ -L $link && -d $link ]] || continue
    place=$(readlink "$link")
    mv "$place" "$place.before-$2"
    ln --symbolic --force --no-dereference "$place.before-$2" "$link"
    # PostgreSQL makes a tablespace anew where WAL says so, but not its directory.
    mkdir --mode=0700 "$place"
  done
}

# Undoes that.
tablespaces_back() { # DATA_DIRECTORY ID
  local link place
  for link in "$1"/pg_tblspc/*; do
    place=$(readlink "$link") || continue
    [[ $place == *".before-$2" ]] || continue
    rm -rf "${place%".before-$2"}"
    mv "$place" "${place%".before-$2"}"
    ln --symbolic --force --no-dereference "${place%".before-$2"}" "$link"
  done
}

# Prints what the restore ID reported after its recovery. Fails if that restore has not completed a recovery on this member.
recovered_by() { # ID
  local id report
  [[ -e /var/lib/postgresql/.hapostgres.recovered ]] && read -r id report </var/lib/postgresql/.hapostgres.recovered &&
    [[ $id == "$1" ]] && echo "$report"
}

# Deletes a data directory with its tablespaces, but none of the data in use.
delete_data() { # DATA_DIRECTORY
  local link place used
  used=$(readlink /var/lib/postgresql/data/pg_tblspc/* || true)
  for link in "$1"/pg_tblspc/*; do
    place=$(readlink "$link") || continue
    grep --quiet --line-regexp --fixed-strings -- "$place" <<<"$used" || rm -rf "$place"
  done
  rm -rf "$1"
}
