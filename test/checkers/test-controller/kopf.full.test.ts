// Reproduces two public bugs of kopf with its releases on PyPI.
import { execFile, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { sweepReport } from './sweep.ts';
import { describeNeeding } from '../../support/needing.ts';

const hasPython = spawnSync('python3', ['-c', 'import ensurepip, venv']).status === 0;
const directory = mkdtempSync(join(tmpdir(), 'frontdesk-kopf-'));
afterAll(() => rmSync(directory, { recursive: true }));

const run = promisify(execFile);
let environment;

/** The releases share their dependencies, and PYTHONPATH selects one. */
async function sweepWithKopf(version, ...flags) {
  const python = join(directory, 'venv/bin/python');
  const install = (...args) => run(python, ['-m', 'pip', 'install', '--quiet', ...args]);
  await (environment ??= run('python3', ['-m', 'venv', join(directory, 'venv')]).then(() =>
    install('kopf==1.44.0'),
  ));
  await install('--no-deps', '--target', join(directory, version), `kopf==${version}`);
  const command = [python, '-B', '-m', 'kopf', 'run', '--standalone', '-A', 'kopf_operator.py'];
  const scenario = ['-f', 'crd.yaml', '--sample', 'small.yaml', '--parallel', '3'];
  return sweepReport([...scenario, '--quiet-period', '1s', ...flags, '--', ...command], {
    PYTHONPATH: join(directory, version),
  });
}

describeNeeding('python3 with venv', hasPython)('test-controller with kopf', () => {
  it('finds that 1.41.1 runs a handler twice when its watch lags, and 1.42.0 does not', async () => {
    const flags = ['--faults', 'watch-lag', '--timeout', '2s'];
    const [buggy, fixed] = await Promise.all([
      sweepWithKopf('1.41.1', ...flags),
      sweepWithKopf('1.42.0', ...flags),
    ]);
    expect(buggy.findings).toMatchObject([{ type: 'extra-creations', run: '1/watch-lag' }]);
    expect(buggy.findings[0].differences).toContain(
      'ConfigMap default/demo-*: 2 exist, expected 1',
    );
    expect(fixed).toMatchObject({ result: 'passed', code: 0 });
  }, 400_000);

  // The fixed release reconnects after 70 seconds, so this runs only with TEST_STALLED_WATCH=1.
  (process.env['TEST_STALLED_WATCH'] ? it : it.skip)(
    'finds that 1.43.0 never recovers from a stalled watch, and 1.44.0 does',
    async () => {
      const flags = ['--faults', 'watch-stall', '--timeout', '90s'];
      const [buggy, fixed] = await Promise.all([
        sweepWithKopf('1.43.0', ...flags),
        sweepWithKopf('1.44.0', ...flags),
      ]);
      expect(buggy.findings).toMatchObject([{ type: 'no-recovery', run: '1/watch-stall' }]);
      expect(fixed).toMatchObject({ result: 'passed', code: 0 });
    },
    900_000,
  );
});
