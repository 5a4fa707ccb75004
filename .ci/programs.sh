# Installs the programs that tests need besides Node.js. A stage names those that it needs.
# $scratch is the temporary directory of .ci/run.

# need_packages PROGRAM...: installs the Debian package of each program that is not on PATH. A
# failure is only reported here, because the tests that need a missing program say so themselves.
need_packages() {
  local program packages=()
  for program in "$@"; do
    command -v "$program" >/dev/null || packages+=("$(package_of "$program")")
  done
  [ ${#packages[@]} -gt 0 ] || return 0
  if ! can_install_packages; then
    echo "!!! cannot install ${packages[*]} without root and apt-get"
  elif ! { apt_get update && apt_get install -y --no-install-recommends "${packages[@]}"; }; then
    echo "!!! failed to install ${packages[*]}"
  fi
}

# sudo is used only on a GitHub runner, never on a developer's machine.
can_install_packages() {
  command -v apt-get >/dev/null && { [ "$(id -u)" = 0 ] || [ -n "${GITHUB_ACTIONS:-}" ]; }
}

apt_get() {
  local command=(env DEBIAN_FRONTEND=noninteractive apt-get -qq "$@")
  if [ "$(id -u)" = 0 ]; then "${command[@]}"; else sudo "${command[@]}"; fi >/dev/null
}

package_of() {
  case $1 in
    etcd) echo etcd-server ;;
    etcdctl) echo etcd-client ;;
    bwrap) echo bubblewrap ;;
    ip) echo iproute2 ;;
    *) echo "$1" ;;
  esac
}

# The browser tests would be skipped without a browser, so this fails instead.
need_browser() {
  command -v google-chrome >/dev/null || need_packages chromium
  command -v google-chrome || command -v chromium
}

# Provides the Kubernetes binaries with which validation and the controllers are compared.
need_kubernetes() {
  local path="${KUBE_BIN_DIR:+$KUBE_BIN_DIR:}$PATH"
  if (PATH=$path && command -v kube-controller-manager && command -v kube-scheduler) >/dev/null; then
    KUBE_BIN_DIR=$(dirname "$(PATH=$path && command -v kube-scheduler)")
    export KUBE_BIN_DIR
    return
  fi
  if ! command -v micromamba >/dev/null; then
    echo '!!! put kube-controller-manager and kube-scheduler on PATH, or install micromamba'
    return 1
  fi
  export KUBE_BIN_DIR="$scratch/kubernetes/bin"
  # The tests of a real kubelet run it as an unprivileged user.
  chmod go+x "$scratch"
  [ -d "$KUBE_BIN_DIR" ] ||
    micromamba create -q -y -p "$scratch/kubernetes" -c conda-forge kubernetes-server=1.34
}

# Provides the flux CLI, with which the builds and variables of `try` are compared.
need_flux() {
  command -v flux >/dev/null && return
  if ! command -v micromamba >/dev/null; then
    echo '!!! put flux on PATH, or install micromamba'
    return 1
  fi
  [ -d "$scratch/flux" ] || micromamba create -q -y -p "$scratch/flux" -c conda-forge flux=2.8
  export PATH="$PATH:$scratch/flux/bin"
}

# Provides the editors in which the language server is tested.
need_editors() {
  local program
  for program in nvim code-server; do
    command -v $program >/dev/null && continue
    if ! command -v micromamba >/dev/null; then
      echo "!!! put $program on PATH, or install micromamba"
      return 1
    fi
    micromamba create -q -y -p "$scratch/$program" -c conda-forge $program
    export PATH="$PATH:$scratch/$program/bin"
  done
}

# with_helm3 COMMAND...: runs a command with Helm 3, which GitHub's runners have.
with_helm3() {
  [ -d "$scratch/helm3" ] ||
    micromamba create -q -y -p "$scratch/helm3" -c conda-forge kubernetes-helm=3
  PATH="$scratch/helm3/bin:$PATH" "$@"
}

# The executable must carry the license of Node.js, which some installations leave out.
need_node_license() {
  [ ! -e "$(dirname "$(node -p process.execPath)")/../LICENSE" ] || return 0
  local package
  package=node-$(node -p 'process.platform + "-" + process.arch')
  npm install --silent --ignore-scripts --prefix "$scratch/node" "$package@$(node -p process.versions.node)"
  export NODE_LICENSE_FILE="$scratch/node/node_modules/$package/LICENSE"
}
