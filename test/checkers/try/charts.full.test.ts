// Tests what `try` checks only for a chart: its capabilities, and other ways to install and upgrade it.
import { tryInstall } from '../../../checkers/index.ts';
import { runCli } from '../../cli/in-process.ts';
import { cronJob, job, service } from '../../support/objects/workloads.ts';
import { account, app, configMap, crd, object, secret, usesSecret } from './objects.ts';
import { putProgramsOnPath } from './programs-on-path.ts';
import { fixture, runTry, write, writeFiles } from './run-try.ts';

putProgramsOnPath();

const input = (path: string) => fixture(`inputs/${path}`);
/** With both a name and a namespace, there is no second installation. */
const oneCluster = ['--release-name=shop', '-n', 'default'];
const onlyInstall = ['--phases=install', ...oneCluster];
const chart = (...objects: object[]) =>
  writeFiles({
    'Chart.yaml': [{ apiVersion: 'v2', name: 'shop', version: '1.0.0' }],
    'templates/all.yaml': objects,
  });

describe('try CHART --api-versions', () => {
  it('is named under "Not checked" if a template asks for an absent API', async () => {
    const { lines, coverage } = await runTry(input('guarded-by-capabilities'), ...onlyInstall);
    expect(lines).toEqual([]);
    expect(coverage.notChecked).toContainEqual(
      expect.stringMatching(/pass --api-versions monitoring.coreos.com\/v1$/),
    );
  });

  it('is suggested if a template fails without an API', async () => {
    expect((await runTry(input('chart-demands-crd'), ...onlyInstall)).errors).toEqual([
      expect.stringMatching(/Operator first[^]*pass --api-versions monitoring.coreos.com\/v1\n/),
    ]);
  });

  it('renders what a template guards by an API', async () => {
    const flag = '--api-versions=monitoring.coreos.com/v1/ServiceMonitor';
    const { lines } = await runTry(input('guarded-by-capabilities'), ...onlyInstall, flag);
    expect(lines).toEqual([expect.stringContaining('custom-reference ServiceMonitor/web')]);
  });

  it('passes a chart that demands a group, and names an API that it cannot serve', async () => {
    const flags = [
      '--api-versions=apps/v1,monitoring.coreos.com/v1',
      '--api-versions=policy/v1beta1',
    ];
    const report = await runTry(input('chart-demands-crd'), ...onlyInstall, ...flags);
    expect(report).toMatchObject({ code: 0, lines: [] });
    expect(report.objects).toContainEqual(expect.objectContaining({ kind: 'PrometheusRule' }));
    expect(report.coverage.notChecked.filter((it) => it.includes('--api-versions'))).toEqual([
      'the API policy/v1beta1 of --api-versions, because frontdesk does not serve it',
    ]);
  });

  it('keeps a real CRD of the same group', async () => {
    const real = crd('monitoring.coreos.com', 'PrometheusRule');
    real.spec.versions[0].schema = { openAPIV3Schema: { type: 'object', required: ['absent'] } };
    const flags = ['-f', write(real), '--api-versions=monitoring.coreos.com/v1/PodMonitor'];
    const { errors } = await runTry(input('chart-demands-crd'), ...onlyInstall, ...flags);
    expect(errors).toEqual([expect.stringContaining('PrometheusRule')]);
  });
});

