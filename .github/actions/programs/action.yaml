name: Programs for the tests
description: Sets up Python and Go, and caches the control plane and helm that the make targets build.
runs:
  using: composite
  steps:
  - uses: actions/setup-python@v5
    with:
      python-version: "3.13"
  - uses: actions/setup-go@v5
    with:
      go-version-file: tests/realserver/go.mod
      cache: false
  - uses: actions/cache@v4
    with:
      path: ~/.cache/copyhold
      key: programs-${{ github.job }}-${{ runner.arch }}-${{ hashFiles('**/go.sum', '**/package-lock.json', 'deploy/image/requirements.lock') }}
