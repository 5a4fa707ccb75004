// The faults and checks that --faults all adds, and what the report says about a sweep.
import { testController } from '../../../checkers/index.ts';
import { choicesAddedBy } from '../../../checkers/test-controller/faults/catalog.ts';
import { inputs, startSweep, sweepReport } from './sweep.ts';

const timeoutMs = 600_000;

const quick = ['--parallel=4', '--quiet-period=300ms', '--timeout=700ms'];
const samples = (...names) => ['-f', 'crd.yaml', ...names.map((name) => `--sample=${name}.yaml`)];
const servers = (...bugs) => ['--', process.execPath, 'server-controller.js', ...bugs];
const fromOld = `--upgrade-from=${process.execPath} server-controller.js old`;
const [one, growing, shrinking] = [
  samples('small'),
  samples('small', 'large'),
  samples('large', 'small'),
];

describe('test-controller --faults all', () => {
  it.concurrent(
    'has no finding and no warning for a correct controller',
    async () => {
      const faults = ['crash', ...choicesAddedBy('all').map(({ name }) => name)];
      const args = [...quick, '--timeout=10s', `--faults=${faults}`, fromOld, '--fail-on-warning'];
      const report = await sweepReport([...args, ...growing, ...servers()]);
      expect(report).toMatchObject({ code: 0, findings: [], warnings: [] });
      const passed = report.runs.filter(({ result }) => result === 'passed').map(({ id }) => id);
      expect(passed).toEqual(
        expect.arrayContaining([
          '1/crash/patch/widgets/default/demo/status:2',
          '1/kind-lag/secrets',
          '1/overlap/create/configmaps/default/demo-record',
          '1/drift/edit/configmaps/default/demo',
          '2/skipped-step',
          '2/fresh-creation',
          '2/upgrade',
          '3/recreate',
          '4/stale-view/previous',
        ]),
      );
    },
    timeoutMs,
  );

  it.concurrent.each([
    [
      'stuck-at-starting',
      one,
      '1/crash/patch/widgets/default/demo/status:2',
      'status.phase is "Starting"',
    ],
    ['cached-token', one, '1/kind-lag/secrets', 'Secret default/demo-*: '],
    [
      'cached-token pauses',
      [...one, '--quiet-period=1500ms'],
      '1/kind-lag/secrets',
      'Secret default/demo-*: ',
    ],
    ['deletes-by-name', one, '3/stale-view/previous', 'ConfigMap default/demo-record: '],
    [
      'never-shrinks',
      samples('small', 'huge', 'large'),
      '2/skipped-step',
      'data.size is "2", expected "3"',
    ],
    [
      'late-finalizer',
      one,
      '1/overlap/create/configmaps/default/demo-record',
      'exists, but should not',
    ],
    [
      'remembers-deletion',
      [...one, '--quiet-period=5s'],
      '2/recreate',
      'Pod default/demo: is missing',
    ],
    [
      'forgets-restart',
      [...growing, '--faults=skipped-work'],
      '2/crash/update/configmaps/default/demo',
      'Pod default/demo: was not replaced',
    ],
    ['replaces-pods', [...one, fromOld], '1/upgrade', 'Pod default/demo: was replaced'],
    ['edits-pods', [...one, fromOld], '1/upgrade', 'Pod default/demo: patch was rejected'],
  ])(
    'finds the bug %s',
    async (bug, args, run, difference) => {
      const report = await sweepReport([
        ...quick,
        ...args,
        '--replay',
        run,
        ...servers(...bug.split(' ')),
      ]);
      expect(report).toMatchObject({ code: 1, findings: [{ run }] });
      expect(report.findings[0].differences).toContainEqual(expect.stringContaining(difference));
      if (run.endsWith(':2'))
        expect(report.findings[0].faultDetails).toEqual([
          expect.stringMatching(/^write 2 changes status.* to /),
        ]);
    },
    timeoutMs,
  );

  it.concurrent(
    'warns about a key that an update keeps, which fails JUnit with --fail-on-warning',
    async () => {
      const args = [
        ...quick,
        ...shrinking,
        '--faults=fresh-creation',
        '--fail-on-warning',
        '-ojunit',
      ];
      const { code, stdout } = await startSweep([...args, ...servers('keeps-keys')]).result;
      expect(stdout).toMatch(
        /<failure message="1 warning">Warning: ConfigMap default\/demo: data.clustered is &#34;true&#34; after an update, but unset after a fresh creation/,
      );
      expect(code).toBe(1);
    },
    timeoutMs,
  );

  it.concurrent.each([
    [[], 'failed', undefined],
    [['drift=ConfigMap default/demo'], 'passed', true],
  ])(
    'warns about drift in testController(), with accept: %j',
    async (accept, result, ignored) => {
      const replay = '1/drift/delete/configmaps/default/demo';
      const report = await testController({
        filename: `${inputs}/crd.yaml`,
        sample: [`${inputs}/small.yaml`],
        command: [process.execPath, `${inputs}/server-controller.js`, 'ignores-config'],
        ...{ parallel: 4, quietPeriod: 300, timeout: '700ms', failOnWarning: true, accept, replay },
      });
      expect(report).toMatchObject({ result, findings: [] });
      const message = expect.stringMatching(/^ConfigMap default\/demo: is missing; /);
      expect(report.warnings).toEqual([{ type: 'drift', message, runs: [replay], ignored }]);
    },
    timeoutMs,
  );
});

describe('test-controller with polling controllers', () => {
  const sweep = (sample, run, ...command) =>
    sweepReport([
      ...[
        ...quick,
        '--quiet-period=700ms',
        '-f',
        'polling/crds.yaml',
        `--sample=polling/${sample}.yaml`,
      ],
      ...[run, '--', process.execPath, `polling/${command[0]}`, ...command.slice(1)],
    ]);
  const crash = (path) => `--replay=1/crash/${path}`;
  const afterMarker = crash('create/configmaps/default/shop');

  it.concurrent.each([
    [
      'App',
      crash('create/networkpolicies/default/shop'),
      'ctl.mjs policy all',
      'NetworkPolicy default/shop: spec.ingress[*] is {}, expected unset',
    ],
    [
      'App',
      crash('patch/configmaps/default/pool'),
      'ctl.mjs ipam 10.20.7',
      'App default/shop: status.address is "10.20.7.2", expected "10.20.7.1"',
    ],
    [
      'Lease',
      afterMarker,
      'ctl.mjs status leases',
      'Lease.example.com default/shop: status.phase is unset, expected "Bound"',
    ],
    ['Service', afterMarker, 'ctl.mjs service services', 'Service default/shop: is missing'],
    [
      'source',
      crash('create/secrets/default/a'),
      'chatty.mjs 10100',
      'Secret default/b: is missing',
    ],
  ])(
    'finds the bug with %s and %s',
    async (sample, run, command, difference) => {
      const { findings } = await sweep(sample, run, ...command.split(' '));
      expect(findings).toMatchObject([
        {
          differences: expect.arrayContaining([difference]),
          hint: expect.stringMatching(/may only be waiting/),
        },
      ]);
    },
    timeoutMs,
  );

  it.concurrent(
    'samples 100 equal writes, and says so',
    async () => {
      const report = await sweep('source', '--faults=crash', 'fanout.mjs', '100');
      expect(report).toMatchObject({ code: 0, notes: [{ assumption: 'similar-writes' }] });
      expect(report.coverage.checked).toEqual(
        [0, 50, 99].map((number) => `create Secret default/copy-${number} in step 1: crash`),
      );
    },
    timeoutMs,
  );
});
