// The cases in which the patch of a client-side apply is compared with kubectl's. Each field takes
// each of its values in the previous manifest, in the new one and in the live object.
import { configMap, pod } from '../../support/objects/objects.ts';
import { widget } from '../../support/objects/owners.ts';

export const recordingFile = new URL('kubectl-patches.json', import.meta.url);

const labels = { app: 'web' };
const deployment = (spec, podSpec = {}) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: {},
  spec: {
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: pod('', podSpec).spec },
    ...spec,
  },
});
const withContainer = (fields) =>
  deployment({}, { containers: [{ name: 'c', image: 'i', ...fields }] });
const [a, b] = ['a', 'b'].map((name) => ({ name, value: '1' }));

export const fields = {
  'a map': {
    build: (data) => ({ ...configMap(''), data }),
    values: [undefined, null, { a: '1' }, { a: '2', b: '1' }],
  },
  'an atomic list': {
    build: (args) => withContainer({ args }),
    values: [undefined, ['a'], ['b', 'a']],
  },
  'an atomic map': {
    build: (matchLabels) => ({
      apiVersion: 'policy/v1',
      kind: 'PodDisruptionBudget',
      metadata: {},
      spec: { selector: { matchLabels } },
    }),
    values: [{ a: '1' }, { a: '1', b: '1' }],
    // kubectl sends the map even if it has not changed.
    differsInForm: ({ desired, live }) => desired === live,
  },
  'a set': {
    build: (finalizers) => configMap('', undefined, { finalizers }),
    values: [undefined, [], ['a.b/a'], ['a.b/a', 'a.b/b'], ['a.b/b', 'a.b/a']],
    // kubectl sorts the live list before it compares the order.
    differsInForm: ({ live }) => live === 4,
  },
  'a list with a merge key': {
    build: (env) => withContainer({ env }),
    values: [undefined, [], [a], [a, b], [b, { name: 'a' }]],
    // kubectl sorts the items of its patch.
    differsInForm: ({ live }) => live === 4,
  },
  'a union': {
    build: (strategy) => deployment({ strategy }),
    values: [
      {},
      { type: 'Recreate' },
      { type: 'Recreate', rollingUpdate: null },
      { type: 'RollingUpdate' },
      { type: 'RollingUpdate', rollingUpdate: { maxSurge: 2 } },
    ],
  },
  'a list of unions': {
    build: (source) => deployment({}, { volumes: [{ name: 'a', ...source }] }),
    values: [{}, { emptyDir: {} }, { secret: { secretName: 'a' } }],
  },
  'a field of a custom resource': {
    build: (value) => ({ ...widget(''), spec: { value } }),
    values: [undefined, null, [a], { a: 1 }, { b: 1 }],
  },
};

/** Returns each combination of three indexes into the values. */
export function combinationsOf({ values }) {
  const indexes = [...values.keys()];
  return indexes.flatMap((previous) =>
    indexes.flatMap((desired) => indexes.map((live) => ({ previous, desired, live }))),
  );
}

export function manifestOf({ build, values }, index, metadata = { name: 'web' }) {
  const object = build(values[index]);
  return JSON.parse(JSON.stringify({ ...object, metadata: { ...object.metadata, ...metadata } }));
}
