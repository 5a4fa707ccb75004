// The Node authorizer and NodeRestriction. Each round replaces some Pods, volumes and other objects
// that relate to a node, and asks what two kubelets may then read and write.
import { pod } from '../../../../support/objects/objects.ts';
import { createNamespace } from '../admission-setup.ts';
import {
  observeAccess,
  observeDecision,
  parseResource,
  remove,
  replace,
  waitForAccess,
} from '../authorization-setup.ts';
import { sometimes } from '../choices.ts';

const names = ['a', 'b'];
const kubelet = (node) => ({ name: `system:node:${node}`, groups: ['system:nodes'] });
const east = '/api/v1/namespaces/east';
const mirror = { annotations: { 'kubernetes.io/config.mirror': 'a' } };

const withVolume = (source) => ({ volumes: [{ name: 'v', ...source }] });
const withClaim = (claimName) => withVolume({ persistentVolumeClaim: { claimName } });

const sourcesWithSecret = (secretRef) => [
  { cephfs: { monitors: ['a'], secretRef } },
  { flexVolume: { driver: 'a', secretRef } },
  { rbd: { monitors: ['a'], image: 'a', secretRef } },
  { iscsi: { targetPortal: 'a', iqn: 'iqn.2020-01.test.a:a', lun: 0, secretRef } },
  { scaleIO: { gateway: 'a', system: 'a', volumeName: 'a', secretRef } },
  {
    azureFile: { shareName: 'a', secretName: secretRef.name, secretNamespace: secretRef.namespace },
  },
];

/** Returns the parts of a Pod's spec that refer to an object. */
const referencesTo = (name) => [
  { imagePullSecrets: [{ name }] },
  { serviceAccountName: name },
  { resourceClaims: [{ name: 'c', resourceClaimName: name }] },
  { resourceClaims: [{ name: 'c', resourceClaimTemplateName: name }] },
  ...['secret', 'configMap'].flatMap((kind) => [
    { containers: [{ name: 'c', image: 'i', envFrom: [{ [`${kind}Ref`]: { name } }] }] },
    {
      initContainers: [
        {
          name: 'd',
          image: 'i',
          env: [{ name: 'A', valueFrom: { [`${kind}KeyRef`]: { name, key: 'a' } } }],
        },
      ],
    },
    withVolume({ projected: { sources: [{ [kind]: { name } }] } }),
  ]),
  withVolume({ secret: { secretName: name } }),
  withVolume({ configMap: { name } }),
  withVolume({ csi: { driver: 'a', nodePublishSecretRef: { name } } }),
  ...sourcesWithSecret({ name }).map(withVolume),
];

const volume = (claimRef, source) => ({
  capacity: { storage: '1' },
  accessModes: ['ReadWriteOnce'],
  claimRef,
  ...source,
});
const attachment = (nodeName) => ({
  attacher: 'a',
  nodeName,
  source: { persistentVolumeName: 'a' },
});
const slice = (nodeName) => ({
  driver: 'a.test',
  nodeName,
  pool: { name: 'a', resourceSliceCount: 1 },
});

function generateVolume(random) {
  const reference = () => ({
    name: random.pick(names),
    namespace: random.pick(['east', 'east', 'west']),
  });
  const use = random.pick([
    'nodePublish',
    'nodeStage',
    'nodeExpand',
    'controllerPublish',
    'controllerExpand',
  ]);
  const source = random.pick([
    { csi: { driver: 'a', volumeHandle: 'a', [`${use}SecretRef`]: reference() } },
    random.pick(sourcesWithSecret(random.pick([reference(), { name: 'a' }]))),
  ]);
  return volume(sometimes(random, 0.9, reference), source);
}

