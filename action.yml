name: frontdesk
description: Validates charts and manifests, or installs, upgrades and uninstalls them in a temporary cluster.

# Without inputs, the action reads .frontdesk.yaml. It uses the runner's Helm and kubectl.
inputs:
  command:
    description: try or validate. validate takes path, each-values, source, download, download-from, chart-cache, all-templates, fail-on-unchecked, preprocessed, no-baseline, kubernetes-version, fail-on-warning, args, output, output-file and working-directory.
    default: try
  path:
    description: Charts, kustomizations or manifests, with one path or glob on each line. For validate, the default is the working directory.
  config:
    description: The configuration file.
  each-values:
    description: Globs of values files, relative to each chart, one on each line. Each file is a case.
  values:
    description: Values files for every case, one on each line.
  base:
    description: Judges only the change since this git commit, branch or tag, such as origin/main.
  source:
    description: Local directories for Flux sources, with one NAMESPACE/NAME=DIR on each line.
  upgrade-from-ref:
    description: The git commit, branch or tag that has the old version of each project.
  changed-since:
    description: Skips the projects that have not changed since this git commit, branch or tag.
  only-changed:
    description: Whether to install only the HelmReleases that the change concerns, true or false.
  only-new-findings:
    description: Whether to pass despite the findings that the old version has too, true or false.
  download:
    description: Whether to pull remote charts from any URL, true or false. Prefer download-from.
  download-from:
    description: URL prefixes from which remote charts may be pulled, one on each line.
  chart-cache:
    description: The directory of pulled charts. By default, it is the temporary one that the action in cache/ keeps.
  kubernetes-version:
    description: The Kubernetes release to check against, in quotes, such as '1.30'.
  fail-on-warning:
    description: Whether a warning fails the step, true or false. For try, it does by default, unless it is about what you have not asked to check.
  all-templates:
    description: Whether validate also renders charts with generated values, true or false.
  fail-on-unchecked:
    description: Whether validate fails for a chart, root or delivery that was not rendered, true or false.
  preprocessed:
    description: Globs of the files that another tool fills in before they are applied, one on each line.
  no-baseline:
    description: Whether validate also reports the findings of .frontdesk-baseline.yaml, true or false.
  args:
    description: Further arguments, one on each line, such as --namespace=shop. No shell reads them.
  output:
    description: The format of the report, which is github, sarif, junit, json or text.
    default: github
  output-file:
    description: The file for the report. By default, the report goes to the log.
  working-directory:
    description: The directory to which the other paths are relative.
    default: .

