"""Decides whether a member may lead or be rewound. docs/contributing/design.md states the invariant."""
