// Tests `try PATH` with projects that have one mistake each, and with their corrected versions.
import { execFileSync, spawn } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { tryInstall } from '../../../checkers/index.ts';
import { runCli } from '../../cli/in-process.ts';
import { deployment, job, service } from '../../support/objects/workloads.ts';
import { configMap, crd, object } from './objects.ts';
import { putProgramsOnPath } from './programs-on-path.ts';
import { fixture, runTry, write, writeFiles } from './run-try.ts';

putProgramsOnPath();
let isHelm4 = false;
beforeAll(() => {
  isHelm4 = String(execFileSync('helm', ['version', '--short'])).startsWith('v4');
  // With this driver, an upgrade would not find its release.
  process.env['HELM_DRIVER'] = 'memory';
});

const input = (path) => fixture(`inputs/${path}`);
const timeoutMs = 300_000;

/** Returns the errors, each finding as `severity phase rule Kind/name`, and the notes' assumptions. */
async function resultOf(path, { upgradeFrom, ...options } = {}) {
  const report = await tryInstall({
    path: input(path),
    upgradeFrom: upgradeFrom && input(upgradeFrom),
    ...options,
  });
  return [
    ...report.errors,
    ...report.findings.map(
      (it) => `${it.severity} ${it.phase} ${it.rule} ${it.object.kind}/${it.object.name}`,
    ),
    ...report.notes.map(({ assumption }) => assumption),
  ];
}

describe('try PATH at installation', () => {
  it.concurrent.each([
    ['servicemonitor', 'custom-reference ServiceMonitor/web', ['crd-is-installed']],
    ['service-selects-too-much', 'service-selects-too-much Service/web', []],
    ['policy-service-port', 'policy-blocks-service Service/web', []],
    ['variable-order', 'variable-not-expanded Deployment/agent', []],
    ['rule-wrong-group', 'rule-grants-nothing ClusterRole/watcher', []],
  ])(
    'finds the mistake in %s',
    async (name, finding, notes) => {
      expect(await resultOf(`${name}/bad.yaml`, { phases: [] })).toEqual([
        `warning install ${finding}`,
        ...notes,
      ]);
      expect(await resultOf(`${name}/fixed.yaml`, { phases: [] })).toEqual(notes);
    },
    timeoutMs,
  );

  it.concurrent.each([
    ['numeric-target-port/bad.yaml', ['container-listens']],
    ['numeric-target-port/fixed.yaml', []],
    [
      'prefix-misses-reference/bad',
      ['warning install custom-reference VerticalPodAutoscaler/dev-web', 'crd-is-installed'],
    ],
    ['prefix-misses-reference/fixed', ['crd-is-installed']],
    ['kustomization/one', []],
    ['unknown-kind', ['crd-is-installed', 'cluster-provides', 'controller-creates-object']],
    ['generate-name', []],
  ])(
    'gives the result of %s',
    async (path, result) => {
      expect(await resultOf(path, { phases: ['upgrade', 'uninstall'] })).toEqual(result);
    },
    timeoutMs,
  );
});

