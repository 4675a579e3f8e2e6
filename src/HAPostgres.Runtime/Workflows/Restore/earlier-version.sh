# shellcheck shell=bash
# Precedes a script that restores a backup from before a major upgrade. It uses this image's pgBackRest, which must match the repository,
# and the PostgreSQL HAPG_VERSION that was copied from the target member's image to HAPG_PROGRAMS.
python3 /usr/local/lib/upgrade activate "$HAPG_PROGRAMS" || exit
export PATH=$HAPG_PROGRAMS/usr/lib/postgresql/$HAPG_VERSION/bin:$PATH LD_LIBRARY_PATH=$HAPG_PROGRAMS/libraries
trap 'rm -rf "$HAPG_PROGRAMS"' EXIT