/** The kinds in the authorizer's graph. `markerOf` returns a spec that relates to the given node. */
const graphKinds = [
  {
    resource: 'pods',
    collection: `${east}/pods`,
    markerOf: (nodeName) => pod('', { nodeName, ...withClaim(nodeName) }).spec,
    generate: (random) =>
      pod('', {
        nodeName: sometimes(random, 0.9, () => random.pick(names)),
        ...random.pick(referencesTo(random.pick(names))),
        ...random.pick([withClaim(random.pick(names)), random.pick(referencesTo('a'))]),
      }).spec,
  },
  {
    resource: 'persistentvolumes',
    collection: '/api/v1/persistentvolumes',
    markerOf: (name) => volume({ name, namespace: 'east' }, { hostPath: { path: '/a' } }),
    generate: generateVolume,
  },
  {
    resource: 'volumeattachments.storage.k8s.io',
    collection: '/apis/storage.k8s.io/v1/volumeattachments',
    markerOf: attachment,
    generate: (random) => attachment(random.pick(names)),
  },
  {
    resource: 'resourceslices.resource.k8s.io',
    collection: '/apis/resource.k8s.io/v1/resourceslices',
    markerOf: slice,
    generate: (random) => slice(random.pick(names)),
  },
];

const namespacedResources = [
  'pods',
  'secrets',
  'configmaps',
  'serviceaccounts',
  'persistentvolumeclaims',
  'resourceclaims.resource.k8s.io',
];
const graphResources = [
  ...namespacedResources,
  ...graphKinds.slice(1).map(({ resource }) => resource),
];
const allResources = [
  ...graphResources,
  'nodes',
  'leases.coordination.k8s.io',
  'csinodes.storage.k8s.io',
  'services',
  'events',
  'secrets.example.com',
];
const verbs = ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete', 'deletecollection'];

const attributesOf = (resource, name) => ({
  verb: 'get',
  ...parseResource(resource),
  namespace: namespacedResources.includes(resource) ? 'east' : undefined,
  name,
});

function generateAttributes(random) {
  const resource = random.pick(allResources);
  const attributes = attributesOf(resource, random.pick([...names, ...names, undefined]));
  if (resource.startsWith('leases')) attributes.namespace = 'kube-node-lease';
  if (random.chance(0.15)) attributes.namespace = random.pick(['west', undefined]);
  const requirement = {
    key: random.chance(0.8) ? 'spec.nodeName' : 'metadata.name',
    operator: random.chance(0.8) ? 'In' : 'NotIn',
    values: [random.pick(names)],
  };
  const ownSubresource = { pods: 'eviction', serviceaccounts: 'token' }[resource] ?? 'status';
  return {
    ...attributes,
    verb: random.pick(verbs),
    subresource: sometimes(random, 0.35, () => random.pick(['status', ownSubresource])),
    fieldSelector: sometimes(random, 0.5, () => ({ requirements: [requirement] })),
  };
}

