// Two writes to one object overlap: a webhook holds alice's request until bob's has ended. A case
// has both responses, what admission saw of alice's attempts, the stored object and a watch's events.
import { withChanges } from '../../topics.ts';
import {
  alice,
  configureAdmission,
  createNamespace,
  createWidgetCrd,
  everything,
  onlyAlice,
} from '../admission-setup.ts';
import { describeChanges, describeResponse } from '../describe.ts';
import { collectionOf, discoverEndpoints, objectFor, requestFor } from '../endpoints.ts';

const namespace = 'races';
const bob = { ...alice, name: 'bob' };
/** In this group, alice may update and patch, but not create. */
const editor = { ...alice, groups: ['editors'] };
const phases = ['mutating', 'validating'];

/** Each writer has a label of its own, which shows a lost update, and one that both set. */
const labelsOf = (writer) => ({ [writer]: 'wrote', last: writer });
const labelled = (object, writer) =>
  withChanges(object, [['metadata.labels', { ...object.metadata.labels, ...labelsOf(writer) }]]);

const labelPatch = (patchType) => (_race, writer) => ({
  method: 'PATCH',
  patchType,
  body: { metadata: { labels: labelsOf(writer) } },
});

const apply = ({ path }, object, writer, force) => ({
  method: 'PATCH',
  patchType: 'apply',
  path: `${path}?fieldManager=${writer}&force=${force}`,
  body: labelled(object, writer),
});

const statusWrite = (verb) => (race, writer) =>
  requestFor({ ...race.endpoint, subresource: 'status' }, verb, race.manifest, {
    namespace,
    tier: writer,
  });

/** Each returns a request. `initial` is the object as both writers have read it. */
const writes = {
  create: ({ endpoint, manifest }, writer) => ({
    method: 'POST',
    path: collectionOf(endpoint, namespace),
    body: labelled(manifest, writer),
  }),
  replace: ({ manifest }, writer) => ({ method: 'PUT', body: labelled(manifest, writer) }),
  update: ({ initial }, writer) => ({ method: 'PUT', body: labelled(initial, writer) }),
  'update-without-uid': ({ initial }, writer) => ({
    method: 'PUT',
    body: withChanges(labelled(initial, writer), [['metadata.uid', null]]),
  }),
  merge: labelPatch('merge'),
  strategic: labelPatch('strategic'),
  json: (_race, writer) => ({
    method: 'PATCH',
    patchType: 'json',
    body: [{ op: 'add', path: `/metadata/labels/${writer}`, value: 'wrote' }],
  }),
  apply: (race, writer) => apply(race, race.manifest, writer, false),
  'forced-apply': (race, writer) => apply(race, race.manifest, writer, true),
  'apply-with-uid': (race, writer) => {
    const object = withChanges(race.manifest, [['metadata.uid', race.initial.metadata.uid]]);
    return apply(race, object, writer, true);
  },
  'dry-apply': (race, writer) => {
    const request = apply(race, race.manifest, writer, true);
    return { ...request, path: `${request.path}&dryRun=All` };
  },
  'status-update': statusWrite('update'),
  'status-apply': statusWrite('apply'),
  protect: () => ({ method: 'PATCH', body: { metadata: { finalizers: ['example.com/late'] } } }),
  finalize: () => ({ method: 'PATCH', body: { metadata: { finalizers: null } } }),
  delete: () => ({ method: 'DELETE' }),
  'delete-with-uid': ({ initial: { metadata } }) => ({
    method: 'DELETE',
    body: { preconditions: { uid: metadata.uid } },
  }),
};
const creatingWrites = ['create', 'replace', 'apply', 'forced-apply', 'dry-apply'];
const removal = 'finalize+delete';

/** Returns the initial object. A dry run stands in for one that is missing. */
async function prepareObject(session, { endpoint, manifest, path, state }) {
  const collection = collectionOf(endpoint, namespace);
  if (state === 'missing') return session.setUp('POST', `${collection}?dryRun=All`, manifest);
  const finalizers = state === 'stored' ? null : ['example.com/keep'];
  const object = withChanges(manifest, [['metadata.finalizers', finalizers]]);
  const created = await session.setUp('POST', collection, object);
  return state === 'terminating' ? session.setUp('DELETE', path) : created;
}

/** Sends alice's request, and bob's requests during the first call of the race's webhook. */
async function overlap(session, race) {
  const send = (write, user) =>
    session.send({ path: race.path, ...writes[write](race, user.name), user });
  const operations = { mutating: [], validating: [] };
  const responses = {};
  for (const phase of phases)
    session.handlers[phase] = async ({ operation }) => {
      operations[phase].push(operation);
      if (phase === race.phase && operations[phase].length === 1)
        for (const write of race.other.split('+'))
          responses[`bob's ${write}`] = await send(write, bob);
      return { allowed: true };
    };
  responses.alice = await send(race.held, race.mayCreate ? alice : editor);
  return { responses, operations };
}

function describeObject(label, initial, object) {
  const isSame = object.metadata.uid === initial.metadata.uid;
  return [...describeChanges(label, initial, object), ...(isSame ? [] : [`${label} is new`])];
}

function describeRace({ initial, state, responses, operations, stored }, events) {
  const preparations = { missing: 0, terminating: 2 }[state] ?? 1;
  const own = events
    .filter(({ object }) => object.metadata.name === initial.metadata.name)
    .slice(preparations);
  return [
    ...Object.entries(responses).flatMap(([writer, response]) =>
      describeResponse(response, initial).map((line) =>
        writer === 'alice' ? line : `${writer} ${line}`,
      ),
    ),
    ...phases.map((phase) => `${phase} ${operations[phase].join()}`),
    ...(stored.code === 200 ? describeObject('stored', initial, stored.body) : ['stored 404']),
    `events ${own.map(({ type }) => type).join()}`,
    ...own.flatMap(({ object }, index) => describeObject(`event ${index}`, initial, object)),
  ];
}

