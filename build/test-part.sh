#!/usr/bin/env bash
# Runs one part of build/test-parts.txt. `build/test.sh long` builds the solution and the images first, and counts the results.
#
#   build/test-part.sh PART[:TEXT] [DOTNET-TEST-OPTION...]     TEXT selects the part's lines that contain it
#
# Records each line's result in docs/contributing/test-results.md.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

IFS=: read -r part text <<<"$1"
options=("${@:2}") status=0
qualification=tests/HAPostgres.Qualification/bin/Debug/net11.0/HAPostgres.Qualification.dll
commit=$(build/tested-commit.sh)
log=$(mktemp)
reasons=$(mktemp)
trap 'rm -f "$log" "$reasons"' EXIT

classes_of() { # PROJECT: the class patterns of all its lines
  awk -v project="$1" '$2 == project { for (i = 3; i <= NF; i++) print $i }' build/test-parts.txt
}

run_line() { # PROJECT [CLASS-PATTERN...]
  local project=$1 classes=("${@:2}") filter=--filter-class folder=tests/HAPostgres.$1.Tests
  case $project in
    Scenarios)
      dotnet "$qualification" "$part"
      return
      ;;
    Browser)
      # It is not in the solution, because the browser's driver takes 900 MB.
      build/packages.sh --why "to test the status page" chromium || return
      dotnet build "$folder" || return
      ;;
  esac
  if ((${#classes[@]} == 0)); then
    mapfile -t classes < <(classes_of "$project")
    filter=--filter-not-class
  fi
  HAPOSTGRES_LONG_TESTS=1 HAPOSTGRES_CLUSTER_TESTS=1 \
    dotnet test --no-build --project "$folder" "${options[@]}" ${classes[0]+"$filter"} "${classes[@]/#/*.}"
}

record() { # TEST EXIT-CODE SECONDS
  local passed failed skipped why
  read -r passed failed skipped < <(awk -v code="$2" -v report=/dev/null -f build/test-results.awk "$log")
  : >"$reasons"
  build/test-output.sh "$reasons" <"$log" >/dev/null
  why=$(sort --unique "$reasons" | sed 's/.*/ (&)/' | tr --delete '\n')
  dotnet "$qualification" --record "$1" "$2" "$commit" "$3" "$passed passed, $failed failed, $skipped skipped$why"
}

mapfile -t lines < <(awk -v part="$part" '$1 == part { $1 = ""; print }' build/test-parts.txt | grep --fixed-strings -- "$text")
((${#lines[@]} > 0)) || {
  echo "test-part.sh: build/test-parts.txt has no line for '$1'" >&2
  exit 1
}
for line in "${lines[@]}"; do
  read -ra words <<<"$line"
  start=$SECONDS code=0
  run_line "${words[@]}" 2>&1 | tee "$log" || code=$?
  # A line fails if its patterns select nothing, or if all its tests are skipped.
  grep --quiet '^  succeeded: [1-9]' "$log" || code=$((code ? code : 1))
  [[ ${words[0]} == Scenarios ]] || record "${words[*]}" "$code" "$((SECONDS - start))"
  if ((code != 0)); then
    status=$code
    # test-results.awk lists this line, so a failed test cannot hide a crash or a build error in the same part.
    echo "failed ${words[0]} in part $part (exit code $code)"
  fi
done
echo "== part $part: exit code $status after $SECONDS s"
exit "$status"