runs:
  using: composite
  steps:
    # No step uses another action. GitHub checks each `uses` against an organization's list of allowed
    # actions, even if its `if` is false. cache/action.yml has the steps that need actions/cache.
    - name: Build frontdesk
      shell: bash
      run: |
        source "$GITHUB_ACTION_PATH/scripts/action-node.sh"
        [[ -e $GITHUB_ACTION_PATH/dist/.cached ]] || node "$GITHUB_ACTION_PATH/scripts/prepare.mjs" --no-types

    - name: Run frontdesk
      id: try
      shell: bash
      working-directory: ${{ inputs.working-directory }}
      # The inputs reach the script only as variables, so their text is never run.
      env:
        TRY_COMMAND: ${{ inputs.command }}
        TRY_PATH: ${{ inputs.path }}
        TRY_CONFIG: ${{ inputs.config }}
        TRY_EACH_VALUES: ${{ inputs.each-values }}
        TRY_VALUES: ${{ inputs.values }}
        TRY_BASE: ${{ inputs.base }}
        TRY_SOURCE: ${{ inputs.source }}
        TRY_UPGRADE_FROM_REF: ${{ inputs.upgrade-from-ref }}
        TRY_CHANGED_SINCE: ${{ inputs.changed-since }}
        TRY_ONLY_CHANGED: ${{ inputs.only-changed }}
        TRY_ONLY_NEW_FINDINGS: ${{ inputs.only-new-findings }}
        TRY_DOWNLOAD: ${{ inputs.download }}
        TRY_DOWNLOAD_FROM: ${{ inputs.download-from }}
        TRY_CHART_CACHE: ${{ inputs.chart-cache }}
        TRY_KUBERNETES_VERSION: ${{ inputs.kubernetes-version }}
        TRY_FAIL_ON_WARNING: ${{ inputs.fail-on-warning }}
        TRY_ALL_TEMPLATES: ${{ inputs.all-templates }}
        TRY_FAIL_ON_UNCHECKED: ${{ inputs.fail-on-unchecked }}
        TRY_PREPROCESSED: ${{ inputs.preprocessed }}
        TRY_NO_BASELINE: ${{ inputs.no-baseline }}
        TRY_ARGS: ${{ inputs.args }}
        TRY_OUTPUT: ${{ inputs.output }}
        TRY_OUTPUT_FILE: ${{ inputs.output-file }}
      run: |
        source "$GITHUB_ACTION_PATH/scripts/action-node.sh"
        args=()
        # Adds each line of $2 as one argument, after the prefix $1.
        add() {
          while read -r line; do
            if [[ -n $line ]]; then args+=("$1$line"); fi
          done <<<"${2//$'\r'/}"
        }

        add '' "$TRY_PATH"
        # A path must not be read as a flag.
        args=("${args[@]/#-/./-}")
        if [[ $TRY_COMMAND == try ]]; then
          TRY_CHART_CACHE=${TRY_CHART_CACHE:-$RUNNER_TEMP/frontdesk-charts}
        elif [[ $TRY_COMMAND == validate ]]; then
          if ((${#args[@]} == 0)); then args=(.); fi
          if [[ $TRY_DOWNLOAD == true || -n $TRY_DOWNLOAD_FROM ]]; then
            TRY_CHART_CACHE=${TRY_CHART_CACHE:-$RUNNER_TEMP/frontdesk-charts}
          fi
        else
          echo '::error::The input command must be try or validate.'
          exit 2
        fi

        # Adds the input $1 with the value $2, which only `try` has.
        add_for_try() {
          if [[ $TRY_COMMAND != try && -n $2 ]]; then
            echo "::error::The input $1 applies only to the command try."
            exit 2
          fi
          add "--$1=" "$2"
        }
        add_for_try config "$TRY_CONFIG"
        add_for_try values "$TRY_VALUES"
        add_for_try base "$TRY_BASE"
        add --source= "$TRY_SOURCE"
        add_for_try upgrade-from-ref "$TRY_UPGRADE_FROM_REF"
        add_for_try changed-since "$TRY_CHANGED_SINCE"
        add_for_try only-changed "$TRY_ONLY_CHANGED"
        add_for_try only-new-findings "$TRY_ONLY_NEW_FINDINGS"
        add --download= "$TRY_DOWNLOAD"
        add --download-from= "$TRY_DOWNLOAD_FROM"
        add --chart-cache= "$TRY_CHART_CACHE"
        if [[ $TRY_COMMAND != validate && -n $TRY_ALL_TEMPLATES$TRY_FAIL_ON_UNCHECKED$TRY_PREPROCESSED$TRY_NO_BASELINE ]]; then
          echo '::error::The inputs all-templates, fail-on-unchecked, preprocessed and no-baseline apply only to the command validate.'
          exit 2
        fi
        add --all-templates= "$TRY_ALL_TEMPLATES"
        add --fail-on-unchecked= "$TRY_FAIL_ON_UNCHECKED"
        add --preprocessed= "$TRY_PREPROCESSED"
        add --no-baseline= "$TRY_NO_BASELINE"
        add --each-values= "$TRY_EACH_VALUES"
        add --kubernetes-version= "$TRY_KUBERNETES_VERSION"
        add --fail-on-warning= "$TRY_FAIL_ON_WARNING"
        add --output= "$TRY_OUTPUT"
        add '' "$TRY_ARGS"

        # One stream keeps the order of the lines.
        exec 2>&1
        # Only the format github may give the runner commands.
        if [[ $TRY_OUTPUT != github ]]; then
          token=$(node --print 'crypto.randomUUID()')
          echo "::stop-commands::$token"
          trap 'echo "::$token::"' EXIT
        fi
        run() { node "$GITHUB_ACTION_PATH/dist/bundle/frontdesk/main.js" "$TRY_COMMAND" "${args[@]}"; }
        if [[ -n $TRY_OUTPUT_FILE ]]; then run >"$TRY_OUTPUT_FILE"; else run; fi
