# The stages of .ci/run. The function stage_NAME is the stage NAME, which can also run alone,
# because it installs and builds what it needs. The GitHub workflow runs each stage as a job.

# The gate takes at most 40 minutes on two cores. It uses fixed seeds, so that only a change can
# make it fail. It has every test file but those named *.full.test.ts.
gate_stages=(lint tests gate-tests browser-sample first-start release-sample examples-sample)

# The full tier has everything that the gate has: `all-tests` includes `tests` and `gate-tests`, and
# each sample is replaced by the whole.
full_stages=(
  lint all-tests browser editors first-start release installed examples
  mutants stress soak chaos disk-faults
)

# stages_beside STAGE: prints the later stages that may start while this one still runs in the
# background. Any other stage waits for it, because it would time out or rebuilds the bundle. A
# stage in the background has a low priority and no timeouts, and uses the time that the others
# leave.
stages_beside() {
  case $1 in
    lint) echo tests gate-tests all-tests ;;
    first-start) echo release release-sample examples-sample ;;
  esac
}

# Rendering without a GPU takes a whole core, so these tests time out if others run beside them.
browser_tests=test/browser/
editor_tests=test/editors/

gate_programs=(etcd etcdctl haproxy bwrap ip openssl docker-registry faketime curl strace)

# With Go's default, kubectl spends about a third of its start on garbage collection.
export GOGC=${GOGC:-400}

# run_tests PATH...: runs every test below the paths, whatever its tier. A path may be the start of
# several file names. Jest ignores one that matches nothing, so a renamed test would be missed
# without the check.
run_tests() {
  local path
  for path in "$@"; do
    compgen -G "$path*" >/dev/null || { echo "!!! no test matches $path" && return 1; }
  done
  # Jest takes regular expressions.
  local patterns=("${@//./\\.}")
  npm test --silent -- "${patterns[@]/#//}"
}

# run_built MODULE [ARGUMENT...]: builds, and runs a program below test/.
run_built() {
  npm run --silent build
  node "test/$1.ts" "${@:2}"
}

# Builds, and then removes NODE_EXTRA_CA_CERTS for the rest of a stage that downloads nothing more.
# Node.js parses that file at every start, which can take four times as long as the start itself.
prepare_offline_tests() {
  node scripts/prepare.mjs --tools --playground
  unset NODE_EXTRA_CA_CERTS
}

stage_lint() {
  # The build holds a lock that the tests wait for, so it keeps its priority.
  node scripts/prepare.mjs --tools --playground
  nice -n 19 npm run --silent lint
}

# The README's test command, which needs only Node.js.
stage_tests() { npm test; }

# One run of Jest keeps its workers warm, and fills the waits of the long tests with short ones.
# These tests wait more than those of `npm test`, so they get one more worker.
stage_gate-tests() {
  need_packages "${gate_programs[@]}"
  need_kubernetes
  prepare_offline_tests
  local workers
  workers=$(node -p 'Math.min(os.availableParallelism() + 2, 8)')
  node scripts/test.mjs '\.gate\.test' --maxWorkers="$workers" --testPathIgnorePatterns="/$browser_tests"
}

stage_all-tests() {
  need_packages "${gate_programs[@]}" prometheus
  need_kubernetes
  need_flux
  export TEST_STALLED_WATCH=1 DELETION_KILLS=20
  export PROPERTY_SEED=$seed
  export FIELD_CASES=${FIELD_CASES:-30000}
  export APPLY_HISTORIES=${APPLY_HISTORIES:-30}
  echo "PROPERTY_SEED=$PROPERTY_SEED"
  npm test --silent -- /test/ --testPathIgnorePatterns="/$browser_tests|/$editor_tests"
  with_helm3 npm test -- test/checkers/try/gitops/flux-and-helm. test/checkers/try/downloads/
}

# The README's first command installs fewer packages than the tests have, so it gets its own copy
# of the files.
stage_first-start() {
  mkdir "$scratch/first-start"
  git ls-files -z --cached --others --exclude-standard |
    tar -c --null --files-from=- --ignore-failed-read | tar -x -C "$scratch/first-start"
  cd "$scratch/first-start"
  nice -n 19 npm start --silent -- --help >/dev/null
}

stage_browser() {
  need_browser
  command -v firefox >/dev/null || need_packages firefox-esr
  need_packages etcdctl
  npm run --silent playground
  TEST_ALL_LESSONS=1 run_tests $browser_tests
}

# The language server in Neovim, and the extension in VS Code.
stage_editors() {
  need_browser
  need_editors
  run_tests $editor_tests
}

stage_browser-sample() {
  need_browser
  need_packages etcdctl
  prepare_offline_tests
  node scripts/test.mjs "/$browser_tests.*\.gate\.test"
}

# What the manual of the last release shows must keep working, apart from the upgrade steps.
stage_release() {
  need_packages "${gate_programs[@]}" prometheus
  need_flux
  run_built release/main
}

stage_release-sample() {
  prepare_offline_tests
  run_built release/main test/e2e/readme. test/docs/{examples,library,own-manifests}.
}

# The GitHub workflow also runs this on macOS and Windows.
stage_installed() {
  npm start --silent -- --help >/dev/null
  node test/installed/main.mjs
}

stage_examples() {
  need_node_license
  # Compiling client-go is most of the time of the Go examples, and is faster without optimization.
  if command -v go >/dev/null; then
    GOFLAGS="$(go env GOFLAGS) '-gcflags=all=-N -l -dwarf=false' -ldflags=-w"
    export GOFLAGS
  fi
  run_built examples/main
}

stage_examples-sample() { run_built examples/main node-test; }

stage_mutants() { run_built store-simulation/mutants-main; }

# Each of these prints its new seed.
stage_stress() { run_built store/crash-stress; }
stage_soak() { run_built store-simulation/soak --seconds=120; }
stage_chaos() { run_built chaos/main --seconds=95; }
stage_disk-faults() {
  need_packages strace
  run_built store/disk-faults/main --cuts=120 --damages=250
}
