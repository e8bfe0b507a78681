name: Programs for the tests
description: Sets up Python and Go, and caches the control plane and helm that the make targets build.
runs:
  using: composite
  steps:
  - uses: actions/setup-python@a26af69be951a213d495a4c3e4e4022e16d87065 # v5.6.0
    with:
      python-version-file: .python-version
  - uses: actions/setup-go@40f1582b2485089dde7abd97c1529aa768e1baff # v5.6.0
    with:
      go-version-file: tests/realserver/go.mod
      cache: false
  - uses: actions/cache@0057852bfaa89a56745cba8c7296529d2fc39830 # v4.3.0
    with:
      path: ~/.cache/copyhold
      key: programs-${{ github.job }}-${{ runner.arch }}-${{ hashFiles('**/go.sum', '**/package-lock.json', 'deploy/image/requirements.lock') }}
