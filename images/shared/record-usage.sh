#!/usr/bin/env bash
# Records this container's resource usage for 'status'. Health checks run it, and ignore its failure.
#
# Usage: record-usage SERVICE
#
# The record is the name of an empty directory: SERVICE,UNIX_TIME,CPU_PERMILLE,MEMORY_BYTES. All services of a host share the volume, so
# this script opens no file in it and takes no value from it.
set -euo pipefail
shopt -s nullglob

readonly group=/sys/fs/cgroup records=/run/hapg-usage previous=/dev/shm/hapostgres-usage

field() { # FILE NAME: sets value
  [[ $'\n'$(<"$1") =~ $'\n'$2\ ([0-9]+) ]]
  value=${BASH_REMATCH[1]}
}

if [[ -e $group/memory.current ]]; then
  field $group/cpu.stat usage_usec
  cpu=$value memory=$(<$group/memory.current)
  field $group/memory.stat inactive_file
else
  cpu=$(($(<$group/cpuacct/cpuacct.usage) / 1000)) memory=$(<$group/memory/memory.usage_in_bytes)
  field $group/memory/memory.stat total_inactive_file
fi

# The CPU usage is the average since the previous record. It is empty in the first record.
now=${EPOCHREALTIME/[.,]/} permille=
if [[ -s $previous ]] && read -r since before <$previous && ((now > since)); then
  permille=$((1000 * (cpu - before) / (now - since)))
fi
echo "$now $cpu" >$previous

# Like 'docker stats', the memory excludes the cache that the kernel can drop immediately.
record=$records/$1,$EPOCHSECONDS,$permille,$((memory - value))
old=("$records/$1,"*)
((${#old[@]})) || exec mkdir -- "$record"
exec mv --no-target-directory -- "${old[0]}" "$record"
