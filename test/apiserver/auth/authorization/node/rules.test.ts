// Tests the denial reasons of the Node authorizer, which match kube-apiserver. `undefined` means
// that the request is allowed.
import { NodeGraph } from '../../../../../apiserver/auth/authorization/node/node-graph.ts';
import {
  limitPodCertificateRequests,
  nodeRulesByResource,
  type NodeRequest,
} from '../../../../../apiserver/auth/authorization/node/rules.ts';
import { createLazySelectors } from '../../../../../apiserver/auth/authorization/request-selectors.ts';

const graph = new NodeGraph();
const secret = (name: string) => ({ name, secret: { secretName: name } });
graph.setPod('default/a', {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'a', namespace: 'default' },
  spec: { nodeName: 'n', serviceAccountName: 'runner', volumes: [secret('mine')] },
});
graph.setPod('default/mirror', {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: {
    name: 'mirror',
    namespace: 'default',
    annotations: { 'kubernetes.io/config.mirror': 'x' },
  },
  spec: { nodeName: 'n', volumes: [secret('wanted')] },
});

/** Authorizes a request written as `VERB PLURAL[/SUBRESOURCE] [NAMESPACE/]NAME ?fieldSelector`. */
function denialReason(requestLine: string): string | undefined {
  const [verb = '', kind = '', path = '', selector = ''] = requestLine.split(' ');
  const [plural = '', subresource = ''] = kind.split('/');
  const [name = '', namespace = ''] = path.split('/').reverse();
  const selection = createLazySelectors(verb, selector.slice(1), '');
  const place = { namespace, name: name === '-' ? '' : name };
  const question: NodeRequest = {
    node: 'n',
    verb,
    subresource,
    graph,
    selection,
    ...place,
    plural,
  };
  return nodeRulesByResource[plural]?.({ ...question, plural: plural.split('.')[0] ?? '' });
}

graph.setNodeScopedObject('resourceslices/devices', {
  apiVersion: 'resource.k8s.io/v1',
  kind: 'ResourceSlice',
  metadata: { name: 'devices' },
  spec: { nodeName: 'n' },
});

const unrelated = "no relationship found between node 'n' and this object";

it.each([
  ['get secrets default/mine', undefined],
  ['watch secrets default/mine', undefined],
  ['get secrets other/mine', unrelated],
  ['get secrets default/wanted', unrelated],
  ['list secrets default/-', 'No Object name found'],
  ['list secrets -', 'can only read namespaced object of this type'],
  ['update secrets default/mine', 'can only read resources of this type'],
  ['get pods default/mirror', undefined],
  ['list pods - ?spec.nodeName=n', undefined],
  ['list pods - ?spec.nodeName!=m', 'can only list/watch pods with spec.nodeName field selector'],
  ['create pods/exec default/a', ''],
  ['create serviceaccounts/token default/runner', undefined],
  ['create serviceaccounts/token default/other', unrelated],
  ['list persistentvolumes -', 'can only get individual resources of this type'],
  ['get nodes m', "node 'n' cannot read 'm', only its own Node object"],
  ['delete nodes n', ''],
  ['update leases.coordination.k8s.io kube-node-lease/n', undefined],
  [
    'get leases.coordination.k8s.io kube-node-lease/m',
    'can only access node lease with the same name as the requesting node',
  ],
  ['create leases.coordination.k8s.io kube-node-lease/-', undefined],
  [
    'create leases.coordination.k8s.io default/-',
    'can only access leases in the "kube-node-lease" system namespace',
  ],
  ['patch csinodes.storage.k8s.io n', undefined],
  [
    'get csinodes.storage.k8s.io m',
    'can only access CSINode with the same name as the requesting node',
  ],
  [
    'list csinodes.storage.k8s.io/status -',
    'can only get, create, update, patch, or delete a CSINode',
  ],
  ['get csinodes.storage.k8s.io/status n', 'cannot authorize CSINode subresources'],
  ['delete resourceslices.resource.k8s.io devices', undefined],
  ['delete resourceslices.resource.k8s.io others', unrelated],
  ['deletecollection resourceslices.resource.k8s.io - ?spec.nodeName=n', undefined],
  [
    'list resourceslices.resource.k8s.io - ?spec.nodeName=m',
    'can only list/watch/deletecollection resourceslices with nodeName field selector',
  ],
  [
    'list resourceslices.resource.k8s.io/status - ?spec.nodeName=n',
    'cannot authorize ResourceSlice subresources',
  ],
  ['patch persistentvolumeclaims/status default/other', unrelated],
  ['get persistentvolumeclaims/status default/a', 'can only get/update/patch this type'],
])('%s: %s', (requestLine, reason) => {
  expect(denialReason(requestLine)).toBe(reason);
});

