"""The clients of other programs, and shared helpers. The Patroni image contains them, so a change here restarts the members."""
