// Each case changes one thing in a request that the node `a` may make. The rules are from "Admission
// Control" and "Using Node Authorization" in the Kubernetes documentation, and from KEP-4317.
import { nodeRestriction } from '../../../../../../apiserver/admission/plugins/optional/node-restriction/node-restriction.ts';
import { userOf } from '../../../../auth/attributes.ts';
import { certificateRequest } from '../../../../../support/certificates/certificate-request.ts';
import { admit, lookupsOf, permitting, requestOf } from '../../admit.ts';
import { ApiError } from '../../../../../../apiserver/apimachinery/api-error.ts';

const mirror = { 'kubernetes.io/config.mirror': 'x' };
const projected = (source) => ({
  volumes: [{ emptyDir: {} }, { projected: { sources: [{ downwardAPI: {} }, source] } }],
});
const podOn = (nodeName, annotations) => ({
  metadata: { uid: 'pod', annotations },
  spec: {
    nodeName,
    serviceAccountName: 'a',
    ...projected({
      serviceAccountToken: { audience: 'vault' },
      podCertificate: { signerName: 'mounted' },
    }),
  },
});

function request(line, fields, objects = {}) {
  const plugin = nodeRestriction({
    ...lookupsOf({
      'nodes/a': { metadata: { uid: 'node' } },
      'serviceaccounts/shop/a': { metadata: { uid: 'account' } },
      'pods/shop/a': podOn('a'),
      'pods/shop/b': podOn('b'),
      'pods/shop/mirror': podOn('a', mirror),
      ...objects,
    }),
    authorizer: permitting(
      'request-serviceaccounts-token-audience granted shop/a',
      'request-podcertificate-signer granted.certificates.k8s.io shop/a',
    ),
  });
  return admit(plugin, line, { user: userOf('system:node:a', ['system:nodes']), ...fields });
}

