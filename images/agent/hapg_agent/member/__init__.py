"""The process that runs beside Patroni. It watches the postmaster, lets a replica rejoin, and writes the heartbeat."""