describe('try PATH after installation', () => {
  const upgrade = { phases: ['upgrade'] };
  const from = (name) => ({ ...upgrade, upgradeFrom: `${name}/v1` });
  const toV2 = { ...upgrade, upgradeSet: 'v=2' };

  it.concurrent.each([
    ['version-in-selector/v2', upgrade, ['error upgrade immutable-field Deployment/web']],
    [
      'version-in-claim-template/v2',
      from('version-in-claim-template'),
      ['error upgrade immutable-field StatefulSet/db'],
    ],
    [
      'upgrade-hook-account/v2',
      from('upgrade-hook-account'),
      [
        'error upgrade hook-failed Job/migrate',
        'warning upgrade missing-service-account Job/migrate',
      ],
    ],
    [
      'object-becomes-hook/v2',
      from('object-becomes-hook'),
      [
        'warning upgrade missing-configmap Deployment/web',
        'warning install uses-hook-config Deployment/web',
      ],
    ],
    ['random-password/chart', upgrade, ['warning upgrade secret-replaced Secret/db']],
    [
      'config-change-no-restart/chart',
      { ...upgrade, upgradeSet: 'level=debug' },
      ['warning upgrade stale-config Deployment/web'],
    ],
    [
      'rwo-rolling-update/chart',
      { phases: ['restart'] },
      ['warning restart rollout-stuck Deployment/wiki'],
    ],
    ['rollout-deadlock/chart', { ...upgrade, upgradeSet: 'tag=2' }, ['cluster-has-spare-node']],
    [
      'delete-hook-order/chart',
      { phases: ['uninstall'] },
      [
        'error uninstall hook-failed Job/cleanup',
        'warning uninstall missing-service-account Job/cleanup',
      ],
    ],
  ])(
    'finds the mistake in %s, and none in its fixed version',
    async (path, options, result) => {
      expect(await resultOf(path, options)).toEqual(result);
      expect(await resultOf(path, { ...options, set: 'fixed=true' })).toEqual([]);
    },
    timeoutMs,
  );

  it.concurrent.each([
    [
      'upgrade-claim-deleted',
      toV2,
      ['warning upgrade data-lost PersistentVolumeClaim/data-1', 'outage-by-design'],
    ],
    ['upgrade-service-selects-version', toV2, ['warning upgrade service-outage Service/app']],
    ['upgrade-hook-account/v2', upgrade, []],
    ['commit-as-version', upgrade, ['error upgrade immutable-field Deployment/app']],
    ['hook-runs-twice', { phases: [] }, ['cluster-provides', 'one-release-per-cluster']],
    ['hook-creates-secret', { phases: [] }, ['container-creates-object', 'pods-need-no-dns']],
    ['budget-blocks-drain/bad.yaml', {}, ['warning drain drain-blocked PodDisruptionBudget/web']],
    ['budget-blocks-drain/fixed.yaml', {}, []],
  ])(
    'gives the result of %s',
    async (path, options, result) => {
      expect(await resultOf(path, options)).toEqual(result);
    },
    timeoutMs,
  );

  it.concurrent(
    'finds that an autoscaler owns the replicas that Helm 4 applies',
    async () => {
      const path = 'autoscaler-owns-replicas/chart';
      expect(await resultOf(path, upgrade)).toEqual(
        isHelm4 ? ['error upgrade field-conflict Deployment/web'] : [],
      );
      expect(await resultOf(path, { ...upgrade, set: 'fixed=true' })).toEqual([]);
    },
    timeoutMs,
  );
});

