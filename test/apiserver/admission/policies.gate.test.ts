// Tests ValidatingAdmissionPolicy and MutatingAdmissionPolicy.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startCluster, type Cluster } from '../../../cluster/index.ts';
import { onTestFinished } from '../../support/cleanup.ts';

let cluster: Cluster;
beforeAll(async () => {
  cluster = await startCluster();
});
afterAll(() => cluster.stop());
beforeEach(() => cluster.reset());

const admission = { apiVersion: 'admissionregistration.k8s.io/v1' };
const matchResource = (resource: string, group = '') => ({
  resourceRules: [
    {
      operations: ['CREATE', 'UPDATE'],
      apiGroups: [group],
      apiVersions: ['v1'],
      resources: [resource],
    },
  ],
});
const policy = (spec: object, kind = 'ValidatingAdmissionPolicy') => ({
  ...admission,
  kind,
  metadata: { name: 'p' },
  spec: { matchConstraints: matchResource('configmaps'), ...spec },
});
const binding = (spec: object = {}, kind = 'ValidatingAdmissionPolicyBinding') => ({
  ...admission,
  kind,
  metadata: { name: 'b' },
  spec: {
    policyName: 'p',
    ...(kind.startsWith('Validating') && { validationActions: ['Deny'] }),
    ...spec,
  },
});
const configMap = (name: string, data: Record<string, string> = {}, namespace = 'default') => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace },
  data,
});

const denied = `configmaps "a" is forbidden: ValidatingAdmissionPolicy 'p' with binding 'b' denied request: `;

it('denies a request with the message and reason of the failed validation', async () => {
  const admin = cluster.client();
  const variables = [{ name: 'size', expression: 'size(object.data)' }];
  const rules = [
    {
      expression: 'variables.size < 2',
      messageExpression: `'has ' + string(variables.size)`,
      reason: 'Forbidden',
    },
    { expression: `!('bad' in object.data)` },
  ];
  await admin.create(policy({ variables, validations: rules }));
  await admin.create(configMap('unbound', { bad: '' }));
  await admin.create(binding());
  await admin.create(configMap('fine', { a: '' }));
  await expect(admin.create(configMap('a', { a: '', b: '' }))).rejects.toMatchObject({
    code: 403,
    reason: 'Forbidden',
    message: `${denied}has 2`,
  });
  await expect(admin.create(configMap('a', { bad: '' }))).rejects.toMatchObject({
    code: 422,
    reason: 'Invalid',
    message: `${denied}failed expression: !('bad' in object.data)`,
  });
});

it('ignores a messageExpression that depends on the authorizer', async () => {
  const admin = cluster.client();
  const expression = `authorizer.group('').resource('pods').check('get').allowed()`;
  const variables = [{ name: 'mayRead', expression }];
  const messageExpression = `'may read: ' + string(variables.mayRead)`;
  const validations = [{ expression: '!variables.mayRead', messageExpression }];
  await admin.create(policy({ variables, validations }));
  await admin.create(binding());
  await expect(admin.create(configMap('a'))).rejects.toMatchObject({
    message: `${denied}failed expression: !variables.mayRead`,
  });
});

it('warns for a Warn binding, only in namespaces that match its selector', async () => {
  const admin = cluster.client();
  const labels = { tier: 'strict' };
  await admin.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'strict', labels } });
  await admin.create(policy({ validations: [{ expression: 'false', message: 'no' }] }));
  const matchResources = { namespaceSelector: { matchLabels: labels } };
  await admin.create(binding({ validationActions: ['Warn'], matchResources }));
  const warnings: string[] = [];
  const onWarning = (text: string): void => void warnings.push(text);
  await admin.create(configMap('a'), { onWarning });
  expect(warnings).toEqual([]);
  await admin.create(configMap('a', {}, 'strict'), { onWarning });
  expect(warnings).toEqual([
    `Validation failed for ValidatingAdmissionPolicy 'p' with binding 'b': no`,
  ]);
});