describe('the second installation of a chart', () => {
  // The full name is the chart's name in the first installation, as with the helper of `helm create`.
  const full = '{{ if ne .Release.Name .Chart.Name }}{{ .Release.Name }}-{{ end }}shop';
  const prefix = 'installed as "alt" in namespace "elsewhere": ';
  const withEnv = (name: string, key: string, value: string) =>
    app(name, { env: [{ name: key, value }] });
  const database = [app('db'), service(`${full}-db`, { selector: { app: 'db' } })];

  it('warns about a wrong name and a hard-coded namespace, with their source', async () => {
    const { code, lines, findings } = await runTry(input('release-name'), '--phases=install');
    expect(lines).toEqual([
      expect.stringContaining(`missing-service-account ClusterRoleBinding/alt-shop: ${prefix}`),
      expect.stringContaining(`missing-secret Deployment/alt-shop: ${prefix}secret "alt-db" not`),
    ]);
    expect(findings[0].source.file).toMatch(/release-name\/templates\/all.yaml$/);
    expect(code).toBe(1);
  });

  it('changes only what the user has not given', async () => {
    const { lines } = await runTry(
      input('release-name'),
      '--phases=install',
      '--release-name=shop',
    );
    expect(lines).toEqual([
      expect.stringContaining(
        'ClusterRoleBinding/shop: installed as "shop" in namespace "elsewhere"',
      ),
    ]);
  });

  it('finds addresses, selectors and classes, and repeats no finding of the first', async () => {
    const path = chart(
      ...database,
      withEnv('by-name', 'DB_HOST', '{{ .Release.Name }}-db'),
      withEnv('by-namespace', 'URL', `postgres://shop:pw@${full}-db.default.svc:80/shop`),
      withEnv('correct', 'URL', `http://${full}-db.{{ .Release.Namespace }}:80,http://db:80`),
      app('{{ .Release.Name }}'),
      service('selector', { selector: { app: 'shop' } }),
      object('scheduling.k8s.io/v1', 'PriorityClass')(`${full}-high`, { value: 1 }),
      app('class', {}, { priorityClassName: '{{ .Release.Name }}-high' }),
      account(full),
      app('account', {}, { serviceAccountName: '{{ .Release.Name }}' }),
      app(`${full}-both`, usesSecret(`${full}-absent`)),
    );
    const { findings, notes, code } = await runTry(path, '--phases=install');
    const summary = findings.map((it) => [it.rule, it.object.name, it.message.startsWith(prefix)]);
    expect(summary.sort()).toEqual([
      ['missing-class', 'class', true],
      ['missing-service', 'by-name', true],
      ['missing-service', 'by-namespace', true],
      ['missing-service-account', 'account', true],
      ['selector-matches-nothing', 'selector', true],
    ]);
    expect({ code, notes }).toMatchObject({
      code: 1,
      notes: [{ assumption: 'object-already-exists' }, { assumption: 'one-release-per-cluster' }],
    });
  });

  it("does not blame the chart for the names in the user's values and manifests", async () => {
    const path = chart(
      ...database,
      secret(`${full}-token`),
      app('from-values', usesSecret('{{ .Values.secret }}')),
      withEnv('address', 'URL', '{{ .Values.url }}'),
      app('named', usesSecret(`${full}-license`)),
      app('pinned', usesSecret('pinned')),
      secret(`${full}-key`),
      app('wrong', usesSecret('{{ .Release.Name }}-key')),
    );
    const manifests = write(secret('shop-license'), secret('pinned', {}, { namespace: 'default' }));
    const { findings, coverage } = await tryInstall({
      path,
      filename: manifests,
      set: ['secret=shop-token', 'url=http://shop-db.default.svc', 'image=shop/web'],
      phases: [],
    });
    expect(findings.map((it) => it.object?.name)).toEqual(['wrong']);
    expect(coverage.notChecked).toContainEqual(expect.stringContaining('your values or -f'));
  });

  it.each([
    [cronJob(`${full}-${'a'.repeat(47)}`), 'a name becomes too long'],
    [configMap('{{ if ne .Release.Name `shop` }}{{ fail `no` }}{{ end }}a'), 'on purpose'],
  ])('only says that it could not check object %#', async (manifest, reason) => {
    const { lines, coverage } = await runTry(chart(manifest), '--phases=install');
    expect(lines).toEqual([]);
    expect(coverage.notChecked).toContainEqual(expect.stringContaining(reason));
  });

  it('warns if Helm fails only there', async () => {
    const workload = app('web');
    workload.spec.template.metadata.labels.release = '{{ .Release.Name }}';
    workload.spec.selector.matchLabels.release = 'shop';
    expect(await runTry(chart(workload), '--phases=install')).toMatchObject({
      code: 1,
      lines: [expect.stringMatching(/^second-installation-fails: installed as "alt".*selector/s)],
    });
  });
});

describe('the later phases of a chart', () => {
  it('note that --reuse-values fails, but only if the old version lacks a value', async () => {
    const upgradeFrom = async (old: string) =>
      runTry(
        input('reuse-values/new'),
        '--upgrade-from',
        input(old),
        '--phases=upgrade',
        ...oneCluster,
      );
    expect(await upgradeFrom('reuse-values/old')).toMatchObject({
      code: 0,
      lines: [],
      notes: [
        {
          assumption: 'values-are-not-reused',
          message: expect.stringMatching(/^helm upgrade --reuse-values fails: .*nil pointer/),
        },
      ],
    });
    expect(await upgradeFrom('reuse-values/new')).toMatchObject({ code: 0, notes: [] });
  });

  it('warn about an object that only the installation renders', async () => {
    const { lines } = await runTry(input('install-only-object'), '--phases=upgrade', ...oneCluster);
    expect(lines).toEqual([expect.stringMatching(/^object-deleted PodDisruptionBudget\/web: /)]);
  });

  it('accept objects that are named after the revision', async () => {
    const path = chart(configMap('a-{{ .Release.Revision }}'), job('b-{{ .Release.Revision }}'));
    const { lines, upgrade } = await runTry(path, '--phases=upgrade', ...oneCluster);
    expect([lines, upgrade.deleted.length]).toEqual([[], 2]);
  });

  it('list what the uninstallation leaves behind', async () => {
    const args = [input('hook-leftover'), '--phases=uninstall', '--fail-on-note', ...oneCluster];
    expect(await runCli(['try', ...args])).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('The uninstallation left ServiceAccount default/setup.\n'),
    });
  });

  it('note an operator that is deleted with its resource', async () => {
    const args = [input('operator-and-resource'), '--phases=uninstall', ...oneCluster];
    expect(await runTry(...args)).toMatchObject({
      lines: [],
      notes: [{ assumption: 'operator-adds-no-finalizer', object: { kind: 'Database' } }],
      uninstall: { remaining: [{ kind: 'CustomResourceDefinition' }] },
    });
  });
});
