"""Major upgrades. docs/contributing/design.md describes the protocol."""
