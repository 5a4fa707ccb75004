// Seeded histories of 10 to 20 writes to one object by two managers. A case has the response, the
// changes to the stored object and to the owners of its fields, and the events of two watches.
import { equalJson } from '../../../../../apiserver/apimachinery/json/json.ts';
import { subtract } from '../../known-differences.ts';
import { withChanges } from '../../topics.ts';
import { createNamespace } from '../admission-setup.ts';
import { several, sometimes } from '../choices.ts';
import { describeChanges, describeResponse } from '../describe.ts';
import { gadgetCrd, metadataFields, writtenKinds } from '../written-kinds.ts';

const metadata = { name: 'web' };
const scale = { apiVersion: 'autoscaling/v1', kind: 'Scale', metadata };
const watchQueries = { all: '', selected: '&labelSelector=tier%3Dweb' };

/** A history dwells on a few fields, so that its writes meet. */
function generateChanges({ random, kind, focus }, subresource = '') {
  const fields = { ...(subresource === '' && metadataFields), ...kind.fields[subresource] };
  const changes = several(random, 2, () => {
    const path = random.pick(
      subresource === '' && random.chance(0.7) ? focus : Object.keys(fields),
    );
    return [path, random.chance(0.2) ? null : random.pick(fields[path])];
  });
  return Object.fromEntries(changes);
}

function generateEdit(history) {
  const { random, kind } = history;
  const subresource = random.chance(0.45) ? '' : random.pick(Object.keys(kind.fields));
  return { subresource, changes: generateChanges(history, subresource) };
}

const generateDeletion = ({ random }) => ({
  options: {
    gracePeriodSeconds: random.pick([undefined, undefined, 0, 1000, 2000]),
    propagationPolicy: sometimes(random, 0.3, () =>
      random.pick(['Orphan', 'Foreground', 'Background']),
    ),
    preconditions: sometimes(random, 0.1, () =>
      random.pick([{ uid: 'other' }, { resourceVersion: '1' }]),
    ),
  },
});

const edit = (object, { changes }) => withChanges(object, Object.entries(changes));

function mergePatchOf({ changes }) {
  const patch = {};
  for (const [path, value] of Object.entries(structuredClone(changes))) {
    const keys = path.split('.');
    keys.slice(0, -1).reduce((parent, key) => (parent[key] ??= {}), patch)[keys.at(-1)] = value;
  }
  return patch;
}

const jsonPatchOf = ({ changes }) =>
  Object.entries(changes).map(([path, value]) => ({
    path: `/${path.replaceAll('.', '/')}`,
    ...(value === null ? { op: 'remove' } : { op: 'add', value }),
  }));

const patchAction = (patchType, bodyOf) => ({
  generate: generateEdit,
  toRequest: (step) => ({ method: 'PATCH', patchType, body: bodyOf(step) }),
});

/** `generate` cannot see the stored object, so both servers get the same steps. */
const actions = {
  create: {
    generate: (history) => ({ changes: generateChanges(history) }),
    toRequest: (step, base) => ({ method: 'POST', isCollection: true, body: edit(base, step) }),
  },
  update: {
    generate: (history) => ({
      ...generateEdit(history),
      from: history.random.pick(['stored', 'stored', 'stored', 'manifest', 'stale']),
    }),
    toRequest(step, base, stored = base) {
      const start = step.from === 'manifest' ? base : stored;
      const body = edit(step.subresource === 'scale' ? scale : start, step);
      if (step.from === 'stale') body.metadata.resourceVersion = '1';
      return { method: 'PUT', body };
    },
  },
  apply: {
    generate: (history) => ({
      ...generateEdit(history),
      force: history.random.chance(0.5),
      isPartial: history.random.chance(0.3),
    }),
    toRequest(step, base) {
      const { apiVersion, kind } = step.subresource === 'scale' ? scale : base;
      const start =
        step.isPartial || step.subresource !== '' ? { apiVersion, kind, metadata } : base;
      return { method: 'PATCH', patchType: 'apply', body: edit(start, step) };
    },
  },
  merge: patchAction('merge', mergePatchOf),
  strategic: patchAction('strategic', mergePatchOf),
  json: patchAction('json', jsonPatchOf),
  finalize: {
    ...patchAction('merge', mergePatchOf),
    generate: () => ({ changes: { 'metadata.finalizers': null } }),
  },
  delete: {
    generate: (history) => ({
      ...generateDeletion(history),
      isCollection: history.random.chance(0.2),
    }),
    toRequest: ({ options, isCollection }) => ({ method: 'DELETE', isCollection, body: options }),
  },
  evict: {
    generate: (history) => ({ ...generateDeletion(history), subresource: 'eviction' }),
    toRequest: ({ options }) => ({
      method: 'POST',
      body: { apiVersion: 'policy/v1', kind: 'Eviction', metadata, deleteOptions: options },
    }),
  },
  bind: {
    generate: () => ({ subresource: 'binding' }),
    toRequest: () => ({ method: 'POST', body: { metadata, target: { name: 'b' } } }),
  },
};
const commonActions =
  'apply apply apply apply apply update update merge merge strategic json finalize delete'.split(
    ' ',
  );

