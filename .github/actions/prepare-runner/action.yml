name: Prepare the runner
description: Lets .ci/run install and use the programs that the tests need on an Ubuntu 24.04 runner.

runs:
  using: composite
  steps:
    - name: Keep installed packages from starting their services, because the tests start their own
      shell: bash
      run: printf '#!/bin/sh\nexit 101\n' | sudo install -m 755 /dev/stdin /usr/sbin/policy-rc.d
    - name: Allow user namespaces, which --as-pod and --pod-program need
      shell: bash
      run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
    - name: Remove the runner's clients, so that the tests use the versions in the lockfile
      shell: bash
      run: (type -aP kubectl helm kustomize || true) | xargs sudo rm -f
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
