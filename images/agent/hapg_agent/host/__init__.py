"""Jobs that run as root, with a host's file system mounted."""
