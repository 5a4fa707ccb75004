# Shell functions for the tests of recovery procedures, in addition to those of shell.sh.
trap end_procedure EXIT

end_procedure() {
  [[ $? == 0 ]] || tail -n 4 "$STATE"/server.*/log | cut -c 1-400 >&2 || true
  kill -KILL $(jobs -p) 2> /dev/null || true
  wait 2> /dev/null
}

# Usage: start_client KUBECONFIG...
# Starts watching-client.ts, and waits for its first write. It reads the files again for each
# connection, so pass copies to test that old credentials still work.
start_client() {
  node "$ROOT/test/docs/watching-client.ts" "$@" &
  client_pid=$!
  wait_for_writes 1
}

acknowledged_writes() { cat "$STATE/acknowledged" 2> /dev/null | wc -l || true; }

has_written() { (($(acknowledged_writes) >= $1)); }

# Waits until the client has made $1 more writes.
wait_for_writes() { eventually has_written $(($(acknowledged_writes) + $1)); }

# Usage: check_client [COUNT]
# Ends the client. Fails unless it can write, its cache equals the stored objects, and all its
# acknowledged writes are stored. After a restore, pass `acknowledged_writes` from before the snapshot.
check_client() {
  wait_for_writes 2
  echo "${1:-Infinity}" > "$STATE/check.new"
  mv "$STATE/check.new" "$STATE/check"
  wait "$client_pid"
}

# Repeats a command until it succeeds.
eventually() {
  local deadline=$((SECONDS + 90))
  until "$@" > "$STATE/attempt" 2>&1; do
    ((SECONDS < deadline)) || { echo "timed out: $*" | cat - "$STATE/attempt" >&2; return 1; }
    sleep 0.2
  done
}

# Usage: fails_with TEXT COMMAND...
fails_with() {
  local output
  if output=$("${@:2}" 2>&1) || [[ $output != *"$1"* ]]; then
    echo "expected '${*:2}' to fail with '$1', but it printed: $(tail -c 600 <<< "$output")" >&2
    return 1
  fi
}

# Succeeds if a server that has not been stopped has logged the text.
has_logged() { grep -qF -- "$1" "$STATE"/server.*/log; }

# Like stop_server, with SIGKILL.
kill_server() { stop_server "$1" KILL 2> /dev/null; }

# Usage: create_runaway_objects COUNT BYTES
# Creates ConfigMaps with the label app=runaway, and fails at the first one that is rejected.
create_runaway_objects() { node "$ROOT/test/docs/runaway-client.ts" "$@"; }

# Usage: pid_of TEXT
# Prints the process ID of the server whose command line contains the text.
pid_of() { cat "$(dirname "$(grep -lF -- "$1" "$STATE"/server.*/command)")/pid"; }

# Usage: delay_disk TEXT SECONDS
# Delays each fdatasync of a server until `release_disk`. It needs the shell of `asRoot`.
delay_disk() {
  strace -f -o /dev/null -p "$(pid_of "$1")" -e trace=fdatasync \
    -e inject=fdatasync:delay_enter="$2"s 2> "$STATE/strace.log" &
  strace_pid=$!
  eventually grep attached "$STATE/strace.log"
}

hang_disk() { delay_disk "$1" 1000; }

release_disk() {
  kill "$strace_pid"
  wait "$strace_pid" || true
  rm "$STATE/strace.log"
}
