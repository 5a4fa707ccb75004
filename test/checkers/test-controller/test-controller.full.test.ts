import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Kubectl } from '../../support/programs/kubectl.ts';
import { program } from '../../support/program.ts';
import { until } from '../../support/until.ts';
import { exampleOperatorArguments } from './example-operator.ts';
import { inputs, startSweep, sweepReport } from './sweep.ts';

const timeoutMs = 600_000;
const directory = mkdtempSync(join(tmpdir(), 'frontdesk-sweep-'));
afterAll(() => rmSync(directory, { recursive: true }));

const quick = ['-f', 'crd.yaml', '--parallel=4', '--quiet-period=300ms', '--timeout=1s'];
const withSample = [...quick, '--sample=small.yaml'];
const widgets = (...bugs) => ['--', process.execPath, 'widget-controller.js', ...bugs];
const script = (code) => ['--', process.execPath, '-e', code];

describe('frontdesk test-controller', () => {
  it.concurrent(
    'applies every fault to a correct controller, and finds nothing',
    async () => {
      const report = await sweepReport([...withSample, '--timeout=10s', ...widgets()]);
      expect(report).toMatchObject({ code: 0, result: 'passed', findings: [], warnings: [] });
      const idsOf = (result) =>
        report.runs.filter((run) => run.result === result).map(({ id }) => id);
      expect(idsOf('not-applicable')).toEqual([
        '1/conflict/create/secrets/default/demo',
        '1/conflict/create/configmaps/default/demo-*',
      ]);
      expect(idsOf('passed')).toHaveLength(22);
    },
    timeoutMs,
  );

  it.concurrent(
    'passes the example operator with its own permissions',
    async () => {
      const args = await exampleOperatorArguments(directory);
      const report = await sweepReport(['--faults=crash', '--quiet-period=1s', ...args]);
      expect(report).toMatchObject({ code: 0, findings: [], warnings: [], unusedPermissions: [] });
    },
    timeoutMs,
  );

  it.concurrent.each([
    [
      'trusts-cache',
      '1/kind-lag/configmaps',
      'extra-creations',
      /^ConfigMap default\/demo-\*: \d+ created/,
    ],
    ['no-reconnect', '1/watch-close', 'no-recovery', /^Secret default\/demo: is missing$/],
    [
      'no-reconnect',
      '1/watch-expiry',
      'no-recovery',
      /^Widget default\/demo: status.size is unset/,
    ],
    ['password-at-start', '1/restart', 'writes-after-restart', /data.password was changed$/],
    [
      'password-twice',
      '1/conflict/patch/widgets/default/demo/status',
      'different-end-state',
      /^Secret default\/demo: data.password was changed once, expected 0 times$/,
    ],
    [
      'restless-after-error',
      '1/server-error/create/secrets/default/demo',
      'never-at-rest',
      /^\d+ x patch Widget\/status default\/demo: 200$/,
    ],
  ])(
    'finds the bug %s with %s',
    async (bug, run, type, difference) => {
      const report = await sweepReport([...withSample, '--replay', run, ...widgets(bug)]);
      expect(report).toMatchObject({ code: 1, result: 'failed', findings: [{ type, run }] });
      expect(report.findings[0].differences).toContainEqual(expect.stringMatching(difference));
    },
    timeoutMs,
  );

  it.concurrent(
    'watch-lag shows the duplicates of a controller that keeps retrying on its outdated cache',
    async () => {
      const args = [...withSample, '--timeout=10s', '--replay=1/watch-lag'];
      const report = await sweepReport([...args, ...widgets('trusts-cache')]);
      expect(report).toMatchObject({ code: 1, findings: [{ type: 'extra-creations' }] });
    },
    timeoutMs,
  );

  it.concurrent(
    'warns about a controller that exits on an error and then recovers',
    async () => {
      const run = '1/server-error/create/secrets/default/demo';
      const args = [...withSample, '--timeout=10s', '--replay', run, ...widgets('panics')];
      const message = 'the controller exited with code 2, and recovered after a restart';
      expect(await sweepReport(args)).toMatchObject({
        code: 0,
        warnings: [{ message, runs: [run] }],
      });
    },
    timeoutMs,
  );

  it.concurrent(
    'prints a finding with a command that replays only its run',
    async () => {
      const args = [...withSample, '--faults', 'crash', ...widgets('status-first')];
      const { code, stdout, stderr } = await startSweep(args).result;
      expect(stdout).toContain(
        [
          'FINDING: no recovery within 1 s',
          '  Fault:      crash after patch Widget/status default/demo, in step 1 (apply small.yaml)',
          '  Difference: ConfigMap default/demo-*: 0 exist, expected 1',
          '              Secret default/demo: is missing',
          '  Requests:   patch Widget/status default/demo: committed, then the controller was killed',
          '  Log:        (frontdesk killed the controller)',
        ].join('\n'),
      );
      expect(stderr).toMatch(/^\[3\/3\] \w+ 1\/crash\//m);
      expect(code).toBe(1);
      const [, replay] = /Replay: +frontdesk test-controller (.*)/.exec(stdout);
      const command = `"${process.execPath}" "${program}" test-controller -o junit --timeout=1s ${replay}`;
      const failure = await promisify(execFile)('sh', ['-c', command], { cwd: inputs }).catch(
        (e) => e,
      );
      expect(failure.stdout).toContain('tests="2" failures="1" errors="0"');
      expect(failure.code).toBe(1);
    },
    timeoutMs,
  );

  it.concurrent(
    'reports denied requests, unused permissions and what is left behind',
    async () => {
      const account = ['-f', 'rbac.yaml', '--service-account', 'shop/widgets', '-n', 'shop'];
      const args = [...withSample, ...account, '--faults=conflict'];
      const report = await sweepReport([...args, ...widgets('password-twice', 'no-owner')]);
      expect(report.findings).toContainEqual(
        expect.objectContaining({
          summary: 'RBAC denied "update secrets"',
          run: '1/conflict/patch/widgets/shop/demo/status',
        }),
      );
      expect(report.unusedPermissions).toEqual(['Role widgets: list on secrets']);
      expect(report.warnings).toEqual([
        {
          type: 'left-after-deletion',
          message: 'Secret shop/demo is left after the deletion',
          runs: ['clean'],
        },
      ]);
    },
    timeoutMs,
  );

  it.concurrent(
    'runs each kind of step, with a webhook that is down during one',
    async () => {
      const args = [...quick, '-f', 'webhook.yaml', '--scenario=scenario.yaml', '--timeout=30s'];
      const controller = widgets('webhook', '{port:webhook}', '{cert-dir}');
      const report = await sweepReport([...args, '--replay=1/downtime', ...controller]);
      expect(report).toMatchObject({ code: 0, runs: [{ result: 'passed' }], warnings: [] });
    },
    timeoutMs,
  );

  it.concurrent.each([
    [script('setInterval(() => {}, 1000)'), /did not connect within 1 s$/],
    [widgets('restless'), /step 1 \(apply small.yaml\): the controller did not settle within 1 s$/],
    [['--time-budget=1ms', ...widgets()], /^the time budget of 0 s was spent$/],
    [
      ['--faults=conflict', '--replay=1/conflict/create/secrets/default/demo', ...widgets()],
      /^no selected/,
    ],
  ])(
    'gives a diagnosis and no finding for %j',
    async (args, message) => {
      const report = await sweepReport([...withSample, ...args]);
      expect(report).toMatchObject({ code: 2, result: 'inconclusive', findings: [] });
      expect(report.diagnosis.message).toMatch(message);
    },
    timeoutMs,
  );

  it.concurrent(
    'passes a controller that waits for the next event after a conflict',
    async () => {
      const args = [...withSample, '--replay=1/conflict/patch/widgets/default/demo/status'];
      const report = await sweepReport([...args, ...widgets('awaits-event')]);
      expect(report).toMatchObject({ code: 0, runs: [{ result: 'passed' }] });
    },
    timeoutMs,
  );

  it.concurrent(
    'names the rejected request of a controller that cannot acquire its Lease',
    async () => {
      const { diagnosis } = await sweepReport([...withSample, ...widgets('lease-elsewhere')]);
      expect(diagnosis.details).toEqual([
        '1 x create Lease system/lock: 404 namespaces "system" not found',
        'If it needs a namespace, a CRD or a role, add the manifest with -f.',
      ]);
    },
    timeoutMs,
  );

  it.concurrent(
    'has no finding if a fault only brings forward a late write',
    async () => {
      const args = [...withSample, '--replay=1/downtime', '--timeout=3s', ...widgets('late')];
      const { findings, diagnosis } = await sweepReport(args);
      expect(findings).toEqual([]);
      // On a slow machine, the write falls within the quiet period.
      if (diagnosis) expect(diagnosis.message).toMatch(/went on with step 1 .* more than 0.3 s$/);
    },
    timeoutMs,
  );

  it.concurrent(
    'answers commands in Pods from the exec rules of a scenario',
    async () => {
      const env = { KUBECTL: (await Kubectl.newest('', directory)).path };
      const args = [...quick, '--scenario=exec.yaml', '--replay=clean', ...widgets()];
      expect(await sweepReport(args, env)).toMatchObject({ code: 0, runs: [] });
    },
    timeoutMs,
  );

  it.concurrent('shows the output of a controller that exits, which sees no other cluster', async () => {
    const env = {
      KUBECONFIG: '/other',
      KUBERNETES_SERVICE_HOST: 'other',
      HELM_KUBETOKEN: 'other',
    };
    const print = `const { env, argv } = process;
      console.log(Object.values(env).filter((value) => /^.?other$/.test(value)).length,
        env.KUBECONFIG === argv[1], new Set(argv.slice(2).map(Number)).size);
      process.exitCode = 3`;
    const placeholders = ['{kubeconfig}', '{port}', '{port}', '{port:a}', '{port:a}'];
    const { diagnosis } = await sweepReport(
      [...withSample, ...script(print), ...placeholders],
      env,
    );
    expect(diagnosis.message).toMatch(/exited with code 3 before it connected$/);
    expect(diagnosis.log).toEqual(['0 true 3', '(the controller exited with code 3)']);
  });

  it.concurrent(
    'leaves no process and no file behind after Ctrl-C',
    async () => {
      const [pidFile, TMPDIR] = [join(directory, 'pid'), mkdtempSync(join(directory, 'tmp-'))];
      const wrapper = [
        '--',
        'sh',
        '-c',
        `touch "$TMPDIR/frontdesk-controller"; trap '' INT TERM; sleep 600 & echo $! > "$0"; wait`,
        pidFile,
      ];
      const args = [...withSample, '--parallel=1', '--timeout=1m', ...wrapper];
      const { child, result } = startSweep(args, { TMPDIR });
      await until(() => existsSync(pidFile) && readFileSync(pidFile, 'utf8') !== '', 60_000);
      child.kill('SIGINT');
      expect(await result).toMatchObject({ code: 130, stdout: expect.stringContaining('SIGINT') });
      const stateOf = promisify(execFile)('ps', [
        '-o',
        'stat=',
        readFileSync(pidFile, 'utf8').trim(),
      ]);
      // A container's init process may leave a zombie.
      expect((await stateOf.catch((error) => error)).stdout.trim()).toMatch(/^(Z.*)?$/);
      expect(readdirSync(TMPDIR).filter((name) => name.startsWith('frontdesk-'))).toEqual([]);
    },
    timeoutMs,
  );
});
