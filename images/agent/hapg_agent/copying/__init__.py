"""What an import and a database restore share: copying rows, and comparing a copy with its original."""
