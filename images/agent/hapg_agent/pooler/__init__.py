"""The process that runs beside PgBouncer. Its image has only the minimal part of the standard library."""
