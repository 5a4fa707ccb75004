// The cases follow "Mutating Admission Policy" in the Kubernetes documentation.
import { mutatingPolicies } from '../../../../apiserver/admission/policies/mutating-policies.ts';
import { readMutatingPolicy } from '../../../../apiserver/admission/policies/policy.ts';
import { ApiError } from '../../../../apiserver/apimachinery/api-error.ts';
import { runAdmission } from '../plugins/admit.ts';
import { failingConversion, matchSecondVersion, policyDepsOf } from './policy-deps.ts';
import { typeOf } from '../../../../apiserver/schema/compile-type.ts';
import { loadBuiltInTypes } from '../../../../apiserver/schema/type-registry.ts';

const types = loadBuiltInTypes();

function pruneAndDefault(_resource, object) {
  if (object.metadata.name === 'undecodable') throw new Error('cannot decode');
  return object;
}

function run(spec, { binding, deps, line = 'CREATE pods', ...fields } = {}) {
  const plugin = mutatingPolicies({
    ...policyDepsOf(readMutatingPolicy, spec, binding, deps),
    typeOf: ({ schema }) => typeOf(schema, types),
    pruneAndDefault,
  });
  return runAdmission(plugin, line, { object: podOf(), ...fields });
}
const podOf = (fields) => ({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a' }, ...fields });
const patch = (fields) => ({
  mutations: [{ patchType: 'JSONPatch', jsonPatch: { expression: `[JSONPatch{${fields}}]` } }],
});
const apply = (fields) => ({
  mutations: [
    { patchType: 'ApplyConfiguration', applyConfiguration: { expression: `Object{${fields}}` } },
  ],
});
const append = (suffix = "'+'") =>
  apply(`metadata: Object.metadata{name: object.metadata.name + ${suffix}}`);
const when = (expression) => ({ ...append(), matchConditions: [{ expression }] });
const paramKind = { apiVersion: 'v1', kind: 'Secret' };
const denied = "policy 'p' with binding 'b' denied request: ";
const unconvertible = { deps: failingConversion(new ApiError(500, '', 'down')) };

it.each([
  ['applies once', append(), {}, 'a+'],
  [
    'reads variables',
    { ...append('variables.v'), variables: [{ name: 'v', expression: "'v'" }] },
    {},
    'av',
  ],
  [
    'is not reinvoked for a param that did not match at first',
    {
      ...append('params.metadata.name'),
      paramKind,
      reinvocationPolicy: 'IfNeeded',
      matchConditions: [
        { expression: "params.metadata.name == 'b' || object.metadata.name != 'a'" },
      ],
    },
    { binding: { paramRef: { selector: {} } } },
    'abb',
  ],
  ['is reinvoked after its own change', { ...append(), reinvocationPolicy: 'IfNeeded' }, {}, 'a++'],
  [
    'is reinvoked for each param',
    { ...append('params.metadata.name'), paramKind, reinvocationPolicy: 'IfNeeded' },
    { binding: { paramRef: { selector: {} } } },
    'aabab',
  ],
  ['applies under a true condition', when('true'), {}, 'a+'],
  ['is skipped under a false condition', when('false'), {}, 'a'],
  ['is skipped after a failed test', patch("op: 'test', path: '/kind', value: 'Node'"), {}, 'a'],
  ['can change a Binding', append(), { object: podOf({ kind: 'Binding' }) }, 'a+'],
  [
    'keeps an unknown field of an unconverted object',
    append(),
    { object: podOf({ unknown: 1 }) },
    'a+',
  ],
  [
    'has nothing to change in a deletion',
    apply(''),
    { line: 'DELETE pods', object: undefined },
    undefined,
  ],
])('a mutating policy %s', async (_, spec, options, name) => {
  const { verdict, object } = await run(spec, options);
  expect([verdict, object?.metadata.name]).toEqual(['admitted', name]);
});

it.each([
  [
    `${denied}expression 'object.a == 1' resulted in error: no such key: a`,
    'Invalid',
    when('object.a == 1'),
    {},
  ],
  ['resulted in error: no such key: a', 'Invalid', append('object.a'), {}],
  ["undeclared reference to 'params'", 'Invalid', append('params.a'), {}],
  [`${denied}JSON Patch: `, 'Invalid', patch("op: 'remove', path: '/a'"), {}],
  ['not an object', 'Invalid', patch("op: 'replace', path: '', value: [1]"), {}],
  [
    `${denied}error applying patch: failed to convert patch object to typed object: .a: field not declared`,
    'Invalid',
    apply('a: 1'),
    {},
  ],
  [
    'no corresponding type for policy/v1, Kind=Eviction',
    'Invalid',
    append(),
    { object: podOf({ apiVersion: 'policy/v1', kind: 'Eviction' }) },
  ],
  [
    'structs: .spec.containers[0].args, .spec.nodeSelector',
    'Invalid',
    apply(
      "spec: Object.spec{containers: [Object.spec.containers{name: 'a', args: ['a']}], nodeSelector: {'a': 'b'}}",
    ),
    {},
  ],
  [
    `${denied}failed to configure binding: no params found`,
    'Forbidden',
    { ...append(), paramKind },
    { binding: { paramRef: { name: 'gone' } } },
  ],
  ...[append(), when('true')].map((spec) => [
    'policy "p" denied request: failed to configure policy: down',
    'Forbidden',
    { ...spec, matchConstraints: matchSecondVersion },
    unconvertible,
  ]),
])(
  'a mutating policy fails with %j, or changes nothing under Ignore',
  async (text, reason, spec, options) => {
    const message = expect.stringContaining(text);
    expect((await run(spec, options)).error).toMatchObject({
      code: 403,
      reason,
      message,
      details: { causes: [{ message }] },
    });
    expect((await run({ ...spec, failurePolicy: 'Ignore' }, options)).object).toEqual(
      podOf({ ...options.object, metadata: { name: 'a' } }),
    );
  },
);

it('a JSON Patch whose result cannot be decoded fails even under Ignore', async () => {
  const spec = {
    ...patch("op: 'add', path: '/metadata/name', value: 'undecodable'"),
    failurePolicy: 'Ignore',
  };
  expect((await run(spec)).verdict).toBe('Internal error occurred: cannot decode');
});

it('a JSON Patch can remove a top-level field', async () => {
  expect(
    (await run(patch("op: 'remove', path: '/spec'"), { object: podOf({ spec: {} }) })).object,
  ).toEqual(podOf());
});

it('the error for atomic fields lists at most 100 of them', async () => {
  const { verdict } = await run(
    apply(
      "spec: Object.spec{containers: lists.range(101).map(i, Object.spec.containers{name: string(i), args: ['a']})}",
    ),
  );
  expect(verdict.match(/\.args/g)).toHaveLength(100);
});
