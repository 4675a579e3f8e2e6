"""The Python code of the images, and the jobs that hapg runs in the cluster. See docs/contributing/agent.md."""