describe('NodeRestriction', () => {
  const on = (nodeName, more) => ({ spec: { nodeName }, ...more });
  const change = (more) => ({ oldObject: on('a'), object: on('a', more) });
  const configured = { spec: { configSource: { configMap: { name: 'a' } } } };
  const resized = {
    capacity: { storage: '1' },
    conditions: [{}],
    allocatedResources: { storage: '1' },
    allocatedResourceStatuses: { storage: 'a' },
  };

  it.each([
    ['CREATE events', {}, 'admitted'],
    ['CONNECT pods/exec', {}, 'admitted'],
    [
      'CREATE events',
      { user: userOf('system:node:', ['system:nodes']) },
      'could not determine node',
    ],
    ['DELETE nodes', {}, 'admitted'],
    [
      'CREATE nodes',
      { name: '', object: { metadata: { name: 'a' }, spec: { taints: [{ key: 'a' }] } } },
      'admitted',
    ],
    ['CREATE nodes', { object: configured }, 'with a non-nil configSource'],
    ['UPDATE nodes', change(configured), 'not allowed to update configSource'],
    ['UPDATE nodes', { oldObject: configured, object: configured }, 'admitted'],
    [
      'UPDATE nodes',
      change({ metadata: { ownerReferences: [{ name: 'a' }] } }),
      'modify ownerReferences',
    ],
    ['UPDATE csinodes.storage.k8s.io', {}, 'admitted'],
    ['CREATE csinodes.storage.k8s.io', { name: 'b' }, 'CSINode with the same name'],
    ['CREATE resourceslices.resource.k8s.io', { object: on('a') }, 'admitted'],
    ['CREATE resourceslices.resource.k8s.io', { object: on('b') }, 'can only create ResourceSlice'],
    ['DELETE resourceslices.resource.k8s.io', { oldObject: on('a') }, 'admitted'],
    [
      'DELETE resourceslices.resource.k8s.io',
      { oldObject: on('b') },
      'can only delete ResourceSlice',
    ],
    ['UPDATE persistentvolumeclaims', change(), 'may only update PVC status'],
    ['CREATE persistentvolumeclaims/status', change(), 'unexpected operation'],
    [
      'UPDATE persistentvolumeclaims/status',
      change({
        status: resized,
        metadata: { resourceVersion: '2', managedFields: [{ manager: 'kubelet' }] },
      }),
      'admitted',
    ],
    [
      'UPDATE persistentvolumeclaims/status',
      change({ status: { phase: 'Bound' } }),
      'fields other than',
    ],
    [
      'UPDATE persistentvolumeclaims/status',
      change({ metadata: { labels: { a: 'b' } } }),
      'fields other than',
    ],
    ['CREATE pods/binding', {}, 'unexpected pod subresource'],
    ['CREATE pods/eviction', {}, 'admitted'],
    ['CREATE pods/eviction', { name: 'b' }, 'can only evict pods'],
    ['UPDATE pods/status', change({ metadata: { labels: { a: 'b' } } }), 'cannot update labels'],
    [
      'UPDATE pods/status',
      change({ status: { resourceClaimStatuses: [{ name: 'a' }] } }),
      'cannot update resource claim',
    ],
    [
      'UPDATE pods/status',
      change({ status: { extendedResourceClaimStatus: { resourceClaimName: 'a' } } }),
      'cannot update extended',
    ],
  ])('%s with %j: %s', async (line, fields, expected) => {
    expect(await request(line, fields)).toContain(expected);
  });

  it('lets a node add or remove only the labels of a kubelet and of other domains', async () => {
    const allowed = [
      ...['hostname', 'os', 'arch'].map((name) => `kubernetes.io/${name}`),
      ...['instance-type', 'os', 'arch'].map((name) => `beta.kubernetes.io/${name}`),
      ...['zone', 'region'].flatMap((name) => [
        `topology.kubernetes.io/${name}`,
        `failure-domain.beta.kubernetes.io/${name}`,
      ]),
      'a.kubelet.kubernetes.io/a',
      'notkubernetes.io/a',
      'k8s.io',
    ];
    const labelled = {
      metadata: {
        labels: Object.fromEntries(
          [...allowed, 'kubernetes.io/role', 'k8s.io/a'].map((key) => [key, 'x']),
        ),
      },
    };
    for (const [oldObject, object] of [
      [{}, labelled],
      [labelled, {}],
    ])
      expect(await request('UPDATE nodes', { oldObject, object })).toMatch(
        /labels: k8s.io\/a, kubernetes.io\/role$/,
      );
    expect(await request('UPDATE nodes', { oldObject: labelled, object: labelled })).toBe(
      'admitted',
    );
  });

  it.each([
    [[{}], projected({}), 'admitted'],
    [[{}, {}], {}, 'a single owner reference'],
    ...[{ apiVersion: 'v2' }, { kind: 'Pod' }, { name: 'b' }].map((owner) => [
      [owner],
      {},
      'node "a" can only create pods with an owner reference set to itself',
    ]),
    [[{ controller: false }], {}, 'a controller owner reference'],
    [[{ blockOwnerDeletion: true }], {}, 'must not set blockOwnerDeletion'],
    [[{ uid: 'old' }], {}, 'UID mismatch'],
    ...[
      [{ serviceAccountName: 'a' }, 'serviceaccounts'],
      [{ imagePullSecrets: [{ name: 'a' }] }, 'secrets'],
      [{ containers: [{ envFrom: [{ configMapRef: { name: 'a' } }] }] }, 'configmaps'],
      [{ resourceClaims: [{ name: 'a' }] }, 'resourceclaims'],
      [{ volumes: [{ glusterfs: {} }] }, 'endpoints'],
      [{ volumes: [{ persistentVolumeClaim: {} }] }, 'persistentvolumeclaims'],
      [{ volumes: [{ ephemeral: {} }] }, 'persistentvolumeclaims'],
      [{ volumes: [{ configMap: {} }] }, 'configmaps'],
      [{ volumes: [{ secret: {} }] }, 'secrets'],
      [{ volumes: [{ azureFile: {} }] }, 'secrets'],
      [projected({ configMap: {} }), 'configmaps'],
      [projected({ secret: {} }), 'secrets'],
      [projected({ serviceAccountToken: {} }), 'serviceaccounts'],
      [projected({ clusterTrustBundle: {} }), 'clustertrustbundles'],
      [projected({ podCertificate: {} }), 'podcertificates'],
    ].map(([spec, plural]) => [[{}], spec, `that reference ${plural}`]),
  ])('a mirror Pod with the owners %j and %j: %s', async (owners, spec, expected) => {
    const node = { apiVersion: 'v1', kind: 'Node', name: 'a', uid: 'node', controller: true };
    const metadata = {
      annotations: mirror,
      ownerReferences: owners.map((owner) => ({ ...node, ...owner })),
    };
    expect(
      await request('CREATE pods', { object: { metadata, spec: { nodeName: 'a', ...spec } } }),
    ).toContain(expected);
  });

  it.each([
    ['kubelet-serving', 'a', 'admitted'],
    ['kubelet-serving', 'b', 'with CN=system:node:a'],
    ['kubelet-serving', '', 'unable to parse csr'],
    ['kube-apiserver-client-kubelet', 'b', 'with CN=system:node:a'],
    ['kube-apiserver-client', 'b', 'admitted'],
  ])('a CSR to %s for the node %j: %s', async (signer, node, expected) => {
    const pem = node && certificateRequest(`system:node:${node}`, 'system:nodes').request;
    const object = { spec: { signerName: `kubernetes.io/${signer}`, request: pem } };
    expect(
      await request('CREATE certificatesigningrequests.certificates.k8s.io', { object }),
    ).toContain(expected);
  });

  function requestToken(reference, audiences, objects) {
    const boundObjectRef = { apiVersion: 'v1', kind: 'Pod', name: 'a', uid: 'pod', ...reference };
    return request(
      'CREATE serviceaccounts/token',
      { object: { spec: { boundObjectRef, audiences } } },
      objects,
    );
  }

  it.each([
    [{}, ['vault'], 'admitted'],
    [{}, ['granted'], 'admitted'],
    [{}, [], 'audience "" not found'],
    [{}, ['vault', 'other'], '0 or 1 audiences'],
    ...[{ apiVersion: 'v2' }, { kind: 'Secret' }, { name: '' }].map((it) => [
      it,
      ['vault'],
      'not bound to a pod',
    ]),
    [{ uid: '' }, ['vault'], 'without a uid'],
    [{ uid: 'old' }, ['vault'], 'does not match the UID'],
    [{ name: 'b' }, ['vault'], 'on a different node'],
  ])('a token bound to %j for %j: %s', async (reference, audiences, expected) => {
    expect(await requestToken(reference, audiences)).toContain(expected);
  });

  it.each([
    ['awsElasticBlockStore', 'ebs.csi.aws.com'],
    ['azureDisk', 'disk.csi.azure.com'],
    ['azureFile', 'file.csi.azure.com'],
    ['cinder', 'cinder.csi.openstack.org'],
    ['gcePersistentDisk', 'pd.csi.storage.gke.io'],
    ['portworxVolume', 'pxd.portworx.com'],
    ['vsphereVolume', 'csi.vsphere.vmware.com'],
  ])('a Pod with a %s volume gets tokens only for the audiences of %s', async (source, driver) => {
    const objects = {
      'pods/shop/a': {
        metadata: { uid: 'pod' },
        spec: { nodeName: 'a', volumes: [{ [source]: {} }] },
      },
      [`csidrivers/${driver}`]: { spec: { tokenRequests: [{ audience: 'a' }, { audience: 'b' }] } },
    };
    expect(await requestToken({}, ['b'], objects)).toBe('admitted');
    expect(await requestToken({}, ['c'], objects)).toContain('not authorized');
  });

  it.each([
    [{}, 'admitted'],
    [{ signerName: 'granted' }, 'admitted'],
    [{ signerName: 'other' }, 'does not mount a certificate of signer "other"'],
    [{ nodeName: 'b' }, '"b", which is not the requesting node'],
    [{ nodeUID: 'old' }, 'for pod "shop/a" names node UID "old"'],
    [{ podUID: 'old' }, 'pod UID ("old")'],
    [{ podName: 'b' }, 'is not running on node'],
    [{ podName: 'mirror' }, 'is a mirror pod'],
    [{ podName: 'gone' }, 'while retrieving pod "shop/gone"'],
    [{ serviceAccountName: 'b' }, 'serviceAccountName ("b")'],
    [{ serviceAccountUID: 'old' }, 'service account UID "old"'],
  ])('a PodCertificateRequest with %j: %s', async (changes, expected) => {
    const spec = {
      nodeName: 'a',
      nodeUID: 'node',
      podName: 'a',
      podUID: 'pod',
      serviceAccountName: 'a',
      serviceAccountUID: 'account',
      signerName: 'mounted',
      ...changes,
    };
    const send = (operation, suffix = '') =>
      request(`${operation} podcertificaterequests.certificates.k8s.io${suffix}`, {
        object: { spec },
      });
    expect(await send('CREATE')).toContain(expected);
    expect(await send('UPDATE')).toContain('unexpected operation');
    expect(await send('CREATE', '/status')).toContain('unexpected subresource');
  });
});

