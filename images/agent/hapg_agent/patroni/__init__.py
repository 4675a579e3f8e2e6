"""Patroni's REST API and keys."""
