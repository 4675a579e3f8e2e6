"""The PgBouncer services."""
