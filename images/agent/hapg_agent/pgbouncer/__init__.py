"""The jobs that use the poolers' consoles."""
