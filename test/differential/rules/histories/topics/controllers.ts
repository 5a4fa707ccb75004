// The controllers that run by default, beside kube-controller-manager. Each action of each scenario
// starts a history, which random actions continue. All histories take a step together, so that they
// share the wait for the controllers. A case has the status codes and the changes to the objects.
import { scenarios } from '../controller-scenarios.ts';
import { describeChanges } from '../describe.ts';

const stepCount = 4;

/** frontdesk's controllers, with their names in kube-controller-manager. */
export const comparedControllers = {
  namespace: 'namespace-controller',
  'garbage-collector': 'garbage-collector-controller',
  'pvc-protection-controller': 'persistentvolumeclaim-protection-controller',
  'pv-protection-controller': 'persistentvolume-protection-controller',
  ...Object.fromEntries(
    [
      'serviceaccount-controller',
      'root-ca-certificate-publisher-controller',
      'serviceaccount-token-controller',
      'token-cleaner-controller',
      'validatingadmissionpolicy-status-controller',
      'clusterrole-aggregation-controller',
      'certificatesigningrequest-signing-controller',
      'certificatesigningrequest-approving-controller',
      'service-cidr-controller',
      'volumeattributesclass-protection-controller',
      'resourcequota-controller',
    ].map((name) => [name, name]),
  ),
};

function generateHistories(random, rounds) {
  const histories = [];
  for (let round = 0; round < rounds; round++)
    for (const [title, build] of Object.entries(scenarios)) {
      const { actions, sequences = [] } = build('h0');
      const names = Object.keys(actions);
      for (const steps of [...names.map((name) => [name]), ...sequences]) {
        while (steps.length < stepCount) steps.push(random.pick(names));
        const id = `h${histories.length + 1}`;
        histories.push({ id, title, steps, ...build(id), state: {}, codes: [] });
      }
    }
  return histories;
}

/** Returns a function that lists a history's part of a collection, which it fetches only once. */
function createReader(session) {
  const lists = new Map();
  return async (collection, id) => {
    const path = collection.replace(`/namespaces/${id}`, '');
    if (!lists.has(path)) lists.set(path, (await session.setUp('GET', path)).items);
    return lists
      .get(path)
      .filter(({ metadata }) => metadata.namespace === id || metadata.name.startsWith(`${id}-`));
  };
}

/** Certificates and tokens are random, and each server's controllers have other manager names. */
function maskField(key, value) {
  if (key === 'managedFields') return undefined;
  if (typeof value !== 'string') return value;
  if (/^(-----BEGIN|LS0tLS1CRUdJTi)/.test(value)) return '<PEM>';
  return value.startsWith('ZXlK') ? '<JWT>' : value.replace(/^X509SHA256=.*/, '<credential>');
}

async function describeStep(read, { id, title, steps, observed, state: before, codes }, count) {
  const state = {};
  for (const collection of observed)
    for (const object of await read(collection, id)) {
      const key = `${collection.split('/').at(-1)}/${object.metadata.name}`;
      state[key] = JSON.parse(JSON.stringify(object, maskField));
    }
  const lines = codes.map((code, index) => `code ${code} for request ${index + 1}`);
  for (const key of Object.keys({ ...before, ...state })) {
    if (state[key]?.metadata.uid !== before[key]?.metadata.uid)
      lines.push(`${key} is ${key in state ? 'new' : 'gone'}`);
    if (key in state) lines.push(...describeChanges(key, before[key], state[key]));
  }
  const input = `${title}: ${['start', ...steps.slice(0, count)].join(', ')}`;
  return { input, context: id, lines, state };
}

async function* runScenarios(session, random, rounds) {
  const histories = generateHistories(random, rounds);
  for (const { id } of histories)
    await session.setUp('POST', '/api/v1/namespaces', { metadata: { name: id } });
  for (const { id, objects } of histories) {
    const path = `/api/v1/namespaces/${id}/serviceaccounts/default`;
    await session.waitFor({ path }, ({ code }) => code === 200);
    for (const { create } of objects) await session.setUp('POST', create.path, create.body);
  }
  async function* observeAfter(count) {
    const cases = await session.settle(async () => {
      const read = createReader(session);
      const described = [];
      for (const history of histories) described.push(await describeStep(read, history, count));
      return described;
    });
    for (const [index, history] of histories.entries()) history.state = cases[index].state;
    yield* cases;
  }
  yield* observeAfter(0);
  for (let step = 0; step < stepCount; step++) {
    for (const history of histories) {
      history.codes = [];
      for (const request of [history.actions[history.steps[step]]].flat())
        history.codes.push((await session.send(request)).code);
    }
    yield* observeAfter(step + 1);
  }
}

/** Lists the verbs for each resource, so that the grouping into rules does not matter. */
function describePermissions(rules) {
  const verbsByTarget = new Map();
  for (const { apiGroups, resources, resourceNames = [], nonResourceURLs, verbs } of rules) {
    const targetsIn = (group) => resources.map((it) => [group, it, ...resourceNames].join('/'));
    for (const target of nonResourceURLs ?? apiGroups.flatMap(targetsIn))
      verbsByTarget.set(target, new Set([...(verbsByTarget.get(target) ?? []), ...verbs]));
  }
  return [...verbsByTarget].map(([target, verbs]) => `${target} ${[...verbs].sort().join()}`);
}

function describeRbac({ metadata: { namespace, name }, rules, roleRef, subjects = [] }) {
  const grants = roleRef
    ? subjects.map((it) => `${roleRef.name} to ${it.kind} ${it.namespace ?? ''}/${it.name}`)
    : describePermissions(rules ?? []);
  return grants.map((grant) => `${namespace ?? ''}/${name}: ${grant}`);
}

async function* runDefaultRoles(session) {
  const rbac = '/apis/rbac.authorization.k8s.io/v1';
  const admin = { path: `${rbac}/clusterroles/admin` };
  await session.waitFor(admin, ({ body }) => body.rules?.length > 0);
  const describeAll = async (plural) => {
    const { items } = await session.setUp('GET', `${rbac}/${plural}`);
    return { input: plural, lines: items.flatMap(describeRbac) };
  };
  const plurals = ['clusterroles', 'clusterrolebindings', 'roles', 'rolebindings'];
  yield* await session.settle(() => Promise.all(plurals.map(describeAll)));

  await session.setUp('DELETE', `${rbac}/clusterroles/system:aggregate-to-view`);
  yield* await session.settle(async () => {
    const view = await session.setUp('GET', `${rbac}/clusterroles/view`);
    return [{ input: 'view without its part', lines: describeRbac(view) }];
  });
}

const withControllers = {
  realControllers: Object.values(comparedControllers),
  // The renewals of kube-apiserver's Lease would keep the store from settling.
  realFlags: {
    'feature-gates': 'APIServerIdentity=false,UnknownVersionInteroperabilityProxy=false',
  },
  ourFlags: { controllers: '*' },
};

export const controllerTopics = [
  {
    ...withControllers,
    title: 'controllers after seeded edits',
    rounds: 1,
    run: runScenarios,
    mask: (line) => line.replace(/\bh\d+\b/g, 'ID').replace('kubernetes-admin', 'admin'),
  },
  { ...withControllers, title: 'controllers and the default roles', run: runDefaultRoles },
];
