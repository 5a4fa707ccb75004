// What each default controller maintains, and what a user can do to it. A scenario takes an ID,
// which is its namespace and the prefix of its cluster-scoped names. It returns the requests that
// create its `objects`, its `actions` (a request or a list of them), and the `observed` collections.
// `sequences` lists the orders of actions that are too important to leave to chance.
import { certificateRequest } from '../../../support/certificates/certificate-request.ts';

const patch = (path, body) => ({ method: 'PATCH', path, body });
const remove = (path) => ({ method: 'DELETE', path, body: { gracePeriodSeconds: 0 } });
const core = (id, plural) => `/api/v1/namespaces/${id}/${plural}`;

/** Returns the requests for one object. */
function objectIn(collection, name, { metadata, ...fields } = {}) {
  const path = `${collection}/${name}`;
  const body = { metadata: { name, ...metadata }, ...fields };
  return {
    path,
    create: { method: 'POST', path: collection, body },
    replace: { method: 'PUT', path, body },
    remove: remove(path),
    dropFinalizers: patch(path, { metadata: { finalizers: null } }),
    patch: (changes) => patch(path, changes),
    patchStatus: (status) => patch(`${path}/status`, { status }),
  };
}

const podIn = (id, name, { resources, ...spec }) =>
  objectIn(core(id, 'pods'), name, {
    spec: { containers: [{ name: 'c', image: 'i', resources }], ...spec },
  });

const accessModes = ['ReadWriteOnce'];
const claimSpec = { accessModes, resources: { requests: { storage: '1Gi' } } };
const volumeSpec = {
  accessModes,
  capacity: { storage: '1Gi' },
  csi: { driver: 'example.com', volumeHandle: 'a' },
};

function namespaces(id) {
  const account = objectIn(core(id, 'serviceaccounts'), 'default');
  const rootCa = objectIn(core(id, 'configmaps'), 'kube-root-ca.crt');
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Secret', name: 'gone', uid: 'gone' }];
  return {
    objects: [],
    observed: [core(id, 'serviceaccounts'), core(id, 'configmaps')],
    actions: {
      'delete the account': account.remove,
      'edit the account': account.patch({ automountServiceAccountToken: false }),
      'give the account a missing owner': account.patch({ metadata: { ownerReferences } }),
      'delete the CA': rootCa.remove,
      'replace the CA': rootCa.replace,
      'edit the CA': rootCa.patch({ data: { 'ca.crt': 'other', extra: '1' } }),
      'add binary data': rootCa.patch({ binaryData: { binary: 'AA==' } }),
      'edit the description': rootCa.patch({
        metadata: { annotations: { 'kubernetes.io/description': 'other', extra: '1' } },
      }),
      'remove the description': rootCa.patch({ metadata: { annotations: null } }),
      'delete the namespace': remove(`/api/v1/namespaces/${id}`),
    },
  };
}

function tokens(id) {
  const secrets = ['token', 'opaque', 'missing'].map((name) => ({ name }));
  const account = objectIn(core(id, 'serviceaccounts'), 'robot', { secrets });
  const other = objectIn(core(id, 'serviceaccounts'), 'other', { secrets });
  const annotated = (key, value) => ({
    metadata: { annotations: { [`kubernetes.io/service-account.${key}`]: value } },
  });
  const token = objectIn(core(id, 'secrets'), 'token', {
    ...annotated('name', 'robot'),
    type: 'kubernetes.io/service-account-token',
  });
  const opaque = objectIn(core(id, 'secrets'), 'opaque', annotated('name', 'robot'));
  return {
    objects: [account, other, token, opaque],
    observed: [core(id, 'serviceaccounts'), core(id, 'secrets')],
    actions: {
      'delete the token': token.remove,
      'create the token': token.create,
      'replace the token': token.replace,
      'remove its data': token.patch({ data: null }),
      'edit its data': token.patch({
        data: { 'ca.crt': 'YQ==', namespace: 'YQ==', token: 'YQ==' },
      }),
      'remove its UID': token.patch(annotated('uid', null)),
      'empty its UID': token.patch(annotated('uid', '')),
      'edit its UID': token.patch(annotated('uid', 'other')),
      'name another account': token.patch(annotated('name', 'other')),
      'delete the opaque Secret': opaque.remove,
      'delete the account': account.remove,
      'recreate the account': [account.remove, account.create],
      'replace the account': account.replace,
    },
  };
}

