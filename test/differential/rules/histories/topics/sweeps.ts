// Sends each write verb to each resource and subresource in discovery, under a rule that matches
// every request.
import {
  add,
  alice,
  configureAdmission,
  createNamespace,
  createWidgetCrd,
  everything,
  onlyAlice,
  patchWith,
  withMutatingPolicies,
} from '../admission-setup.ts';
import {
  collectionOf,
  createsObject,
  discoverEndpoints,
  objectFor,
  requestFor,
} from '../endpoints.ts';

const namespace = 'sweep';

/** The API server itself sets a condition on these kinds, shortly after their creation. */
const finalConditions = {
  APIService: 'Available',
  CustomResourceDefinition: 'Established',
  FlowSchema: 'Dangling',
};

async function store(session, collection, object) {
  const stored = await session.setUp('POST', collection, object);
  const awaited = finalConditions[object.kind];
  if (awaited === undefined) return stored;
  const isFinal = ({ type, reason }) => type === awaited && reason !== 'Installing';
  const path = `${collection}/${object.metadata.name}`;
  return (await session.waitFor({ path }, ({ body }) => body.status?.conditions?.some(isFinal)))
    .body;
}

/** `variants` has the labels of the cases for each verb. The webhook finds them in `tier`. */
export async function* sweep(
  session,
  configuration,
  { isIncluded = () => true, variants = ['web'], observe = session.observe.bind(session) } = {},
) {
  await createNamespace(session, namespace);
  await createWidgetCrd(session);
  const endpoints = await discoverEndpoints(session);
  await configureAdmission(session, configuration);
  let serial = 0;
  for (const endpoint of endpoints) {
    const owner =
      endpoint.id === 'v1/bindings' ? endpoints.find(({ id }) => id === 'v1/pods') : endpoint;
    for (const verb of endpoint.verbs.filter((it) => isIncluded(endpoint, it)))
      for (const tier of variants) {
        const collection = collectionOf(owner, namespace);
        const sample = objectFor(owner, ++serial, namespace);
        const object = createsObject(endpoint, verb)
          ? sample
          : await store(session, collection, sample);
        const path = object.metadata.name && `${collection}/${object.metadata.name}`;
        yield observe(`${verb} ${endpoint.id} ${tier}`, {
          ...requestFor(endpoint, verb, object, { namespace, tier }),
          user: alice,
          // A read would race with the server's own writes to such an object.
          storedPath: object.kind in finalConditions ? undefined : path,
        });
        if (path !== undefined) await session.send({ method: 'DELETE', path });
      }
  }
}

const forEverything = (name) => [{ name, rules: [everything], matchConditions: onlyAlice }];
const bothWebhooks = {
  mutatingWebhooks: forEverything('mutate'),
  validatingWebhooks: forEverything('validate'),
};

const patchesByKind = {
  Binding: [add('/target/name', 'second')],
  Eviction: [add('/deleteOptions', { dryRun: ['All'] })],
  Pod: [add('/spec/activeDeadlineSeconds', 5), add('/status/message', 'changed')],
  PodAttachOptions: [add('/container', 'changed')],
  PodExecOptions: [add('/container', 'changed')],
  Scale: [add('/spec/replicas', 5)],
  TokenRequest: [add('/spec', { expirationSeconds: 600, audiences: ['changed'] })],
  Widget: [add('/spec/replicas', 5), add('/status', { replicas: 5 })],
};

function changeBody({ object, operation }) {
  if (object === null) return { allowed: true };
  const mark = (field) => add(`/metadata/${field}`, { ...object.metadata[field], changed: 'true' });
  const marks = operation === 'CONNECT' ? [] : ['labels', 'annotations'].map(mark);
  return patchWith([...marks, ...(patchesByKind[object.kind] ?? [])]);
}

const time = '2020-01-01T00:00:00Z';
const metadataChanges = {
  replaced: ({ name, resourceVersion }) => ({ name, resourceVersion }),
  unconditional: (metadata) => ({ ...metadata, resourceVersion: undefined }),
  stale: (metadata) => ({ ...metadata, resourceVersion: '1' }),
  renamed: (metadata) => ({ ...metadata, name: `${metadata.name}-renamed` }),
  moved: (metadata) => ({ ...metadata, namespace: 'default' }),
  uid: (metadata) => ({ ...metadata, uid: 'other' }),
  generation: (metadata) => ({ ...metadata, generation: 7, creationTimestamp: time }),
  deleted: (metadata) => ({ ...metadata, deletionTimestamp: time }),
};

/** One resource for each of the server's write paths. */
const writePaths =
  /^(v1\/(bindings|configmaps|nodes$|pods|serviceaccounts\/)|apps\/v1\/deployments|example.com\/v1)/;

