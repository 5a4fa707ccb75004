// Tests the compilation and type checking of admission policy variables and expressions.
import { startCluster, type Cluster } from '../../../../cluster/index.ts';
import { getInt } from '../../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject, KubeObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import { until } from '../../../support/clients/until-object.ts';
import {
  PendingResultError,
  runUntilComplete,
} from '../../../../apiserver/admission/cel-evaluation.ts';
import { readValidatingPolicy } from '../../../../apiserver/admission/policies/policy.ts';
import { LazyVariables } from '../../../../apiserver/admission/policies/variables.ts';
import { runToCompletion } from '../../../../runtime/scheduler/incremental.ts';

let cluster: Cluster;
beforeAll(async () => {
  cluster = await startCluster();
});
afterAll(() => cluster.stop());
beforeEach(() => cluster.reset());

const apiVersion = 'admissionregistration.k8s.io/v1';
const rule = { apiVersions: ['v1'], operations: ['CREATE'] };
const policy = (spec: object) => ({
  apiVersion,
  kind: 'ValidatingAdmissionPolicy',
  metadata: { name: 'p' },
  spec: {
    matchConstraints: {
      resourceRules: [{ ...rule, apiGroups: ['apps'], resources: ['deployments'] }],
    },
    ...spec,
  },
});
const using = (variable: string, expression: string) =>
  policy({ variables: [{ name: 'v', expression: variable }], validations: [{ expression }] });

it.each([
  ['object.?spec', 'variables.v == 1'],
  ['request', `variables.v.foo == 'a'`],
  ['[request.userInfo]', 'variables.v[0].foo == 1'],
  [`authorizer.path('/').check('get')`, 'variables.v.allowed()'],
])('treats the variable %s as dyn in %s', async (variable, expression) => {
  expect(await cluster.client().create(using(variable, expression))).toBeDefined();
});

it.each([
  ['request.userInfo.groups', 'variables.v[0] == 1', `applied to '(string, int)'`],
  [`{'a': 1}`, `variables.v.a == 'x'`, `applied to '(int, string)'`],
  ['1', 'variables.w == 1', `undefined field 'w'`],
])('infers the type of the variable %s and rejects %s', async (variable, expression, why) => {
  await expect(cluster.client().create(using(variable, expression))).rejects.toThrow(why);
});

it('reports a variable that does not compile, but not the expressions that use it', async () => {
  const message = expect.not.stringContaining('validations');
  const wrong = cluster.client().create(using('none', 'variables.v == 1'));
  await expect(wrong).rejects.toMatchObject({ code: 422, message });
  await expect(wrong).rejects.toThrow('spec.variables[0].expression');
});

it('rejects a blank messageExpression and a malformed paramKind version', async () => {
  const validations = [{ expression: 'true', messageExpression: ' ' }];
  const paramKind = { apiVersion: 'a/b/c', kind: 'Foo' };
  const wrong = cluster.client().create(policy({ paramKind, validations }));
  await expect(wrong).rejects.toThrow(
    'spec.paramKind.apiVersion: Invalid value: "a/b/c": unexpected GroupVersion string: a/b/c',
  );
  await expect(wrong).rejects.toThrow(
    'spec.validations[0].messageExpression: Invalid value: " ": must be non-empty if specified',
  );
});

it('reports both fields if a paramRef has a name and a selector', async () => {
  const paramRef = { name: 'a', selector: {}, parameterNotFoundAction: 'Deny' };
  const both = {
    apiVersion,
    kind: 'ValidatingAdmissionPolicyBinding',
    metadata: { name: 'b' },
    spec: { policyName: 'p', paramRef, validationActions: ['Deny'] },
  };
  const why = 'Forbidden: name and selector are mutually exclusive';
  await expect(cluster.client().create(both)).rejects.toThrow(
    `[spec.paramRef.name: ${why}, spec.paramRef.selector: ${why}]`,
  );
});

it('type-checks reserved-word field names and object variables without warnings', async () => {
  const admin = cluster.client();
  const variables = [{ name: 'meta', expression: 'object.metadata' }];
  const validations = [
    { expression: `object.metadata.namespace == 'a'` },
    { expression: `variables.meta.namespace == 'a'` },
  ];
  await admin.create(policy({ variables, validations }));
  const isChecked = ({ status }: KubeObject): boolean =>
    // Safe because a policy has a status from its creation.
    getInt(status as JsonObject, 'observedGeneration') === 1;
  await until(admin, policy({}), isChecked);
  expect((await admin.get(policy({})))['status']).toEqual({
    observedGeneration: 1,
    typeChecking: {},
  });
});

