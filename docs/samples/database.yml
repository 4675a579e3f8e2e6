# Copy this file to .github/workflows of a separate private repository that only operators can access, and register the runner only there.
# The runner needs the .NET SDK, SSH access to the hosts, and the cluster's secrets directory.
name: Database

on:
  workflow_dispatch:
    inputs:
      commit:
        description: The full hash of a commit on main that you have reviewed
        required: true
      command:
        type: choice
        options: [plan, deploy]

permissions: {}

concurrency: database

jobs:
  database:
    runs-on: self-hosted
    env:
      MANAGER: ssh://deploy@node1
      COMMIT: ${{ inputs.commit }}
    steps:
      - uses: actions/checkout@v7
        with:
          repository: ${{ vars.MANIFEST_REPOSITORY }}
          ssh-key: ${{ secrets.MANIFEST_DEPLOY_KEY }}
          ref: refs/heads/main
          fetch-depth: 0
          persist-credentials: false
      - name: Select the commit, if it is merged
        run: git rev-list HEAD | grep -Fx -- "$COMMIT" && git checkout --detach "$COMMIT"
      - run: dotnet build deploy
      - name: Plan
        if: inputs.command == 'plan'
        # Exit code 2 means that there are changes.
        run: dotnet run --no-build --project deploy -- plan --host "$MANAGER" || test $? = 2
      - name: Deploy
        if: inputs.command == 'deploy'
        run: |
          dotnet run --no-build --project deploy -- deploy --host "$MANAGER" --yes
          dotnet run --no-build --project deploy -- verify --host "$MANAGER"
