#!/usr/bin/env bash
# Compiles mutated manifests, for up to three hours, and holds what comes out against what the compiler promises.
#
#   build/fuzz.sh [COUNT] [--seed N] [--sample K]
#
#   COUNT         mutants to compile and, where they are valid, to render       (1000000)
#   --seed N      number of the first mutant; the same number is the same mutant (1)
#   --sample K    valid mutants whose files every tool has to accept            (0: none; needs the product's images)
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

count=1000000 seed=1 sample=0
fail() { echo "fuzz.sh: $1" >&2; exit 1; }
number() { [[ $2 =~ ^[0-9]{1,9}$ ]] || fail "$1 is '$2', but must be a number"; echo "$2"; }
while (($#)); do
  case $1 in
    --seed | --sample)
      [[ -n ${2-} ]] || fail "$1 needs a value"
      value=$(number "$1" "$2")
      if [[ $1 == --seed ]]; then seed=$value; else sample=$value; fi
      shift 2
      ;;
    -*) fail "unknown option $1. Use --seed or --sample." ;;
    *)
      count=$(number COUNT "$1")
      shift
      ;;
  esac
done

export HAPOSTGRES_LONG_TESTS=1 HAPOSTGRES_FUZZ_COUNT=$count HAPOSTGRES_FUZZ_SEED=$seed HAPOSTGRES_FUZZ_SAMPLE=$sample
# Not by dotnet test, which keeps to itself what a test that passes has printed.
dotnet run --project tests/HAPostgres.Artifacts.Tests --configuration Release -- -noColor -class '*.FuzzTests'
((sample == 0)) || dotnet run --project tests/HAPostgres.Images.Container.Tests --configuration Release -- -noColor -class '*.FuzzToolTests'
