name: Soak

on:
  schedule:
  - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  soak:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        area:
        - faults
        - oldest
        - node
        - leases
        - model
        - mutants
        - library
        - permits
        - charts
        - render
        - templates
        - admission
        - cel
        - embedded
        - deploy
        - docs
        - reconcile
    env:
      AREA: ${{ matrix.area }}
      # Consecutive seeds run consecutive parts of the soak.
      COPYHOLD_SEED: ${{ github.run_number }}
    steps:
    - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      with:
        fetch-depth: 0
        persist-credentials: false
    - uses: ./.github/actions/programs
    # It installs the oldest Kubernetes and actionlint.
    - uses: mamba-org/setup-micromamba@add3a49764cedee8ee24e82dfde87f5bc2914462 # v2.0.7
    - if: matrix.area != 'deploy' && matrix.area != 'node'
      run: make soak
    # Building the image needs root. So does the node, whose tests are skipped on a runner without cgroup v1.
    - if: matrix.area == 'deploy' || matrix.area == 'node'
      run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" make soak
