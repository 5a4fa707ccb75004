// Sweeps of controllers that print the value of a Secret.
import { testController } from '../../../checkers/index.ts';
import { formatters } from '../../../cli/test-controller/report.ts';
import { inputs, startSweep } from './sweep.ts';

const timeoutMs = 600_000;
const password = 'correct-horse-battery';

it.concurrent(
  'no format of a finding has a password that the controller logs',
  async () => {
    const report = await testController({
      command: [process.execPath, `${inputs}/logged-password/controller.mjs`],
      sample: `${inputs}/logged-password/sample.yaml`,
      replay: '1/crash/create/configmaps/default/first',
      parallel: 4,
      quietPeriod: '700ms',
      timeout: '1s',
    });
    expect(report.findings[0].log).toContain(
      'error: cannot set up postgres://app:[Secret db/password]@db:5432/app',
    );
    for (const format of Object.values(formatters)) expect(format(report)).not.toContain(password);
  },
  timeoutMs,
);

it.concurrent(
  'no line of progress has a password that the controller logs',
  async () => {
    const script = `console.log('failed to renew lease with', process.env.PASSWORD); process.exit(1)`;
    const args = ['--sample=logged-password/sample.yaml', '--', process.execPath, '-e', script];
    const { stdout, stderr } = await startSweep(args, { PASSWORD: password }).result;
    expect(stderr).toContain(
      'too slow for a clean run: failed to renew lease with [Secret db/password]',
    );
    expect(stdout + stderr).not.toContain(password);
  },
  timeoutMs,
);
