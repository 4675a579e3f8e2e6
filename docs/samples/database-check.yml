# Copy this file to .github/workflows of the repository that has the manifest. It has no access to a cluster.
name: Check the database

on:
  pull_request:
    paths: ['deploy/**']

permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
      - run: dotnet build deploy -warnaserror
