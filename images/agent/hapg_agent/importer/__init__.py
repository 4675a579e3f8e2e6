"""Imports databases from another server. docs/contributing/design.md describes the protocol."""
