"""The running PostgreSQL servers."""