describe('frontdesk try PATH', () => {
  it('runs all phases on an archive, and lists what restarted', async () => {
    const directory = writeFiles({});
    execFileSync('helm', ['package', input('upgrade-healthy'), '-d', directory], {
      env: { ...process.env, HELM_DRIVER: '' },
    });
    const archive = join(directory, readdirSync(directory)[0]);
    const { code, stdout, stderr } = await runCli([
      'try',
      archive,
      '--upgrade-set',
      'v=2',
      '--fail-on-note',
    ]);
    expect(stdout).toContain('The upgrade restarted Deployment default/app.\n');
    expect(stdout).not.toContain('the values that the upgrade replaced');
    expect(stderr).toContain('frontdesk: uninstall (5 of 5)\n');
    expect(code).toBe(0);
  });

  /** Writes a chart whose templates are the objects. */
  const chart = (objects, fields = {}) =>
    writeFiles({
      'Chart.yaml': [{ apiVersion: 'v2', name: 'shop', version: '1.0.0', ...fields }],
      'templates/all.yaml': objects,
    });
  const widget = object('example.com/v1', 'Widget');

  it("provides a chart's unknown kinds, but not one whose CRD comes too late", async () => {
    const hook = object('example.com/v1', 'Task')(
      'a',
      {},
      { annotations: { 'helm.sh/hook': 'post-install' } },
    );
    expect(await runTry(chart([widget('a'), hook]), '--phases', 'install')).toMatchObject({
      code: 0,
      notes: [{ assumption: 'crd-is-installed' }, { assumption: 'crd-is-installed' }],
    });
    expect(await runTry(chart([crd('example.com', 'Widget'), widget('a')]))).toMatchObject({
      code: 1,
      errors: [expect.stringContaining('no matches for kind "Widget"')],
    });
  });

  it('gives the command to run for a template error and for missing dependencies', async () => {
    const broken = chart([configMap('{{ fail `no name` }}')]);
    const { errors, phases } = await runTry(input('upgrade-healthy'), '--upgrade-from', broken);
    expect(errors).toEqual([
      expect.stringMatching(
        /^the old version: helm install failed: .*no name[^]*run: helm template /,
      ),
    ]);
    expect(phases.map(({ result }) => result).join()).toBe(
      'failed,skipped,skipped,skipped,skipped',
    );
    const incomplete = chart([], { dependencies: [{ name: 'db', version: '1.0.0' }] });
    expect((await runTry(incomplete)).errors).toEqual([
      expect.stringContaining(`run: helm dependency build ${incomplete}`),
    ]);
  });

  it('changes the versions of a packaged subchart that has an alias', async () => {
    const labels = { app: '{{ .Chart.Name }}', version: '{{ .Chart.AppVersion }}' };
    const workload = deployment('{{ .Chart.Name }}', { selector: { matchLabels: labels } });
    workload.spec.template.metadata.labels = labels;
    const parent = chart([], { dependencies: [{ name: 'db', version: '1.0.0', alias: 'store' }] });
    const subchart = chart([workload], { name: 'db', appVersion: 'stable' });
    execFileSync('helm', ['package', subchart, '-d', join(parent, 'charts')], {
      env: { ...process.env, HELM_DRIVER: '' },
    });
    expect((await runTry(parent, '--phases=upgrade')).lines).toEqual([
      expect.stringMatching(/^immutable-field Deployment\/store: /),
    ]);
  });

  it('says that it kept an appVersion that the templates insist on', async () => {
    const name = '{{ if ne .Chart.AppVersion `stable` }}{{ fail `unknown` }}{{ end }}a';
    const report = await runTry(
      chart([configMap(name)], { appVersion: 'stable' }),
      '--phases=upgrade',
    );
    expect(report.code).toBe(0);
    expect(report.coverage.notChecked).toContain(
      'a new appVersion, because the chart rejects stable-1',
    );
  });

  it('reads values from a pipe once', async () => {
    const pipe = join(writeFiles({}), 'values');
    execFileSync('mkfifo', [pipe]);
    // The pipe is read synchronously, so its writer must be another process.
    spawn('cp', [input('values-from-pipe/values.yaml'), pipe]);
    const { notes } = await runTry(
      input('values-from-pipe/chart'),
      '--values',
      pipe,
      '--phases=install',
    );
    expect(notes.map(({ message }) => message)).toContainEqual(
      expect.stringContaining('secret "typo"'),
    );
  });

  it("names the field of a claim that a chart's upgrade would clear", async () => {
    expect((await runTry(input('claim-advice'), '--phases=upgrade')).lines).toEqual([
      'immutable-field PersistentVolumeClaim/data: the upgrade changes spec.storageClassName, which cannot change; keep the stored value, or leave the field out if the cluster has filled it in',
    ]);
  });

  it("keeps a value of --set-string a string, and repeats the user's flags in its advice", async () => {
    const path = chart([configMap('{{ fail (kindOf .Values.tag) }}')]);
    const { errors } = await runTry(path, '--set=a=b c', '--set-string=tag=1', '-n', 'shop');
    const command = `helm template shop ${path} --set 'a=b c' --set-string 'tag=1' --namespace shop --debug`;
    expect(errors[0].split('\n').filter(Boolean)).toEqual([
      expect.stringMatching(/: string$/),
      `to see the templates, run: ${command}`,
    ]);
  });

  it("names --kubernetes-version if the chart's kubeVersion excludes the cluster", async () => {
    const path = chart([configMap('a')], { kubeVersion: '<1.33.0-0' });
    expect((await runTry(path)).errors).toEqual([
      expect.stringContaining('pass --kubernetes-version'),
    ]);
    expect((await runTry(path, '--kubernetes-version=1.32', '--phases=install')).code).toBe(0);
  });

  it('reports a kustomization that cannot be rendered as JUnit, and advises on a plugin', async () => {
    const { code, stdout } = await runCli(['try', input('broken-kustomization'), '-o', 'junit']);
    expect(stdout).toMatch(/<failure message="kubectl kustomize .* failed: /);
    expect(code).toBe(2);
    const plugin = { apiVersion: 'example.com/v1', kind: 'Generator', metadata: { name: 'shop' } };
    const path = writeFiles({
      'kustomization.yaml': [{ generators: ['plugin.yaml'] }],
      'plugin.yaml': [plugin],
    });
    expect((await runTry(path)).errors).toEqual([
      expect.stringContaining(`--enable-exec ${path} > rendered.yaml\``),
    ]);
  });

  it('lets a Job reach its TTL before the upgrade changes it', async () => {
    const migration = (name, spec) => job(name, spec, { image: 'tasks:{{ .Chart.AppVersion }}' });
    const jobs = [migration('kept', {}), migration('expires', { ttlSecondsAfterFinished: 86_400 })];
    const { lines } = await runTry(chart(jobs, { appVersion: '1' }));
    expect(lines).toEqual([expect.stringMatching(/^immutable-field Job\/kept: .* spec.template/)]);
  });

  it('calls no webhook that has a URL', async () => {
    let calls = 0;
    const server = createServer((socket) => socket.destroy(void calls++));
    await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
    const webhook = {
      name: 'all.example.com',
      admissionReviewVersions: ['v1'],
      sideEffects: 'None',
      clientConfig: { url: `https://127.0.0.1:${server.address().port}` },
      rules: [
        { apiGroups: [''], apiVersions: ['v1'], resources: ['configmaps'], operations: ['*'] },
      ],
    };
    const configuration = object(
      'admissionregistration.k8s.io/v1',
      'ValidatingWebhookConfiguration',
    );
    const report = await runTry(
      write(configuration('all', { webhooks: [webhook] }), configMap('a')),
    ).finally(() => server.close());
    expect({ ...report, calls }).toMatchObject({
      code: 0,
      lines: [],
      notes: [{ assumption: 'webhook-admits' }],
      calls: 0,
    });
  });

  it('finds an outage and a drain with two budgets, and creates a missing Namespace', async () => {
    const budget = object('policy/v1', 'PodDisruptionBudget');
    const spec = { maxUnavailable: 1, selector: { matchLabels: { app: 'web' } } };
    const objects = [
      deployment('web', { replicas: 2, strategy: { type: 'Recreate' } }),
      service('web'),
      budget('a', { spec }),
      budget('b', { spec }),
      configMap('held', {}, { namespace: 'shop', finalizers: ['example.com/cleanup'] }),
    ];
    const { findings, notes } = await runTry(write(...objects));
    expect(findings).toMatchObject([
      { phase: 'restart', rule: 'service-outage' },
      { phase: 'drain', message: expect.stringContaining('several budgets select them: a, b') },
    ]);
    expect(notes.map(({ assumption }) => assumption)).toEqual([
      'cluster-provides',
      'controller-removes-finalizer',
    ]);
  });

  it('says that helm is missing', async () => {
    const path = process.env['PATH'];
    process.env['PATH'] = '';
    const result = await runCli(['try', input('upgrade-healthy')]).finally(
      () => (process.env['PATH'] = path),
    );
    expect(result).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('is a chart, but helm is not on PATH'),
    });
  });
});

