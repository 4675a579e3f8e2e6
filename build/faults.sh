#!/usr/bin/env bash
# Injects faults into a lab cluster and measures what its clients see. docs/reliability.md describes the method.
#
#   build/faults.sh [FAULT...] [--runs N=1] [--version 15|17|18]     run the given faults, or all faults
#                     [--transaction-pooling]                        use transaction pooling instead of session pooling
#                     [--during-rotation]                            inject faults during an incomplete password rotation
#   build/faults.sh --random SEED [--minutes N=10]                   run a series of random faults; the seed determines their order
#                     [--faults N]                                   end the series after N faults instead of a time
#                     [--runs N=1]                                   run N series with consecutive seeds on one cluster
#                     [--etcd-host-port]                             set etcd.hostPort in the manifest
#   build/faults.sh --hand-written [FAULT...] [--runs N=1]           measure the baseline: the same settings with unpatched programs
#   build/faults.sh --compare [FAULT...] [--runs N=1]                alternate with the baseline; by default, run the main faults
#                     [--release COMMIT]                           also alternate with an earlier release
#                     [--resume]                                   keep the stored runs that measured the same product
#   build/faults.sh --list                                           list the faults
#   build/faults.sh --page                                           regenerate the pages from the stored results
#
# Fails on lost or unexpected rows, split-brain, downtime above the computed worst case, or an inconclusive run.
# Writes benchmarks/results/{reliability.json,reliability.md,timelines.md} and docs/reliability.md. Stops everything that it started.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

die() {
  echo "faults.sh: $*" >&2
  exit 1
}

command -v dotnet >/dev/null || die "the .NET SDK was not found. Install the version in global.json from https://dotnet.microsoft.com/download"

images=(17)
for ((i = 1; i <= $#; i++)); do
  next=$((i + 1))
  [[ ${!i} != --version ]] || images[0]=${!next-}
  [[ ${!i} != --hand-written && ${!i} != --compare ]] || images+=(hand-written)
done

dotnet build tools/HAPostgres.Faults --verbosity quiet --nologo --consoleloggerparameters:NoSummary >&2
program=tools/HAPostgres.Faults/bin/Debug/net11.0/HAPostgres.Faults.dll
# Wrong arguments are told before anything is started.
if [[ ${1-} == --list || ${1-} == --page ]]; then
  exec dotnet "$program" "$1"
fi
dotnet "$program" --check "$@"
((EUID == 0)) || die "run as root: the lab's hosts need separate network namespaces and mounts"
build/packages.sh --why "to run pgbench and to measure CPU time" postgresql linux-perf >&2

child=
engine_was_there=1
build/engine.sh status >/dev/null 2>&1 || engine_was_there=0
# shellcheck disable=SC2317 # A trap runs it.
clean_up() {
  trap - EXIT INT TERM
  if [[ -n $child ]]; then
    # It heals and clears away the lab before it ends.
    kill -TERM "$child" 2>/dev/null || true
    wait "$child" || true
  fi
  ((engine_was_there)) || build/engine.sh down
}
trap clean_up EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

# A variable of its own: the exit status of a substitution inside eval is lost.
engine=$(build/engine.sh up)
eval "$engine"
build/images.sh "${images[@]}" >&2

# Disks of their own for the data, since one fault fills them.
export HAPG_LAB_DISK=8G
# In the background: a shell that waits for a program in front of it hears no signal.
dotnet "$program" "$@" </dev/null &
child=$!
status=0
wait "$child" || status=$?
child=
exit "$status"
