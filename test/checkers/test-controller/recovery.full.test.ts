// Tests the verdicts that follow a long wait, and the ways in which a sweep avoids such waits.
import { startSweep, sweepReport } from './sweep.ts';

const timeoutMs = 600_000;

const common = ['-f', 'crd.yaml', '--sample=small.yaml', '--parallel=4', '--quiet-period=500ms'];
const argumentsOf = (flags, name, ...bugs) => [
  ...common,
  ...flags,
  '--',
  process.execPath,
  `recovery/${name}.js`,
  ...bugs,
];
const sweep = (...args) => sweepReport(argumentsOf(...args));
const sweepText = (...args) => startSweep(argumentsOf(...args)).result;

it.concurrent(
  'a simulated Job does not end while the controller restarts slowly',
  async () => {
    const report = await sweep(['--timeout=10s', '--replay=1/restart'], 'slow-start');
    expect(report).toMatchObject({ code: 0, runs: [{ result: 'passed' }] });
  },
  timeoutMs,
);

it.concurrent(
  'advanceTime does not let a Job end that starts after it',
  async () => {
    const flags = ['--scenario=recovery/advance-time.yaml', '--replay=2/restart'];
    const args = argumentsOf(flags, 'second-job').filter((it) => !it.startsWith('--sample'));
    expect(await sweepReport(args)).toMatchObject({ code: 0, runs: [{ result: 'passed' }] });
  },
  timeoutMs,
);

describe('late work of the controller', () => {
  const flags = ['--timeout=10s', '--replay=1/server-error/create/configmaps/default/second'];
  const missing = 'ConfigMap default/second: is missing';

  it.concurrent(
    'is a note if it only changes the status, and the bug is still reported',
    async () => {
      const message = expect.stringContaining('status.role changes from "primary" to "replica"');
      expect(await sweep(flags, 'late-status')).toMatchObject({
        code: 1,
        findings: [{ differences: [missing] }],
        notes: [{ assumption: 'late-status', message }],
      });
    },
    timeoutMs,
  );

  it.concurrent(
    'otherwise ends the sweep, which lists what it has seen as unconfirmed',
    async () => {
      expect(await sweep(flags, 'late-status', 'late-object')).toMatchObject({
        code: 2,
        findings: [],
        runs: [{ result: 'inconclusive', details: expect.arrayContaining([missing]) }],
        diagnosis: { message: expect.stringContaining('went on with step 1') },
      });
    },
    timeoutMs,
  );
});

it.concurrent(
  'success with an object missing is a finding of its own beside a failure',
  async () => {
    const { stdout } = await sweepText(
      ['--timeout=2s', '--faults=server-error'],
      'swallowed-error',
    );
    expect(stdout).toContain('Difference: Secret default/password: is missing\n  Requests:');
    expect(stdout).toContain('Failed: 2 findings.');
  },
  timeoutMs,
);

it.concurrent(
  'only the first of several runs with one difference waits for the timeout',
  async () => {
    const flags = ['--timeout=7s', '--faults=server-error', '--parallel=1'];
    const { findings } = await sweep(flags, 'four-children', 'stays-degraded');
    expect(findings.map(({ summary }) => summary)).toEqual([
      'different end state after 7 s',
      ...Array(3).fill('the same differences as in 1/server-error/create/configmaps/default/a'),
    ]);
  },
  timeoutMs,
);

describe('--quick', () => {
  const flags = ['--quick', '--timeout=2s', '--faults=server-error,watch-close,watch-expiry'];

  it.concurrent(
    'passes a correct controller, and says what it left out',
    async () => {
      const { code, runs, coverage } = await sweep(
        [...flags, '--fail-on-warning'],
        'four-children',
      );
      expect(runs.filter(({ result }) => result === 'passed').map(({ id }) => id)).toEqual([
        '1/server-error/create/configmaps/default/a',
        '1/watch-expiry',
        '2/watch-expiry',
      ]);
      expect(coverage.notChecked.slice(0, 2)).toEqual([
        'server-error, watch-close (5 runs), because --quick performs similar runs instead',
        'the steps after the fault, which --quick leaves out for server-error',
      ]);
      expect(code).toBe(0);
    },
    timeoutMs,
  );

  it.concurrent(
    'finds a bug, whose replay performs the whole run',
    async () => {
      expect(await sweep(flags, 'four-children', 'stays-degraded')).toMatchObject({
        code: 1,
        findings: [{ replay: expect.not.stringContaining('--quick') }],
      });
    },
    timeoutMs,
  );

  it.concurrent(
    'is rejected together with every-write',
    async () => {
      expect(await sweepText(['--quick', '--faults=every-write'], 'four-children')).toMatchObject({
        code: 2,
        stderr: expect.stringContaining('--quick leaves out the runs that every-write adds'),
      });
    },
    timeoutMs,
  );
});

// A budget counts real time, so this sweep does not share the machine with the others.
it(
  'a spent budget groups what is unconfirmed, and says what was checked',
  async () => {
    const flags = ['--faults=server-error,restart', '--timeout=10m', '--time-budget=60s'];
    const { code, stdout } = await sweepText(flags, 'four-children', 'stays-degraded');
    expect(stdout.match(/status\.degraded is true/g)).toHaveLength(1);
    expect(stdout).toContain('Also in:    1/server-error/create/configmaps/default/b');
    expect(stdout).toContain('step 1 (apply small.yaml): restart');
    expect(stdout).toContain('--quick');
    expect(code).toBe(2);
  },
  timeoutMs,
);
