import { sweepReport } from '../sweep.ts';

const timeoutMs = 120_000;
const terminating =
  'Widget default/demo is still terminating, with finalizers [example.com/cleanup]';

const sweep = (flags, ...behavior) =>
  sweepReport([
    ...['-f', 'crd.yaml', '--sample=small.yaml', '--replay=clean', '--parallel=3'],
    ...['--quiet-period=300ms', ...flags],
    ...['--', process.execPath, 'finalizer-controller.js', ...behavior],
  ]);

it(
  'a finalizer that is never removed is a finding',
  async () => {
    expect(await sweep(['--timeout=1s'])).toMatchObject({
      code: 1,
      findings: [{ type: 'stuck-finalizer', run: 'clean', differences: [terminating] }],
      warnings: [],
    });
  },
  timeoutMs,
);

it.each([
  ['is removed after the quiet period', [], ['slow']],
  ['waits for a server that the test lacks', ['--timeout=1s'], ['needs-server']],
  ['is accepted', ['--accept=still-terminating=Widget default/demo is'], []],
])(
  'a finalizer that %s is only a warning',
  async (_case, flags, behavior) => {
    expect(await sweep(flags, ...behavior)).toMatchObject({
      code: 0,
      warnings: [{ type: 'still-terminating', message: terminating }],
    });
  },
  timeoutMs,
);
