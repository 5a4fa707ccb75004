# Runs the checks of .ci/run as separate jobs, and tests the package on each system.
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
  lint:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      # This also installs the packages.
      - run: npm run build
      - run: npm run format:check
      - run: npm run typecheck
      - run: npm run lint
      - run: npm run lint:unused

  tests:
    strategy:
      fail-fast: false
      matrix:
        # The oldest and the newest supported version.
        node: ['20.19.0', '26']
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          # The upgrade tests build earlier releases.
          fetch-depth: 0
      - uses: actions/setup-node@v5
        with:
          node-version: ${{ matrix.node }}
      - uses: ./.github/actions/install-test-programs
      # A path adds the end-to-end tests and the slow ones.
      - run: npm test -- dist/test/

  long-tests:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      - uses: ./.github/actions/install-test-programs
      - run: npm run playground
      - run: npm run test:long -- --testPathIgnorePatterns=/dist/test/browser/
      # The browser tests time out beside others, and would be skipped if the image had no browser.
      - run: command -v chromium || command -v google-chrome
      - run: npm run test:long -- --testPathPatterns=/dist/test/browser/
      - run: npm run soak -- --seconds=60
      - run: npm run chaos -- --seconds=95

  # The runner's image has Java, Maven and Python.
  examples:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      - uses: actions/setup-go@v6
        with:
          go-version: stable
          cache-dependency-path: docs/examples/*/go.sum
      - run: npm run examples

  smoke-test:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, macos-15, windows-2025]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      - run: npm run test:installed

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
