# Set the repository variable REGISTRY to HOST/OWNER. For a registry that does not accept GitHub's token, also set the variable
# REGISTRY_USER and the secret REGISTRY_TOKEN.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/test.yaml

  publish:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: write
      packages: write
      # cosign signs with the identity of this workflow.
      id-token: write
    steps:
    - uses: actions/checkout@v4
      with:
        persist-credentials: false
    - uses: actions/setup-python@v5
      with:
        python-version: "3.13"
    - uses: docker/setup-qemu-action@v3
    - uses: docker/setup-buildx-action@v3
    - uses: sigstore/cosign-installer@v3
    # helm and cosign use this login too.
    - uses: docker/login-action@v3
      with:
        registry: ${{ vars.REGISTRY }}
        username: ${{ vars.REGISTRY_USER || github.actor }}
        password: ${{ secrets.REGISTRY_TOKEN || github.token }}
    - run: make publish
      env:
        REGISTRY: ${{ vars.REGISTRY }}
        TAG: ${{ github.ref_name }}
        GH_TOKEN: ${{ github.token }}
