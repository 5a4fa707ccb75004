// The order of webhooks, built-in plugins and the server's own checks, in states that the sweeps do
// not reach.
import { configMap, pod } from '../../../../support/objects/objects.ts';
import {
  add,
  alice,
  configureAdmission,
  createNamespace,
  createWidgetCrd,
  everything,
  onlyAlice,
  patchWith,
} from '../admission-setup.ts';

const team = '/api/v1/namespaces/team';
const pods = `${team}/pods`;
const budgets = '/apis/policy/v1/namespaces/team/poddisruptionbudgets';
const eviction = (name, deleteOptions) => ({
  apiVersion: 'policy/v1',
  kind: 'Eviction',
  metadata: { name },
  deleteOptions,
});
const binding = (name) => ({
  apiVersion: 'v1',
  kind: 'Binding',
  metadata: { name },
  target: { kind: 'Node', name: 'node' },
});

const observe = (session, title, [method, path], body, more) =>
  session.observe(`${title}: ${method} ${path} ${JSON.stringify(body)}`, {
    method,
    path,
    body,
    user: alice,
    ...more,
  });

async function* deletions(session) {
  const storedPath = `${pods}/web`;
  const periods = [undefined, -1, 0, 10, 60].map((gracePeriodSeconds) => ({ gracePeriodSeconds }));
  for (const state of ['unscheduled', 'scheduled', 'terminating'])
    for (const options of [...periods, { preconditions: { uid: 'other' } }])
      for (const path of [storedPath, pods]) {
        let base = await session.setUp(
          'POST',
          pods,
          pod('web', state === 'unscheduled' ? {} : { nodeName: 'node' }),
        );
        if (state === 'terminating') base = await session.setUp('DELETE', storedPath);
        yield observe(session, `delete v1/pods ${state}`, ['DELETE', path], options, {
          base,
          storedPath,
        });
        await session.setUp('DELETE', `${pods}?gracePeriodSeconds=0`);
      }
}

async function* evictions(session) {
  const storedPath = `${pods}/running`;
  await session.setUp('POST', pods, pod('running', { nodeName: 'node' }));
  const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
  const base = await session.setUp('PATCH', `${storedPath}/status`, { status });
  await session.setUp('POST', budgets, { metadata: { name: 'all' }, spec: { selector: {} } });
  for (const disruptionsAllowed of [0, 1]) {
    await session.setUp('PATCH', `${budgets}/all/status`, {
      status: { observedGeneration: 1, disruptionsAllowed },
    });
    session.handlers.mutate = () => patchWith([add('/deleteOptions', { gracePeriodSeconds: 7 })]);
    yield observe(
      session,
      `eviction with ${disruptionsAllowed} allowed`,
      ['POST', `${storedPath}/eviction`],
      eviction('running'),
      { base, storedPath },
    );
  }
  delete session.handlers.mutate;
  yield observe(session, 'missing', ['POST', `${pods}/missing/eviction`], eviction('missing'));
  yield observe(session, 'missing', ['POST', `${pods}/missing/exec?dryRun=All`]);
  yield observe(session, 'missing', ['POST', `${pods}/missing/binding`], binding('missing'));
}

async function* overheads(session) {
  const classes = '/apis/node.k8s.io/v1/runtimeclasses';
  await session.setUp('POST', classes, {
    metadata: { name: 'heavy' },
    handler: 'h',
    overhead: { podFixed: { memory: '1Mi' } },
  });
  await session.setUp('POST', classes, { metadata: { name: 'light' }, handler: 'h' });
  const values = [undefined, { memory: '1048576' }, { memory: '2Mi' }];
  // The second webhook's change reinvokes the first one, after the built-in plugins.
  session.handlers.second = () => patchWith([add('/metadata/labels', { second: 'true' })]);
  const changes = [
    [],
    ...values.map((value) => [add('/spec/overhead', value ?? null)]),
    [add('/spec/runtimeClassName', 'missing')],
  ];
  for (const runtimeClassName of [undefined, 'heavy', 'light']) {
    const create = (title, overhead) =>
      observe(
        session,
        title,
        ['POST', `${pods}?dryRun=All`],
        pod('web', { runtimeClassName, overhead }),
      );
    for (const overhead of values) yield create('overhead', overhead);
    for (const patch of changes) {
      session.handlers.mutate = ({ object }) => patchWith(object.metadata.labels ? patch : []);
      yield create(`overhead after ${JSON.stringify(patch)}`);
    }
    delete session.handlers.mutate;
  }
}

/** A reinvoked webhook runs after the plugins, so only a plugin's validation can reject its change. */
async function* lateChanges(session) {
  session.handlers.second = () => patchWith([add('/metadata/labels', { second: 'true' })]);
  const changes = {
    priority: 5,
    priorityClassName: 'missing',
    serviceAccountName: 'missing',
    tolerations: [],
  };
  for (const [field, value] of Object.entries(changes))
    for (const isLate of [false, true]) {
      session.handlers.mutate = ({ object }) =>
        patchWith(!isLate || object.metadata.labels ? [add(`/spec/${field}`, value)] : []);
      yield observe(
        session,
        `${isLate ? 'late' : 'early'} ${field}`,
        ['POST', `${pods}?dryRun=All`],
        pod('web'),
      );
    }
}

