# Runs each stage of .ci/run as a job: the gate for a change, and the full tier every night and for
# a release. `explore` also runs every night, and its findings do not fail the run.
name: CI

on:
  push:
    branches: [main]
    tags: ['v*']
  pull_request:
  schedule:
    - cron: '17 3 * * *'
  workflow_dispatch:

permissions:
  contents: read

# A new push to a pull request makes its earlier run pointless.
concurrency:
  group: ci-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

defaults:
  run:
    shell: bash

jobs:
  plan:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    env:
      IS_FULL: ${{ github.ref_type == 'tag' || (github.event_name != 'push' && github.event_name != 'pull_request') }}
    outputs:
      stages: ${{ steps.list.outputs.stages }}
      is-full: ${{ steps.list.outputs.is-full }}
    steps:
      - uses: actions/checkout@v5
      - id: list
        run: |
          if [ "$IS_FULL" = true ]; then tier=(--full); else tier=(); fi
          echo "stages=$(.ci/run --list "${tier[@]}" | jq -Rnc '[inputs]')" >>"$GITHUB_OUTPUT"
          echo "is-full=$IS_FULL" >>"$GITHUB_OUTPUT"

  # The runner's image has Chrome and Maven.
  stage:
    needs: plan
    name: ${{ matrix.stage }}
    strategy:
      fail-fast: false
      matrix:
        stage: ${{ fromJSON(needs.plan.outputs.stages) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          # The upgrade tests build earlier releases.
          fetch-depth: 0
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          cache: npm
      - if: matrix.stage == 'examples'
        uses: actions/setup-go@v6
        with:
          go-version: '1.27'
          cache-dependency-path: docs/examples/*/go.sum
      - if: matrix.stage == 'examples'
        uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - if: matrix.stage == 'examples'
        uses: actions/setup-python@v6
        with:
          python-version: '3.15'
      - uses: ./.github/actions/prepare-runner
      - run: .ci/run ${{ matrix.stage }}

  explore:
    if: github.event_name == 'schedule'
    continue-on-error: true
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          cache: npm
      - uses: ./.github/actions/prepare-runner
      - run: .ci/run explore

  other-systems:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-15, windows-2025]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          cache: npm
      - run: .ci/run installed

  package:
    needs: plan
    if: needs.plan.outputs.is-full == 'true'
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, ubuntu-24.04-arm, macos-15, windows-2025]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      # The executable embeds this runtime.
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: actions/setup-python@v6
        with:
          python-version: '3.15'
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
