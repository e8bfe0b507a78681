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
    - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      with:
        persist-credentials: false
    - uses: actions/setup-python@a26af69be951a213d495a4c3e4e4022e16d87065 # v5.6.0
      with:
        python-version-file: .python-version
    - uses: docker/setup-qemu-action@c7c53464625b32c7a7e944ae62b3e17d2b600130 # v3.7.0
    - uses: docker/setup-buildx-action@8d2750c68a42422c14e847fe6c8ac0403b4cbd6f # v3.12.0
    - uses: sigstore/cosign-installer@398d4b0eeef1380460a10c8013a76f728fb906ac # v3.9.1
    # helm and cosign use this login too.
    - uses: docker/login-action@c94ce9fb468520275223c153574b00df6fe4bcc9 # v3.7.0
      with:
        registry: ${{ vars.REGISTRY }}
        username: ${{ vars.REGISTRY_USER || github.actor }}
        password: ${{ secrets.REGISTRY_TOKEN || github.token }}
    - run: make publish
      env:
        REGISTRY: ${{ vars.REGISTRY }}
        TAG: ${{ github.ref_name }}
        GH_TOKEN: ${{ github.token }}
