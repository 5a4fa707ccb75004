// Compares the output of `frontdesk get` with that of the real kubectl on the same server.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Kubectl } from '../../support/programs/kubectl.ts';
import { useCli } from '../in-process.ts';

const pod = (name: string, memory: string, labels?: object, spec?: object) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, labels, annotations: { 'example.com/note': 'a<b & "c"', lines: 'x\ny' } },
  spec: {
    containers: [
      { name: 'main', image: 'nginx', args: ['a', 'b'], resources: { limits: { memory } } },
      { name: 'proxy', image: 'envoy' },
    ],
    ...spec,
  },
});

const cli = useCli({
  objects: [
    pod(
      'web-10',
      '1Gi',
      { tier: 'web', 'tier.x': 'y', app: 'shop' },
      { activeDeadlineSeconds: 100 },
    ),
    pod('web-9', '200Mi', { app: 'shop' }, { activeDeadlineSeconds: 20, nodeName: 'node-1' }),
    pod('worker', '64Mi'),
  ],
});
const home = mkdtempSync(join(tmpdir(), 'frontdesk-kubectl-'));
afterAll(() => {
  rmSync(home, { recursive: true });
});

/** An age changes between the two commands, and the padding after it changes too. */
const withoutAges = (text: string): string =>
  text.replace(/(?<=   )(?:\d+[sm])+(?: +|$)/gm, 'AGE ');

async function runBoth(args: readonly string[]) {
  const kubectl = await Kubectl.newest(cli.kubeconfigPath(), home);
  return Promise.all([cli.run('get', ...args), kubectl.run(['get', ...args])]);
}

it.each(
  [
    ['pods', '--show-labels', '-A'],
    ['pods', '-L', 'app,example.com/none', '-Ltier', '--show-labels'],
    ['pods', '--no-headers', '--field-selector=spec.nodeName=node-1'],
    ['pods,namespaces', '--no-headers', '--show-labels'],
    ['pods', '--no-headers', '-n', 'nosuch'],
    ['pods', '--sort-by=.metadata.name'],
    ['pods', '--sort-by={.spec.containers[0].resources.limits.memory}', '-o', 'name'],
    ['pods', '--sort-by=spec.activeDeadlineSeconds', '-o', 'jsonpath={.items[*].metadata.name}'],
    [
      'pods',
      '-o',
      'jsonpath={.kind}: {range .items[*]}{.metadata.name}{"\\t"}{range .spec.containers[*]}{.image},{end}{\'\\n\'}{end}',
    ],
    [
      'pods',
      '-o',
      "jsonpath={.items[*]['metadata.name', 'status.phase']} {.items[0,2].kind} {.items[::2].metadata.name} {.items[-1:].metadata.name}",
    ],
    ['pods', '-o', 'jsonpath={.items[?(@.spec.activeDeadlineSeconds>50)].metadata.name} {..image}'],
    [
      'pod/web-10',
      '-o',
      'jsonpath={.metadata.annotations} {.metadata.annotations.example\\.com/note} {.spec.containers[0]} {.spec.enableServiceLinks} {.missing}{"}"} {.metadata.managedFields[0].operation}',
    ],
    [
      'pods',
      '-o',
      'custom-columns=Name:.metadata.name,N:spec.priority,NODE:{.spec.nodeName},IMAGES:.spec.containers[*].image,L:.metadata.labels,ARGS:.spec.containers[0].args',
    ],
    [
      'pod/worker',
      '--no-headers',
      '-o',
      'custom-columns=A:.spec.priority,B:.spec.containers[?(@.name=="proxy")].image',
    ],
    ['pods', '-o', 'jsonpath={.items[].spec.containers[].image}'],
    [
      'pods',
      '--sort-by=.spec.containers[].resources.limits.memory',
      '-o',
      'custom-columns=IMAGE:.spec.containers[].image',
    ],
    ['pods', '-l', 'app=none', '-o', 'custom-columns=NAME:.metadata.name'],
  ].map((args) => [args]),
)('get prints what kubectl prints: %j', async (args) => {
  const [ours, theirs] = await runBoth(args);
  expect([ours.code, theirs.code]).toEqual([0, 0]);
  expect(withoutAges(ours.stdout)).toBe(withoutAges(theirs.stdout));
  expect(ours.stderr).toBe(theirs.stderr);
});

it.each([
  ['index out of bounds: index 0, length 0', 'pods -l app=none -o jsonpath={.items[0].kind}'],
  ['unclosed action', 'pods -o jsonpath={.items'],
  ['{end} has no {range}', 'pods -o jsonpath={end}'],
  ['-o jsonpath needs a value', 'pods -o jsonpath'],
  ['expected HEADER:PATH', 'pods -o custom-columns=NAME'],
  ['no object has the field', 'pods --sort-by=.metadata.nmae -o name'],
  ['--show-labels cannot be used with -o json', 'pods --show-labels -o json'],
  ['either resource names or a selector', 'pods worker --field-selector=spec.nodeName=a'],
  ['field label not supported', 'pods --field-selector=spec.color=red'],
  ['User "ann" cannot list', 'pods --as=ann'],
  ['context "other" was not found', 'pods --context=other'],
])('get fails as kubectl does: %s', async (message, args) => {
  const [ours, theirs] = await runBoth(args.split(' '));
  expect(ours).toMatchObject({ stdout: '', stderr: expect.stringContaining(message) });
  expect([ours.code, theirs.code]).not.toContain(0);
});