it('exposes request.options to expressions', async () => {
  const admin = cluster.client();
  const resourceRules = [
    {
      ...rule,
      apiGroups: [''],
      resources: ['configmaps'],
      operations: ['CREATE', 'DELETE'],
    },
  ];
  const expression = `request.operation == 'DELETE'
    ? request.options.?propagationPolicy.orValue('') != 'Orphan'
    : request.options.kind == 'CreateOptions' && request.options.fieldManager != 'eve'`;
  const validations = [{ expression, message: 'not so' }];
  await admin.create(policy({ matchConstraints: { resourceRules }, validations }));
  await admin.create({
    apiVersion,
    kind: 'ValidatingAdmissionPolicyBinding',
    metadata: { name: 'b' },
    spec: { policyName: 'p', validationActions: ['Deny'] },
  });
  const map = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' } };
  await expect(admin.create(map, { fieldManager: 'eve' })).rejects.toThrow('not so');
  await admin.create(map, { fieldManager: 'anna' });
  await expect(admin.delete(map, { propagationPolicy: 'Orphan' })).rejects.toThrow('not so');
  await admin.delete(map);
});

describe('a mutating policy', () => {
  const mutating = (patchType: string, expression: string, spec: object = {}) => ({
    apiVersion,
    kind: 'MutatingAdmissionPolicy',
    metadata: { name: 'p' },
    spec: {
      matchConstraints: { resourceRules: [{ ...rule, apiGroups: [''], resources: ['pods'] }] },
      reinvocationPolicy: 'Never',
      mutations: [
        {
          patchType,
          [patchType === 'JSONPatch' ? 'jsonPatch' : 'applyConfiguration']: { expression },
        },
      ],
      ...spec,
    },
  });

  it('can construct JSONPatch values only in mutations, which must have the right type', async () => {
    const admin = cluster.client();
    const patch = `[JSONPatch{op: 'remove', path: '/a'}]`;
    const variables = [{ name: 'v', expression: patch }];
    await expect(admin.create(mutating('JSONPatch', patch, { variables }))).rejects.toThrow(
      `undeclared reference to 'JSONPatch'`,
    );
    await expect(admin.create(mutating('JSONPatch', '[]\n'))).rejects.toThrow(
      'Invalid value: "[]": must evaluate to list(JSONPatch) but got list(dyn)',
    );
  });

  it('cannot modify an atomic list with ApplyConfiguration', async () => {
    const admin = cluster.client();
    const tolerating = `Object{spec: Object.spec{tolerations: [Object.spec.tolerations{key: 'a'}]}}`;
    await admin.create(mutating('ApplyConfiguration', tolerating));
    await admin.create({
      apiVersion,
      kind: 'MutatingAdmissionPolicyBinding',
      metadata: { name: 'b' },
      spec: { policyName: 'p' },
    });
    const spec = { containers: [{ name: 'c', image: 'i' }], tolerations: [{ key: 'own' }] };
    const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a' }, spec };
    await expect(admin.create(pod)).rejects.toThrow(
      `error applying patch: invalid ApplyConfiguration: may not mutate atomic arrays, maps or structs: .spec.tolerations`,
    );
  });
});

it('evaluates any number of variables side by side, and postpones one that is 30 levels deep', async () => {
  const variables = Array.from({ length: 40 }, (_, index) => ({
    name: `v${index}`,
    expression: index === 0 ? '0' : `variables.v${index - 1} + 1`,
  }));
  const declared = runToCompletion(
    readValidatingPolicy({ metadata: {}, spec: { variables } }),
  ).variables;
  const [flat, deep] = [new LazyVariables(declared, {}), new LazyVariables(declared, {})];
  expect([...flat.keys()].map((name) => Number(flat.get(name)))).toEqual([...variables.keys()]);
  expect([flat.size, flat.get('other')]).toEqual([40, undefined]);
  const read = jest.fn(() => Number(deep.get('v39')));
  expect(await runUntilComplete(read)).toBe(39);
  expect(read.mock.results[0].value).toBeInstanceOf(PendingResultError);
});
