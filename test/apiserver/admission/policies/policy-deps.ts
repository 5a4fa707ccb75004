// The dependencies of the policy plugins for one policy `p`, without a server.
import { readBinding } from '../../../../apiserver/admission/policies/policy.ts';
import { runToCompletion } from '../../../../runtime/scheduler/incremental.ts';
import { builtInRegistry, lookupsOf } from '../plugins/admit.ts';

export const matchEverything = {
  operations: ['*'],
  apiGroups: ['*'],
  apiVersions: ['*'],
  resources: ['*/*'],
};

const stored = (path, labels) => {
  const [name, namespace] = path.split('/').reverse();
  return { metadata: { name, namespace, labels } };
};
const { getEntry, listObjects } = lookupsOf({
  'namespaces/shop': stored('shop', { tier: 'gold' }),
  'secrets/shop/a': stored('shop/a', { tier: 'gold' }),
  'secrets/shop/b': stored('shop/b'),
  'secrets/blog/c': stored('blog/c', { tier: 'gold' }),
});
const cacheOf = (resource) => ({
  ready: () => undefined,
  at: (path) => getEntry(resource, path),
  all: (namespace) => listObjects(resource, namespace).entries,
});

/** The binding `b` has the fields of `binding`. A second binding names a missing policy. */
export function policyDepsOf(readPolicy, spec, binding, overrides) {
  const policy = runToCompletion(
    readPolicy({
      metadata: { name: 'p' },
      spec: { matchConstraints: { resourceRules: [matchEverything] }, ...spec },
    }),
  );
  const bindings = ['missing', 'p'].map((policyName) =>
    runToCompletion(
      readBinding({
        metadata: { name: 'b' },
        spec: { policyName, validationActions: ['Deny'], ...binding },
      }),
    ),
  );
  return {
    policies: { all: () => [policy] },
    bindings: { all: () => bindings },
    policyDeps: {
      params: { resources: builtInRegistry, caches: { for: cacheOf } },
      equivalents: () => [],
      namespace: (name) => getEntry(builtInRegistry.find('', 'v1', 'namespaces'), name).read(),
      ...overrides,
    },
  };
}

/** Returns `equivalents` for a version v2, whose conversion webhook fails with `error`. */
export const failingConversion = (error) => ({
  equivalents: (resource) => [
    { ...resource, version: 'v2', converter: { convert: () => Promise.reject(error) } },
  ],
});

export const matchSecondVersion = { resourceRules: [{ ...matchEverything, apiVersions: ['v2'] }] };