graph.setPod('default/n', {
  metadata: { name: 'n', namespace: 'default' },
  spec: {
    nodeName: 'n',
    serviceAccountName: 'n',
    resourceClaims: [{ name: 'n', resourceClaimName: 'n' }],
    volumes: [
      secret('n'),
      { configMap: { name: 'n' } },
      { persistentVolumeClaim: { claimName: 'n' } },
    ],
  },
});
graph.setVolume('n', { spec: { claimRef: { namespace: 'default', name: 'n' } } });
for (const plural of ['volumeattachments', 'resourceslices'])
  graph.setNodeScopedObject(`${plural}/n`, { spec: { nodeName: 'n' } });

const verbs = ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete', 'deletecollection'];
const nodeWrites = 'create update patch update/status patch/status';
const podWrites = 'create delete update/status patch/status create/eviction';

// The NodeRestriction plugin checks the writes that are allowed for any name.
it.each([
  ['secrets', 'default/', 'get list watch', ''],
  ['configmaps', 'default/', 'get list watch', ''],
  ['persistentvolumes', '', 'get', ''],
  ['persistentvolumeclaims', 'default/', 'get update/status patch/status', ''],
  ['resourceclaims.resource.k8s.io', 'default/', 'get', ''],
  ['volumeattachments.storage.k8s.io', '', 'get', ''],
  ['serviceaccounts', 'default/', 'get create/token', ''],
  ['nodes', '', `get list watch ${nodeWrites}`, nodeWrites],
  ['pods', 'default/', `get list watch ${podWrites}`, podWrites],
  ['csinodes.storage.k8s.io', '', 'get create update patch delete', 'create'],
  ['resourceslices.resource.k8s.io', '', 'get create update patch delete', 'create'],
  ['leases.coordination.k8s.io', 'default/', '', ''],
])(
  'of all verbs for %s in %j, a node has %j for its own and %j for others',
  (plural, prefix, own, others) => {
    const listAllowed = (name) =>
      ['', '/status', '/token', '/eviction', '/proxy'].flatMap((subresource) =>
        verbs
          .filter(
            (verb) =>
              denialReason(`${verb} ${plural}${subresource} ${prefix}${name}`) === undefined,
          )
          .map((verb) => verb + subresource),
      );
    expect([listAllowed('n').join(' '), listAllowed('m').join(' ')]).toEqual([own, others]);
  },
);

it.each([
  ['create', '', true],
  ['list', 'spec.nodeName=n', true],
  ['list', 'spec.nodeName=m', false],
  ['get', '', false],
])(
  '%s of PodCertificateRequests with the selector %j is allowed: %s',
  (verb, selector, expected) => {
    const selection = createLazySelectors(verb, selector, '');
    const request = { node: 'n', plural: 'podcertificaterequests', verb, selection };
    expect(limitPodCertificateRequests(request) === undefined).toBe(expected);
  },
);

it.each([
  ['list nodes -', "node 'n' cannot read all nodes, only its own Node object"],
  ['get secrets/status default/n', 'cannot read subresource'],
  ['get persistentvolumes/status n', 'cannot get subresource'],
  [
    'create serviceaccounts/token default/-',
    'can only create tokens for individual service accounts',
  ],
  ['delete serviceaccounts default/n', 'can only create tokens for individual service accounts'],
  ['create serviceaccounts default/n', 'can only create token subresource of serviceaccount'],
  [
    'list leases.coordination.k8s.io kube-node-lease/-',
    'can only get, create, update, patch, or delete a node lease',
  ],
  [
    'proxy resourceslices.resource.k8s.io n',
    'only the following verbs are allowed for a ResourceSlice: get, watch, list, create, update, patch, delete, deletecollection',
  ],
])('%s is never allowed: %s', (requestLine, reason) => {
  expect(denialReason(requestLine)).toBe(reason);
});
