# The steps of the GitHub actions source this file. If the runner's Node.js is too old, it puts an
# official build first on PATH. The change ends with the step, so the job keeps its own Node.js.

# verify_archive FILE SUMS: fails unless the list SUMS has the file's name and SHA-256.
verify_archive() {
  # macOS has only shasum.
  digest=$(sha256sum "$1" 2>/dev/null || shasum -a 256 "$1")
  grep --quiet --line-regexp --fixed-strings "${digest%% *}  $1" "$2" ||
    { echo "$1 does not have the SHA-256 in $2" >&2 && false; }
}

# download_node DIRECTORY: an interrupted or damaged download leaves nothing at that path.
download_node() (
  version=v26.15.1
  case $RUNNER_OS in
    Windows) system=win extension=zip unpack=(unzip -q) ;;
    macOS) system=darwin extension=tar.gz unpack=(tar -xzf) ;;
    *) system=linux extension=tar.gz unpack=(tar -xzf) ;;
  esac
  name=node-$version-$system-$(tr '[:upper:]' '[:lower:]' <<<"$RUNNER_ARCH")
  archive=$name.$extension
  url=${NODEJS_ORG_MIRROR:-https://nodejs.org/dist}/$version
  download=(curl --fail --silent --show-error --location --proto-redir '=https' --retry 3 --remote-name)
  mkdir -p "$1.download" && cd "$1.download" &&
    "${download[@]}" "$url/SHASUMS256.txt" && "${download[@]}" "$url/$archive" &&
    verify_archive "$archive" SHASUMS256.txt &&
    "${unpack[@]}" "$archive" && mv "$name" "$1"
)

if ! node "$(dirname "${BASH_SOURCE[0]}")/check-node-version.cjs" 2>/dev/null; then
  # On Windows, `pwd` removes the drive's colon, which would split an entry of PATH.
  node_home=$(cd "$RUNNER_TEMP" && pwd)/frontdesk-node
  if ! { [[ -d $node_home ]] || download_node "$node_home"; } ||
    ! PATH=$node_home/bin:$node_home node --version >/dev/null; then
    echo '::error::frontdesk needs Node.js 26.15 or later, and could not install it. Run actions/setup-node first.'
    exit 2
  fi
  # The archive for Windows has no bin directory.
  PATH=$node_home/bin:$node_home:$PATH
fi