const isWritePath = ({ id, isConnect }, verb) =>
  writePaths.test(id) && !isConnect && !verb.startsWith('delete');

const defaultedFields = {
  Pod: 'dnsPolicy',
  Deployment: 'revisionHistoryLimit',
  TokenRequest: 'expirationSeconds',
};
const smallPatches = {
  same: ({ metadata }) => [add('/metadata/name', metadata.name)],
  repeated: (object) => smallPatches.same(object),
  'default-after-patch': (object) => smallPatches.default(object),
  label: () => [add('/metadata/labels/changed', 'true')],
  unknown: () => [add('/unknown', 1)],
  'unknown-after-patch': () => smallPatches.unknown(),
  'unknown-metadata': () => [add('/metadata/unknown', 1)],
  empty: () => [add('/metadata/finalizers', [])],
  default: ({ kind }) =>
    kind in defaultedFields ? [{ op: 'remove', path: `/spec/${defaultedFields[kind]}` }] : [],
};

const mask = (line) =>
  line
    .replace(/(web-|fd00::)\d+/g, '$1N')
    .replace(/\b10\.0\.\d+\.\d+/, '<allocated>')
    .replace(/(?<=object meta: )\d+$/, '<version>');

const requestSummary = `[
  request.operation, request.?subResource.orValue(''), request.?namespace.orValue(''), request.?name.orValue(''),
  object == null ? 'null' : 'object', oldObject == null ? 'null' : 'oldObject',
  namespaceObject == null ? 'null' : namespaceObject.metadata.name
].join(',')`;

export const sweepTopics = [
  {
    title: 'a policy that denies every write',
    // Without the resource's name, the cases share their lines in the recording.
    mask: (line) =>
      mask(line).replace(/^(\w+: )[\w.]+ (".*" )?is forbidden: (?=Validating)/, '$1$2'),
    run(session) {
      const policy = {
        name: 'deny',
        matchConstraints: { resourceRules: [everything] },
        matchConditions: onlyAlice,
        validations: [{ expression: 'false', messageExpression: requestSummary }],
        binding: { validationActions: ['Deny'] },
      };
      return sweep(session, { validatingPolicies: [policy] });
    },
  },
  {
    title: 'a webhook that denies every write',
    mask,
    run(session) {
      session.handlers.validate = () => ({ allowed: false, status: { code: 403, message: 'no' } });
      return sweep(session, { validatingWebhooks: forEverything('validate') });
    },
  },
  {
    title: 'a webhook that changes every body',
    mask,
    run(session) {
      session.handlers.mutate = changeBody;
      return sweep(session, bothWebhooks);
    },
  },
  {
    title: 'a policy that changes every body',
    ...withMutatingPolicies,
    mask,
    run(session) {
      const expression = "Object{metadata: Object.metadata{annotations: {'changed': 'true'}}}";
      const policy = {
        name: 'change',
        matchConstraints: {
          resourceRules: [{ ...everything, operations: ['CREATE', 'UPDATE', 'CONNECT'] }],
        },
        matchConditions: onlyAlice,
        mutations: [{ patchType: 'ApplyConfiguration', applyConfiguration: { expression } }],
        reinvocationPolicy: 'Never',
      };
      // Before 1.36, the two servers have the mutating policies themselves in different versions.
      const isIncluded = ({ plural }, verb) =>
        !plural.startsWith('mutatingadmission') && !verb.startsWith('delete');
      return sweep(session, { mutatingPolicies: [policy] }, { isIncluded });
    },
  },
  {
    title: 'a patch that may or may not reinvoke an earlier webhook',
    mask,
    run(session) {
      session.handlers.first = ({ object }) =>
        patchWith(
          /repeated|after/.test(object.metadata.labels.tier) ? smallPatches.same(object) : [],
        );
      session.handlers.second = ({ object }) =>
        patchWith(smallPatches[object.metadata.labels.tier](object));
      const first = { ...forEverything('first')[0], reinvocationPolicy: 'IfNeeded' };
      const second = { ...first, name: 'second' };
      return sweep(
        session,
        { mutatingWebhooks: [first, second] },
        {
          isIncluded: (endpoint, verb) => isWritePath(endpoint, verb) && verb !== 'apply',
          variants: Object.keys(smallPatches),
        },
      );
    },
  },
  {
    title: 'a webhook that changes the metadata that the server manages',
    mask,
    run(session) {
      session.handlers.mutate = ({ object: { metadata } }) =>
        patchWith([
          add('/metadata', metadataChanges[metadata.labels?.tier]?.(metadata) ?? metadata),
        ]);
      return sweep(session, bothWebhooks, {
        isIncluded: isWritePath,
        variants: Object.keys(metadataChanges),
      });
    },
  },
];
