// Tests the ServiceAccount admission plugin: defaulting, token volumes and validation.
import { startCluster, type Cluster, type KubeObject } from '../../../../cluster/index.ts';
import { countLoopIterationsUntil } from '../../rest/loop-iterations.ts';

let cluster: Cluster;
beforeAll(async () => {
  cluster = await startCluster();
  const accounts = { yes: true, no: false, unsaid: undefined };
  for (const [name, automountServiceAccountToken] of Object.entries(accounts))
    await cluster.client().create({ ...serviceAccount(name), automountServiceAccountToken });
});
afterAll(() => cluster.stop());

const serviceAccount = (name: string) => ({
  apiVersion: 'v1',
  kind: 'ServiceAccount',
  metadata: { name },
});

interface Mount {
  readonly name: string;
  readonly mountPath: string;
}
interface PodSpec {
  readonly serviceAccountName: string;
  readonly serviceAccount: string;
  readonly volumes?: { name: string }[];
  readonly containers: { volumeMounts?: Mount[] }[];
  readonly initContainers?: { volumeMounts?: Mount[] }[];
  readonly imagePullSecrets?: object[];
}

const tokenMountPath = '/var/run/secrets/kubernetes.io/serviceaccount';
let pods = 0;
async function create(spec: object = {}, metadata: object = {}): Promise<PodSpec> {
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: `p${++pods}`, ...metadata },
    spec: { containers: [{ name: 'c', image: 'i' }], ...spec },
  };
  return (await cluster.client().create<KubeObject>(pod))['spec'] as unknown as PodSpec;
}