it.each([
  ['DELETE nodes', { name: 'b' }, 'node "a" is not allowed to modify node "b"'],
  ['DELETE nodes', { name: '' }, 'node "a" is not allowed to modify node ""'],
  ['CREATE csinodes.storage.k8s.io', { name: '', object: { metadata: { name: 'a' } } }, 'admitted'],
  [
    'DELETE csinodes.storage.k8s.io',
    { name: '' },
    'can only access CSINode with the same name as the requesting node',
  ],
  ['UPDATE resourceslices.resource.k8s.io', {}, 'admitted'],
  [
    'UPDATE certificatesigningrequests.certificates.k8s.io',
    { object: { spec: { signerName: 'kubernetes.io/kubelet-serving' } } },
    'admitted',
  ],
  ['CREATE pods/status', {}, 'unexpected operation "CREATE"'],
  ['CREATE pods/eviction', { name: 'gone' }, 'pod "gone" not found'],
  ['CREATE serviceaccounts', {}, 'admitted'],
])('NodeRestriction answers %s with %j with exactly: %s', async (line, fields, expected) => {
  expect(await request(line, fields)).toBe(expected);
});

it.each([
  [{ persistentVolumeClaim: { claimName: 'a-v' } }, 'admitted'],
  [{ ephemeral: {} }, 'admitted'],
  [
    { csi: { driver: 'gone' } },
    'error validating audience "vault": csidriver.storage.k8s.io "gone" not found',
  ],
])("a token for the audience of a volume's driver, through %j: %s", async (volume, expected) => {
  const objects = {
    'pods/shop/a': {
      metadata: { uid: 'pod', name: 'a', namespace: 'shop' },
      spec: { nodeName: 'a', volumes: [{ name: 'v', ...volume }] },
    },
    'persistentvolumeclaims/shop/a-v': { spec: { volumeName: 'disk' } },
    'persistentvolumes/disk': { spec: { csi: { driver: 'd' } } },
    'csidrivers/d': { spec: { tokenRequests: [{ audience: 'vault' }] } },
  };
  const spec = {
    boundObjectRef: { apiVersion: 'v1', kind: 'Pod', name: 'a', uid: 'pod' },
    audiences: ['vault'],
  };
  expect(await request('CREATE serviceaccounts/token', { object: { spec } }, objects)).toBe(
    expected,
  );
});

it.each([new ApiError(503, 'ServiceUnavailable', 'down'), new Error('down')])(
  'a token request fails with the error of a lookup: %s',
  async (error) => {
    const { getEntry } = lookupsOf({
      'pods/shop/a': {
        metadata: { uid: 'pod' },
        spec: { nodeName: 'a', volumes: [{ csi: { driver: 'd' } }] },
      },
    });
    const plugin = nodeRestriction({
      getEntry: (...args) => getEntry(...args) ?? Promise.reject(error),
    });
    const object = {
      spec: { boundObjectRef: { apiVersion: 'v1', kind: 'Pod', name: 'a', uid: 'pod' } },
    };
    await expect(
      plugin.mutate(
        requestOf('CREATE serviceaccounts/token', {
          object,
          user: userOf('system:node:a', ['system:nodes']),
        }),
      ),
    ).rejects.toBe(error);
  },
);
