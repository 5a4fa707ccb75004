// Lists the endpoints in a server's discovery, and builds a valid request for each write verb.
import assert from 'node:assert/strict';
import { everyKind } from '../../../support/objects/every-kind.ts';
import { crd } from '../../../support/objects/objects.ts';
import { withChanges } from '../topics.ts';
import { laterKinds } from './later-kinds.ts';

const prefixOf = (apiVersion) => (apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`);

/** Returns each resource and subresource, with an `id` such as `apps/v1/deployments/scale`. */
export async function discoverEndpoints(session) {
  const { groups } = await session.setUp('GET', '/apis');
  const versions = groups.flatMap((group) => group.versions.map((it) => it.groupVersion));
  const endpoints = [];
  for (const apiVersion of ['v1', ...versions.sort()]) {
    const { resources } = await session.setUp('GET', prefixOf(apiVersion));
    for (const { name, kind, verbs } of resources.sort((a, b) => (a.name < b.name ? -1 : 1))) {
      const [plural, subresource] = name.split('/');
      const parent = resources.find((resource) => resource.name === plural);
      const isConnect = kind.endsWith('Options');
      const writes = verbs.filter((verb) => isConnect || !['get', 'list', 'watch'].includes(verb));
      if (writes.includes('patch') && !isConnect) writes.push('apply');
      const id = `${apiVersion}/${name}`;
      endpoints.push({
        id,
        apiVersion,
        plural,
        subresource,
        parent,
        bodyKind: kind,
        isConnect,
        verbs: writes.sort(),
      });
    }
  }
  return endpoints;
}

export const collectionOf = ({ apiVersion, plural, parent }, namespace) =>
  `${prefixOf(apiVersion)}${parent.namespaced ? `/namespaces/${namespace}` : ''}/${plural}`;

const sampleOf = ({ apiVersion, plural }) =>
  [...everyKind, ...laterKinds].find(({ path }) => path === `${apiVersion}/${plural}`);

/** Returns the fields of the kinds for which `everyKind` has no suitable object. */
function specialFields(kind, serial, namespace) {
  const resourceAttributes = { namespace, verb: 'get', resource: 'pods' };
  const group = `web-${serial}.example.com`;
  return {
    APIService: {
      metadata: { name: `v1.${group}` },
      spec: { group, version: 'v1', groupPriorityMinimum: 1, versionPriority: 1 },
    },
    CustomResourceDefinition: {
      metadata: { name: `things.${group}` },
      spec: { ...crd('things', 'Thing').spec, group },
    },
    IPAddress: {
      metadata: { name: `fd00::${serial}` },
      spec: { parentRef: { resource: 'pods', name: 'web' } },
    },
    MutatingWebhookConfiguration: {},
    ValidatingWebhookConfiguration: {},
    Widget: { spec: { replicas: 1 } },
    LocalSubjectAccessReview: { metadata: {}, spec: { user: 'bob', resourceAttributes } },
    SelfSubjectAccessReview: { metadata: {}, spec: { resourceAttributes } },
    SelfSubjectReview: { metadata: {} },
    SelfSubjectRulesReview: { metadata: {}, spec: { namespace } },
    SubjectAccessReview: { metadata: {}, spec: { user: 'bob', resourceAttributes } },
    TokenReview: { metadata: {}, spec: { token: 'unknown' } },
  }[kind];
}

/** Returns a new object of the endpoint's resource. */
export function objectFor(endpoint, serial, namespace) {
  const {
    apiVersion,
    parent: { kind },
  } = endpoint;
  const fields = specialFields(kind, serial, namespace) ?? sampleOf(endpoint)?.body;
  assert(fields, `there is no sample of ${endpoint.id}`);
  const object = structuredClone({
    apiVersion,
    kind,
    metadata: { name: `web-${serial}` },
    ...fields,
  });
  if (kind === 'Event') (object.regarding ?? object.involvedObject).namespace = namespace;
  return object;
}

const ownBodies = {
  Binding: { apiVersion: 'v1', target: { kind: 'Node', name: 'first' } },
  Eviction: { apiVersion: 'policy/v1' },
  Scale: { apiVersion: 'autoscaling/v1', spec: { replicas: 2 } },
  TokenRequest: { apiVersion: 'authentication.k8s.io/v1', spec: { expirationSeconds: 86_400 } },
};

/** Returns the changes that an update makes. Some are to fields that the endpoint ignores. */
function changesFor(endpoint) {
  const status = Object.entries(sampleOf(endpoint)?.status ?? {});
  const changes = {
    status: status.map(([field, value]) => [`status.${field}`, value]),
    approval: [['status.conditions', [{ type: 'Approved', status: 'True' }]]],
    ephemeralcontainers: [['spec.ephemeralContainers', [{ name: 'debug', image: 'debug' }]]],
    finalize: [['spec.finalizers', ['example.com/keep']]],
  };
  return [
    ...(changes[endpoint.subresource] ?? []),
    ...(endpoint.bodyKind === 'Pod' ? [['spec.activeDeadlineSeconds', 9]] : []),
    ...(endpoint.bodyKind === 'Widget'
      ? [
          ['spec.replicas', 2],
          ['status.replicas', 2],
        ]
      : []),
  ];
}

const methods = {
  get: 'GET',
  create: 'POST',
  update: 'PUT',
  patch: 'PATCH',
  apply: 'PATCH',
  delete: 'DELETE',
  deletecollection: 'DELETE',
};

/** Whether the request creates its object, so that it must not be stored first. */
export const createsObject = ({ subresource, bodyKind }, verb) =>
  verb === 'create' && subresource === undefined && bodyKind !== 'Binding';

/** Returns a request for `object`. Its body sets the label `tier`, or removes it if that is null. */
export function requestFor(endpoint, verb, object, { namespace, tier, isDryRun = false }) {
  const { subresource, bodyKind: kind, isConnect } = endpoint;
  const { name } = object.metadata;
  const isCollection = subresource === undefined && ['create', 'deletecollection'].includes(verb);
  const segments = [collectionOf(endpoint, namespace), !isCollection && name, subresource];
  const query = new URLSearchParams({
    ...(isDryRun && !isConnect && { dryRun: 'All' }),
    ...(verb === 'apply' && { fieldManager: 'applier', force: true }),
    ...(verb === 'deletecollection' && { fieldSelector: `metadata.name=${name}` }),
    ...(subresource === 'exec' && { command: 'ls', stdout: true, tty: false }),
  });
  const request = {
    method: methods[verb],
    path: `${segments.filter(Boolean).join('/')}?${query}`,
    base: object,
  };
  if (isConnect || request.method === 'DELETE') return request;

  const minimal = { apiVersion: object.apiVersion, kind, metadata: { name }, ...ownBodies[kind] };
  const isWhole = request.method !== 'PATCH' && !(kind in ownBodies);
  const labels = name === undefined ? [] : [['metadata.labels.tier', tier]];
  const body = withChanges(isWhole ? object : minimal, [...changesFor(endpoint), ...labels]);
  if (verb === 'patch') body.metadata.labels = { tier };
  return { ...request, body, patchType: verb === 'apply' ? 'apply' : 'merge' };
}
