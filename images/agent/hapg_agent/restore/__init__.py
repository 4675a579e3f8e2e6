"""Restores a member from a backup."""