function bootstrapTokens(id) {
  const secrets = core('kube-system', 'secrets');
  const token = objectIn(secrets, `${id}-token`, { type: 'bootstrap.kubernetes.io/token' });
  const expire = (expiration) => token.patch({ stringData: { expiration } });
  return {
    objects: [token],
    observed: [secrets],
    actions: {
      expire: expire('2020-01-01T00:00:00Z'),
      extend: expire('2100-01-01T00:00:00Z'),
      'set an invalid time': expire('soon'),
      'set an empty time': expire(''),
    },
  };
}

function claims(id) {
  const collection = core(id, 'persistentvolumeclaims');
  const claim = objectIn(collection, 'web-data', { spec: claimSpec });
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'web-data' } }];
  const ephemeral = [{ name: 'data', ephemeral: { volumeClaimTemplate: { spec: claimSpec } } }];
  const pod = podIn(id, 'db', { nodeName: 'a', volumes });
  return {
    objects: [claim, pod],
    observed: [collection],
    actions: {
      replace: claim.replace,
      'drop the finalizers': claim.dropFinalizers,
      'set another finalizer': claim.patch({ metadata: { finalizers: ['example.com/keep'] } }),
      delete: claim.remove,
      'delete the Pod': pod.remove,
      'finish the Pod': pod.patchStatus({ phase: 'Succeeded' }),
      'add an unscheduled Pod': podIn(id, 'pending', { volumes }).create,
      'add a Pod that does not own it': podIn(id, 'web', { nodeName: 'a', volumes: ephemeral })
        .create,
    },
    sequences: [
      ['replace', 'delete', 'finish the Pod', 'delete the Pod'],
      ['add an unscheduled Pod', 'delete', 'delete the Pod'],
      ['add a Pod that does not own it', 'delete', 'delete the Pod'],
    ],
  };
}

function volumes(id) {
  const observed = ['/api/v1/persistentvolumes', '/apis/storage.k8s.io/v1/volumeattributesclasses'];
  const volumeAttributesClassName = `${id}-class`;
  const volume = objectIn(observed[0], `${id}-volume`, {
    spec: { ...volumeSpec, volumeAttributesClassName },
  });
  const attributes = objectIn(observed[1], volumeAttributesClassName, {
    driverName: 'example.com',
    parameters: { speed: 'high' },
  });
  const claim = objectIn(core(id, 'persistentvolumeclaims'), 'data', { spec: claimSpec });
  const modifyVolumeStatus = {
    status: 'InProgress',
    targetVolumeAttributesClassName: volumeAttributesClassName,
  };
  return {
    objects: [attributes, volume, claim],
    observed,
    actions: {
      replace: volume.replace,
      bind: volume.patchStatus({ phase: 'Bound' }),
      release: volume.patchStatus({ phase: 'Released' }),
      delete: volume.remove,
      'replace the class': attributes.replace,
      'delete the class': attributes.remove,
      'move a claim to the class': claim.patchStatus({ modifyVolumeStatus }),
      'delete the claim': claim.remove,
    },
    sequences: [
      ['bind', 'replace', 'delete', 'release'],
      ['replace the class', 'delete the class', 'delete'],
      ['move a claim to the class', 'delete', 'delete the class', 'delete the claim'],
    ],
  };
}

