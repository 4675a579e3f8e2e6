"""The jobs and probes that hapg runs in the cluster. docs/contributing/agent.md describes the contract."""
