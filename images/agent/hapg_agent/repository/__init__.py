"""The service of a backup repository, and the selection of a backup for a restore or a new replica."""
