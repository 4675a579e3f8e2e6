name: Publish

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/ci.yml

  publish:
    needs: test
    runs-on: ubuntu-24.04
    environment: release
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - name: Build the release
        run: sudo --preserve-env=DOTNET_ROOT env "PATH=$PATH" "HAPG_REGISTRY=$REGISTRY" build/release.sh
        env:
          REGISTRY: ${{ vars.IMAGE_REGISTRY }}
      - name: Publish the images, the packages and the SBOMs
        run: |
          docker login "${REGISTRY%%/*}" --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          xargs --max-args 1 docker push <artifacts/release/images.txt
          gh release create "$GITHUB_REF_NAME" --verify-tag --notes 'See CHANGELOG.md.' artifacts/release/{packages/*,sbom/*,images.txt}
        env:
          GH_TOKEN: ${{ github.token }}
          REGISTRY: ${{ vars.IMAGE_REGISTRY }}
