# This directory is a GitHub action, not build output. Workflows refer to it by its path.
name: frontdesk cache
description: Keeps frontdesk's build, and on request the pulled charts, in the cache of GitHub Actions.

# Use it before the action at the root of this repository, and with the same ref, so that the runner
# gives both one checkout.
inputs:
  charts:
    description: Whether to keep the pulled charts too, true or false. A pull request from a fork can read the cache, so use it only for public charts.
    default: 'false'

runs:
  using: composite
  steps:
    - name: Find the build
      id: paths
      shell: bash
      run: |
        source "$GITHUB_ACTION_PATH/../scripts/action-node.sh"
        cd "$GITHUB_ACTION_PATH/.."
        # The action's ref may be a branch, so the key is a hash of its files.
        sources=$(
          find . \( -name .git -o -name dist -o -name node_modules -o -name THIRD_PARTY_LICENSES \) \
            -prune -o -type f -exec cksum {} + | sort | git hash-object --stdin
        )
        {
          # The cache accepts only absolute paths without . and .., in the form of the runner's system.
          echo "root=$(node --print 'process.cwd()')"
          echo "build-key=frontdesk-build-$RUNNER_OS-$RUNNER_ARCH-$(node --version)-$sources"
        } >>"$GITHUB_OUTPUT"

    - name: Restore the build
      id: build
      uses: actions/cache/restore@v4
      with:
        key: ${{ steps.paths.outputs.build-key }}
        path: |
          ${{ steps.paths.outputs.root }}/dist
          ${{ steps.paths.outputs.root }}/node_modules

    # The file dist/.cached tells the main action not to build, whatever the times of the restored files.
    - name: Build frontdesk
      if: steps.build.outputs.cache-hit != 'true'
      shell: bash
      run: |
        source "$GITHUB_ACTION_PATH/../scripts/action-node.sh"
        node "$GITHUB_ACTION_PATH/../scripts/prepare.mjs" --no-types
        touch "$GITHUB_ACTION_PATH/../dist/.cached"

    # actions/cache itself would save nothing in a job that fails.
    - name: Save the build
      if: steps.build.outputs.cache-hit != 'true'
      uses: actions/cache/save@v4
      with:
        key: ${{ steps.paths.outputs.build-key }}
        path: |
          ${{ steps.paths.outputs.root }}/dist
          ${{ steps.paths.outputs.root }}/node_modules

    # The charts are saved at the end of a job that succeeds.
    - name: Restore the charts
      if: inputs.charts == 'true'
      uses: actions/cache@v4
      with:
        key: frontdesk-charts-${{ hashFiles('**/*.yaml', '**/*.yml', '**/Chart.lock') }}
        restore-keys: frontdesk-charts-
        path: ${{ runner.temp }}/frontdesk-charts
