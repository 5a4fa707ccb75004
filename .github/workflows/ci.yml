name: CI

on:
  push:
    branches: [main]
    tags: ['v*']
  pull_request:

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          # The upgrade tests build earlier releases.
          fetch-depth: 0
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      - uses: actions/setup-go@v6
        with:
          go-version: stable
          cache-dependency-path: docs/examples/*/go.sum
      # .ci/run installs the Kubernetes binaries with micromamba.
      - uses: mamba-org/setup-micromamba@v2
      - run: sudo apt-get update && sudo apt-get install -y etcd-server etcd-client haproxy chromium-browser
      - run: bash .ci/run

  package:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, ubuntu-24.04-arm, macos-15, windows-2025]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      # The executable embeds this runtime, and Node.js 26 needs libatomic, which slim images lack.
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      - uses: actions/setup-python@v6
        with:
          python-version: '3.12'
      - name: Check that the tag matches the version
        if: github.ref_type == 'tag'
        run: test "$GITHUB_REF_NAME" = "v$(node -p "require('./package.json').version")"
      - run: npm run build:wheel
      - name: Smoke-test the executable and the pytest plugin
        run: |
          python -m pip install dist/*.whl -r python/tests/requirements.txt
          cd python && pytest tests/test_executable.py tests/test_cluster.py
      # An archive keeps the file mode and the licenses with the executable.
      - name: Archive the executable
        run: tar -czf "dist/frontdesk-$RUNNER_OS-$RUNNER_ARCH.tar.gz" -C dist/executable .
      - uses: actions/upload-artifact@v4
        if: github.ref_type == 'tag'
        with:
          name: frontdesk-${{ matrix.os }}
          path: |
            dist/*.whl
            dist/*.tar.gz
