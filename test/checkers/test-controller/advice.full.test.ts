import { writeFiles } from '../../support/mock-servers/backend-server.ts';
import { describeWithPodNetwork } from '../../support/programs/describe-with-pod-network.ts';
import { Kubectl } from '../../support/programs/kubectl.ts';
import { startSweep, sweepReport } from './sweep.ts';

const timeoutMs = 180_000;
const clean = ['--replay=clean', '--parallel=3', '--quiet-period=1s'];
const withCrd = [...clean, '-f', 'crd.yaml'];
const controller = (name, ...args) => ['--', process.execPath, `advice/${name}.js`, ...args];

async function sample(fields) {
  const widget = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'demo' } };
  const path = await writeFiles({ 'sample.yaml': JSON.stringify({ ...widget, ...fields }) });
  return `--sample=${path('sample.yaml')}`;
}

it.each([
  ['Add its CRD with -f crd.yaml.', clean, {}],
  ['Change its apiVersion to example.com/v1,', withCrd, { apiVersion: 'example.com/v2' }],
  ['Change its kind to Widget,', withCrd, { kind: 'Widgit' }],
  ['leave the Issuer out', withCrd, { apiVersion: 'example.org/v1', kind: 'Issuer' }],
])(
  'a sample of a kind that is not served gets the advice "%s" and no log',
  async (advice, flags, fields) => {
    expect(
      await sweepReport([...flags, await sample(fields), ...controller('status')]),
    ).toMatchObject({
      code: 2,
      diagnosis: { details: [expect.stringContaining(advice)], log: [] },
    });
  },
  timeoutMs,
);

it.each([
  [/Step 2 .*spec\.sise/, [{}, { spec: { sise: 1 } }]],
  [/Step 1 .*spec\.size/, [{ spec: { size: 'one' } }]],
  [/Step 1 .*metadata\.name/, [{ metadata: { name: 'Demo' } }]],
])(
  'an invalid sample is reported before the controller starts: %s',
  async (message, versions) => {
    const samples = await Promise.all(versions.map(sample));
    const { stderr } = await startSweep([...withCrd, ...samples, '--', 'false']).result;
    expect(stderr).toMatch(message);
    expect(stderr).toContain('Try: Correct Widget');
  },
  timeoutMs,
);

it.each([
  ['status', { code: 2, diagnosis: { details: [expect.stringContaining('Try: Correct Widget')] } }],
  ['extend-crd', { code: 0 }],
])(
  'a sample with an unknown field fails unless the controller adds it to the CRD (%s)',
  async (name, expected) => {
    const args = [...withCrd, await sample({ spec: { color: 'red' } }), ...controller(name)];
    expect(await sweepReport(args)).toMatchObject(expected);
  },
  timeoutMs,
);

it(
  'a Secret of -f may be in the namespace of a sample',
  async () => {
    const metadata = { name: 'demo', namespace: 'shop' };
    const secret = { apiVersion: 'v1', kind: 'Secret', metadata };
    const path = await writeFiles({ 'secret.yaml': JSON.stringify(secret) });
    const args = [...withCrd, '-f', path('secret.yaml'), await sample({ metadata })];
    expect(await sweepReport([...args, ...controller('status')])).toMatchObject({ code: 0 });
  },
  timeoutMs,
);

it(
  'the progress names a missing CRD before the controller starts',
  async () => {
    const { stderr } = await startSweep([...clean, '--sample=small.yaml', '--', 'false']).result;
    expect(stderr).toContain('Try: Add its CRD with -f crd.yaml.');
  },
  timeoutMs,
);

it(
  'a controller that watches another namespace than that of the sample is told both',
  async () => {
    const inShop = await sample({ metadata: { name: 'demo', namespace: 'shop' } });
    const { diagnosis } = await sweepReport([...withCrd, inShop, ...controller('database')]);
    expect(diagnosis.details).toEqual([expect.stringMatching(/namespace default\. .* -n shop/)]);
  },
  timeoutMs,
);

it(
  'a sample whose webhook cannot be called gets advice, and no unrelated log',
  async () => {
    const flags = [...withCrd, '-f', 'webhook.yaml', '--sample=small.yaml'];
    const { diagnosis } = await sweepReport([...flags, ...controller('status')]);
    expect(diagnosis).toMatchObject({ details: [expect.stringContaining('--webhooks')], log: [] });
  },
  timeoutMs,
);

it.each(['plain', 'tenant'])(
  "a sample's namespace is created unless the controller has done so (%s)",
  async (mode) => {
    const flags = ['-f', 'crd.yaml', '--parallel=3', '--quiet-period=1s', '--replay=1/watch-close'];
    const inShop = await sample({ metadata: { name: 'demo', namespace: 'shop' } });
    const report = await sweepReport([...flags, inShop, ...controller('status', mode)]);
    expect(report.runs).not.toEqual([]);
    expect(report).toMatchObject({ code: 0, warnings: [] });
  },
  timeoutMs,
);

it.each([
  ['below-last-size', [expect.stringMatching(/^PersistentVolumeClaim default\/data-db-2 is left/)]],
  ['all', []],
  ['none', []],
  ['scale-down-only', []],
  ['all-but-first', []],
  ['unmarked', []],
])(
  'only a claim that the cleanup has missed gets a warning (%s)',
  async (policy, messages) => {
    const samples = await Promise.all([3, 2].map((size) => sample({ spec: { size } })));
    const { code, warnings } = await sweepReport([
      ...withCrd,
      ...samples,
      ...controller('claims', policy),
    ]);
    expect(warnings.map(({ message }) => message)).toEqual(messages);
    expect(code).toBe(0);
  },
  timeoutMs,
);

describeWithPodNetwork('a Pod with a program', () => {
  const rule = '--pod-program={match: {image: db}, command: [node, advice/refusing-server.js]}';
  const flags = [...withCrd, '--sample=small.yaml', rule];

  it(
    'is quoted if it drops connections, and gets a note for a setting without effect',
    async () => {
      const { stdout, stderr } = await startSweep([...flags, ...controller('database')]).result;
      expect(stderr).toMatch(/Cause: .* closes .*\n +Try: .*--pod-program.*need --allow-remote/);
      expect(stdout + stderr).not.toContain('lacks an object');
      expect(stdout).toContain('setHostnameAsFQDN has no effect');
    },
    timeoutMs,
  );

  it(
    'gets one cause for a command, and a verdict that says if it was scripted',
    async () => {
      const path = await writeFiles({});
      const env = { KUBECTL: (await Kubectl.newest('', path('.'))).path };
      const sweep = (...rules) =>
        startSweep([...flags, ...rules, ...controller('database', 'exec')], env).result;
      const unanswered = await sweep();
      expect(unanswered.stderr.match(/Cause: .*/g)).toEqual([
        'Cause: no --exec rule answers the command "init-db" in Pod db',
      ]);
      expect(unanswered.stdout).not.toContain('were only scripted');
      expect((await sweep('--exec={stdout: ok}')).stdout).toMatch(/^Passed.*were only scripted/m);
    },
    timeoutMs,
  );
});
