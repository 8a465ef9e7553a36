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
      image: golang:1.27-bookworm
      # Tests create network and mount namespaces, which needs --privileged, and kill process
      # groups, whose orphans --init reaps. Chromium needs more than the default shared memory.
      options: --privileged --init --shm-size 2g
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      # Debian's Node.js, Python, GCC and CMake are too old.
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      # setup-python has no builds for Debian.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Install Python, GCC and CMake
        run: |
          cd "$RUNNER_TEMP"
          micromamba create -y -p "$PWD/python" -c conda-forge python=3.15 pip
          # In Python's environment, GCC's programs would load that OpenSSL instead of Debian's.
          micromamba create -y -p "$PWD/gcc" -c conda-forge gxx_impl_linux-64=16
          python/bin/python3 -m pip install 'cmake==4.4.*'
          bin=$PWD/bin
          mkdir "$bin"
          for program in python python3 pip cmake; do
            ln -s "$PWD/python/bin/$program" "$bin"
          done
          # The flags make the compilers use Debian's headers and libraries.
          for compiler in cc gcc c++ g++; do
            cat >"$bin/$compiler" <<END
          #!/bin/sh
          exec "$PWD/gcc/bin/x86_64-conda-linux-gnu-$compiler" --sysroot=/ -B/usr/lib/x86_64-linux-gnu "\$@"
          END
            chmod +x "$bin/$compiler"
          done
          echo "$bin" >>"$GITHUB_PATH"
      # The checkout belongs to the runner's user, and the build reads its commit as root.
      - name: Let git read the checkout
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run