describe('frontdesk try with commands', () => {
  it('upgrades with the command after --, and skips the time that it waits', async () => {
    const files = [1, 2].map((tag) => write(deployment('web', { minReadySeconds: 240 + tag })));
    const apply = (file) => `kubectl apply -f ${file} && kubectl rollout status deployment/web`;
    const report = await runTry('--before', apply(files[0]), '--', 'sh', '-c', apply(files[1]));
    expect(report).toMatchObject({ code: 0, lines: [], command: { exitCode: 0 } });
    expect(report.phases.map(({ name }) => name)).toEqual([
      'install',
      'upgrade',
      'restart',
      'drain',
    ]);
  });

  it("reports the server's warning once", async () => {
    const flags = isHelm4 ? '--server-side=false' : '--disable-openapi-validation';
    const command = [
      '--',
      'sh',
      '-c',
      `helm install r ${input('misplaced-field/chart')} ${flags} >/dev/null 2>&1`,
    ];
    expect((await runTry(...command)).lines).toEqual([
      expect.stringMatching(
        /^server-warning Deployment\/web: .*unknown field .*initialDelaySeconds/,
      ),
    ]);
  });

  it('fails on an unknown kind, unless --ignore accepts it', async () => {
    const command = ['--', 'sh', '-c', `kubectl apply -f ${input('unknown-kind')} >/dev/null`];
    const failed = await runTry(...command);
    expect(failed.findings[0]).toMatchObject({ rule: 'unknown-kind', severity: 'error' });
    const accepted = await runTry('--ignore', 'unknown-kind', ...command);
    expect([failed.code, accepted.code, accepted.lines]).toEqual([1, 0, []]);
  });
});