it('reads params from the object that the binding references', async () => {
  const admin = cluster.client();
  await admin.create(configMap('limits', { max: '1' }));
  const paramKind = { apiVersion: 'v1', kind: 'ConfigMap' };
  const expression = 'size(object.data) <= int(params.data.max)';
  await admin.create(policy({ paramKind, validations: [{ expression }] }));
  const paramRef = { name: 'limits', namespace: 'default', parameterNotFoundAction: 'Deny' };
  await admin.create(binding({ paramRef }));
  await admin.create(configMap('fine', { a: '' }));
  await expect(admin.create(configMap('a', { a: '', b: '' }))).rejects.toThrow(
    `failed expression: ${expression}`,
  );
  await admin.change(configMap('limits'), (found: ReturnType<typeof configMap>) => {
    found.data['max'] = '5';
  });
  await admin.create(configMap('a', { a: '', b: '' }));
  await admin.delete(configMap('limits'));
  await expect(admin.create(configMap('b'))).rejects.toThrow('no params found for policy binding');
});

it('evaluates a chain of 500 dependent variables', async () => {
  const admin = cluster.client();
  const variables = Array.from({ length: 500 }, (_, index) => ({
    name: `v${index}`,
    expression: index === 0 ? '1' : `variables.v${index - 1} + 1`,
  }));
  await admin.create(policy({ variables, validations: [{ expression: 'variables.v499 != 500' }] }));
  await admin.create(binding());
  await expect(admin.create(configMap('a'))).rejects.toThrow('failed expression: variables.v499');
});

it('shares one cost budget among all validations', async () => {
  const admin = cluster.client();
  const expression = 'lists.range(300).all(x, lists.range(300).all(y, x + y >= 0))';
  await admin.create(policy({ validations: Array.from({ length: 40 }, () => ({ expression })) }));
  await admin.create(binding());
  await expect(admin.create(configMap('a'))).rejects.toThrow('running out of cost budget');
});

it('exposes the authorizer to expressions', async () => {
  const admin = cluster.client();
  const expression = `authorizer.group('').resource('secrets').namespace('default').check('create').allowed() && authorizer.requestResource.check('delete').allowed()`;
  await admin.create(policy({ validations: [{ expression }] }));
  await admin.create(binding());
  // This ServiceAccount may create ConfigMaps, but not Secrets.
  const publisher = cluster.client('system:serviceaccount:kube-system:root-ca-cert-publisher');
  await expect(publisher.create(configMap('a'))).rejects.toThrow(`${denied}failed expression`);
  await admin.create(configMap('a'));
});

it('denies a request on an evaluation error unless failurePolicy is Ignore', async () => {
  const admin = cluster.client();
  await admin.create(policy({ validations: [{ expression: 'object.data.missing == 1' }] }));
  await admin.create(binding());
  await expect(admin.create(configMap('a', { a: '' }))).rejects.toThrow(
    `expression 'object.data.missing == 1' resulted in error: no such key: missing`,
  );
  await admin.patch(policy({}), { spec: { failurePolicy: 'Ignore' } });
  await admin.create(configMap('a'));
});

it.each([
  [
    'parameters that are missing',
    `with binding 'b' denied request: failed to configure binding`,
    {},
  ],
  [
    'parameters of a kind that is not served',
    `denied request: failed to configure policy: failed to find resource referenced by paramKind: 'a.io/v1, Kind=A'`,
    { paramKind: { apiVersion: 'a.io/v1', kind: 'A' } },
  ],
  [
    'an audit annotation that fails',
    `expression 'string(object.data.b)' resulted in error: no such key: b`,
    {
      paramKind: undefined,
      auditAnnotations: [{ key: 'k', valueExpression: 'string(object.data.b)' }],
    },
  ],
])('denies a request because of %s, even with a Warn binding', async (_, why, more) => {
  const admin = cluster.client();
  const paramKind = { apiVersion: 'v1', kind: 'ConfigMap' };
  await admin.create(policy({ paramKind, validations: [{ expression: 'true' }], ...more }));
  const paramRef = { name: 'none', parameterNotFoundAction: 'Deny' };
  await admin.create(binding({ validationActions: ['Warn'], paramRef }));
  await expect(admin.create(configMap('a', { a: 'b' }))).rejects.toThrow(why);
});

