# The stages of .ci/run. The function stage_NAME is the stage NAME, which can also run alone,
# because it installs and builds what it needs. The GitHub workflow runs each stage as a job.

# Both tiers use fixed seeds, so that only a change can make them fail. `explore` and
# `conformance` are in neither.

# The gate has every test file but those named *.full.test.ts.
gate_stages=(lint tests gate-tests browser-sample first-start release-sample examples-sample)

# The full tier has everything that the gate has, with each sample replaced by the whole.
full_stages=(
  lint tests gate-tests mutants full-tests browser first-start soak editors installed examples
  stress release disk-faults chaos
)

# stages_beside STAGE: prints the later stages that may start while this one still runs in the
# background. Any other stage waits for it, because it would time out or rebuilds the bundle. A
# stage in the background uses the time that the others leave. All but `disk-faults`, which needs
# only one core, have a low priority and no timeouts.
stages_beside() {
  case $1 in
    lint) echo tests gate-tests ;;
    first-start) echo release-sample examples-sample ;;
    mutants) echo full-tests ;;
    soak) echo editors installed ;;
    stress) echo release seeded-tests ;;
    disk-faults) echo chaos ;;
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

build() { npm run --silent build; }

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

count_cores() { node -p 'Math.min(os.availableParallelism(), 8)'; }

# These tests start real servers, whose elections and timeouts need a core for each file.
stage_gate-tests() {
  need_packages "${gate_programs[@]}"
  need_kubernetes
  prepare_offline_tests
  node scripts/test.mjs '\.gate\.test' --maxWorkers="$(count_cores)" \
    --testPathIgnorePatterns="/$browser_tests"
}

# These test files of the gate take more cases from variables.
use_more_cases() {
  export DELETION_KILLS=20 APPLY_CASES=30
  export FIELD_CASES=${FIELD_CASES:-30000} APPLY_HISTORIES=${APPLY_HISTORIES:-30}
}
tests_with_more_cases=(
  test/controllers/kills.gate test/differential/{apply,apply-deletions,fields/fields}.gate
)

stage_full-tests() {
  need_packages "${gate_programs[@]}" prometheus
  need_kubernetes
  need_flux
  use_more_cases
  export TEST_STALLED_WATCH=1
  # The extra worker is for stalled-clients.full, which starts first and waits for most of the run.
  node scripts/test.mjs '\.full\.test' "${tests_with_more_cases[@]}" \
    --maxWorkers=$(($(count_cores) + 1)) \
    --testPathIgnorePatterns="/$browser_tests|/$editor_tests"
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
  build
  node test/release/main.ts
}

stage_release-sample() {
  prepare_offline_tests
  node test/release/main.ts test/e2e/readme. test/docs/{examples,library,own-manifests}.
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
  node test/examples/main.ts
}

stage_examples-sample() { node test/examples/main.ts node-test; }

stage_mutants() {
  build
  nice -n 19 node test/store-simulation/mutants-main.ts
}

# The runs have consecutive seeds, which must not overlap with those of the next PROPERTY_SEED.
stage_soak() {
  build
  nice -n 19 node test/store-simulation/soak.ts --seed="${PROPERTY_SEED:-1}000" --runs=200
}

stage_stress() {
  build
  nice -n 19 node test/store/crash-stress.ts
}

# The fixed seeds of this stage and the next have failed before.
stage_chaos() {
  build
  local seed
  for seed in ${PROPERTY_SEED:-788450714 1111633517 2136097076}; do
    node test/chaos/main.ts --seed="$seed" --seconds=95
  done
}

stage_disk-faults() {
  need_packages strace
  build
  node test/store/disk-faults/main.ts --seed="${PROPERTY_SEED:-1688748215}" --cuts=120 --damages=250
}

# The test files of all tiers that generate their cases from a seed.
stage_seeded-tests() {
  need_packages "${gate_programs[@]}"
  need_kubernetes
  use_more_cases
  export LEARNERS_PER_LESSON=${LEARNERS_PER_LESSON:-60}
  local files
  files=$(node test/support/list-seeded-tests.ts)
  # shellcheck disable=SC2086 # Each line is a path.
  npm test --silent -- $files --maxWorkers="$(count_cores)"
}

# Kubernetes' own suite. No package has its programs, so they come from KUBE_BIN_DIR.
stage_conformance() {
  need_packages ip
  build
  node test/conformance/main.ts
}

# A failure here is a finding, which may have nothing to do with the last change.
stage_explore() {
  if $resumes && [ -z "${PROPERTY_SEED:-}" ]; then
    echo '!!! to resume explore, set PROPERTY_SEED' && return 1
  fi
  export PROPERTY_SEED=${PROPERTY_SEED:-$((RANDOM + 2))}
  local hint="To repeat a stage with this seed, run: PROPERTY_SEED=$PROPERTY_SEED .ci/run STAGE"
  echo "$hint"
  .ci/run stress seeded-tests disk-faults chaos soak || { echo "$hint" && return 1; }
}
