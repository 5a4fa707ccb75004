// The cases follow "Matching requests" in the Kubernetes documentation of dynamic admission control.
import {
  matchedResource,
  matchesNamespaceSelector,
  matchesObjectSelector,
  parseMatchCriteria,
} from '../../../apiserver/admission/matching.ts';
import { requestOf } from './plugins/admit.ts';

const rule = {
  operations: ['UPDATE'],
  apiGroups: ['apps'],
  apiVersions: ['v1'],
  resources: ['deployments'],
};
const equivalents = (resource) => [{ ...resource, version: 'v2', subresources: { status: {} } }];
const versionOf = (parent, line) =>
  matchedResource(parseMatchCriteria(parent, 'rules'), requestOf(line), equivalents)?.version;

it.each([
  ...[
    {},
    { scope: '*' },
    { scope: 'Namespaced' },
    { resourceNames: ['b', 'a'] },
    { apiGroups: ['*'] },
  ].map((changes) => [changes, 'v1']),
  ...[
    { scope: 'Cluster' },
    { resourceNames: ['b'] },
    { apiGroups: [''] },
    { apiVersions: ['v3'] },
    { operations: ['CREATE'] },
  ].map((changes) => [changes, undefined]),
  [{ apiVersions: ['v2'] }, 'v2'],
])('a rule with %j matches the update of a Deployment in the version %s', (changes, version) => {
  const rules = [{}, { ...rule, ...changes }];
  const line = 'UPDATE deployments.apps';
  expect(versionOf({ rules }, line)).toBe(version);
  expect(versionOf({ rules, matchPolicy: 'Exact' }, line)).toBe(
    version === 'v1' ? 'v1' : undefined,
  );
  expect(versionOf({ rules: [rule], excludeResourceRules: rules }, line)).toBe(
    version ? undefined : 'v1',
  );
});

it.each([
  ['*', 'v1', ['']],
  ['*/*', 'v1', ['', '/status', '/scale']],
  ['*/*', 'v2', ['', '/status']],
  ['deployments/*', 'v1', ['', '/status', '/scale']],
  ['*/scale', 'v1', ['/scale']],
  ['deployments/status', 'v1', ['/status']],
  ['jobs/*', 'v1', []],
])('the pattern %s of %s matches the subresources %j', (pattern, version, expected) => {
  const rules = [{ ...rule, resources: [pattern], apiVersions: [version] }];
  expect(
    ['', '/status', '/scale'].filter((suffix) =>
      versionOf({ rules }, `UPDATE deployments.apps${suffix}`),
    ),
  ).toEqual(expected);
});

it('a Node is in the scope Cluster', () => {
  const matches = (scope) =>
    versionOf({ rules: [{ ...rule, apiGroups: [''], resources: ['*'], scope }] }, 'UPDATE nodes');
  expect(['*', 'Cluster', 'Namespaced'].filter(matches)).toEqual(['*', 'Cluster']);
});

const selector = { matchExpressions: [{ key: 'skip', operator: 'DoesNotExist' }] };
const criteria = parseMatchCriteria(
  { objectSelector: selector, namespaceSelector: selector },
  'rules',
);
const skipped = { metadata: { labels: { skip: '' } } };

it.each([
  ['CREATE pods', { object: skipped }, false],
  ['UPDATE pods', { object: skipped, oldObject: {} }, true],
  ['CONNECT pods/exec', { object: {} }, false],
])('an objectSelector, for %s with %j: %s', (line, fields, expected) => {
  expect(matchesObjectSelector(criteria, requestOf(line, fields))).toBe(expected);
  expect(matchesObjectSelector(parseMatchCriteria({}, 'rules'), requestOf(line, fields))).toBe(
    true,
  );
});

it.each([
  ['CREATE pods', {}, false],
  ['CREATE nodes', { namespace: undefined }, true],
  ['CREATE nodes', { namespace: '' }, true],
  ['UPDATE namespaces', { object: {}, oldObject: skipped }, true],
  ['UPDATE namespaces/status', { object: {}, oldObject: skipped }, false],
  ['DELETE namespaces', { oldObject: skipped }, false],
  ['DELETE namespaces', {}, true],
])('a namespaceSelector, for %s with %j: %s', async (line, fields, expected) => {
  const request = requestOf(line, fields);
  expect(await matchesNamespaceSelector(criteria, request, () => skipped.metadata.labels)).toBe(
    expected,
  );
  expect(await matchesNamespaceSelector(parseMatchCriteria({}, 'rules'), request)).toBe(true);
});
