// Tests the Node authorizer: a kubelet may read the objects that its Pods reference while those
// Pods exist.
import type { JsonObject, KubeObject } from '../../../../../apiserver/apimachinery/kube-object.ts';
import { testCluster } from '../../../../../cluster/testing/index.ts';

type FullObject = KubeObject & JsonObject;

const cluster = testCluster(
  { authorizationMode: ['Node', 'RBAC'] },
  { afterAll, beforeAll, beforeEach },
);
const kubelet = (name: string) => cluster.client(`system:node:${name}`, ['system:nodes']);
const make = (kind: string, name: string, rest: object = {}, apiVersion = 'v1') =>
  cluster.client().create<FullObject>({ apiVersion, kind, metadata: { name }, ...rest });
const pods = { apiVersion: 'v1', kind: 'Pod' };
const secret = (name: string) => ({ apiVersion: 'v1', kind: 'Secret', name });
const unrelated = { code: 403, message: expect.stringContaining('no relationship found') };

describe('a node', () => {
  it('can read a Secret until the last of its Pods that references it is deleted', async () => {
    await make('Secret', 'a');
    const volumes = [{ name: 's', secret: { secretName: 'a' } }];
    const spec = { nodeName: 'n1', volumes, containers: [{ name: 'c', image: 'i:1' }] };
    const pair = [await make('Pod', 'a', { spec }), await make('Pod', 'b', { spec })];
    expect(await kubelet('n1').get(secret('a'))).toBeDefined();
    await expect(kubelet('n2').get(secret('a'))).rejects.toMatchObject({
      code: 403,
      message:
        'secrets "a" is forbidden: User "system:node:n2" cannot get resource "secrets" in API group "" in the namespace "default": no relationship found between node \'n2\' and this object',
    });
    for (const pod of pair) {
      expect(await kubelet('n1').get(secret('a'))).toBeDefined();
      await cluster.client().delete(pod, { gracePeriodSeconds: 0 });
    }
    await expect(kubelet('n1').get(secret('a'))).rejects.toMatchObject(unrelated);
  });

  it('can read the PersistentVolume of a PVC that its Pod uses, and the Secret of that volume', async () => {
    await make('Secret', 'key');
    await make('PersistentVolume', 'v', {
      spec: {
        accessModes: ['ReadWriteOnce'],
        capacity: { storage: '1' },
        claimRef: { namespace: 'default', name: 'data' },
        csi: {
          driver: 'd.example.com',
          volumeHandle: 'h',
          nodePublishSecretRef: { namespace: 'default', name: 'key' },
        },
      },
    });
    const volume = { apiVersion: 'v1', kind: 'PersistentVolume', name: 'v' };
    await expect(kubelet('n1').get(volume)).rejects.toMatchObject(unrelated);
    const volumes = [{ name: 'd', persistentVolumeClaim: { claimName: 'data' } }];
    const spec = { nodeName: 'n1', volumes, containers: [{ name: 'c', image: 'i:1' }] };
    await make('Pod', 'a', { spec });
    expect(await kubelet('n1').get(volume)).toBeDefined();
    expect(await kubelet('n1').get(secret('key'))).toBeDefined();
    await expect(kubelet('n2').get(secret('key'))).rejects.toMatchObject(unrelated);
  });

  it('can list only its own Pods', async () => {
    const own = { fieldSelector: 'spec.nodeName=n1' };
    expect((await kubelet('n1').list(pods, own)).items).toEqual([]);
    for (const options of [{}, { fieldSelector: 'spec.nodeName=n2' }])
      await expect(kubelet('n1').list(pods, options)).rejects.toMatchObject({
        message: expect.stringContaining(
          'can only list/watch pods with spec.nodeName field selector',
        ),
      });
  });

  it('has the static node permissions only if it is in system:nodes', async () => {
    expect((await kubelet('n1').list({ apiVersion: 'v1', kind: 'Service' })).items).toBeDefined();
    await expect(
      kubelet('n1').list({ apiVersion: 'apps/v1', kind: 'Deployment' }),
    ).rejects.toMatchObject({ code: 403 });
    await expect(cluster.client('system:node:n1').list(pods)).rejects.toMatchObject({ code: 403 });
  });
});

it('SubjectAccessReview passes selectors to the authorizer', async () => {
  const review = async (more: object) => {
    const spec = {
      user: 'system:node:n1',
      groups: ['system:nodes'],
      resourceAttributes: { verb: 'list', resource: 'pods', ...more },
    };
    const kind = { apiVersion: 'authorization.k8s.io/v1', kind: 'SubjectAccessReview' };
    return (await cluster.client().create<FullObject>({ ...kind, metadata: {}, spec }))['status'];
  };
  const requirement = { key: 'spec.nodeName', operator: 'In', values: ['n1'] };
  expect(await review({})).toMatchObject({ allowed: false });
  expect(await review({ fieldSelector: { rawSelector: 'spec.nodeName=n1' } })).toMatchObject({
    allowed: true,
  });
  expect(await review({ fieldSelector: { requirements: [requirement] } })).toMatchObject({
    allowed: true,
  });
  // `constructor` is an inherited property of every JavaScript object.
  for (const operator of ['Like', 'constructor']) {
    const unknown = { ...requirement, operator };
    expect(await review({ fieldSelector: { requirements: [requirement, unknown] } })).toMatchObject(
      {
        allowed: true,
        evaluationError:
          'spec.resourceAttributes.fieldSelector partially ignored due to parse error',
      },
    );
  }
  await expect(review({ labelSelector: {} })).rejects.toMatchObject({ code: 422 });
});

it('SubjectAccessReview rejects more than 10,000 groups and extra values', async () => {
  const groups = Array.from({ length: 5000 }, (_, at) => `g${at}`);
  const review = (extra: object): Promise<unknown> =>
    cluster.client().create({
      apiVersion: 'authorization.k8s.io/v1',
      kind: 'SubjectAccessReview',
      spec: { groups, extra, resourceAttributes: { verb: 'get', resource: 'pods' } },
    });
  await review({ a: groups.slice(1) });
  await expect(review({ a: groups })).rejects.toMatchObject({
    code: 422,
    message: expect.stringContaining('Too many: 10001: must have at most 10000 items'),
  });
});
