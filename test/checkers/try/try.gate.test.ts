import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { tryInstall } from '../../../checkers/index.ts';

import { pod } from '../../support/servers/reconcile.ts';
import { useFiles } from '../../support/use-files.ts';
import { until } from '../../support/until.ts';
import { deployment, podTemplate, service } from '../../support/objects/workloads.ts';
import { input, runCli } from '../../cli/in-process.ts';
import { configMap, secret } from './objects.ts';
import { fixture, runTry } from './run-try.ts';

const directory = mkdtempSync(join(tmpdir(), 'frontdesk-try-'));
afterAll(() => rmSync(directory, { recursive: true }));

function write(...objects) {
  const path = join(directory, 'app.yaml');
  writeFileSync(path, objects.map((object) => JSON.stringify(object)).join('\n---\n'));
  return path;
}

const withTemplate = (name, options) => deployment(name, { template: podTemplate(name, options) });
const container = (fields) => ({ containers: [{ name: 'app', image: 'nginx', ...fields }] });

describe('frontdesk try', () => {
  it('passes when the workloads become ready, skipping ahead in time', async () => {
    const file = write(
      deployment('web', { replicas: 2, minReadySeconds: 120 }),
      pod('shell', container({ envFrom: [{ secretRef: { name: 'db' } }] })),
    );
    const args = ['try', '-f', file, '-f', input('widget-crd.yaml'), '-n', 'shop'];
    const { code, stdout } = await runCli(args);
    expect(stdout).toMatch(/^Created 4 objects:\n {2}CustomResourceDefinition {2}widgets/);
    expect(stdout).toContain('  ok    Deployment shop/web  2/2 ready\n');
    expect(stdout).toContain('note: Pod shop/shell: secret "db" not found');
    expect(stdout).toContain(
      'Passed: 2 workloads ready. Assumed that your cluster has 1 missing object.',
    );
    expect(code).toBe(0);
  });

  it('explains each workload that is not ready', async () => {
    const file = write(
      withTemplate('crash', { behavior: 'crash-loop' }),
      withTemplate('huge', container({ resources: { requests: { cpu: '100' } } })),
      withTemplate('account', { serviceAccountName: 'missing' }),
      withTemplate('unready', { behavior: 'never-ready' }),
      {
        apiVersion: 'batch/v1',
        kind: 'Job',
        metadata: { name: 'migrate' },
        spec: {
          ttlSecondsAfterFinished: 0,
          template: podTemplate('migrate', { behavior: 'fail', restartPolicy: 'Never' }),
        },
      },
    );
    const { code, stdout } = await runCli(['try', '-f', file, '-o', 'json']);
    const { ok, workloads, errors } = JSON.parse(stdout);
    expect(workloads.map(({ name, status, reasons }) => [name, status, ...reasons])).toEqual([
      ['crash', '0/1 ready', 'container app: CrashLoopBackOff: exit code 1 (Error)'],
      ['huge', '0/1 ready', 'Unschedulable: 0/3 nodes are available: 3 Insufficient cpu.'],
      ['account', '0/1 ready', expect.stringContaining('serviceaccount "missing" not found')],
      ['unready', '0/1 ready', 'container app: running, but not ready'],
      [
        'migrate',
        'failed',
        expect.stringContaining('BackoffLimitExceeded'),
        'container app: exit code 1 (Error)',
      ],
    ]);
    expect(errors).toEqual([]);
    expect({ ok, code }).toEqual({ ok: false, code: 1 });
  });

  const secretUser = (name) => pod(name, container({ envFrom: [{ secretRef: { name: 'db' } }] }));

  it('fails on the warnings that --ignore does not accept, and says so in JUnit', async () => {
    const file = write(secretUser('a'), secretUser('b'), secret('shop-db'));
    const args = ['try', '-f', file, '--ignore', 'missing-secret:pod/a'];
    const { code, stdout } = await runCli([...args, '-o', 'junit']);
    expect(stdout).toContain('<testsuites name="frontdesk try" tests="5" failures="1" errors="0"');
    expect(stdout).toMatch(/name="Pod default\/b: missing-secret".*\n *<failure message="secret /);
    expect(code).toBe(1);
  });

  it('lists accepted findings in JSON, and mentions a pattern that matches none', async () => {
    const file = write(
      secretUser('a'),
      withTemplate('crash', { behavior: 'crash-loop' }),
      secret('shop-db'),
    );
    const patterns = 'missing-secret:Secret/default/d*,workload-not-ready,missing-role';
    const args = ['try', '-f', file, '--ignore', patterns, '-o', 'json'];
    const { code, stdout, stderr } = await runCli(args);
    expect(JSON.parse(stdout).findings).toEqual([
      expect.objectContaining({ rule: 'workload-not-ready', severity: 'error', ignored: true }),
      {
        rule: 'missing-secret',
        severity: 'warning',
        phase: 'install',
        object: { apiVersion: 'v1', kind: 'Pod', namespace: 'default', name: 'a' },
        target: { kind: 'Secret', namespace: 'default', name: 'db' },
        message: 'secret "db" not found (environment of container app); did you mean "shop-db"?',
        ignored: true,
        source: { file: expect.stringMatching(/\/app\.yaml$/), line: 1 },
      },
    ]);
    expect(stderr).toBe('frontdesk: --ignore missing-role matches no finding\n');
    expect(code).toBe(0);
  });

  it('accepts the short and plural names of kinds in --ignore', async () => {
    const configured = pod('c', container({ envFrom: [{ configMapRef: { name: 'conf' } }] }));
    const file = write(
      withTemplate('crash', { behavior: 'crash-loop' }),
      configured,
      secretUser('a'),
      secretUser('b'),
      secret('shop-db'),
      configMap('shop-conf'),
    );
    const patterns =
      'workload-not-ready:deploy/crash,missing-configmap:cm/conf,missing-secret:pods/a,missing-secret:deploy/b';
    const { stdout } = await runCli(['try', '-f', file, '--ignore', patterns, '-o', 'json']);
    expect(
      JSON.parse(stdout).findings.map(({ object, ignored }) => [object.name, ignored]),
    ).toEqual([
      ['crash', true],
      ['c', true],
      ['a', true],
      ['b', false],
    ]);
  });

  const excuses = (...names) =>
    names.flatMap((it) => ['-f', fixture(`inputs/silent-excuses/${it}.yaml`)]);

  it('keeps its warnings beside an unrelated custom resource', async () => {
    const { stdout } = await runCli(['try', ...excuses('app', 'cr-PodMonitoring'), '-o', 'json']);
    const { findings, notes, coverage } = JSON.parse(stdout);
    expect(findings.map(({ target }) => target.name)).toEqual(['shop-frontend']);
    expect(notes.map(({ assumption }) => assumption)).toEqual([
      'object-already-exists',
      'object-already-exists',
    ]);
    expect(coverage.notChecked).toContain('what operators do with PodMonitoring');
  });

  it('prints a note, and fails on it with --fail-on-note', async () => {
    const { code, stdout } = await runCli([
      'try',
      ...excuses('operator', 'operator-rbac'),
      '--fail-on-note',
    ]);
    expect(stdout).toMatch(
      /^ {2}note: Service default\/manager-metrics: .*\[pod-labels-itself\]$/m,
    );
    expect(stdout).toMatch(/^Checked:\n.*\nNot checked:\n[^]*^Failed: 1 note\./m);
    expect(code).toBe(1);
  });

  it('gives each JUnit test case its own name', async () => {
    const { stdout } = await runCli([
      'try',
      '-f',
      fixture('inputs/junit-names.yaml'),
      '-o',
      'junit',
    ]);
    const cases = stdout.match(/<testcase classname="(findings|notes)" name="[^"]*"/g);
    expect([cases.length, new Set(cases).size]).toEqual([4, 4]);
  });

  it('gives the command a kubeconfig and its own flags, and fails if it fails', async () => {
    const copy = join(directory, 'copy');
    const script = `fs.copyFileSync(process.env.KUBECONFIG, process.argv[1]); process.exit(3)`;
    const command = [process.execPath, '-e', script, copy, '--help'];
    const { code, stdout } = await runCli(['try', '--', ...command]);
    expect(readFileSync(copy, 'utf8')).toContain('server: https://127.0.0.1:');
    expect(stdout).toContain('exited with code 3');
    expect(code).toBe(1);
  });

  it('stops the command and removes the kubeconfig on a signal', async () => {
    const note = join(directory, 'path');
    const script = `fs.writeFileSync(process.argv[1], process.env.KUBECONFIG); setTimeout(() => {}, 60_000)`;
    const before = process.listeners('SIGINT');
    const running = runCli(['try', '--', process.execPath, '-e', script, note]);
    await until(() => existsSync(note) && readFileSync(note).length > 0);
    process.listeners('SIGINT').find((listener) => !before.includes(listener))('SIGINT');
    expect(await running).toMatchObject({ code: 130, stdout: '' });
    expect(existsSync(readFileSync(note, 'utf8'))).toBe(false);
  });

  it.each([
    [[], 2, 'nothing to try'],
    [['helm', 'install', '--wait'], 2, 'unexpected argument "helm"'],
    [['--ignore', 'missing-secrets', '-f', 'a'], 2, 'did you mean missing-secret?'],
    [['--ignore', 'missing-secret:web', '-f', 'a'], 2, 'expected RULE, RULE:KIND/NAME or'],
    [['a', '-k', 'b'], 2, '-k DIR cannot be combined with PATH'],
    [['-f', 'a', '--set', 'a=b'], 2, '--set needs a chart as PATH'],
    [
      ['a', '--upgrade-set', 'a=b', '--phases', 'drain'],
      2,
      '--upgrade-set needs the phase upgrade',
    ],
    [['--phases', 'upgrade', '--', 'true'], 2, 'the phase upgrade needs --before'],
    [['-f', fixture('charts/job')], 1, 'is a chart, not plain manifests; run: frontdesk try '],
    [['-f', fixture('inputs/kustomization/one')], 1, 'is a kustomization, not plain manifests'],
    [[fixture('charts/job'), '-f', fixture('charts/job/templates/all.yaml')], 2, 'and --values a'],
    [['missing'], 2, 'missing does not exist'],
    [[fixture('charts/job'), '--values', 'missing.yaml'], 2, 'missing.yaml does not exist'],
    [[fixture('inputs/kustomization')], 2, `frontdesk try ${fixture('inputs/kustomization/one')}`],
    [['-f', 'missing.yaml'], 1, 'missing.yaml does not exist'],
    [['--', 'helm install'], 1, 'cannot run "helm install": command not found; for a shell'],
  ])('rejects %j', async (args, code, message) => {
    const result = await runCli(['try', ...args]);
    expect(result).toEqual({ code, stdout: '', stderr: expect.stringContaining(message) });
  });

  it('names the subdirectories with manifests if the directory has none', async () => {
    useFiles({ 'k8s/a.json': JSON.stringify(pod('a')), 'ci/jobs.yaml': 'jobs: []' });
    expect(await runCli(['try', '.'])).toMatchObject({
      code: 2,
      stderr: expect.stringMatching(/no objects in \.; add -R .*:\n {2}frontdesk try k8s\n$/),
    });
  });

  it('reports a refused kustomization as JSON', async () => {
    expect(await runTry('-f', fixture('inputs/kustomization/one'))).toMatchObject({
      code: 1,
      ok: false,
      errors: [expect.stringContaining('is a kustomization')],
    });
  });

  it('gives the same report in process as over HTTP, which --report uses', async () => {
    const settings = (data) => ({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'a' },
      data,
    });
    const file = write(
      settings({ a: '1' }),
      settings({ b: '2' }),
      settings({ b: 2 }),
      { ...settings({ a: 'x'.repeat(300_000) }), metadata: { name: 'large' } },
      { ...settings({}), metadata: { name: 'a', namespace: 'missing' } },
      { ...pod('typo'), specc: {} },
      pod('old', { nodeSelector: { 'beta.kubernetes.io/os': 'linux' } }),
    );
    const inProcess = await runTry('-f', file);
    const overHttp = await runTry('-f', file, '--report', join(directory, 'report.html'));
    expect(inProcess.errors).toHaveLength(2);
    expect(inProcess.notes).toMatchObject([{ assumption: 'cluster-provides' }]);
    expect(overHttp).toEqual({ ...inProcess, stderr: expect.stringContaining(inProcess.stderr) });
  });

  it('with PATH, marks a ready workload that has a warning', async () => {
    const template = container({ envFrom: [{ configMapRef: { name: 'settings' } }] });
    const { stdout } = await runCli([
      'try',
      write(withTemplate('web', template), configMap('setings')),
      '--phases=drain',
    ]);
    expect(stdout).toContain('  warn  Deployment default/web  1/1 ready, with 1 warning\n');
  });

  it('with PATH, does not blame a Service for its rejected Deployment', async () => {
    const report = await runTry(write({ ...deployment('web'), specc: {} }, service('web')));
    expect(report).toMatchObject({
      code: 1,
      errors: [expect.stringContaining('specc')],
      lines: [],
    });
  });
});

describe('tryInstall', () => {
  it('resolves to the report, also for more Services than a /24 holds', async () => {
    const services = Array.from({ length: 260 }, (_, at) =>
      service(`s${at}`, { selector: undefined }),
    );
    const filename = [write(...services, service('web'))];
    const report = await tryInstall({ filename });
    expect(report).toMatchObject({
      ok: false,
      errors: [],
      findings: [{ object: { name: 'web' } }],
    });
  });

  it.each([
    [undefined, 'tryInstall expects an options object'],
    [{}, 'nothing to try'],
    [{ filenam: 'a' }, 'unknown option: filenam; did you mean filename?'],
    [{ command: 'helm install' }, 'for command: expected an array of strings'],
    [{ filename: 'a', timeout: 'soon' }, 'invalid value "soon" for timeout'],
    [{ filename: 'a', ignore: ['nothing'] }, 'unknown rule "nothing"'],
  ])('rejects %j', async (options, message) => {
    await expect(tryInstall(options)).rejects.toMatchObject({
      name: 'ClusterError',
      message: expect.stringContaining(message),
    });
  });
});