function generateSteps(random, kind) {
  const paths = Object.keys({ ...kind.fields[''], ...metadataFields });
  const history = { random, kind, focus: [paths[0], random.pick(paths), random.pick(paths)] };
  const generate = (action) => ({
    action,
    manager: random.pick(['a', 'b']),
    ...actions[action].generate(history),
  });
  // Random steps rarely have one manager take a field from another and then give it up.
  const path = random.pick([history.focus[1], 'metadata.labels.tier']);
  const values = metadataFields[path] ?? kind.fields[''][path];
  const apply = (changes) => ({
    action: 'apply',
    manager: 'b',
    subresource: '',
    changes,
    force: true,
  });
  const steps = [
    { action: 'create', manager: 'a', changes: { [path]: values[0] } },
    apply({ [path]: random.pick(values) }),
    apply({}),
  ].slice(random.pick([0, 0, 2]));
  for (const length = 10 + random.integer(11); steps.length < length;) {
    const last = steps.at(-1);
    if (random.chance(0.1)) steps.push(last);
    else if (last.options !== undefined && random.chance(0.8)) steps.push(generate('create'));
    else
      steps.push({
        ...generate(random.pick([...commonActions, ...kind.actions])),
        isDryRun: sometimes(random, 0.05, () => true),
      });
  }
  return steps;
}

function requestFor({ collection }, step, base, stored) {
  const { action, manager, subresource, force, isDryRun } = step;
  const options = { ...step.options, dryRun: isDryRun && ['All'] };
  const { isCollection, ...request } = actions[action].toRequest(
    { ...step, options },
    base,
    stored,
  );
  const path = [collection, !isCollection && 'web', subresource].filter(Boolean).join('/');
  const query = [`fieldManager=${manager}`, force && 'force=true', isDryRun && 'dryRun=All'];
  return { ...request, path: `${path}?${query.filter(Boolean).join('&')}` };
}

const pathsIn = (fields) =>
  Object.entries(fields).flatMap(([key, children]) => {
    const step = key === '.' ? '' : `.${key.slice(2).replaceAll('"', '')}`;
    return Object.keys(children).length === 0
      ? [step]
      : pathsIn(children).map((path) => step + path);
  });

const managerOf = ({ manager, operation, subresource = '' }) =>
  `${manager}/${operation}/${subresource}`;

const ownershipOf = (object) =>
  (object?.metadata.managedFields ?? []).flatMap((entry) =>
    pathsIn(entry.fieldsV1).map((path) => `${managerOf(entry)} ${path}`),
  );

const withoutManagers = (object) => ({
  ...object,
  metadata: { ...object.metadata, managedFields: [] },
});

function describeTransition(label, before, after) {
  if (equalJson(before, after)) return [];
  const [ownedBefore, ownedAfter] = [before, after].map(ownershipOf);
  return [
    ...describeChanges(label, withoutManagers(before), withoutManagers(after)),
    ...subtract(ownedAfter, ownedBefore).map((line) => `${label} gains ${line}`),
    ...subtract(ownedBefore, ownedAfter).map((line) => `${label} loses ${line}`),
  ];
}

function hasDuplicateManager(object) {
  const entries = object?.metadata.managedFields ?? [];
  return new Set(entries.map(managerOf)).size < entries.length;
}

const timesOf = (object) => object?.metadata.managedFields?.map(({ time }) => time).join();

/** Whether a write changes only the time of its manager depends on the second in which it runs. */
const changesOnlyTimes = ({ before, after }) =>
  before &&
  after &&
  timesOf(before) !== timesOf(after) &&
  describeTransition('', before, after).length === 0;

