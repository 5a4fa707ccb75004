// A policy can reveal the contents of its params, so its author must be authorized to read them.
import { testCluster } from '../../../../cluster/testing/index.ts';
import { policyParamAuthorization } from '../../../../apiserver/admission/plugins/policy-param-authorization.ts';
import { admit, builtInRegistry, lookupsOf, permitting } from './admit.ts';
import { userOf } from '../../auth/attributes.ts';

const cluster = testCluster({}, { afterAll, beforeAll, beforeEach });

const rbac = 'rbac.authorization.k8s.io';
const roles = { apiVersion: `${rbac}/v1`, kind: 'ClusterRole' };
const bindings = { apiVersion: `${rbac}/v1`, kind: 'ClusterRoleBinding' };
const eve = { kind: 'User', apiGroup: rbac, name: 'eve' };

/** Grants the rules to the user `eve` in all namespaces. */
async function allow(name: string, ...rules: object[]): Promise<void> {
  const admin = cluster.client();
  await admin.create({ ...roles, metadata: { name }, rules });
  const roleRef = { apiGroup: rbac, kind: 'ClusterRole', name };
  await admin.create({ ...bindings, metadata: { name }, roleRef, subjects: [eve] });
}

const forbiddenField = (field: string, why: string) => ({
  code: 422,
  reason: 'Invalid',
  message: expect.stringContaining(
    `${field}: Forbidden: user &{eve  [system:authenticated] map[]} ${why}`,
  ),
});

it.each(['Validating', 'Mutating'])(
  'writing a %sAdmissionPolicy requires permission to read its params',
  async (sort) => {
    const admission = { apiVersion: 'admissionregistration.k8s.io/v1' };
    const rule = { apiGroups: [''], apiVersions: ['v1'], resources: ['configmaps'] };
    const change = {
      patchType: 'ApplyConfiguration',
      applyConfiguration: { expression: 'Object{}' },
    };
    const policy = (kind: string) => ({
      ...admission,
      kind: `${sort}AdmissionPolicy`,
      metadata: { name: 'p' },
      spec: {
        paramKind: { apiVersion: 'v1', kind },
        matchConstraints: { resourceRules: [{ ...rule, operations: ['CREATE'] }] },
        ...(sort === 'Validating'
          ? { validations: [{ expression: 'false', messageExpression: 'string(params.data.a)' }] }
          : { mutations: [change], reinvocationPolicy: 'Never' }),
      },
    });
    const binding = (paramRef: object) => ({
      ...admission,
      kind: `${sort}AdmissionPolicyBinding`,
      metadata: { name: 'b' },
      spec: {
        policyName: 'p',
        paramRef: { ...paramRef, parameterNotFoundAction: 'Deny' },
        ...(sort === 'Validating' && { validationActions: ['Deny'] }),
      },
    });
    await allow(
      'policies',
      { apiGroups: ['admissionregistration.k8s.io'], resources: ['*'], verbs: ['*'] },
      { apiGroups: [''], resources: ['configmaps'], verbs: ['get'] },
    );
    const client = cluster.client('eve');
    const all = 'must have "get" permission on all objects of the referenced paramKind';
    const secrets = forbiddenField('spec.paramKind', `${all} (kind=Secret, apiVersion=v1)`);
    await expect(client.create(policy('Secret'))).rejects.toMatchObject(secrets);
    await client.create(policy('ConfigMap'));
    const toSecrets = { spec: { paramKind: { kind: 'Secret' } } };
    await expect(client.patch(policy('Secret'), toSecrets)).rejects.toMatchObject(secrets);
    await cluster.client().patch(policy('Secret'), toSecrets);
    const named = binding({ name: 'a', namespace: 'kube-system' });
    const paramRefError = (verb: string) =>
      forbiddenField(
        'spec.paramRef',
        `does not have "${verb}" permission on the object referenced by paramRef`,
      );
    await expect(client.create(named)).rejects.toMatchObject(paramRefError('get'));
    const chosen = binding({ selector: { matchLabels: { a: 'b' } } });
    await expect(client.create(chosen)).rejects.toMatchObject(paramRefError('list'));
    // An unchanged paramKind is not checked again. For a named param, permission to read that one
    // object is sufficient.
    const labels = { metadata: { labels: { a: 'b' } } };
    expect(await client.patch(policy('Secret'), labels)).toBeDefined();
    await allow('one', {
      apiGroups: [''],
      resources: ['secrets'],
      verbs: ['get'],
      resourceNames: ['a'],
    });
    expect(await client.create(named)).toBeDefined();
  },
);

describe('the permission for params', () => {
  const policyOf = (kind) => ({ paramKind: { apiVersion: 'batch/v1', kind } });
  const user = userOf('eve', ['a', 'b'], { uid: '1', extra: { y: ['1', '2'], x: [], z: [] } });
  const subject = 'user &{eve 1 [a b] map[x:[] y:[1 2] z:[]]}';
  function create(suffix, spec, ...permissions) {
    const plugin = policyParamAuthorization({
      ...lookupsOf({ 'validatingadmissionpolicies/jobs': { spec: policyOf('Job') } }),
      resources: builtInRegistry,
      authorizer: permitting(...permissions),
    });
    return admit(plugin, `CREATE validatingadmission${suffix}.admissionregistration.k8s.io`, {
      user,
      object: { spec },
    });
  }

  it.each([
    ['policies', policyOf('Job'), 'get jobs.batch */*', `${subject} must have "get"`],
    ['policies', policyOf('Future'), 'get *.batch */*', '(kind=Future, apiVersion=batch/v1)'],
    [
      'policybindings',
      { policyName: 'jobs', paramRef: { namespace: 'shop', name: 'a' } },
      'get jobs.batch shop/a',
      `Forbidden: ${subject} does not have "get"`,
    ],
    [
      'policybindings',
      { policyName: 'future', paramRef: {} },
      'list *.* ',
      'unable to get policy future',
    ],
  ])('of %s with %j is %j', async (suffix, spec, permission, message) => {
    expect(await create(suffix, spec, permission)).toBe('admitted');
    expect(await create(suffix, spec)).toContain(message);
    expect(await create(suffix, { policyName: 'jobs' })).toBe('admitted');
  });
});
