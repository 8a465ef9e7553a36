name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      # Debian 12, as root: `make test-system` installs the other programs with apt.
      image: golang:1.26-bookworm
      # Tests create network and mount namespaces, which needs --privileged, and kill process
      # groups, whose orphans --init reaps. Chromium needs more than the default shared memory.
      options: --privileged --init --shm-size 2g
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      # Debian 12 has Node.js 18, but the JavaScript library and the linters need 20.
      - uses: actions/setup-node@v6
        with:
          node-version: 20
      # The checkout belongs to the runner's user, and the build reads its commit as root.
      - name: Let git read the checkout
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run

  # Debian 12 has no Python 3.10, the oldest that the library supports.
  oldest-python:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - uses: actions/setup-python@v6
        with:
          python-version: "3.10"
      - run: go test -v ./clients/python -run 'Test(Python|Mistakes)/oldest'
