name: CI

on:
  pull_request:
  push:
    branches: [main]
  workflow_call:
    inputs:
      part:
        description: A part of the long tests, instead of the default tests
        type: string

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.part && 180 || 90 }}
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v7
        if: ${{ inputs.part }}
        with:
          node-version: 26
      - name: Free disk space for the images and the lab's hosts
        run: sudo rm -rf /usr/local/lib/android /usr/local/.ghcup /opt/hostedtoolcache/CodeQL
      - name: Test as root, which the lab requires
        run: sudo --preserve-env=DOTNET_ROOT env "PATH=$PATH" build/test.sh ${PART:+long "$PART"}
        env:
          PART: ${{ inputs.part }}
      - name: Keep the results and the scenarios' logs
        if: ${{ !cancelled() && inputs.part }}
        uses: actions/upload-artifact@v7
        with:
          name: results-${{ inputs.part }}
          path: TestResults

  laptop:
    if: ${{ !inputs.part }}
    strategy:
      fail-fast: false
      matrix:
        system: [windows-2025, macos-15]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - run: dotnet build HAPostgres.sln
      - name: Run the tests that need no engine and no server
        run: >-
          dotnet test --no-build --solution HAPostgres.sln --ignore-exit-code 8
          --filter-not-trait Category=Swarm Category=Container Category=LocalServer Category=Build Category=Slow