describe('a Pod', () => {
  it('gets the default ServiceAccount and a projected token volume in every container', async () => {
    const spec = await create({ initContainers: [{ name: 'first', image: 'i' }] });
    expect(spec).toMatchObject({ serviceAccountName: 'default', serviceAccount: 'default' });
    const [volume] = spec.volumes ?? [];
    expect(volume?.name).toMatch(/^kube-api-access-[a-z0-9]{5}$/);
    expect(volume).toEqual({
      name: volume?.name,
      projected: {
        defaultMode: 420,
        sources: [
          { serviceAccountToken: { expirationSeconds: 3607, path: 'token' } },
          { configMap: { items: [{ key: 'ca.crt', path: 'ca.crt' }], name: 'kube-root-ca.crt' } },
          {
            downwardAPI: {
              items: [
                {
                  fieldRef: { apiVersion: 'v1', fieldPath: 'metadata.namespace' },
                  path: 'namespace',
                },
              ],
            },
          },
        ],
      },
    });
    const mount = { name: volume?.name, mountPath: tokenMountPath, readOnly: true };
    for (const { volumeMounts } of [...spec.containers, ...(spec.initContainers ?? [])])
      expect(volumeMounts).toEqual([mount]);
  });

  it('follows its own automountServiceAccountToken, then that of its ServiceAccount', async () => {
    const mounted: string[] = [];
    for (const serviceAccountName of ['yes', 'no', 'unsaid']) {
      for (const automountServiceAccountToken of [true, false, undefined]) {
        const spec = await create({ serviceAccountName, automountServiceAccountToken });
        const isMounted = (spec.volumes ?? []).length === 1;
        if (isMounted) mounted.push(`${serviceAccountName} ${automountServiceAccountToken}`);
      }
    }
    expect(mounted).toEqual([
      'yes true',
      'yes undefined',
      'no true',
      'unsaid true',
      'unsaid undefined',
    ]);
  });

  it('keeps its own mount at the token path', async () => {
    const own = { name: 'own', mountPath: tokenMountPath };
    const containers = [{ name: 'c', image: 'i', volumeMounts: [own] }];
    const volumes = [{ name: 'own', emptyDir: {} }];
    const spec = await create({ containers, volumes });
    expect(spec.volumes).toEqual(volumes);
    expect(spec.containers[0]?.volumeMounts).toEqual([own]);
  });

  it('inherits the imagePullSecrets of its ServiceAccount unless it has its own', async () => {
    const imagePullSecrets = [{ name: 'registry' }];
    await cluster.client().create({ ...serviceAccount('puller'), imagePullSecrets });
    const serviceAccountName = 'puller';
    expect((await create({ serviceAccountName })).imagePullSecrets).toEqual(imagePullSecrets);
    const own = [{ name: 'own' }];
    const spec = await create({ serviceAccountName, imagePullSecrets: own });
    expect(spec.imagePullSecrets).toEqual(own);
  });

  it('is rejected if its ServiceAccount is missing, or if it is a mirror Pod that names one', async () => {
    await expect(create({ serviceAccountName: 'nobody' }, { name: 'p' })).rejects.toMatchObject({
      code: 403,
      message:
        'pods "p" is forbidden: error looking up service account default/nobody: serviceaccount "nobody" not found',
    });
    const annotations = { 'kubernetes.io/config.mirror': 'x' };
    const mirror = create({ serviceAccountName: 'default' }, { name: 'm', annotations });
    await expect(mirror).rejects.toMatchObject({
      message: 'pods "m" is forbidden: a mirror pod may not reference service accounts',
    });
  });

  it('reuses an existing kube-api-access volume', async () => {
    const volumes = [{ name: 'kube-api-access-own', emptyDir: {} }];
    const mounted = {
      name: 'a',
      image: 'i',
      volumeMounts: [{ name: volumes[0]?.name, mountPath: tokenMountPath }],
    };
    const spec = await create({ containers: [mounted, { name: 'b', image: 'i' }], volumes });
    expect(spec.volumes).toEqual(volumes);
    const mount = { name: 'kube-api-access-own', mountPath: tokenMountPath, readOnly: true };
    expect(spec.containers[1]?.volumeMounts).toEqual([mount]);
  });

  it('may use only the Secrets of its ServiceAccount under enforce-mountable-secrets', async () => {
    const annotations = { 'kubernetes.io/enforce-mountable-secrets': 'true' };
    const metadata = { name: 'strict', annotations };
    await cluster
      .client()
      .create({ ...serviceAccount('strict'), metadata, secrets: [{ name: 'own' }] });
    const using = (name: string) => ({
      name: 'c',
      image: 'i',
      env: [{ name: 'E', valueFrom: { secretKeyRef: { name, key: 'k' } } }],
    });
    const serviceAccountName = 'strict';
    await create({ serviceAccountName, containers: [using('own')] }, { name: 'strict' });
    const why = (who: string): string =>
      `${who} c with envVar E referencing secret.secretName="other" is not allowed because service account strict does not reference that secret`;
    await expect(
      create({ serviceAccountName, containers: [using('other')] }, { name: 'p' }),
    ).rejects.toMatchObject({
      code: 403,
      message: `pods "p" is forbidden: ${why('container')}`,
    });
    const running = { apiVersion: 'v1', kind: 'Pod', name: 'strict', namespace: 'default' };
    const added = { ...using('other'), name: 'added' };
    await expect(
      cluster
        .client()
        .subresource(running, 'ephemeralcontainers')
        .patch({ spec: { ephemeralContainers: [added] } }),
    ).rejects.toMatchObject({
      code: 500,
      message: why('ephemeral container').replace(' c ', ' added '),
    });
  });

  it('can be created immediately after its namespace', async () => {
    const admin = cluster.client();
    await admin.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'fresh' } });
    expect(await create({}, { namespace: 'fresh' })).toMatchObject({
      serviceAccountName: 'default',
    });
  });

  it('is rejected if a mutating policy removes its ServiceAccount on every pass', async () => {
    const admin = cluster.client();
    const admission = 'admissionregistration.k8s.io/v1';
    await admin.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'changed' } });
    const steps = ['serviceAccountName', 'serviceAccount'].map(
      (field) => `JSONPatch{op: 'remove', path: '/spec/${field}'}`,
    );
    const rule = { apiGroups: [''], apiVersions: ['v1'], resources: ['pods'] };
    const namespaceSelector = { matchLabels: { 'kubernetes.io/metadata.name': 'changed' } };
    await admin.create({
      apiVersion: admission,
      kind: 'MutatingAdmissionPolicy',
      metadata: { name: 'p' },
      spec: {
        reinvocationPolicy: 'IfNeeded',
        matchConstraints: {
          namespaceSelector,
          resourceRules: [{ ...rule, operations: ['CREATE'] }],
        },
        mutations: [{ patchType: 'JSONPatch', jsonPatch: { expression: `[${steps.join(', ')}]` } }],
      },
    });
    await admin.create({
      apiVersion: admission,
      kind: 'MutatingAdmissionPolicyBinding',
      metadata: { name: 'p' },
      spec: { policyName: 'p' },
    });
    const spec = { automountServiceAccountToken: false };
    await expect(create(spec, { name: 'p', namespace: 'changed' })).rejects.toMatchObject({
      code: 403,
      message: 'pods "p" is forbidden: no service account specified for pod changed/p',
    });
  });
});