it('matches a resource itself with the pattern of all its subresources', async () => {
  const admin = cluster.client();
  const matchConstraints = matchResource('configmaps/*');
  await admin.create(policy({ matchConstraints, validations: [{ expression: 'false' }] }));
  await admin.create(binding());
  await expect(admin.create(configMap('a'))).rejects.toThrow(denied);
});

it('publishes audit annotations and skips their errors under failurePolicy Ignore', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'frontdesk-policy-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const [auditPolicyFile, auditLogPath] = ['policy', 'log'].map((name) => join(directory, name));
  const rules = [{ level: 'Metadata' }];
  writeFileSync(
    auditPolicyFile,
    JSON.stringify({ apiVersion: 'audit.k8s.io/v1', kind: 'Policy', rules }),
  );
  const audited = await startCluster({ auditPolicyFile, auditLogPath });
  try {
    const auditAnnotations = [
      { key: 'failing', valueExpression: 'string(object.data.missing)' },
      { key: 'name', valueExpression: 'string(object.metadata.name)' },
    ];
    await audited.client().create(policy({ failurePolicy: 'Ignore', auditAnnotations }));
    await audited.client().create(binding());
    await audited.client().create(configMap('a'));
  } finally {
    await audited.stop();
  }
  expect(readFileSync(auditLogPath, 'utf8').match(/"p\/\w+":"\w*"/g)).toEqual(['"p/name":"a"']);
});

it('rejects a policy whose expression does not compile', async () => {
  const wrong = policy({ validations: [{ expression: 'object.data ==' }, { expression: '1' }] });
  await expect(cluster.client().create(wrong)).rejects.toThrow(
    /spec\.validations\[0\]\.expression: Invalid value: "object.data ==": compilation failed: ERROR: <input>:1:15/,
  );
});

it.each(['request.userInfo.username', 'namespaceObject.metadata.name', 'variables.who', 'null'])(
  'accepts the audit annotation expression %s',
  async (valueExpression) => {
    const variables = [{ name: 'who', expression: 'request.userInfo.groups[0]' }];
    const auditAnnotations = [{ key: 'who', valueExpression }];
    const { spec } = await cluster.client().create(policy({ variables, auditAnnotations }));
    expect(spec).toMatchObject({ auditAnnotations });
  },
);

it('applies ApplyConfiguration and JSONPatch mutations in order', async () => {
  const admin = cluster.client();
  const mutations = [
    {
      patchType: 'ApplyConfiguration',
      applyConfiguration: { expression: `Object{metadata: Object.metadata{labels: {'a/b': 'c'}}}` },
    },
    {
      patchType: 'JSONPatch',
      jsonPatch: {
        expression: `[JSONPatch{op: 'add', path: '/metadata/labels/size', value: string(size(object.metadata.labels))}]`,
      },
    },
  ];
  const matchConditions = [{ name: 'new', expression: '!has(object.metadata.labels)' }];
  const spec = { matchConditions, mutations, reinvocationPolicy: 'Never' };
  await admin.create(policy(spec, 'MutatingAdmissionPolicy'));
  await admin.create(binding({}, 'MutatingAdmissionPolicyBinding'));
  const { metadata } = await admin.create(configMap('a'));
  expect(metadata.labels).toEqual({ 'a/b': 'c', size: '1' });
});