async function* podSecurity(session) {
  await createNamespace(session, 'strict', { 'pod-security.kubernetes.io/enforce': 'restricted' });
  const securityContext = {
    allowPrivilegeEscalation: false,
    capabilities: { drop: ['ALL'] },
    seccompProfile: { type: 'RuntimeDefault' },
  };
  for (const hostUsers of [true, false])
    for (const user of [{ runAsUser: 0 }, { runAsNonRoot: true }]) {
      const spec = {
        hostUsers,
        securityContext: user,
        containers: [{ name: 'c', image: 'i', securityContext }],
      };
      yield observe(
        session,
        'restricted',
        ['POST', '/api/v1/namespaces/strict/pods?dryRun=All'],
        pod('web', spec),
      );
    }
  // Pod Security does not check the labels that /status sets.
  const path = '/api/v1/namespaces/strict';
  const warn = 'pod-security.kubernetes.io/warn';
  const base = await session.setUp('PATCH', `${path}/status`, {
    metadata: { labels: { [warn]: 'wrong' } },
  });
  for (const labels of [{ team: 'a' }, { [warn]: 'worse' }, { [warn]: null }])
    yield observe(
      session,
      'invalid label',
      ['PATCH', `${path}?dryRun=All`],
      { metadata: { labels } },
      { base },
    );
}

async function* topologyLabels(session) {
  const labels = { 'topology.kubernetes.io/zone': 'a' };
  await session.setUp('POST', '/api/v1/nodes', { metadata: { name: 'node', labels } });
  yield observe(
    session,
    'topology',
    ['POST', `${pods}?dryRun=All`],
    pod('web', { nodeName: 'node' }),
  );
}

async function* terminatingNamespace(session) {
  const path = '/api/v1/namespaces/closing';
  await createNamespace(session, 'closing');
  await session.setUp('POST', `${path}/pods`, pod('web'));
  const base = await session.setUp('DELETE', path);
  const probe = { method: 'POST', path: `${path}/configmaps?dryRun=All`, body: configMap('web') };
  await session.waitFor(probe, ({ code }) => code === 403);
  const bodies = {
    configmaps: configMap('web'),
    bindings: binding('web'),
    'pods/web/binding': binding('web'),
    'pods/web/eviction': eviction('web'),
    'serviceaccounts/default/token': { spec: {} },
  };
  for (const [suffix, body] of Object.entries(bodies))
    yield observe(session, 'terminating', ['POST', `${path}/${suffix}`], body);
  yield observe(session, 'terminating', ['DELETE', path], undefined, { base });
}

async function* staleUpdates(session) {
  const path = `${team}/configmaps/web`;
  const base = await session.setUp('POST', `${team}/configmaps`, configMap('web'));
  for (const metadata of [{}, { resourceVersion: '1' }, { generation: 5 }])
    for (const method of ['PUT', 'PATCH'])
      yield observe(
        session,
        'update',
        [method, `${path}?dryRun=All`],
        configMap('web', { a: 'b' }, metadata),
        { base },
      );
}

/** Each call changes the other object again, so a server that repeats the call never finishes. */
async function* writingWebhooks(session) {
  const limits = [{ type: 'PersistentVolumeClaim', max: { storage: '1Gi' } }];
  const metadata = { name: 'web' };
  await session.setUp('POST', `${team}/limitranges`, { metadata, spec: { limits } });
  await session.setUp('POST', `${team}/resourcequotas`, { metadata });
  await createWidgetCrd(session);
  const newPod = [pods, pod('web', { priorityClassName: 'system-node-critical' })];
  const widget = { apiVersion: 'example.com/v1', kind: 'Widget', metadata };
  const writes = [
    [team, ...newPod],
    [`${team}/serviceaccounts/default`, ...newPod],
    [`${team}/limitranges/web`, ...newPod],
    [`${team}/resourcequotas/web`, ...newPod],
    ['/apis/scheduling.k8s.io/v1/priorityclasses/system-node-critical', ...newPod],
    [
      '/apis/apiextensions.k8s.io/v1/customresourcedefinitions/widgets.example.com',
      '/apis/example.com/v1/namespaces/team/widgets',
      widget,
    ],
    [
      '/apis/networking.k8s.io/v1/servicecidrs/kubernetes',
      `${team}/services`,
      {
        apiVersion: 'v1',
        kind: 'Service',
        metadata,
        spec: { clusterIP: '10.0.0.9', ports: [{ port: 80 }] },
      },
    ],
  ];
  let count = 0;
  for (const phase of ['mutate', 'validate'])
    for (const [other, path, body] of writes) {
      let calls = 0;
      session.handlers[phase] = async () => {
        if (++calls > 1) return { allowed: false };
        await session.setUp('PATCH', other, { metadata: { labels: { calls: String(++count) } } });
        return { allowed: true };
      };
      yield observe(session, `${phase} writes ${other}`, ['POST', path], body);
      session.handlers = {};
      await session.send({ method: 'DELETE', path: `${path}/web` });
    }
}

const parts = [
  deletions,
  evictions,
  overheads,
  lateChanges,
  podSecurity,
  topologyLabels,
  terminatingNamespace,
  staleUpdates,
  writingWebhooks,
];

export const builtInPluginTopics = [
  {
    title: 'webhooks together with the built-in plugins',
    quickCases: 20,
    async *run(session) {
      await createNamespace(session, 'team');
      const hook = (name) => ({ name, rules: [everything], matchConditions: onlyAlice });
      await configureAdmission(session, {
        mutatingWebhooks: [{ ...hook('mutate'), reinvocationPolicy: 'IfNeeded' }, hook('second')],
        validatingWebhooks: [hook('validate')],
      });
      for (const part of parts) {
        session.handlers = {};
        yield* part(session);
      }
    },
  },
];