it('Pod admission waits briefly for the default ServiceAccount, but not for others', async () => {
  const bare = await startCluster({ controllers: ['*', '-serviceaccount-controller'] });
  try {
    const client = bare.client();
    const pod = (name: string, spec: object = {}) =>
      client.create<KubeObject>({
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: { name },
        spec: { containers: [{ name: 'c', image: 'i' }], ...spec },
      });
    const early = pod('early');
    await expect(pod('other', { serviceAccountName: 'other' })).rejects.toThrow(
      'error looking up service account default/other: serviceaccount "other" not found',
    );
    const imagePullSecrets = [{ name: 'registry' }];
    await client.create({ ...serviceAccount('default'), imagePullSecrets });
    expect(await early).toMatchObject({
      spec: { serviceAccountName: 'default', imagePullSecrets },
    });
  } finally {
    await bare.stop();
  }
});

describe('a mirror Pod', () => {
  const annotations = { 'kubernetes.io/config.mirror': 'x' };
  const mirror = (spec: object) => create({ nodeName: 'n', ...spec }, { name: 'm', annotations });
  const volume = (source: object) => ({ volumes: [{ name: 'v', ...source }] });

  it('gets no ServiceAccount or token volume', async () => {
    const spec = await create({ nodeName: 'n' }, { annotations });
    expect(spec).not.toHaveProperty('serviceAccountName');
    expect(spec).not.toHaveProperty('volumes');
  });

  it.each([
    ['reference service accounts', { serviceAccount: 'default' }],
    ['reference secrets', volume({ secret: { secretName: 's' } })],
    [
      'use ServiceAccountToken volume projections',
      volume({ projected: { sources: [{ serviceAccountToken: { path: 'token' } }] } }),
    ],
  ])('may not %s', async (what, spec) => {
    await expect(mirror(spec)).rejects.toMatchObject({
      code: 403,
      message: `pods "m" is forbidden: a mirror pod may not ${what}`,
    });
  });
});

it('yields to the event loop when a ServiceAccount has thousands of imagePullSecrets', async () => {
  const imagePullSecrets = Array.from({ length: 10_000 }, (_, index) => ({ name: `s${index}` }));
  await cluster.client().create({ ...serviceAccount('rich'), imagePullSecrets });
  const countLoopIterations = (serviceAccountName: string): Promise<number> =>
    countLoopIterationsUntil(
      Promise.all(Array.from({ length: 10 }, () => create({ serviceAccountName }))),
    );
  const small = await countLoopIterations('yes');
  expect((await countLoopIterations('rich')) - small).toBeGreaterThanOrEqual(50);
});