function generateWrite(random, uids) {
  const name = random.pick(names);
  const metadata = { name };
  const label = random.pick([
    'a',
    'kubernetes.io/os',
    'node-role.kubernetes.io/a',
    'node-restriction.kubernetes.io/a',
    'a.node.kubernetes.io/a',
    'a.k8s.io/a',
  ]);
  const labeled = { metadata: { labels: { [label]: 'a' } } };
  const owner = {
    apiVersion: 'v1',
    kind: 'Node',
    name,
    uid: uids[`nodes/${name}`],
    controller: true,
  };
  const ownerReferences = random.pick([
    [owner],
    [owner],
    [{ ...owner, controller: false }],
    [{ ...owner, uid: 'other' }],
    [],
  ]);
  const spec = {
    nodeName: name,
    ...sometimes(random, 0.4, () => random.pick([withClaim('a'), ...referencesTo('a')])),
  };
  const boundObjectRef = sometimes(random, 0.8, () => ({
    apiVersion: 'v1',
    kind: 'Pod',
    name,
    uid: uids[`pods/${name}`],
  }));
  const [method, path, body] = random.pick([
    ['POST', `${east}/pods`, pod('c', spec, { ...mirror, ownerReferences })],
    [
      'POST',
      `${east}/pods`,
      pod('c', spec, { ...(random.chance(0.7) && mirror), ownerReferences: [owner] }),
    ],
    ['DELETE', `${east}/pods/${name}`],
    ['PATCH', `${east}/pods/${name}/status`, random.pick([labeled, { status: { message: 'a' } }])],
    [
      'POST',
      `${east}/pods/${name}/eviction`,
      { apiVersion: 'policy/v1', kind: 'Eviction', metadata },
    ],
    ['PATCH', `/api/v1/nodes/${name}${random.pick(['', '/status'])}`, labeled],
    [
      'PATCH',
      `/api/v1/nodes/${name}`,
      random.pick([
        { spec: { taints: [{ key: 'a', effect: 'NoSchedule' }] } },
        { metadata: { ownerReferences } },
      ]),
    ],
    [
      'POST',
      `${east}/serviceaccounts/default/token`,
      { spec: { boundObjectRef, audiences: random.pick([[], [], ['vault']]) } },
    ],
    ['POST', '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases', { metadata }],
    ['POST', '/apis/storage.k8s.io/v1/csinodes', { metadata, spec: { drivers: [] } }],
    [
      'POST',
      '/apis/resource.k8s.io/v1/resourceslices',
      { metadata: { name: 'c' }, spec: slice(name) },
    ],
    ['GET', `/api/v1/pods?fieldSelector=spec.nodeName${random.pick(['', '!'])}%3D${name}`],
  ]);
  return { method, path: method === 'GET' ? path : `${path}?dryRun=All`, body };
}

async function changeGraph(session, random, { round, specs, uids }) {
  for (const { resource, collection, generate, markerOf } of graphKinds) {
    for (const name of names.filter(() => round === 0 || random.chance(0.6))) {
      const [key, path] = [`${resource}/${name}`, `${collection}/${name}`];
      specs[key] = sometimes(random, 0.85, () => generate(random));
      if (specs[key] === undefined) await remove(session, path);
      else {
        await replace(session, collection, { metadata: { name }, spec: specs[key] });
        uids[key] = (await session.setUp('GET', path)).metadata.uid;
      }
    }
    const name = `marker-${round}`;
    await session.setUp('POST', collection, { metadata: { name }, spec: markerOf(name) });
    await waitForAccess(session, kubelet(name), attributesOf(resource, name));
  }
}

async function* run(session, random, rounds) {
  await createNamespace(session, 'east');
  const [specs, uids] = [{}, {}];
  for (const name of names) {
    await session.setUp('POST', `${east}/serviceaccounts`, { metadata: { name } });
    uids[`nodes/${name}`] = (
      await session.setUp('POST', '/api/v1/nodes', { metadata: { name } })
    ).metadata.uid;
  }
  const lookalikes = [kubelet(''), { name: 'system:node:a' }, { ...kubelet('a'), name: 'a' }];
  for (let round = 0; round < rounds; round++) {
    await changeGraph(session, random, { round, specs, uids });
    const context = JSON.stringify(specs);
    const user = kubelet(random.pick(names));
    for (const name of names) {
      for (const resource of graphResources)
        yield observeAccess(session, user, attributesOf(resource, name), context);
      yield observeAccess(
        session,
        user,
        { ...attributesOf('secrets', name), namespace: 'west' },
        context,
      );
    }
    for (let count = 0; count < 45; count++)
      yield observeAccess(
        session,
        random.chance(0.93) ? user : random.pick(lookalikes),
        generateAttributes(random),
        context,
      );
    for (let count = 0; count < 15; count++) {
      const request = generateWrite(random, uids);
      const input = `${user.name} ${JSON.stringify(request).replace(/[\da-f-]{36}/g, '<uid>')}`;
      yield observeDecision(session, input, { ...request, user, context });
    }
  }
}

export const nodeTopics = [{ title: 'seeded requests of kubelets', rounds: 25, run }];