/** Runs each race on a new object of the endpoint. */
async function* observeRaces(session, endpoint, races) {
  const collection = collectionOf(endpoint, namespace);
  const manifestOf = (serial) =>
    withChanges(objectFor(endpoint, serial, namespace), [['metadata.labels.app', 'web']]);
  const { metadata } = await session.setUp('GET', collection);
  const watch = await session.api.watch(
    `${collection}?watch=1&resourceVersion=${metadata.resourceVersion}`,
  );
  const outcomes = [];
  for (const plan of races) {
    const manifest = manifestOf(plan.serial);
    const race = { ...plan, manifest, path: `${collection}/${manifest.metadata.name}` };
    race.initial = await prepareObject(session, race);
    const outcome = await overlap(session, race);
    outcomes.push({ ...race, ...outcome, stored: await session.send({ path: race.path }) });
  }
  // Two API versions can share their objects, so the marker's name is unique too.
  const marker = await session.setUp('POST', collection, manifestOf(`${races[0].serial}f`));
  const events = await watch.until(({ object }) => object.metadata.uid === marker.metadata.uid);
  watch.close();
  for (const outcome of outcomes) {
    const { held, other, state, phase, mayCreate } = outcome;
    const rights = mayCreate ? '' : ', may not create';
    yield {
      input: `${held} during ${other} of ${state} ${endpoint.id} (${phase}${rights})`,
      lines: describeRace(outcome, events),
    };
  }
}

async function authorizeEditors(session) {
  const rbac = '/apis/rbac.authorization.k8s.io/v1';
  const metadata = { name: 'editors' };
  const verbs = ['get', 'update', 'patch', 'bind', 'escalate'];
  await session.setUp('POST', `${rbac}/clusterroles`, {
    metadata,
    rules: [{ apiGroups: ['*'], resources: ['*'], verbs }],
  });
  await session.setUp('POST', `${rbac}/clusterrolebindings`, {
    metadata,
    roleRef: { kind: 'ClusterRole', ...metadata },
    subjects: [{ kind: 'Group', ...metadata }],
  });
  const probe = { path: `/api/v1/namespaces/${namespace}`, user: editor };
  await session.waitFor(probe, ({ code }) => code === 200);
}

const runRaces = (generate) =>
  async function* (session, random, rounds) {
    await createNamespace(session, namespace);
    await createWidgetCrd(session);
    await authorizeEditors(session);
    const webhooks = (name) => [{ name, rules: [everything], matchConditions: onlyAlice }];
    await configureAdmission(session, {
      mutatingWebhooks: webhooks('mutating'),
      validatingWebhooks: webhooks('validating'),
    });
    const endpoints = await discoverEndpoints(session);
    const races = [...generate(endpoints, random, rounds)].map((race, index) => ({
      serial: index + 1,
      phase: random.pick(phases),
      mayCreate: true,
      ...race,
    }));
    for (const endpoint of endpoints) {
      const own = races.filter((race) => race.endpoint === endpoint);
      if (own.length > 0) yield* observeRaces(session, endpoint, own);
    }
  };

/** These differ in graceful deletion, allocations, and whether a PUT creates or needs a version. */
const pairedResources = ['pods', 'services', 'deployments', 'widgets', 'roles', 'leases'];

/** Each round has every pair of writes, on a random resource that supports both. */
function* generatePairs(endpoints, random, rounds) {
  const ids = new Set(endpoints.map(({ id }) => id));
  const supports = ({ id, plural }, write) =>
    write.startsWith('status')
      ? ids.has(`${id}/status`)
      : write !== 'strategic' || plural !== 'widgets';
  const paired = endpoints.filter((it) => !it.subresource && pairedResources.includes(it.plural));
  const raceOf = (held, other, state) => {
    const endpoint = random.pick(paired.filter((it) => supports(it, held) && supports(it, other)));
    return { endpoint, held, other, state };
  };
  for (let round = 0; round < rounds; round++)
    for (const held of Object.keys(writes))
      for (const other of [...Object.keys(writes), removal, `${removal}+create`]) {
        yield raceOf(held, other, random.pick(['stored', 'protected', 'terminating']));
        if (creatingWrites.includes(held) && creatingWrites.includes(other))
          yield raceOf(held, other, 'missing');
      }
}

/** No webhook sees the first group, and kube-apiserver's own controllers write the others. */
const cannotRace = /^admissionregistration|\/(apiservices|customresourcedefinitions|flowschemas)$/;

/** On every resource, the object appears or disappears during a write that could create it. */
function* generateSweep(endpoints) {
  for (const endpoint of endpoints) {
    const { id, subresource, verbs } = endpoint;
    if (subresource !== undefined || !verbs.includes('apply') || cannotRace.test(id)) continue;
    for (const held of ['replace', 'forced-apply']) {
      yield { endpoint, held, other: 'create', state: 'missing' };
      for (const mayCreate of [true, false])
        yield { endpoint, held, other: removal, state: 'stored', mayCreate };
    }
  }
}

const mask = (line) =>
  line.replace(/(web-|fd00::)\d+/g, '<name>').replace(/\b10\.0\.\d+\.\d+\b/g, '<allocated>');

export const raceTopics = [
  { title: 'races of each pair of writes', rounds: 1, run: runRaces(generatePairs), mask },
  { title: 'races with the creation or deletion of each kind', run: runRaces(generateSweep), mask },
];
