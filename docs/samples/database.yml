# Copy this file to .github/workflows. The runner needs the .NET SDK, SSH access to the hosts, and the cluster's secrets directory.
name: Database

on:
  pull_request:
    paths: ['deploy/**']
  push:
    branches: [main]
    paths: ['deploy/**']

permissions:
  contents: read

concurrency: database-${{ github.ref }}

jobs:
  database:
    runs-on: self-hosted
    environment: production
    env:
      MANAGER: ssh://deploy@node1
    steps:
      - uses: actions/checkout@v5
      - run: dotnet build deploy
      - name: Plan
        if: github.event_name == 'pull_request'
        # Exit code 2 means that there are changes.
        run: dotnet run --no-build --project deploy -- plan --host "$MANAGER" || test $? = 2
      - name: Deploy
        if: github.event_name == 'push'
        run: |
          dotnet run --no-build --project deploy -- deploy --host "$MANAGER" --yes
          dotnet run --no-build --project deploy -- verify --host "$MANAGER"
