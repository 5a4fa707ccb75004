name: Install the programs that the tests need
description: Prepares an Ubuntu 24.04 runner as .ci/run prepares a Debian machine.

runs:
  using: composite
  steps:
    - name: Install etcd, HAProxy and bubblewrap
      shell: bash
      run: |
        sudo apt-get update
        sudo apt-get install -y etcd-server etcd-client haproxy openssl bubblewrap
        # The packages start services, and the tests start their own servers.
        sudo systemctl stop etcd haproxy
    - name: Allow user namespaces, which the sandbox of --as-pod needs
      shell: bash
      run: |
        sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
        bwrap --unshare-user --unshare-net --dev-bind / / true
    - name: Remove the runner's clients, so that the tests use the versions in the lockfile
      shell: bash
      run: (type -aP kubectl helm kustomize || true) | xargs sudo rm -f
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
    - name: Install the Kubernetes binaries with which frontdesk is compared
      shell: bash
      run: |
        micromamba create -q -y -p "$RUNNER_TEMP/kubernetes" -c conda-forge kubernetes-server=1.34
        echo "KUBE_BIN_DIR=$RUNNER_TEMP/kubernetes/bin" >>"$GITHUB_ENV"
