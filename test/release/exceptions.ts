// The tests of a release that cannot pass against the current build, each with its reason. A test
// that shows a broken program belongs in a fix, not here.

interface KnownFailure {
  readonly title: RegExp;
  /** Matches the failure's message. */
  readonly message: RegExp;
  readonly reason: string;
}

/** A difference in behavior that a user of the release could observe. */
interface Exception extends KnownFailure {
  readonly file: string;
}

const kopf = 'it installs two releases of kopf with pip, and sweeps each for minutes';

export const skippedFiles: Record<string, string> = {
  'test/cli/commands/kubeconfig.test.ts': 'its fixture starts the server with an internal function',
  'test/cli/test-controller/kopf.long.test.ts': kopf,
  'test/checkers/test-controller/kopf.long.test.ts': kopf,
};

/**
 * This test must not start. Its failure leaves a command running in the Jest worker, and the end
 * of that command stops the capture of stdout and stderr for whichever test runs at that time.
 */
export const skippedTest = {
  title: 'delete waits for finalizers only with --wait',
  reason: 'it counts requests with a spy on an internal class',
};

/**
 * These tests depend on chance or on a module that no release has exported, so their failure does
 * not show a change that a user can observe. The entries apply to each release.
 */
export const inapplicableTests: KnownFailure[] = [
  {
    title: /is checked against the nearest of two CRDs, as in a run on the whole folder/,
    message: /by the CRD of b\/crd\.yaml/,
    reason: "it compares a message of the release's internal language server with the current one",
  },
  {
    title: /has a setting for each option that does not choose the inputs/,
    message: /Expected {2}- 0\n[^]*\+ +"(?:eachValues|allTemplates|preprocessed)"/,
    reason: "it compares the release's internal table of options with the current schema",
  },
  {
    title: /^wait and logs do what kubectl does/,
    message:
      /Expected {2}- 2\n\+ Received {2}\+ 2\n[^]*--all-containers",\n.*\n- +"stdout": .* b:1 /,
    reason: 'kubectl logs --all-containers prints the containers in a random order',
  },
  {
    title: /^wait and logs do what kubectl does/,
    message:
      /Expected {2}- 1\n[^]*"theirs",\n.*\n.*--timeout=100ms",\n-.*\n\+.*context deadline exceeded/,
    reason: 'kubectl has only 100 ms for its first request, which a busy machine can exceed',
  },
  {
    title: /./,
    message: /startServer is not public/,
    reason: 'it starts the server with an internal function',
  },
  {
    title: /^keeps an item that another client adds/,
    message: /"value": "other"/,
    reason: 'the other client writes from a spy on an internal class, which is never called',
  },
  {
    title: /shows the description and flags of each command/,
    message:
      /^\+ +(Examples:|--advertise-address IP|--kubernetes-version RELEASE|--corrupt-check-time|--max-connections|--join KUBECONFIG|an unreachable member)/m,
    reason: "it compares the help with the text of the release's internal flag table",
  },
  {
    title: /accounts for the files of all projects together/,
    message: /^- +StringMatching .*unlisted/m,
    reason: "it calls the release's internal runner, whose workers cannot start the server",
  },
];

const comparesWholeFinding = (file: string): Exception => ({
  file,
  title: /lists accepted findings in JSON/,
  message: /Expected {2}- 0\n[^]*\+ +"source": /,
  reason: 'a finding in the JSON report has the additional field `source`',
});

