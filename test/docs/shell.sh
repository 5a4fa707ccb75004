# Shell functions for the commands of a page. A reader runs each server in its own terminal. Here,
# servers run in the background, and their logs and process IDs are kept in $STATE.
set -eE -o pipefail
trap 'echo "failed: $BASH_COMMAND" >&2' ERR
trap stop_servers EXIT

# Usage: launch READY_PATTERN COMMAND...
launch() {
  local server
  server=$(mktemp -d "$STATE/server.XXXXXX")
  echo "$1" > "$server/ready"
  shift
  echo "$*" > "$server/command"
  "$@" > "$server/log" 2>&1 &
  echo $! > "$server/pid"
  # A cluster member is not ready until a quorum has started, so the page waits for it later.
  [[ "$*" == *--initial-cluster=* || -n $FRONTDESK_INITIAL_CLUSTER ]] || wait_for_servers
}

wait_for_servers() {
  local server
  for server in "$STATE"/server.*; do
    until grep -qsf "$server/ready" "$server/log"; do
      kill -0 "$(< "$server/pid")" || { cat "$server/log" >&2; return 1; }
      sleep 0.05
    done
  done
}

# Stops the servers whose command line contains $1, with the signal $2 or SIGTERM.
stop_server() {
  local server pid
  for server in "$STATE"/server.*; do
    grep -qsF -- "$1" "$server/command" || continue
    pid=$(< "$server/pid")
    kill -"${2:-TERM}" "$pid" || true
    wait "$pid" || true
    rm -r "$server"
  done
}

# Usage: wait_for_lines FILE COUNT
wait_for_lines() {
  until [[ -f $1 && $(wc -l < "$1") -ge $2 ]]; do
    kill -0 $! || { cat "$1" >&2; return 1; }
    sleep 0.05
  done
}

stop_servers() { stop_server ''; }

start_server() {
  frontdesk serve "$@"
  export KUBECONFIG=$PWD/frontdesk-data/kubeconfig
}

frontdesk() {
  case "$*" in
    *--exit-with-parent*) node "$PROGRAM" "$@" ;;
    serve* | apiserver* | open*) launch 'KUBECONFIG=' node "$PROGRAM" "$@" ;;
    etcd*) launch 'serving client traffic' node "$PROGRAM" "$@" ;;
    *) node "$PROGRAM" "$@" ;;
  esac
}

etcd() { launch 'ready to serve client requests' env etcd "$@"; }

kubectl() { "$KUBECTL" "$@"; }