it('skips a JSONPatch whose test fails and denies a request if a patch is invalid', async () => {
  const admin = cluster.client();
  const patched = (name: string, ...steps: readonly string[]) => ({
    ...policy(
      {
        reinvocationPolicy: 'Never',
        mutations: [{ patchType: 'JSONPatch', jsonPatch: { expression: `[${steps.join(', ')}]` } }],
      },
      'MutatingAdmissionPolicy',
    ),
    metadata: { name },
  });
  const test = `JSONPatch{op: 'test', path: '/data/a', value: 'b'}`;
  await admin.create(patched('p', test, `JSONPatch{op: 'add', path: '/data/c', value: 'd'}`));
  await admin.create(binding({}, 'MutatingAdmissionPolicyBinding'));
  expect(await admin.create(configMap('a', { a: 'x' }))).toMatchObject({ data: { a: 'x' } });
  const created = await admin.create(configMap('b', { a: 'b' }));
  expect(created).toMatchObject({ data: { a: 'b', c: 'd' } });
  await admin.create(patched('q', `JSONPatch{op: 'remove', path: '/data/none'}`));
  const second = binding({ policyName: 'q' }, 'MutatingAdmissionPolicyBinding');
  await admin.create({ ...second, metadata: { name: 'c' } });
  await expect(admin.create(configMap('c', { a: 'b' }))).rejects.toMatchObject({
    code: 403,
    reason: 'Invalid',
    message: expect.stringMatching(/^policy 'q' with binding 'c' denied request: JSON Patch: /),
  });
  await admin.delete({ ...second, metadata: { name: 'c' } });
  await admin.create(patched('r', `JSONPatch{op: 'add', path: '/data/x', value: 1}`));
  const third = binding({ policyName: 'r' }, 'MutatingAdmissionPolicyBinding');
  await admin.create({ ...third, metadata: { name: 'd' } });
  await expect(admin.create(configMap('d', { a: 'x' }))).rejects.toMatchObject({
    code: 500,
    message:
      'Internal error occurred: json: cannot unmarshal number into Go struct field ConfigMap.data of type string',
  });
});

const guarded = (name) => ({ ...configMap(name), metadata: { name, labels: { guarded: 'true' } } });

async function denyGuarded(admin, operations) {
  const [rule] = matchResource('configmaps').resourceRules;
  const matchConstraints = {
    resourceRules: [{ ...rule, operations }],
    objectSelector: { matchLabels: { guarded: 'true' } },
  };
  await admin.create(policy({ matchConstraints, validations: [{ expression: 'false' }] }));
  await admin.create(binding());
}

it('matches an objectSelector against both the old and the new object', async () => {
  const admin = cluster.client();
  await admin.create(guarded('a'));
  await admin.create(configMap('plain'));
  await denyGuarded(admin, ['UPDATE', 'DELETE']);
  await expect(admin.update(configMap('a'))).rejects.toThrow(denied);
  await expect(admin.delete(configMap('a'))).rejects.toThrow(denied);
  await expect(admin.update(guarded('plain'))).rejects.toThrow('denied request');
  expect((await admin.update(configMap('plain', { b: 'c' }))).data).toEqual({ b: 'c' });
});

it('fails a deletecollection if one of its objects is denied, and keeps that object', async () => {
  const admin = cluster.client();
  for (const object of [configMap('a'), guarded('b'), configMap('c')]) await admin.create(object);
  await denyGuarded(admin, ['DELETE']);
  const all = { apiVersion: 'v1', kind: 'ConfigMap', namespace: 'default' };
  await expect(admin.deleteCollection(all)).rejects.toMatchObject({ code: 422 });
  expect((await admin.get(configMap('b'))).metadata).toMatchObject(guarded('b').metadata);
});

it('applies to webhook configurations, but not to policies and their bindings', async () => {
  const admin = cluster.client();
  const matchConstraints = matchResource('*', 'admissionregistration.k8s.io');
  await admin.create(policy({ matchConstraints, validations: [{ expression: 'false' }] }));
  await admin.create(binding());
  const metadata = { name: 'other' };
  for (const kind of ['MutatingWebhookConfiguration', 'ValidatingWebhookConfiguration'])
    await expect(admin.create({ ...admission, kind, metadata })).rejects.toThrow('denied request');
  for (const object of [binding(), policy({ validations: [{ expression: 'true' }] })])
    expect(await admin.create({ ...object, metadata })).toMatchObject({ metadata });
});
