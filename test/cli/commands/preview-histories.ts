// Generates histories of one object, and checks before each apply that its previews foretell it.
import * as fc from 'fast-check';
import { parseYamlDocument } from '../../../apiserver/apimachinery/yaml/yaml.ts';
import { formatValue } from '../../../cli/commands/inspect-format.ts';
import { lastApplied } from '../../client/apply/apply-fixture.ts';
import { expectFewWithoutVerdict } from '../../support/no-verdict.ts';
import { seed } from '../../support/seeds.ts';

const optional = (fields) => fc.record(fields, { requiredKeys: [], noNullPrototype: true });
const required = (fields) => fc.record(fields, { noNullPrototype: true });
const text = fc.constantFrom('one', 'two');
const strings = optional({ a: text, b: text, c: text });
const listOf = (key, keys, item, minLength = 0) =>
  fc
    .shuffledSubarray(keys, { minLength })
    .chain((chosen) => fc.tuple(...chosen.map((id) => item.map((it) => ({ [key]: id, ...it })))));
/** A value that makes the manifest too large for the last-applied annotation. */
const large = 'x'.repeat(256 * 1024);
const rarelyLarge = fc.constantFrom('one', 'two', 'one', large);

const container = fc
  .tuple(
    fc.constantFrom('nginx:1', 'nginx:latest'),
    optional({
      args: fc.shuffledSubarray(['-a', '-b'], { minLength: 1 }),
      env: listOf(
        'name',
        ['A', 'B', 'C'],
        fc.oneof(
          required({ value: text }),
          fc.constant({ valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } }),
        ),
      ),
      ports: listOf('containerPort', [53, 80], optional({ protocol: fc.constant('UDP') })),
      readinessProbe: fc.constantFrom({ httpGet: { port: 80 } }, { exec: { command: ['true'] } }),
    }),
  )
  .map(([image, fields]) => ({ image, ...fields }));

const podSpec = fc.record(
  {
    containers: listOf('name', ['app', 'proxy'], container, 1),
    nodeSelector: strings,
    volumes: listOf(
      'name',
      ['data', 'cache'],
      fc.constantFrom({ emptyDir: {} }, { configMap: { name: 'settings' } }),
    ),
  },
  { requiredKeys: ['containers'], noNullPrototype: true },
);

const withSpec = (fixed, fields) => fields.map((spec) => ({ spec: { ...fixed, ...spec } }));
const labels = { app: 'web' };

const contents = {
  'v1 ConfigMap': required({ data: optional({ a: text, b: text, c: rarelyLarge }) }),
  'v1 Service': fc
    .tuple(
      fc.shuffledSubarray(
        [
          { name: 'dns', port: 53 },
          { name: 'dns-udp', port: 53, protocol: 'UDP' },
          { name: 'web', port: 80, targetPort: 8080 },
        ],
        { minLength: 1 },
      ),
      optional({ selector: strings, sessionAffinity: fc.constantFrom('None', 'ClientIP') }),
    )
    .map(([ports, spec]) => ({ spec: { clusterIP: 'None', ports, ...spec } })),
  'apps/v1 Deployment': podSpec.chain((spec) =>
    withSpec(
      { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
      optional({
        replicas: fc.constantFrom(1, 2),
        strategy: fc.constantFrom({ type: 'Recreate' }, { rollingUpdate: { maxSurge: 1 } }),
      }),
    ),
  ),
  'example.com/v1 Widget': withSpec(
    {},
    optional({
      size: fc.constantFrom(1, 2),
      note: rarelyLarge,
      parts: listOf('name', ['a', 'b', 'c'], optional({ color: text, shape: text })),
      tags: fc.shuffledSubarray(['a', 'b', 'c']),
      steps: fc.shuffledSubarray(['a', 'b']),
      selector: strings,
      free: optional({ nested: strings, list: fc.shuffledSubarray([1, 2]) }),
    }),
  ),
};

const string = { type: 'string' };
const widgetSpec = {
  size: { type: 'integer', default: 1 },
  note: string,
  parts: {
    type: 'array',
    'x-kubernetes-list-type': 'map',
    'x-kubernetes-list-map-keys': ['name'],
    items: {
      type: 'object',
      required: ['name'],
      properties: { name: string, color: string, shape: { ...string, default: 'round' } },
    },
  },
  tags: { type: 'array', 'x-kubernetes-list-type': 'set', items: string },
  steps: { type: 'array', items: string },
  selector: { type: 'object', 'x-kubernetes-map-type': 'atomic', additionalProperties: string },
  free: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
};

export const widgetCrd = (properties = widgetSpec) => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'widgets.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { plural: 'widgets', kind: 'Widget' },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: {
          openAPIV3Schema: { type: 'object', properties: { spec: { type: 'object', properties } } },
        },
      },
    ],
  },
});

