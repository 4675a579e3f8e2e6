#!/usr/bin/env bash
# Passes the tests, on a Debian machine that has only the .NET SDK.
#
#   build/test.sh                 the default tests, which include containers and a real three-host swarm
#   build/test.sh units           only the fast tests that need no engine, no server and no build
#   build/test.sh release [SCENARIO... | --from SCENARIO]  qualifies the checkout on one cluster, or runs some of the scenarios
#   build/test.sh long [PART...]  those parts of build/test-parts.txt, or all parts, including their long tests
#
# Writes the duration of each test to TestResults/durations.tsv.
# Installs what is missing and says so. The last line counts: "123 passed, 0 failed, 2 skipped".
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

command -v dotnet >/dev/null || {
  echo "test.sh: the .NET SDK is missing (see global.json for the version): https://dotnet.microsoft.com/download" >&2
  exit 1
}

what=${1-everything}
mapfile -t parts < <(awk '/^[a-z]/ && !seen[$1]++ { print $1 }' build/test-parts.txt)
if [[ $# -gt 1 && $what == long && -z $(comm -23 <(printf '%s.\n' "${@:2}" | sort -u) <(printf '%s.\n' "${parts[@]}" | sort)) ]]; then
  parts=("${@:2}")
elif [[ $what == release ]]; then
  scenarios=("${@:2}")
elif [[ $# -gt 1 || ! $what =~ ^(everything|long|units)$ ]]; then
  echo "test.sh: unknown argument '$*'. Use no argument, units, release, long, or long with any of: ${parts[*]}" >&2
  exit 1
fi
# Compilers and tests exit before profiling pays off, so .NET optimizes a method only after 0x400 calls and without a profile.
export DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=400
# Most of their objects are short-lived, so the youngest generation has 64 MB (0x4000000) instead of the size of the CPU cache.
export DOTNET_GCgen0size=4000000
passed=0 failed=0 skipped=0 status=0
log=$(mktemp)
failures=$(mktemp)
reasons=$(mktemp)
images=$(mktemp)
making=''
declare -A background=()
trap 'rm -f "$log" "$failures" "$reasons" "$images"; kill -- $making "${background[@]/#/-}" 2>/dev/null || true' EXIT

reports=$PWD/TestResults/reports
rm -rf "$reports"
mkdir -p "$reports"
# Exit code 8 is "this assembly has no test that passes the filter".
reporting=(--results-directory "$reports" --report-xunit-ctrf --ignore-exit-code 8)
phases=() starts=()

phase() { # NAME
  phases+=("$1") starts+=("$SECONDS")
  echo "== $1"
}

print_durations() {
  local i
  echo "== durations"
  python3 build/test_durations.py "$reports" TestResults/durations.tsv || status=1
  echo "Phases:"
  for i in "${!phases[@]}"; do
    printf '%6d s  %s\n' "$((${starts[i + 1]-$SECONDS} - starts[i]))" "${phases[i]}"
  done
  printf '%6d s  total\n' "$SECONDS"
}

await_images() {
  local code=0
  wait "$making" || code=$?
  making=
  cat "$images"
  return "$code"
}

count() { # COMMAND...: runs tests, and adds their results to the totals
  local code=0 counts
  "$@" 2>&1 | tee "$log" | build/test-output.sh "$reasons" || code=$?
  read -ra counts < <(awk -v code="$code" -v report="$failures" -f build/test-results.awk "$log")
  passed=$((passed + counts[0])) failed=$((failed + counts[1])) skipped=$((skipped + counts[2]))
}

run() { # DOTNET-TEST-ARGUMENTS...
  count dotnet test --no-build "${reporting[@]}" "$@"
}

finish() {
  if [[ -s $reasons ]]; then
    echo "== skipped"
    sort "$reasons" | uniq --count | sort --numeric-sort --reverse
  fi
  if [[ -s $failures ]]; then
    echo "== failed"
    cat "$failures"
  fi
  ((failed == 0 && passed > 0)) || status=1
  echo "$passed passed, $failed failed, $skipped skipped"
  exit "$status"
}

start_engine() {
  local engine
  # The exit status of a substitution inside eval would be lost.
  engine=$(build/engine.sh up)
  eval "$engine"
}

start_in_background() { # PART
  # With autogroups, Linux compares the priorities of sessions before those of their processes.
  setsid nice -n 19 bash -c '[[ ! -w /proc/self/autogroup ]] || echo 19 >/proc/self/autogroup; exec "$@"' bash \
    build/test-part.sh "$1" "${reporting[@]}" >"TestResults/$1.log" 2>&1 &
  background[$1]=$!
}

run_part() { # PART
  local code=0
  phase "part $1"
  if [[ -v background[$1] ]]; then
    wait "${background[$1]}" || code=$?
    unset "background[$1]"
    count bash -c "cat; exit $code" <"TestResults/$1.log"
  else
    count build/test-part.sh "$1" "${reporting[@]}"
  fi
}

if [[ $what == release ]]; then
  ((EUID == 0)) || {
    echo "test.sh: run this command as root, because the lab creates network namespaces and mounts" >&2
    exit 1
  }
  build/packages.sh --why "to reach the lab over SSH, to create its disks, and for pgbench" openssh-client e2fsprogs postgresql
  start_engine
  # The program builds hapg and the images itself. The default run applies the analyzers.
  dotnet build tests/HAPostgres.Qualification --verbosity quiet -p:RunAnalyzers=false
  count dotnet tests/HAPostgres.Qualification/bin/Debug/net11.0/HAPostgres.Qualification.dll "${scenarios[@]-release}"
  echo "The run took $((SECONDS / 60)) minutes."
  finish
fi

build/packages.sh --why "the tests run the agent with it" python3

phase "format"
dotnet tool restore
if ! dotnet csharpier check .; then
  status=1
  echo "Some files are not formatted. Run 'dotnet csharpier format .'" >>"$failures"
fi

if [[ $what != units ]]; then
  phase "engine and images"
  build/packages.sh --why "the tests check every script with it" shellcheck
  build/packages.sh --why "the client's tests have two servers, and the tutorial uses psql and curl" postgresql curl
  build/packages.sh --why "to test the JDBC driver" libpostgresql-jdbc-java default-jdk-headless
  build/packages.sh --why "to test ssh://" openssh-client openssh-server
  build/packages.sh --why "to test the alerts with promtool" prometheus
  build/packages.sh --why "to check the model of a failover" spin gcc libc6-dev
  start_engine
  versions=(17) servers=()
  if [[ $what == long ]]; then
    versions=(15 17 18) servers=(backup-servers azurite)
  fi
  # An image build mostly waits for packages, so it runs during the solution's build.
  build/images.sh "${versions[@]}" "${servers[@]}" >"$images" 2>&1 &
  making=$!
fi

phase "build"
dotnet build HAPostgres.sln

if [[ $what == units ]]; then
  phase "units"
  run --solution HAPostgres.sln --filter-not-trait Category={Swarm,Container,LocalServer,Build,Slow}
else
  phase "scripts and images"
  await_images
  git ls-files -z '*.sh' .ci/run | xargs -0 shellcheck &
  checking=$!
  build/check-python.sh
  wait "$checking"

  if [[ $what == long ]]; then
    build/images.sh cli
    for part in "${parts[@]}"; do
      # In a run of all parts, three parts use the CPU time that the lab leaves idle.
      if (($# == 1)); then
        case $part in
          release) start_in_background logic ;;
          variants) start_in_background arm64 ;;
          sites) start_in_background build ;;
        esac
      fi
      run_part "$part"
    done
  else
    phase "everything that needs no swarm"
    run --solution HAPostgres.sln --filter-not-trait Category={Swarm,Operations}
    phase "restore, upgrade and import in containers"
    HAPOSTGRES_CLUSTER_TESTS=1 run --project tests/HAPostgres.Runtime.Container.Tests
    phase "a real swarm"
    HAPOSTGRES_CLUSTER_TESTS=1 run --project tests/HAPostgres.Runtime.Swarm.Tests
  fi
fi

print_durations
finish
