# Reads the output of `dotnet test`, which exited with `code`. Prints the numbers of passed, failed and skipped tests, and appends the
# failures to the file `report`. A run that fails without a failed test counts as one failure.

# Reports the start and the end of a message, and the lines between that name a failure. The tests of a failed fixture share one message.
function flush(  i, message, named) {
  for (i = 2; i <= lines; i++)
    if (i <= 4 || i > lines - 16 || (line[i] ~ /FAIL|failed|[Ee]rror/ && named++ < 12)) message = message substr(line[i], 1, 250) "\n"
    else if (message !~ /\.\.\.\n$/) message = message "  ...\n"
  if (lines) printf "%s\n%s", line[1], (shown[message]++ ? "" : message) >>report
  lines = 0
}

/^[^ ]/ && !(failing && /^Exit code: /) { flush(); failing = /^failed |\.dll \(.*\) (failed|Zero tests ran) / }
failing { line[++lines] = $0 }
/^  (succeeded|failed|skipped): [0-9]+$/ { count[$1] += $2 }

END {
  flush()
  if (code && !count["failed:"]) {
    count["failed:"] = 1
    print "The test program exited with code " code ", although it reported no failed test." >>report
  }
  print count["succeeded:"] + 0, count["failed:"] + 0, count["skipped:"] + 0
}