const modes = fc.oneof(
  { weight: 3, arbitrary: fc.constant('') },
  { weight: 3, arbitrary: fc.constant('--server-side') },
  { weight: 1, arbitrary: fc.constant('--server-side --force-conflicts') },
  {
    weight: 3,
    arbitrary: fc.constantFrom(
      '--server-side=false --field-manager=kubectl-client-side-apply',
      '--server-side --field-manager=kubectl',
      '--field-manager=deployer',
      '--field-manager=deployer --force-conflicts',
    ),
  },
);

function historiesOf(type) {
  const [apiVersion, kind] = type.split(' ');
  const manifest = fc
    .tuple(contents[type], optional({ labels: strings, annotations: strings }))
    .map(([content, metadata]) => ({ apiVersion, kind, metadata, ...content }));
  const apply = required({ flags: modes, manifest });
  const patch = required({ patchedBy: fc.constantFrom('oncall', 'frontdesk'), manifest });
  const step = fc.oneof({ weight: 4, arbitrary: apply }, { weight: 1, arbitrary: patch });
  return fc.array(step, { minLength: 2, maxLength: 6 });
}

export const previewedKinds = Object.keys(contents);

/** Leaves out what the server chooses at each write, and the managers, which -o does not print. */
function withoutIdentity(object) {
  const copy = structuredClone(object);
  for (const name of ['uid', 'creationTimestamp', 'resourceVersion', 'managedFields'])
    Reflect.deleteProperty(copy.metadata, name);
  return copy;
}

/** Leaves out what `diff` does not print. */
function asInDiff(object) {
  const copy = structuredClone(object);
  delete copy.metadata.managedFields;
  delete copy.metadata.annotations?.[lastApplied];
  if (Object.keys(copy.metadata.annotations ?? {}).length === 0) delete copy.metadata.annotations;
  return copy;
}

/** Does what patch(1) does. */
function applyDiff(object, diff) {
  const lines = object === undefined ? [] : formatValue(object, 'yaml', true).split('\n');
  for (const hunk of diff.split(/^@@ -/m).slice(1).toReversed()) {
    const body = hunk.split('\n').slice(1, -1);
    const sideOf = (other) => body.filter((it) => !it.startsWith(other)).map((it) => it.slice(1));
    const start = Math.max(Number.parseInt(hunk) - 1, 0);
    expect(lines.splice(start, sideOf('+').length, ...sideOf('-'))).toEqual(sideOf('+'));
  }
  return parseYamlDocument(lines.join('\n'));
}

const errorsOf = ({ stderr }) => stderr.replaceAll(/^Warning: .*\n/gm, '');

