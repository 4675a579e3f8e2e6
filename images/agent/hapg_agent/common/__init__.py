"""Code that the Patroni image also contains, for scheduled verifications. A change here restarts the members."""
