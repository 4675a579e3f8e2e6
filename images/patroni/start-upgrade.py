"""Converts or reverts a member's data before Patroni starts, with the agent that hapg left in the member's directory."""
import os
import runpy
import sys

AGENT = '/var/lib/postgresql/upgrade/agent.zip'

# Release aade93c3 left no agent. Its upgrades use its own images until they are finished or rolled back.
if os.path.exists(AGENT):
    sys.path.insert(0, AGENT)
    runpy.run_module('hapg_agent.upgrade.member', run_name='__main__')
