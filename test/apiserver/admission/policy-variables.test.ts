// What the expressions of a policy know of its variables and of the objects that it is for, when it is written.
import { afterAll, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { startCluster, type Cluster } from '../../../apiserver/index.js';
import { integer } from '../../../apiserver/kinds/validation/field-accessors.js';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import { until } from '../../../apiserver/testing/wait-for.js';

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
])('may use a variable that is %s as anything: %s', async (variable, expression) => {
  expect(await cluster.client().create(using(variable, expression))).toBeDefined();
});

it.each([
  ['request.userInfo.groups', 'variables.v[0] == 1', `applied to '(string, int)'`],
  [`{'a': 1}`, `variables.v.a == 'x'`, `applied to '(int, string)'`],
  ['1', 'variables.w == 1', `undefined field 'w'`],
])('knows of a variable that is %s what %s gets wrong', async (variable, expression, why) => {
  await expect(cluster.client().create(using(variable, expression))).rejects.toThrow(why);
});

it('is told of a variable that does not compile, and not of those who use it', async () => {
  const message = expect.not.stringContaining('validations');
  const wrong = cluster.client().create(using('none', 'variables.v == 1'));
  await expect(wrong).rejects.toMatchObject({ code: 422, message });
  await expect(wrong).rejects.toThrow('spec.variables[0].expression');
});

it('names blank messages, and versions that are none', async () => {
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

it('tells a binding that has a name and a selector of both', async () => {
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

it('finds no fault with fields whose names are words of the language, nor with variables that are objects', async () => {
  const admin = cluster.client();
  const variables = [{ name: 'meta', expression: 'object.metadata' }];
  const validations = [
    { expression: `object.metadata.namespace == 'a'` },
    { expression: `variables.meta.namespace == 'a'` },
  ];
  await admin.create(policy({ variables, validations }));
  const isChecked = ({ status }: KubeObject): boolean =>
    integer(status as JsonObject, 'observedGeneration') === 1; // as: it has one from the start
  await until(admin, policy({}), isChecked);
  expect((await admin.get(policy({})))['status']).toEqual({
    observedGeneration: 1,
    typeChecking: {},
  });
});

it('looks at the options of a request', async () => {
  const admin = cluster.client();
  const resourceRules = [
    {
      ...rule,
      ...{ apiGroups: [''], resources: ['configmaps'], operations: ['CREATE', 'DELETE'] },
    },
  ];
  const expression = `request.operation == 'DELETE'
    ? request.options.?propagationPolicy.orValue('') != 'Orphan'
    : request.options.kind == 'CreateOptions' && request.options.fieldManager != 'eve'`;
  const validations = [{ expression, message: 'not so' }];
  await admin.create(policy({ matchConstraints: { resourceRules }, validations }));
  await admin.create({
    ...{ apiVersion, kind: 'ValidatingAdmissionPolicyBinding', metadata: { name: 'b' } },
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

  it('makes patches and configurations in its mutations alone', async () => {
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

  it('does not take away what it has not seen: lists that are one value', async () => {
    const admin = cluster.client();
    const tolerating = `Object{spec: Object.spec{tolerations: [Object.spec.tolerations{key: 'a'}]}}`;
    await admin.create(mutating('ApplyConfiguration', tolerating));
    await admin.create({
      ...{ apiVersion, kind: 'MutatingAdmissionPolicyBinding' },
      ...{ metadata: { name: 'b' }, spec: { policyName: 'p' } },
    });
    const spec = { containers: [{ name: 'c', image: 'i' }], tolerations: [{ key: 'own' }] };
    const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a' }, spec };
    await expect(admin.create(pod)).rejects.toThrow(
      `error applying patch: invalid ApplyConfiguration: may not mutate atomic arrays, maps or structs: .spec.tolerations`,
    );
  });
});