function describeOutcome(outcome, base, eventsByWatch) {
  const { response, before, after, since, until } = outcome;
  const latest = after ?? before ?? base;
  const { body } = response;
  const lines = after ? describeTransition('stored', before ?? base, after) : ['stored 404'];
  if (body.kind === base.kind)
    lines.push(
      ...describeResponse({ ...response, body: {} }, {}),
      ...describeTransition('response', latest, body),
    );
  else if (body.details?.causes?.[0].field)
    lines.push(
      `code ${response.code}`,
      ...body.details.causes.map(({ field, reason }) => `${field} (${reason})`),
    );
  else lines.push(...describeResponse(response, scale));
  if (hasDuplicateManager(after)) lines.push('stored a manager twice');
  if (changesOnlyTimes(outcome)) return lines;
  for (const [name, events] of Object.entries(eventsByWatch)) {
    const own = events.filter(
      ({ object }) => versionOf(object) > since && versionOf(object) <= until,
    );
    if (own.length > 0) lines.push(`${name} ${own.map(({ type }) => type).join()}`);
    for (const { type, object } of own)
      lines.push(
        ...describeTransition(`${name} ${type}`, type === 'DELETED' ? before : latest, object),
      );
  }
  return lines;
}

const versionOf = (object) => Number(object.metadata.resourceVersion);

/** Removes the object, and returns the events up to those of a marker that both watches select. */
async function finishHistory(session, { collection, bases }, watches) {
  const marker = { ...bases[0], metadata: { name: 'marker', labels: { tier: 'web' } } };
  await session.setUp('POST', collection, marker);
  const events = {};
  for (const [name, watch] of Object.entries(watches)) {
    events[name] = await watch.until(({ object }) => object.metadata.name === 'marker');
    watch.close();
  }
  await session.send({
    method: 'PATCH',
    path: `${collection}/web`,
    body: { metadata: { finalizers: null } },
  });
  await session.setUp('DELETE', collection, { gracePeriodSeconds: 0 });
  return events;
}

async function observeSteps(session, kind, base, steps) {
  let list = await session.setUp('GET', kind.collection);
  const watches = {};
  for (const [name, query] of Object.entries(watchQueries))
    watches[name] = await session.api.watch(
      `${kind.collection}?watch=1&resourceVersion=${versionOf(list)}${query}`,
    );
  // The items of a built-in kind's list have no type.
  const objectIn = ({ items: [item] }) =>
    item && { apiVersion: base.apiVersion, kind: base.kind, ...item };
  const outcomes = [];
  for (const step of steps) {
    const [before, since] = [objectIn(list), versionOf(list)];
    const response = await session.send(requestFor(kind, step, base, before));
    list = await session.setUp('GET', kind.collection);
    outcomes.push({ response, before, after: objectIn(list), since, until: versionOf(list) });
  }
  const events = await finishHistory(session, kind, watches);
  return outcomes.map((outcome) => describeOutcome(outcome, base, events));
}

/** Each history has a node port of its own, because kube-apiserver can fail to release one. */
const withNodePort = (value, round) =>
  JSON.parse(
    JSON.stringify(value).replaceAll(
      '30002',
      30000 + (Math.floor(round / writtenKinds.length) % 80),
    ),
  );

async function* run(session, random, rounds) {
  await createNamespace(session, 'writes');
  await session.setUp('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', gadgetCrd);
  await session.waitFor({ path: writtenKinds.at(-1).collection }, ({ code }) => code === 200);
  for (let round = 0; round < rounds; round++) {
    const kind = withNodePort(writtenKinds[round % writtenKinds.length], round);
    const base = random.pick(kind.bases);
    const steps = generateSteps(random, kind);
    const answers = await observeSteps(session, kind, base, steps);
    for (const [index, { action, subresource = '', ...rest }] of steps.entries())
      yield {
        input: `${action} ${base.kind}/${subresource} ${JSON.stringify(rest)}`,
        context: `history ${round} of ${JSON.stringify(base)}`,
        lines: answers[index],
      };
  }
}

export const writeTopics = [
  {
    title: 'seeded writes',
    rounds: 80,
    quickCases: 60,
    hasManualTime: true,
    run,
    // Allocations come from the upper band of their range (KEP-3070).
    mask: (line) =>
      line
        .replace(/\b300[0-7]\d\b/g, '<requested>')
        .replace(/\b(10\.0\.\d+\.\d+|3[0-2]\d{3})\b/g, '<allocated>')
        .replace(/(record \(|meta: )\d+/, '$1<version>'),
  },
];
