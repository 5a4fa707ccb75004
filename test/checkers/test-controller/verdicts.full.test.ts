// Sweeps of small controllers whose verdict depends on normalization, timing or a kind of stale view.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startSweep, sweepReport } from './sweep.ts';

const timeoutMs = 600_000;
const directory = mkdtempSync(join(tmpdir(), 'frontdesk-verdicts-'));
afterAll(() => rmSync(directory, { recursive: true }));

const quick = ['--parallel=4', '--quiet-period=400ms', '--timeout=700ms'];
const node = (...args) => ['--', process.execPath, ...args];

let fileCount = 0;
function save(content) {
  const path = join(directory, `${++fileCount}.json`);
  writeFileSync(path, JSON.stringify(content));
  return path;
}

const app = (data) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'app' }, data });
const scenario = (...versions) =>
  `--scenario=${save({ steps: versions.map((data) => ({ apply: app(data) })) })}`;

describe('test-controller with a controller that copies an object', () => {
  const tagOf = (ms) => new Date(ms).toISOString().slice(0, 10).replaceAll('-', '');
  // oxlint-disable-next-line frontdesk/deterministic -- A sweep uses the real clock.
  const [yesterday, today] = [Date.now() - 86_400_000, Date.now()].map(tagOf);
  const update = scenario({ image: `app:${yesterday}` }, { image: `app:${today}` });
  const annotation = 'metadata.annotations["example.com/from-version"]';

  it.concurrent.each(
    [
      [[], []],
      [
        ['keeps-version'],
        [
          `ConfigMap default/copy: ${annotation} is "<outdated version of ConfigMap default/app>", expected "<current version of ConfigMap default/app>"`,
        ],
      ],
      [['keeps-version'], [], [`--ignore=ConfigMap/copy:${annotation}`]],
      [
        ['adopts-copy', 'no-version'],
        [`ConfigMap default/copy: data.image is "app:${yesterday}", expected "app:${today}"`],
      ],
    ].map(([bugs, differences, flags = []]) => ({ bugs, differences, flags })),
  )(
    'with the bugs $bugs and the flags $flags, compares the recorded version and the dated tag',
    async ({ bugs, differences, flags }) => {
      const args = [...quick, ...flags, update, '--replay=2/downtime'];
      const report = await sweepReport([...args, ...node('copy-controller.js', '100', ...bugs)]);
      expect(report.findings.flatMap((finding) => finding.differences)).toEqual(differences);
      expect(report).toMatchObject({ code: differences.length, warnings: [], notes: [] });
    },
    timeoutMs,
  );

  it.concurrent(
    'names --quiet-period if the controller polls less often',
    async () => {
      const steps = [{ apply: app({ image: 'a' }) }, { apply: app({ image: 'b' }) }];
      // The controller first acts during this wait, which leaves the steps after it too little time.
      steps.splice(1, 0, { wait: { ...app({}), metadata: { name: 'copy' } } });
      const args = [...quick, '--quiet-period=100ms', '--timeout=30s', '--faults=restart'];
      const more = ['c', 'd'].map((image) => ({ apply: app({ image }) }));
      const file = save({ steps: [...steps, ...more] });
      const report = await sweepReport([
        ...args,
        `--scenario=${file}`,
        ...node('copy-controller.js', '5000'),
      ]);
      expect(report).toMatchObject({ code: 2, findings: [], warnings: [] });
      expect(report.diagnosis.message).toMatch(/ended too early/);
      expect(report.diagnosis.details[1]).toBe(
        'Raise --quiet-period from 0.1 s to more than that.',
      );
    },
    timeoutMs,
  );

  it.concurrent(
    'names the flag that accepts a denied request, which accepts no other',
    async () => {
      const rbac = { apiVersion: 'rbac.authorization.k8s.io/v1', metadata: { name: 'copier' } };
      const account = { kind: 'ServiceAccount', name: 'copier', namespace: 'default' };
      const items = [
        { apiVersion: 'v1', kind: 'ServiceAccount', metadata: rbac.metadata },
        {
          ...rbac,
          kind: 'Role',
          rules: [{ apiGroups: [''], resources: ['configmaps'], verbs: ['*'] }],
        },
        {
          ...rbac,
          kind: 'RoleBinding',
          roleRef: { kind: 'Role', name: 'copier' },
          subjects: [account],
        },
      ];
      const setup = [
        '-f',
        save({ apiVersion: 'v1', kind: 'List', items }),
        '--service-account=copier',
      ];
      const sweep = (permission) =>
        sweepReport([
          ...[...quick, ...setup, scenario({ image: 'a' }), '--replay=clean'],
          `--optional-permission=${permission}`,
          ...node('copy-controller.js', '100', 'optional-list'),
        ]);
      const [other, same] = await Promise.all([sweep('list pods'), sweep('list nodes')]);
      expect(other.findings).toMatchObject([
        { hint: expect.stringMatching(/pass --optional-permission 'list nodes'$/) },
      ]);
      expect(same).toMatchObject({ code: 0, findings: [] });
    },
    timeoutMs,
  );

  it.concurrent(
    'says why the clean runs have used up the time budget',
    async () => {
      const args = ['--quiet-period=1m', '--time-budget=3s', update];
      const { stdout } = await startSweep([...args, ...node('copy-controller.js', '100')]).result;
      expect(stdout).toContain(
        [
          'INCONCLUSIVE: the time budget of 3 s was spent',
          '  Only 0 of the 3 runs without a fault had finished, so no fault was tested.',
          '  Raise --time-budget. These runs alone take over 360 s, because each step waits for --quiet-period.',
        ].join('\n'),
      );
    },
    timeoutMs,
  );
});

describe('a stale view of the settled state', () => {
  const scaling = scenario({ replicas: '2' }, { replicas: '1' }, { replicas: '2' });
  const sweep = (...args) =>
    sweepReport([
      ...quick,
      scaling,
      '--replay=3/stale-view/settled',
      ...node('volume-controller.js', ...args),
    ]);

  it.concurrent(
    'finds the deletion of a live volume, and says what the view held',
    async () => {
      expect((await sweep()).findings).toMatchObject([
        {
          differences: ['Secret default/volume-1: 3 created and 2 deleted, expected 2 and 1'],
          faultDetails: [
            'the view held ConfigMap default/app with data.replicas: "1" (now "2"), data.ready: "1" (now "2")',
          ],
        },
      ]);
    },
    timeoutMs,
  );

  it.concurrent(
    'passes a controller that reads the object again first',
    async () => {
      expect(await sweep('fixed')).toMatchObject({ code: 0, runs: [{ result: 'passed' }] });
    },
    timeoutMs,
  );
});

it.concurrent(
  'a simulated Job does not end while the controller backs off after a fault',
  async () => {
    const report = await sweepReport([
      '--sample=job-timer/sample.yaml',
      '--quiet-period=1s',
      '--parallel=3',
      '--replay=1/server-error/create/configmaps/default/running',
      '--',
      process.execPath,
      'job-timer/controller.js',
    ]);
    expect(report).toMatchObject({ code: 0, runs: [{ result: 'passed' }] });
  },
  timeoutMs,
);

it.concurrent(
  'a recovery that needs the end of a simulated Job passes',
  async () => {
    const report = await sweepReport([
      '--sample=job-timer/short.yaml',
      '--quiet-period=1s',
      '--timeout=8s',
      '--parallel=3',
      '--replay=1/server-error/create/configmaps/default/seen',
      '--',
      process.execPath,
      'job-timer/next-event.js',
    ]);
    expect(report).toMatchObject({ code: 0, runs: [{ result: 'passed' }] });
  },
  timeoutMs,
);