function roles(id) {
  const collection = '/apis/rbac.authorization.k8s.io/v1/clusterroles';
  const rulesFor = (...names) =>
    names.map((name) => ({ apiGroups: [''], resources: [name], verbs: ['get'] }));
  const selecting = (...parts) => ({
    aggregationRule: {
      clusterRoleSelectors: parts.map((part) => ({ matchLabels: { [id]: part } })),
    },
  });
  const partOf = (part, rules) =>
    objectIn(collection, `${id}-${part}`, { metadata: { labels: { [id]: part } }, rules });
  const first = partOf('a', rulesFor('pods', 'nodes'));
  const second = partOf('b', rulesFor('secrets', 'pods'));
  const sum = objectIn(collection, `${id}-sum`, { ...selecting('a'), rules: rulesFor('own') });
  const empty = objectIn(collection, `${id}-empty`, { ...selecting('c'), rules: rulesFor('own') });
  return {
    objects: [first, second, sum],
    observed: [collection],
    actions: {
      'add a role that selects nothing': empty.create,
      'select nothing': sum.patch(selecting('c')),
      'select both': sum.patch(selecting('b', 'a')),
      'select itself': sum.patch({ metadata: { labels: { [id]: 'a' } } }),
      'stop aggregating': sum.patch({ aggregationRule: null }),
      'edit the rules': sum.patch({ rules: rulesFor('edited') }),
      replace: sum.replace,
      'edit a part': first.patch({ rules: rulesFor('services') }),
      'unlabel a part': first.patch({ metadata: { labels: null } }),
      'delete a part': first.remove,
    },
  };
}

function quotas(id) {
  const collection = core(id, 'resourcequotas');
  const hard = { pods: '3', 'requests.memory': '2Gi', 'requests.storage': '5Gi', configmaps: '2' };
  const quota = objectIn(collection, 'all', { spec: { hard } });
  const scoped = objectIn(collection, 'scoped', {
    spec: { hard: { pods: '1' }, scopes: ['Terminating'] },
  });
  const podWith = (name, memory) => podIn(id, name, { resources: { requests: { memory } } });
  const [decimal, binary] = [podWith('decimal', '100M'), podWith('binary', '512Mi')];
  const limit = (...names) =>
    quota.patch({ spec: { hard: Object.fromEntries(names.map((name) => [name, '9'])) } });
  const service = { spec: { type: 'NodePort', ports: [{ port: 80 }] } };
  return {
    objects: [decimal, quota],
    observed: [collection],
    actions: {
      'add a Pod': binary.create,
      'add a Pod that is too large': podWith('large', '3Gi').create,
      'delete a Pod': decimal.remove,
      'finish a Pod': decimal.patchStatus({ phase: 'Failed' }),
      'set a deadline': decimal.patch({ spec: { activeDeadlineSeconds: 900 } }),
      'add a claim': objectIn(core(id, 'persistentvolumeclaims'), 'data', { spec: claimSpec })
        .create,
      'add a Service': objectIn(core(id, 'services'), 'web', service).create,
      'add a scoped quota': scoped.create,
      'limit more': limit('services.nodeports', 'resourcequotas', 'count/deployments.apps'),
      'limit devices': limit('requests.example.com/gpu', 'limits.example.com/gpu', 'hugepages-2Mi'),
      'limit the uncountable': limit('count/things.example.com', 'count/nodes', 'count/events'),
      'remove the limits': quota.patch({ spec: { hard: null } }),
      replace: quota.replace,
      'edit the usage': quota.patchStatus({ used: { pods: '7', secrets: '1' } }),
      'remove the status': quota.patchStatus(null),
    },
    sequences: [
      ['add a Pod', 'delete a Pod'],
      ['limit the uncountable', 'add a Pod', 'finish a Pod'],
    ],
  };
}

/** Neither server runs the disruption controller, so the status shows what an eviction writes. */
function budgets(id) {
  const collection = `/apis/policy/v1/namespaces/${id}/poddisruptionbudgets`;
  const budget = objectIn(collection, 'web', { spec: { minAvailable: 1, selector: {} } });
  const pod = podIn(id, 'web', { nodeName: 'a' });
  const sufficient = {
    type: 'DisruptionAllowed',
    status: 'True',
    reason: 'SufficientPods',
    message: 'enough',
    lastTransitionTime: '2020-01-01T00:00:00Z',
  };
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: 'web' } };
  const evictWith = (disruptionsAllowed, conditions) => [
    budget.patchStatus({ observedGeneration: 1, disruptionsAllowed, conditions }),
    pod.create,
    pod.patchStatus({ phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] }),
    { method: 'POST', path: `${pod.path}/eviction`, body: eviction },
    pod.remove,
  ];
  return {
    objects: [budget],
    observed: [collection],
    actions: {
      'evict one of two': evictWith(2, [sufficient]),
      'evict the last': evictWith(1, [sufficient]),
      'evict the last without a condition': evictWith(1, null),
      'evict too many': evictWith(0, [sufficient]),
    },
  };
}

