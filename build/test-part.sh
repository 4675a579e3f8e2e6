#!/usr/bin/env bash
# Runs one part of build/test-parts.txt. `build/test.sh long` builds the solution and the images first, and counts the results.
#
#   build/test-part.sh PART [DOTNET-TEST-OPTION...]
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

part=$1 options=("${@:2}") status=0

classes_of() { # PROJECT: the class patterns of all its lines
  awk -v project="$1" '$2 == project { for (i = 3; i <= NF; i++) print $i }' build/test-parts.txt
}

run_line() { # PROJECT [CLASS-PATTERN...]
  local project=$1 classes=("${@:2}") filter=--filter-class folder=tests/HAPostgres.${1%:*}.Tests long=1
  case $project in
    Scenarios)
      dotnet tests/HAPostgres.Qualification/bin/Debug/net10.0/HAPostgres.Qualification.dll "$part"
      return
      ;;
    Browser)
      # It is not in the solution, because the browser's driver takes 900 MB.
      build/packages.sh --why "to test the status page" chromium || return
      dotnet build "$folder" || return
      ;;
    *:*)
      dotnet build "$folder" -p:Provider="${project#*:}" || return
      long=0
      ;;
  esac
  if ((${#classes[@]} == 0)); then
    mapfile -t classes < <(classes_of "${project%:*}")
    filter=--filter-not-class
  fi
  HAPOSTGRES_LONG_TESTS=$long HAPOSTGRES_CLUSTER_TESTS=1 \
    dotnet test --no-build --project "$folder" "${options[@]}" ${classes[0]+"$filter"} "${classes[@]/#/*.}"
}

mapfile -t lines < <(awk -v part="$part" '$1 == part { $1 = ""; print }' build/test-parts.txt)
((${#lines[@]} > 0)) || {
  echo "test-part.sh: build/test-parts.txt has no part '$part'" >&2
  exit 1
}
for line in "${lines[@]}"; do
  read -ra words <<<"$line"
  run_line "${words[@]}" || {
    status=$?
    # test-results.awk lists this line, so a failed test cannot hide a crash or a build error in the same part.
    echo "failed ${words[0]} in part $part (exit code $status)"
  }
done
echo "== part $part: exit code $status after $SECONDS s"
exit "$status"
