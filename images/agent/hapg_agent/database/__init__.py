"""Restores one database into the running cluster. See docs/contributing/design.md."""