function serviceCidrs(id) {
  const collection = '/apis/networking.k8s.io/v1/servicecidrs';
  // The cluster has only IPv4, so no other scenario's Service gets an address in this range.
  const prefix = `fd00:${id.slice(1)}::`;
  const cidrOf = (name) => objectIn(collection, name, { spec: { cidrs: [`${prefix}/112`] } });
  const cidr = cidrOf(`${id}-range`);
  return {
    objects: [cidr],
    observed: [collection],
    actions: {
      replace: cidr.replace,
      'remove the status': cidr.patchStatus(null),
      'add an equal range': cidrOf(`${id}-equal`).create,
      delete: cidr.remove,
    },
  };
}

function policies(id) {
  const collection = '/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies';
  const rule = {
    operations: ['CREATE'],
    apiGroups: [''],
    apiVersions: ['v1'],
    resources: ['pods'],
  };
  const specOf = (expression) => ({
    spec: { matchConstraints: { resourceRules: [rule] }, validations: [{ expression }] },
  });
  const policy = objectIn(collection, `${id}-policy`, specOf('true'));
  return {
    objects: [policy],
    observed: [collection],
    actions: {
      'use an unknown field': policy.patch(specOf('object.spec.unknown == 1')),
      'use a known field': policy.patch(specOf('object.spec.priority == 1')),
      'remove the status': policy.patchStatus(null),
      'remove the warnings': policy.patchStatus({ typeChecking: null }),
    },
  };
}

function flowSchemas(id) {
  const group = '/apis/flowcontrol.apiserver.k8s.io/v1';
  const name = `${id}-level`;
  const schema = objectIn(`${group}/flowschemas`, name, {
    spec: { priorityLevelConfiguration: { name } },
  });
  const level = objectIn(`${group}/prioritylevelconfigurations`, name, {
    spec: { type: 'Limited', limited: { limitResponse: { type: 'Reject' } } },
  });
  return {
    objects: [level, schema],
    observed: [`${group}/flowschemas`],
    actions: {
      'delete the level': level.remove,
      'create the level': level.create,
      'remove the status': schema.patchStatus(null),
    },
  };
}

function signingRequests(id) {
  const collection = '/apis/certificates.k8s.io/v1/certificatesigningrequests';
  const requestTo = (signer, usage) =>
    objectIn(collection, `${id}-request`, {
      spec: {
        request: certificateRequest('system:node:a', 'system:nodes').request,
        signerName: `kubernetes.io/${signer}`,
        usages: ['digital signature', usage],
      },
    });
  const csr = requestTo('kube-apiserver-client', 'client auth');
  const decide = (type) =>
    patch(`${csr.path}/approval`, { status: { conditions: [{ type, status: 'True' }] } });
  const recreate = (signer, usage) => [csr.remove, requestTo(signer, usage).create];
  return {
    objects: [csr],
    observed: [collection],
    actions: {
      approve: decide('Approved'),
      deny: decide('Denied'),
      'remove the certificate': csr.patchStatus({ certificate: null }),
      'ask as a kubelet': recreate('kube-apiserver-client-kubelet', 'client auth'),
      'ask for a wrong usage': [
        ...recreate('kube-apiserver-client', 'server auth'),
        decide('Approved'),
      ],
      'ask without a host': [...recreate('kubelet-serving', 'server auth'), decide('Approved')],
    },
  };
}

export const scenarios = {
  namespaces,
  tokens,
  bootstrapTokens,
  claims,
  volumes,
  roles,
  quotas,
  budgets,
  serviceCidrs,
  policies,
  flowSchemas,
  signingRequests,
};