const expectsCachedCleanRuns = (file: string): Exception => ({
  file,
  title: /replays from cached clean runs/,
  // The exit code is still 0.
  message: /Array \[\n +0,\n- +true,\n +false,\n\+ +true,/,
  reason: 'a replay has the same result, but always performs the clean runs',
});

const expectsMissingCommands: Exception = {
  file: 'test/cli/client/kubectl-advice.test.ts',
  title: /(?:describe|logs|--all|create secret).* points to kubectl|export line/,
  message: /\/a b\/config does not exist|unrecognized condition/,
  reason: 'it expects an error for describe, logs, wait, create secret and delete --all',
};

const hasUnmountedClaim = (file: string): Exception => ({
  file,
  title: /find the wrong references of Pod templates|provides the classes and Nodes/,
  message: /\+ +"claim-not-mounted /,
  reason: 'its workloads have claims that no container mounts, which is now a warning',
});

const hasHookOrFixedName = (file: string): Exception => ({
  file,
  title: /object-becomes-hook|hook-runs-twice|finds addresses, selectors and classes/,
  message: /\+ .*(uses-hook-config|one-release-per-cluster)/,
  reason: "its chart uses a hook's ConfigMap, or cannot be installed twice, which is now reported",
});

const repeatsKeySilently: Exception = {
  file: 'test/cli/inputs.test.ts',
  title: /dup-label/,
  message: /Warning: .*repeated key/,
  reason: 'a repeated key lost its first value silently, and now gets a warning on stderr',
};

/** These apply to each release before 0.3.0. */
const olderLinesAndFlags: Exception[] = [
  {
    file: 'test/cli/inputs.test.ts',
    title: /apply rejects a boolean where a string is required/,
    message: /env-yes\.yaml, document 1, line 11: /,
    reason: 'the error names the line of the value, where it named the first line',
  },
  {
    file: 'test/cli/commands/help.test.ts',
    title: /completes commands, subcommands and flags in bash/,
    message: /\+ +"--output-watch-events"/,
    reason: 'get has another flag that starts with --out',
  },
];

/** These apply to each release before 6a4228fd. */
const olderHelpAndHints: Exception[] = [
  {
    file: 'test/cli/commands/help.test.ts',
    title: /lists every command and fits on one screen/,
    message: /toBeLessThanOrEqual/,
    reason: 'the list of commands is longer, because it has headings',
  },
  {
    file: 'test/cli/command-table.test.ts',
    title: /suggest similar names and report the position of a manifest error/,
    message: /no version app\/v1; did you mean apiVersion: apps\/v1\?/,
    reason: 'the same error now ends with a hint',
  },
];

const hasCommaInTargetPath: Exception = {
  file: 'test/checkers/try/gitops.long.test.ts',
  title: /gives Helm the value of a Secret with targetPath/,
  message: /is read as by helm --set/,
  reason: 'its value has an unescaped comma, for which Flux fails the release',
};

const rejectsKubectlFlags: Exception = {
  file: 'test/cli/client/kubectl-advice.test.ts',
  title: /apply -k base|get pods -Lapp/,
  message: /unknown flag: -[kL]/,
  reason: 'apply -k and get -L were rejected as unknown flags, and now work as in kubectl',
};

const describesNameLate: Exception = {
  file: 'test/cli/commands/describe.test.ts',
  title: /shows the fields, the conditions, the dependents and the Events/,
  message: /- name: nginx/,
  reason: "describe listed a container's name after its other fields, and now starts with it",
};

const refusesHelmCharts: Exception = {
  file: 'test/checkers/try/phases.long.test.ts',
  title: /advises on helmCharts/,
  message: /helmCharts entry .* it has no repo/,
  reason: 'try refused every helmCharts entry, and now names the chart that is missing',
};

const deletesServiceInVain: Exception = {
  file: 'test/cli/commands/apply-prune.test.ts',
  title: /restores the object if its replacement cannot be created/,
  message: /Received string: .*provided IP is already allocated/,
  reason: "--force deleted a Service that asked for another's address, and now fails before that",
};

const refusesParentPath: Exception = {
  file: 'test/checkers/try/gitops.long.test.ts',
  title: /remote or outside the repository/,
  message: /- +"parent": "\.\. leads out of the repository"/,
  reason: 'Flux keeps a path within its source, so that .. is the root of the repository',
};

const refusesPathPattern: Exception = {
  file: 'test/checkers/validate/settings.test.ts',
  title: /wrong-type:web exits with 2/,
  message: /\+ +"code": 1/,
  reason: 'each code of --ignore takes a path, so this pattern is no longer a usage error',
};

const startsWithDamagedData: Exception = {
  file: 'test/docs/cluster-recovery.long.test.ts',
  title: /a member with damaged data raises the CORRUPT alarm/,
  message: /c\/member\/snap\/db is damaged: the checksum/,
  reason: 'a member served a damaged value until the alarm, and now refuses to start with it',
};

const showsNoCode = ['test/e2e/readme.test.ts', 'test/docs/guides.long.test.ts'].map(
  (file): Exception => ({
    file,
    title: /(?:README|validate-manifests\.md) works as written/,
    message: /Expected {2}- 0\n[^]*\n\+ +code: invalid-value\n/,
    reason: 'the text report of validate keeps its lines, and adds one with the code of a finding',
  }),
);

const lacksPeerFlags: Exception = {
  file: 'test/docs/recovery.long.test.ts',
  title: /says so if a member lacks its peer flags/,
  message: /cannot become ready without its peer flags\. Start it with/,
  reason: 'such a member warned and never became ready, and now exits with the same advice',
};

const shedsWatchesInFlood: Exception = {
  file: 'test/docs/recovery.long.test.ts',
  title: /too many watches on one member are shed with 429/,
  message: /timed out: grep -E refused .* flood\.log/,
  reason: 'a flood of watches ended open ones, and is now refused before it fills the heap',
};

/** Each release whose tests can run has an entry. CI runs the oldest and the newest. */
export const exceptions: Record<string, Exception[]> = {
  dbc38c73: [
    lacksPeerFlags,
    shedsWatchesInFlood,
    {
      file: 'test/docs/membership.long.test.ts',
      title: /without etcdctl, a server grows to three/,
      message: /failed: grep -qF/,
      reason: "it expects the warning of a new CA, but a joining member now receives the cluster's",
    },
    {
      file: 'test/cli/commands/delete.test.ts',
      title: /says that --force alone is enough/,
      message: /force deleted/,
      reason:
        'delete rejected --grace-period as an unknown flag, and now accepts it as kubectl does',
    },
  ],
  f4a24f27: [
    lacksPeerFlags,
    shedsWatchesInFlood,
    ...showsNoCode,
    {
      file: 'test/cli/commands/help.test.ts',
      title: /lists every command under a heading/,
      message: /Expected: <= 40\nReceived: +41/,
      reason: 'the list of commands has another line, for member',
    },
  ],
  '2d926e4a': [
    lacksPeerFlags,
    shedsWatchesInFlood,
    ...showsNoCode,
    refusesPathPattern,
    startsWithDamagedData,
  ],
  '8d5ad49d': [
    lacksPeerFlags,
    shedsWatchesInFlood,
    ...showsNoCode,
    startsWithDamagedData,
    refusesPathPattern,
    { ...refusesParentPath, file: 'test/checkers/try/gitops/confinement.test.ts' },
    {
      file: 'test/checkers/validate/deployed/deliveries.test.ts',
      title: /shows no value from a Secret in the reason why its chart was not checked/,
      message: /its source is a tag or a commit/,
      reason: 'an Application that is pinned to a tag was judged by the files of the work tree',
    },
    deletesServiceInVain,
    {
      file: 'test/checkers/validate/charts/charts.test.ts',
      title: /that the schema finds is at its value|fails for a case that lacks a required value/,
      message: /\+ .*"web\/values\.yaml/,
      reason: 'a file in ci/ hid the invalid defaults of its chart',
    },
    {
      file: 'test/checkers/validate/charts/charts.test.ts',
      title: /do not stand for a values file that no case uses/,
      message: /Received: undefined/,
      reason: 'an invalid values-prod.yaml passed, because it was not rendered',
    },
  ],
  '12faba05': [
    lacksPeerFlags,
    shedsWatchesInFlood,
    ...showsNoCode,
    startsWithDamagedData,
    refusesPathPattern,
    refusesParentPath,
    deletesServiceInVain,
  ],
  '31766d5b': [
    lacksPeerFlags,
    ...showsNoCode,
    startsWithDamagedData,
    refusesParentPath,
    refusesHelmCharts,
    rejectsKubectlFlags,
    describesNameLate,
    {
      file: 'test/cli/validate/validate.test.ts',
      title: /passes as it is|overlay\/more\/web\.yaml exits with 0|may lack fields only if/,
      message: /no resource matches strategic merge patch|- +"code": 0,\n\+ +"code": 1,/,
      reason: 'its kustomizations patch an object that they lack, so kustomize cannot build them',
    },
    {
      file: 'test/cli/validate/validate.test.ts',
      title: /get their schema from a URL, where only a 404 means none/,
      message: /- +2,\n\+ +0,\n +"missing-schema"/,
      reason: 'a kind without a schema failed the check when the server was down; a 404 is cached',
    },
  ],
  f2188568: [
    refusesParentPath,
    refusesHelmCharts,
    rejectsKubectlFlags,
    describesNameLate,
    repeatsKeySilently,
    hasCommaInTargetPath,
    {
      file: 'test/checkers/try/downloads/remote-charts.long.test.ts',
      title: /is pulled for both versions, and nothing is written/,
      message: /the lock file does not have 2\.0\.0/,
      reason: 'its Chart.lock is stale, which helm dependency build refuses, and is now a warning',
    },
    {
      file: 'test/checkers/try/gitops/deliveries.long.test.ts',
      title: /is a warning if its spec, its source or its files change/,
      message: /Received {2}\+ 0\n[^]*- +"upgrade-not-checked remote-base"/,
      reason: 'a change to a local object beside a remote base is checked, and no longer a warning',
    },
  ],
  e6d70b6f: [
    refusesParentPath,
    refusesHelmCharts,
    rejectsKubectlFlags,
    repeatsKeySilently,
    hasCommaInTargetPath,
    {
      file: 'test/cli/try/diagnostics.test.ts',
      title: /reports a usage error, and keeps its exit code/,
      message: /- +undefined,\s+\+ +1,/,
      reason: 'each SARIF result has a line, which code scanning requires',
    },
    {
      file: 'test/checkers/try/repository/run-repository.test.ts',
      title: /checks each changed project from its old version/,
      message: /\+ +warn {2}apps\/repaired/,
      reason: 'an upgrade that was requested and could not run is a warning',
    },
    {
      file: 'test/checkers/try/gitops.long.test.ts',
      title: /follows a chart of Applications/,
      message: /"rule": "source-not-rendered"/,
      reason: 'a remote chart that leaves no workload to check is an error',
    },
    {
      file: 'test/checkers/try/gitops.long.test.ts',
      title: /renders nothing that is remote or outside the repository/,
      message: /\+ +"dependency": "its dependency db is missing/,
      reason: 'the reason advised helm dependency build, which fails without a repository',
    },
    {
      file: 'test/checkers/try/gitops.long.test.ts',
      title: /^try with Flux/,
      message: /namespace not specified|- +"default\/a1b",\n- +"default\/typo",/,
      reason: 'its Kustomizations have objects without a namespace, which Flux rejects',
    },
    {
      file: 'test/checkers/try/gitops.long.test.ts',
      title: /fails for a rendered manifest without apiVersion/,
      message: /\+ +"Application default\/a, with plain/,
      reason: 'one invalid Application left the other unchecked; the run still fails',
    },
    hasUnmountedClaim('test/checkers/try/checks.test.ts'),
    hasUnmountedClaim('test/checkers/try/stand-ins.test.ts'),
    hasHookOrFixedName('test/checkers/try/phases.long.test.ts'),
    hasHookOrFixedName('test/checkers/try/charts.long.test.ts'),
    // The entries above are corrected results. The next two are a removed cache and new commands.
    expectsCachedCleanRuns('test/checkers/test-controller/all-faults.long.test.ts'),
    expectsMissingCommands,
  ],
  '6a4228fd': [
    rejectsKubectlFlags,
    repeatsKeySilently,
    expectsMissingCommands,
    expectsCachedCleanRuns('test/checkers/test-controller/all-faults.long.test.ts'),
    hasUnmountedClaim('test/checkers/try/checks.long.test.ts'),
    hasHookOrFixedName('test/checkers/try/phases.long.test.ts'),
    ...olderLinesAndFlags,
    {
      file: 'test/e2e/readme.test.ts',
      title: /works as written/,
      message: /\+ +"output": "frontdesk: manifests\/invalid\/pod\.yaml, document 1, line 11: /,
      reason: 'the error names the line of the value, where it named the first line',
    },
    comparesWholeFinding('test/checkers/try/try.test.ts'),
    {
      file: 'test/checkers/try/versions/version-check.test.ts',
      title: /rejects a release outside the table, and gives the range/,
      message: /expected a release from 1\.30 to 1\.37/,
      reason: 'the range includes 1.37',
    },
  ],
  c5eb6fc0: [
    rejectsKubectlFlags,
    repeatsKeySilently,
    expectsMissingCommands,
    hasUnmountedClaim('test/cli/try/checks.long.test.ts'),
    ...olderHelpAndHints,
    ...olderLinesAndFlags,
    comparesWholeFinding('test/cli/try/try.test.ts'),
    {
      file: 'test/cli/try/try.test.ts',
      title: /says so in JUnit/,
      message: /Expected substring: "<testsuites [^\n]* skipped=/,
      reason: "<testsuites> has no attribute skipped, because Jenkins' schema rejects it",
    },
    {
      file: 'test/cli/test-controller/scenario.test.ts',
      title: /ignore: \[\{\}\]/,
      message: /ignore\[0\]: expected at least one of kind, name, field/,
      reason: 'the same error has other words',
    },
    {
      file: 'test/cli/test-controller/test-controller.long.test.ts',
      title: /reports denied requests, unused permissions and what is left behind/,
      message: /Expected {2}- 0\n[^]*\+ +"type": "left-after-deletion"/,
      reason: 'a warning in the JSON report has the additional field `type`',
    },
    {
      file: 'test/docs/guides.long.test.ts',
      title: /docs\/try\.md/,
      message: /Expected {2}- +0\n[^]*\+ Checked:/,
      reason: 'the text report keeps its lines, and adds what was checked and the lowest release',
    },
  ],
  '2733fdb1': [
    repeatsKeySilently,
    ...olderLinesAndFlags,
    ...olderHelpAndHints,
    {
      file: 'test/apiserver/testing/testing.test.ts',
      title: /reports the current object and its writers when a wait times out/,
      message: /The object does not exist\. Existing ConfigMap objects/,
      reason: 'the same error has other words',
    },
    {
      file: 'test/cli/commands/help.test.ts',
      title: /--version prints the same output as the version command/,
      message: /\nKubernetes API v1\.36\.0\nCommit /,
      reason: 'since c5eb6fc0, a line with the commit follows the two versions',
    },
  ],
};
