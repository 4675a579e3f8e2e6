"""Jobs that run with a member's directory mounted."""