/** Returns 'no verdict' if the apply met a bug of the server, and otherwise 'equal'. */
async function checkApply({ run, write, client, isServerBug, undoServerBug }, manifest, flags) {
  const file = await write('previewed.yaml', manifest);
  const command = (...words) => run(...words, '-f', file, ...flags.split(' ').filter(Boolean));
  const read = () =>
    client()
      .get(manifest)
      .catch((error) => {
        if (error.code !== 404) throw error;
      });
  const before = await read();
  const diff = await command('diff');
  const dryRun = await command('apply', '--dry-run=server');
  const printed = await command('apply', '--dry-run=server', '-o', 'json');
  expect(await read()).toEqual(before);

  const real = await command('apply');
  const after = await read();
  // A request that the preview sends as it is gets the same error, and is compared as usual.
  if (isServerBug?.(real.stderr, manifest) && !isServerBug(dryRun.stderr, manifest)) {
    expect([dryRun, printed].map(({ code }) => code)).toEqual([0, 0]);
    expect([diff, dryRun, printed].map(errorsOf)).toEqual(['', '', '']);
    expect(errorsOf(real)).toMatch(
      real.code === 0 ? /^$/ : /^.*error from server \(Invalid\).*\n$/i,
    );
    return 'no verdict';
  }
  expect({ ...dryRun, stdout: dryRun.stdout.replace(' (server dry run)', '') }).toEqual(real);
  expect(errorsOf(diff)).toBe(errorsOf(real));
  if (real.code !== 0) {
    expect(diff.code).toBe(2);
    expect(after && asInDiff(withoutIdentity(after))).toEqual(
      before && asInDiff(withoutIdentity(before)),
    );
    return 'equal';
  }
  const previewed = JSON.parse(printed.stdout);
  const withoutBug = undoServerBug?.(after, previewed);
  const expected = withoutBug ?? after;
  expect(withoutIdentity(previewed)).toEqual(withoutIdentity(expected));
  expect(diff.code).toBe(diff.stdout === '' ? 0 : 1);
  const foretold = applyDiff(before && asInDiff(before), diff.stdout);
  // A diff is empty if the last-applied annotation alone raises the generation.
  if (diff.stdout === '') foretold.metadata.generation = after.metadata.generation;
  expect(withoutIdentity(foretold)).toEqual(withoutIdentity(asInDiff(expected)));
  return withoutBug === undefined ? 'equal' : 'no verdict';
}

let objectCount = 0;

/**
 * Returns the result of each apply. `cli` has the methods of `useCli()`. For a server other than
 * frontdesk, it also has `isServerBug(stderr, manifest)` and `undoServerBug(stored, previewed)`.
 */
export async function checkHistory(cli, steps) {
  const name = `previewed-${++objectCount}`;
  const results = [];
  for (const { flags, patchedBy, manifest } of steps) {
    const named = { ...manifest, metadata: { ...manifest.metadata, name, namespace: 'default' } };
    if (patchedBy === undefined) results.push(await checkApply(cli, named, flags));
    else
      await cli
        .client()
        .patch(named, named, { type: 'merge', fieldManager: patchedBy })
        .catch((error) => {
          if (![404, 422].includes(error.code)) throw error;
        });
  }
  return results;
}

/** PREVIEW_HISTORIES overrides the number of histories. */
export async function checkPreviews(cli, type, histories) {
  const results = [];
  const property = fc.property(historiesOf(type), async (steps) => {
    results.push(...(await checkHistory(cli, steps)));
  });
  const numRuns = Number(process.env.PREVIEW_HISTORIES ?? histories);
  await fc.assert(property, { seed, numRuns, endOnFailure: true });
  expectFewWithoutVerdict(
    results.filter((result) => result === 'no verdict'),
    results.length,
  );
}

const widget = (spec) => ({ apiVersion: 'example.com/v1', kind: 'Widget', metadata: {}, spec });

/** Another manager owns the list itself, and the last apply changes the mode and drops the items. */
export const emptiedListHistories = [
  ['to client-side', '--server-side', ''],
  ['to server-side', '', '--server-side'],
].map(([title, firstFlags, lastFlags]) => ({
  title,
  steps: [
    { flags: '--field-manager=deployer', manifest: widget({ size: 1 }) },
    { patchedBy: 'oncall', manifest: widget({ tags: [] }) },
    { flags: firstFlags, manifest: widget({ size: 1, tags: ['a'] }) },
    { flags: lastFlags, manifest: widget({ size: 1 }) },
  ],
}));

/** Another manager owns a map without a schema, and the last apply drops all its entries. */
export const emptiedMapHistory = [
  { flags: '--field-manager=deployer', manifest: widget({ free: { nested: { a: 'one' } } }) },
  { flags: '', manifest: widget({ free: { nested: { a: 'two' } } }) },
  { flags: '--server-side', manifest: widget({ size: 1 }) },
];
