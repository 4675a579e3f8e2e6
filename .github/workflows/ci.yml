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
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - name: Test as root, which the lab requires
        run: sudo --preserve-env=DOTNET_ROOT env "PATH=$PATH" build/test.sh ${PART:+long "$PART"}
        env:
          PART: ${{ inputs.part }}
