// Each assumption has a true case, which becomes a note, and a nearby mistake, which stays a finding.
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import { objectRunContext } from '../../../checkers/try/phases/check-installed.ts';
import { ignorableNames } from '../../../checkers/try/rules/all-rules.ts';
import { applyRules, checkObjects } from '../../../checkers/try/rules/apply-rules.ts';
import { isPinnedToOneNode } from '../../../checkers/try/rules/later-phases/rollout-stuck.ts';
import { objectAlreadyExists } from '../../../checkers/try/rules/shared/absence-assumptions.ts';
import { parseIgnorePattern } from '../../../checkers/try/rules/shared/ignore-pattern.ts';
import { findRejectedWrites } from '../../../checkers/try/snapshot/rejected-writes.ts';
import { judge } from '../../../checkers/try/trial/verdict.ts';
import { buildNode } from '../../../simulation/nodes.ts';
import {
  autoscaler,
  claim,
  daemonSet,
  job,
  service,
  statefulSet,
} from '../../support/objects/workloads.ts';
import { snapshotOf } from './fake-snapshot.ts';
import {
  account,
  accountWith,
  app,
  binding,
  configMap,
  crd,
  ingress,
  networkPolicy,
  nightly,
  object,
  secret,
  usesSecret,
} from './objects.ts';

const byCluster = { by: { user: 'system:apiserver' } };
const resource = (group, kind, name, spec = {}) => object(`${group}/v1`, kind)(name, { spec });
const inSystem = (it) => ({ ...it, metadata: { ...it.metadata, namespace: 'kube-system' } });
const selects = (selector) => service('other', { selector });
const runsAs = (name, container = {}) => app(name, container, { serviceAccountName: name });
const withPeer = (name) => [
  app('web'),
  networkPolicy('web', {
    spec: {
      podSelector: {},
      ingress: [{ from: [{ podSelector: { matchLabels: { app: name } } }] }],
    },
  }),
];
const apart = (topologyKey) =>
  app('web', {}, { topologySpreadConstraints: [{ topologyKey, maxSkew: 1 }] });
const withClass = ingress('web', { spec: { ingressClassName: 'nginx' } });
const certificate = resource('cert-manager.io', 'Certificate', 'web', { secretName: 'web-tls' });
const generator = (name) => [
  ...accountWith('certgen', 'create', 'secrets'),
  runsAs('certgen', { args: [`--secret=${name}`] }),
  app('web', usesSecret('admission')),
];
const manager = (verb, selector) => [
  ...accountWith('db', verb, 'pods'),
  runsAs('db'),
  selects(selector),
];

const fluxBinding = (account, name = 'crd-controller-flux-system', partOf = 'flux') => [
  object('rbac.authorization.k8s.io/v1', 'ClusterRole')('crd-controller'),
  object('rbac.authorization.k8s.io/v1', 'ClusterRoleBinding')(
    name,
    {
      roleRef: { kind: 'ClusterRole', name: 'crd-controller' },
      subjects: [{ kind: 'ServiceAccount', namespace: 'flux-system', name: account }],
    },
    { labels: { 'app.kubernetes.io/part-of': partOf } },
  ),
];

const measured = (container) => {
  const reason = 'FailedGetResourceMetric';
  const metrics = [{ resource: { name: 'cpu', target: { type: 'Utilization' } } }];
  const involvedObject = { uid: 'HorizontalPodAutoscaler/web' };
  return [
    app('web', container),
    { ...autoscaler('web', { metrics }), status: { conditions: [{ status: 'False', reason }] } },
    object('v1', 'Event')('a', {
      type: 'Warning',
      reason,
      message: '',
      involvedObject,
      ...byCluster,
    }),
  ];
};

const webhook = (fields = {}) => [
  object('v1', 'Pod')('hook', { spec: { containers: [] } }, { labels: { app: 'hook' } }),
  service('hook'),
  object('admissionregistration.k8s.io/v1', 'ValidatingWebhookConfiguration')('hook', {
    webhooks: [
      {
        name: 'secrets.example.com',
        clientConfig: { service: { namespace: 'default', name: 'hook' } },
        rules: [
          {
            apiGroups: [''],
            apiVersions: ['*'],
            resources: ['secrets'],
            operations: ['*'],
            scope: '*',
          },
        ],
        namespaceSelector: {},
        objectSelector: {},
        ...fields,
      },
    ],
  }),
];
const readsPods = (fields) => ({
  request: { verb: 'list', resource: { kind: 'Pod' }, namespace: 'default', ...fields },
});

const resources = [
  { group: '', plural: 'pods', singular: 'pod' },
  { group: 'apps', plural: 'deployments', singular: 'deployment' },
];

const run = {
  resources,
  settledTimesMs: [],
  sinceMs: 0,
  projectStartMs: 0,
  skipsWebhooks: true,
  ignorableNames,
};
const checkRejections = (snapshot) =>
  findRejectedWrites(snapshot, 0).flatMap((write) =>
    applyRules('rejectedWrite', { ...write, unappliedCrds: [] }, run),
  );
const checkDeletions = (snapshot) =>
  applyRules('uninstall', snapshot, { ...run, sinceMs: Infinity });

/** The input is a list of objects, or a function that returns the problems of a change. */
async function problemsOf(input) {
  if (typeof input === 'function') return [...input()];
  const { objects = input, rejection } = input;
  const snapshot = snapshotOf({ ...buildNode(1, ''), ...byCluster }, objects);
  const client = { create: () => Promise.reject(new ApiError(403, 'Forbidden', rejection)) };
  const context = await objectRunContext({ client, runContext: () => run }, snapshot);
  return [...checkObjects(snapshot, context), ...applyRules('installed', snapshot, context)];
}

const verdictOf = async (input, options = {}) =>
  judge(await problemsOf(input), {
    patterns: [],
    aliasesOf: () => [],
    ...options,
  });

/** Leaves out the last resort for a missing object, so that a test shows what the others excuse. */
const verdictInEmptyCluster = (input) =>
  problemsOf(input).then((problems) =>
    verdictOf(() =>
      problems.map(({ rule, ...problem }) => ({
        ...problem,
        rule: {
          ...rule,
          assumptions: rule.assumptions?.filter((it) => it !== objectAlreadyExists),
        },
      })),
    ),
  );

const listens = (port) => ({ ports: [{ name: 'http', containerPort: port }] });
const sharing = (targetPort, container) => {
  const [web, worker] = [app('web', listens(80)), app('worker', container)];
  worker.spec.template.metadata.labels = web.spec.template.metadata.labels;
  return [web, worker, service('web', { ports: [{ port: 80, targetPort, protocol: 'TCP' }] })];
};
const allowing = (port) => [
  app('web', { ports: [{ containerPort: 8080 }, { containerPort: 9090 }] }),
  service('web', { ports: [{ port: 80, targetPort: 9090 }] }),
  networkPolicy('web', {
    spec: { podSelector: {}, policyTypes: ['Ingress'], ingress: [{ ports: [{ port }] }] },
  }),
];
/** The Service sends 80 to 8080, and 9090 to 9090. The policy allows only `ports`. */
const twoPorts = (ports, ...others) => [
  app('web', { ports: [{ containerPort: 8080 }, { containerPort: 9090 }] }),
  service('web', {
    ports: [
      { name: 'http', port: 80, targetPort: 8080 },
      { name: 'metrics', port: 9090 },
    ],
  }),
  networkPolicy('web', {
    spec: {
      podSelector: {},
      policyTypes: ['Ingress'],
      ingress: ports.map((port) => ({ ports: [port] })),
    },
  }),
  ...others,
];
const toWeb = (port) =>
  ingress('web', { spec: { defaultBackend: { service: { name: 'web', port } } } });
const client = (address) => app('client', { env: [{ name: 'URL', value: address }] });
const scraping = (port) =>
  resource('monitoring.coreos.com', 'ServiceMonitor', 'web', {
    selector: {},
    endpoints: [{ port }],
  });
const withLabels = (workload, labels) => {
  workload.spec.template.metadata.labels = labels;
  return workload;
};
const systemSelector = (name, labels = { 'k8s-app': 'exporter' }) =>
  [withLabels(app('exporter'), labels), selects({ 'k8s-app': name })].map(inSystem);
const governed = (serviceName, ...others) => [statefulSet('db', { serviceName }), ...others];
const namedInRole = (name) => {
  const [serviceAccount, role, roleBinding] = accountWith('init', 'create', 'secrets');
  role.rules.push({
    apiGroups: [''],
    resources: ['secrets'],
    verbs: ['get'],
    resourceNames: [name],
  });
  return [serviceAccount, role, roleBinding, runsAs('init'), app('web', usesSecret('cache'))];
};
const using = (name) => [
  app('web', { env: [{ name: 'HOST', value: 'a' }], args: [`$(${name}) $(date) $$(HOTS)`] }),
];
const granting = (group, name) => [
  object('rbac.authorization.k8s.io/v1', 'Role')('a', {
    rules: [{ apiGroups: [group], resources: [name] }],
  }),
];
const warned = (text) => [{ ...secret('a'), by: { warnings: [text] } }];

const pod = (name, spec) => object('v1', 'Pod')(name, { spec: { containers: [], ...spec } });
const withClaim = { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] };
const outage =
  (during, pods, selectors = ['web', 'web']) =>
  () => {
    const addresses = pods.map((name) => ({ targetRef: { uid: `Pod/${name}` } }));
    const endpoints = object('v1', 'Endpoints');
    const [before, after] = [[{ addresses }], []].map((subsets, at) =>
      snapshotOf(
        pods.map((name) => pod(name)),
        service('web', { selector: { app: selectors[at] } }),
        endpoints('web', { subsets }),
      ),
    );
    return applyRules(
      'rollout',
      { before, after: { snapshot: after }, during, rolledOut: [] },
      run,
    );
  };
/** `values` are those of the Secret before the upgrade, after it, and after a second one. */
const rotating = (values, spec, annotations) => () => {
  const user = { ...pod('db', spec), metadata: { name: 'db', annotations } };
  const [before, snapshot, again] = values.map((it) =>
    snapshotOf(user, secret('db', { data: { key: btoa(it) } })),
  );
  return applyRules(
    'repeatedUpgrade',
    { before, after: { snapshot, readiness: new Map() }, afterRepeat: again },
    run,
  );
};
const mounts = {
  containers: [{ volumeMounts: [{ name: 'tls' }] }],
  volumes: [...withClaim.volumes, { name: 'tls', secret: { secretName: 'db' } }],
};
const reloading = (name) => () =>
  [
    ...rotating(
      ['a', 'b', 'b'],
      { containers: [usesSecret('db')] },
      { 'secret.reloader.stakater.com/reload': name },
    )(),
  ].filter(({ rule }) => rule.name === 'stale-config');
const releasing = (replicas) => () => {
  const owner = { ownerReferences: [{ uid: 'StatefulSet/db', controller: true }] };
  const member = { ...pod('db-1', withClaim), metadata: { name: 'db-1', ...owner }, ...byCluster };
  const before = snapshotOf(statefulSet('db', { replicas: 2 }), claim('data'), member);
  const stopping = { ...member, metadata: { ...member.metadata, deletionTimestamp: '' } };
  const after = snapshotOf(statefulSet('db', { replicas }), claim('data'), stopping);
  return applyRules('upgrade', { before, after, declared: [], unappliedCrds: [] }, run);
};
const rejecting = (annotations) => () => {
  const details = { causes: [{ field: 'spec.template', message: 'field is immutable' }] };
  const error = new ApiError(422, 'Invalid', '', { details });
  const request = { verb: 'patch', resource: { kind: 'Job', group: 'batch' }, name: 'a', error };
  return checkRejections(
    snapshotOf(object('batch/v1', 'Job')('a', {}, { annotations }), { request }),
  );
};
const gone = (workload) => ({ ...workload, isGone: true });
const widgets = crd('example.com', 'Widget');
const managing = (group) => {
  const [serviceAccount, role, roleBinding] = accountWith('operator', 'update', 'widgets');
  role.rules[0].apiGroups = [group];
  return [serviceAccount, role, roleBinding, gone(runsAs('operator'))];
};
const finalizing =
  (...installed) =>
  () => {
    const held = { finalizers: ['example.com/cleanup'], deletionTimestamp: '' };
    return checkDeletions(snapshotOf(installed, object('example.com/v1', 'Widget')('a', {}, held)));
  };

/** The tests of whole runs cover these, or they apply to every problem of their rule. */
const testedElsewhere = [
  'unrendered-source-provides',
  'unrendered-source-works',
  'cached-chart-is-newest',
  'webhook-admits',
  'new-project',
  'crd-is-installed',
  'api-is-enabled',
  'unknown-value-is-valid',
  'values-are-not-reused',
  'operator-adds-no-finalizer',
  'same-without-field',
  'namespace-is-exclusive',
  'one-release-per-cluster',
  'crds-applied-separately',
  'other-overlay-uses-image',
  'applied-server-side',
  'cluster-has-spare-node',
  'kubelets-allow-sysctl',
  'subdirectory-is-separate',
];

const unmounted = (annotations) => {
  const workload = app('web', {}, withClaim);
  workload.spec.template.metadata.annotations = annotations;
  return [claim('data'), workload];
};
const upgradeHook = (kind, name = 'db') => ({
  ...object('v1', kind)(name, {}, { annotations: { 'helm.sh/hook': 'pre-upgrade' } }),
  by: { userAgent: 'Helm' },
});

const usesConfig = (name) => ({ envFrom: [{ configMapRef: { name } }] });
const needsDb = (...others) => [app('web', usesSecret('db')), ...others];
const usesBoth = (own, absent, options = {}) => [
  secret(own),
  app('web', {
    envFrom: [{ secretRef: { name: own, ...options } }, { secretRef: { name: absent } }],
  }),
];
const workflowAccount = { kind: 'ServiceAccount', name: 'workflow' };
const emptyRole = object('rbac.authorization.k8s.io/v1', 'Role')('a');
const labeled = { labels: { dashboard: 'true' } };

const cases = [
  ...[
    // Each pair has a project that expects an existing Secret, and a similar one with a mistake.
    [needsDb(secret('cache')), [app('web', usesSecret('cahce')), secret('cache')]],
    [needsDb(secret('db-2')).concat(app('api', usesSecret('db-2'))), needsDb(secret('db-2'))],
    [usesBoth('redis-auth', 'auth'), needsDb(secret('shop-db'))],
    [usesBoth('app-secret', 'api-secret'), usesBoth('settings', 'setings')],
    [usesBoth('mysql-auth', 'mssql-auth'), usesBoth('web-auth', 'wbe-auth')],
    [usesBoth('db-reader', 'db-leader'), usesBoth('web-auth', 'webauth')],
    [
      usesBoth('app-secret', 'api-secret', { optional: true }),
      [secret('app-secret'), app('web', usesSecret('api-secret'))],
    ],
    [needsDb(), needsDb(secret('db-7k2m9f4hc8'), app('api', usesSecret('db-7k2m9f4hc8')))],
    [needsDb(inSystem(secret('other'))), needsDb(inSystem(secret('db')))],
    [needsDb(configMap('db'), app('api', usesConfig('db'))), needsDb(configMap('db'))],
    [needsDb(gone(secret('other'))), needsDb(gone(secret('db')))],
    [needsDb(gone(certificate)), [app('web', usesSecret('web-tls')), gone(certificate)]],
  ].map((pair) => ['object-already-exists', 'missing-secret', ...pair]),
  ...[
    [configMap('settings', {}, labeled), configMap('settings')],
    [configMap('other', {}, labeled), configMap('comfig', {}, labeled)],
    [
      configMap('web-settings', {}, { labels: { app: 'web', dashboard: 'true' } }),
      configMap('web-settings', {}, { labels: { app: 'web' } }),
    ],
  ].map((pair) => [
    'object-already-exists',
    'missing-configmap',
    ...pair.map((it) => [it, app('web', usesConfig('config'))]),
  ]),
  [
    'object-already-exists',
    'missing-configmap',
    ...['configmaps', 'pods'].map((readable) => [
      ...accountWith('web', 'get', readable),
      runsAs('web', usesConfig('config')),
      configMap('settings'),
    ]),
  ],
  [
    'object-already-exists',
    'missing-service',
    [toWeb({ number: 80 })],
    [toWeb({ number: 80 }), app('web')],
  ],
  [
    'object-already-exists',
    'missing-service-account',
    [gone(account('setup')), binding('a', 'Role', 'a', workflowAccount), emptyRole],
    [account('web'), binding('a', 'Role', 'a', workflowAccount), emptyRole],
  ],
  [
    'server-warning-is-harmless',
    'server-warning',
    warned('spec.SessionAffinity is ignored for headless services'),
    warned('unknown field "spec.prots"'),
  ],
  [
    'tool-uses-volume',
    'claim-not-mounted',
    unmounted({ 'backup.velero.io/backup-volumes': 'data' }),
    unmounted({ 'backup.velero.io/backup-volumes': 'data-2' }),
  ],
  [
    'hook-name-changes',
    'uses-hook-config',
    [
      upgradeHook('ConfigMap', 'db-1.4.0'),
      app('web', { envFrom: [{ configMapRef: { name: 'db-1.4.0' } }] }),
    ],
    [
      upgradeHook('ConfigMap', 'db-16'),
      app('web', { envFrom: [{ configMapRef: { name: 'db-16' } }] }),
    ],
  ],
  [
    'new-secret-still-fits',
    'uses-hook-config',
    [upgradeHook('Secret'), app('web', usesSecret('db'))],
    [upgradeHook('ConfigMap'), app('web', { envFrom: [{ configMapRef: { name: 'db' } }] })],
  ],
  [
    'system-object',
    'missing-role',
    [binding('a', 'ClusterRole', 'system:openshift:scc:anyuid')],
    [binding('a', 'ClusterRole', 'system:anyuid')],
  ],
  [
    'system-object',
    'selector-matches-nothing',
    [inSystem(selects({ 'k8s-app': 'kube-dns' }))],
    [selects({ 'k8s-app': 'kube-dns' })],
  ],
  ...[
    fluxBinding('image-reflector-controler'),
    fluxBinding('source-controller'),
    fluxBinding('helm-controller'),
    fluxBinding('image-reflector-controller', 'registry-reader'),
    fluxBinding('image-reflector-controller', 'crd-controller', 'shop'),
  ].map((mistake) => [
    'component-is-optional',
    'missing-service-account',
    fluxBinding('image-reflector-controller'),
    mistake,
  ]),
  [
    'controller-creates-object',
    'missing-secret',
    [certificate, app('web', usesSecret('web-tls'))],
    [certificate, app('web', usesSecret('web-db'))],
  ],
  [
    'controller-creates-object',
    'missing-service-account',
    [resource('opentelemetry.io', 'OpenTelemetryCollector', 'agent'), runsAs('agent-collector')],
    [
      resource('opentelemetry.io', 'OpenTelemetryCollector', 'agent', { serviceAccount: 'own' }),
      runsAs('agent-collector'),
    ],
  ],
  ['container-creates-object', 'missing-secret', generator('admission'), generator('serving')],
  [
    'operator-creates-object',
    'missing-secret',
    [resource('example.com', 'Postgres', 'shop'), app('web', usesSecret('shop-db'))],
    [
      resource('monitoring.googleapis.com', 'PodMonitoring', 'shop'),
      app('web', usesSecret('shop-db')),
    ],
  ],
  [
    'operator-creates-object',
    'missing-secret',
    [resource('example.com', 'Broker', 'mq', { replicas: 3 }), app('web', usesSecret('mq-user'))],
    [
      resource('example.com', 'Broker', 'mq', { replicas: 3 }),
      app('web', usesSecret('mq-user')),
      secret('mq-users'),
    ],
  ],
  [
    'operator-creates-object',
    'selector-matches-nothing',
    [resource('postgresql.cnpg.io', 'Cluster', 'pg'), selects({ cluster: 'pg' })],
    [resource('example.com', 'KafkaUser', 'pg'), selects({ cluster: 'pg' })],
  ],
  [
    'controller-adds-label',
    'selector-matches-nothing',
    [
      statefulSet('db', { serviceName: 'other' }),
      selects({ app: 'db', 'apps.kubernetes.io/pod-index': '0' }),
    ],
    [statefulSet('db', { serviceName: 'other' }), selects({ app: 'db', index: '0' })],
  ],
  [
    'pod-labels-itself',
    'selector-matches-nothing',
    manager('patch', { app: 'db', role: 'primary' }),
    manager('list', { app: 'db', role: 'primary' }),
  ],
  [
    'container-creates-pods',
    'selector-matches-nothing',
    manager('create', { component: 'engine' }),
    manager('create', { app: 'engine' }),
  ],
  ['cluster-provides', 'selector-matches-nothing', withPeer('client'), withPeer('wbe')],
  ['cluster-provides', 'no-matching-node', [apart('rack')], [apart('kubernetes.io/hostnme')]],
  [
    'cluster-provides',
    'missing-class',
    [withClass],
    [withClass, object('networking.k8s.io/v1', 'IngressClass')('traefik')],
  ],
  [
    'other-platform',
    'no-matching-node',
    [app('web', {}, { nodeSelector: { 'kubernetes.io/os': 'windows' } })],
    [app('web', {}, { nodeSelector: { 'kubernetes.io/os': 'Linux' } })],
  ],
  [
    'rejection-is-temporary',
    'pod-rejected',
    { objects: [nightly('backup')], rejection: 'exceeded quota: pods' },
    { objects: [nightly('backup')], rejection: 'failed quota: cpu: must specify limits.cpu' },
  ],
  [
    'metrics-available',
    'warning-event',
    measured({ resources: { requests: { cpu: '1' } } }),
    measured({ resources: { requests: { memory: '1Gi' } } }),
  ],
  [
    'webhook-does-not-match',
    'webhook-not-ready',
    [...webhook({ matchConditions: [{ name: 'a', expression: 'false' }] }), secret('a')],
    [...webhook(), secret('a')],
  ],
  [
    'installer-waits',
    'webhook-not-ready',
    [...webhook(), readsPods({}), secret('a')],
    [...webhook(), readsPods({ namespace: 'kube-public' }), readsPods({ name: 'b' }), secret('a')],
  ],
  [
    'deprecated-but-harmless',
    'server-warning',
    warned('a: deprecated since v1.19'),
    warned('unknown field "a"'),
  ],
  [
    'deprecated-but-harmless',
    'rule-grants-nothing',
    granting('extensions', 'deployments'),
    granting('', 'pod'),
  ],
  [
    'port-is-not-used',
    'service-selects-too-much',
    sharing('http', { image: 'db' }),
    sharing(80, { image: 'db' }),
  ],
  ['port-is-not-used', 'policy-blocks-service', allowing(8080), allowing(80)],
  ['container-listens', 'service-selects-too-much', sharing(80, {}), sharing(80, listens(81))],
  ['variable-is-provided', 'variable-not-expanded', using('INJECTED'), using('HOTS')],
  [
    'tool-replaces-object',
    'immutable-field',
    rejecting({ 'argocd.argoproj.io/hook': 'Sync' }),
    rejecting({ 'argocd.argoproj.io/sync-wave': '1' }),
  ],
  [
    'outage-by-design',
    'service-outage',
    outage('upgrade', ['a']),
    outage('upgrade', ['a'], ['v1', 'v2']),
  ],
  [
    'restarted-separately',
    'service-outage',
    outage('restart', ['a', 'b']),
    outage('upgrade', ['a', 'b'], ['web', 'api']),
  ],
  ['change-is-intended', 'data-lost', releasing(1), releasing(2)],
  [
    'change-is-intended',
    'secret-replaced',
    rotating(['a', 'b', 'b'], mounts),
    rotating(['a', 'b', 'c'], mounts),
  ],
  [
    'value-is-reissued',
    'secret-replaced',
    rotating(
      ['a', 'b', 'c'].map((it) => `-----BEGIN ${it}`),
      mounts,
    ),
    rotating(
      ['a', 'b', 'c'].map((it) => `-----BEGIN ${it}`),
      { containers: [usesSecret('db')] },
    ),
  ],
  ['restarted-later', 'stale-config', reloading('mail, db'), reloading('mail')],
  [
    'controller-removes-finalizer',
    'deletion-hangs',
    finalizing(),
    finalizing(crd('example.com', 'Widget'), { ...app('operator'), isGone: true }),
  ],
  [
    'controller-removes-finalizer',
    'deletion-hangs',
    finalizing(widgets, gone(job('migrate'))),
    finalizing(widgets, gone(daemonSet('operator'))),
  ],
  [
    'controller-removes-finalizer',
    'deletion-hangs',
    finalizing(...managing('other.example')),
    finalizing(...managing('example.com')),
  ],
  [
    'system-object',
    'selector-matches-nothing',
    systemSelector('kube-dns'),
    systemSelector('kube-dsn'),
  ],
  [
    'system-object',
    'selector-matches-nothing',
    systemSelector('kube-proxy'),
    systemSelector('metrics'),
  ],
  [
    'system-object',
    'selector-matches-nothing',
    systemSelector('cilium', { app: 'exporter' }),
    systemSelector('exporter', { app: 'exporter' }),
  ],
  [
    'container-creates-object',
    'missing-secret',
    namedInRole('cache'),
    namedInRole('cache-password'),
  ],
  [
    'pods-need-no-dns',
    'missing-service',
    governed('store', app('stores'), service('stores')),
    governed('store', service('stores', { selector: { app: 'db' } })),
  ],
  ['pods-need-no-dns', 'missing-service', governed('db'), governed('db-headless')],
  [
    'pods-need-no-dns',
    'missing-service',
    governed('db', service('db-metrics', { selector: { app: 'db' } })),
    governed('db', service('db-nodes', { selector: { app: 'db' }, clusterIP: 'None' })),
  ],
  [
    'pods-need-no-dns',
    'missing-service',
    governed('db', client('app.db')),
    governed('db', client('db-0.db')),
  ],
  [
    'pods-need-no-dns',
    'missing-service',
    governed('db', client('example.com/db:12')),
    governed('db', secret('dsn', { data: { url: btoa('postgres://app@db:5432') } })),
  ],
  [
    'port-is-not-used',
    'policy-blocks-service',
    twoPorts([{ port: 9090 }]),
    twoPorts([{ port: 80 }, { port: 9090 }]),
  ],
  [
    'port-is-not-used',
    'policy-blocks-service',
    twoPorts([]),
    twoPorts([{ port: 8080, protocol: 'UDP' }, { port: 9090 }]),
  ],
  [
    'port-is-not-used',
    'policy-blocks-service',
    twoPorts([{ port: 8080 }], toWeb({ number: 80 })),
    twoPorts([{ port: 9090 }], toWeb({ name: 'http' })),
  ],
  [
    'port-is-not-used',
    'policy-blocks-service',
    twoPorts([{ port: 8080 }], scraping('http')),
    twoPorts([{ port: 8080 }], scraping('metrics')),
  ],
  [
    'port-is-not-used',
    'policy-blocks-service',
    twoPorts([{ port: 9090 }], client('http://web:9090')),
    twoPorts([{ port: 9090 }], client('http://web.default.svc/api')),
  ],
  [
    'other-policy-allows',
    'policy-blocks-service',
    twoPorts(
      [{ port: 9090 }],
      toWeb({ number: 80 }),
      resource('cilium.io', 'CiliumNetworkPolicy', 'web'),
    ),
    twoPorts(
      [{ port: 9090 }],
      toWeb({ number: 80 }),
      resource('cilium.io', 'CiliumEndpoint', 'web'),
    ),
  ],
  [
    'variable-is-provided',
    'variable-not-expanded',
    using('DB_PORT'),
    [app('web', { env: [{ name: 'db_host', value: 'a' }], args: ['$(db_hots)'] })],
  ],
];

describe('the assumptions of try', () => {
  it.each(cases)(
    '%s excuses a true case of %s, but no mistake',
    async (name, rule, right, wrong) => {
      expect(await verdictOf(right)).toMatchObject({ findings: [], notes: [{ assumption: name }] });
      const judgeMistake = name === objectAlreadyExists.name ? verdictOf : verdictInEmptyCluster;
      expect(await judgeMistake(wrong)).toMatchObject({ findings: [{ rule }], notes: [] });
    },
  );

  it('all have a case', () => {
    expect(new Set([...cases.map(([name]) => name), ...testedElsewhere])).toEqual(
      new Set(ignorableNames.assumptions),
    );
  });

  it.each([
    ['Group', 'system:serviceaccounts:default', []],
    ['Group', 'system:authenticated', []],
    ['Group', 'system:unauthenticated', ['missing-secret']],
    ['User', 'system:serviceaccount:default:certgen', []],
    ['Group', 'system:serviceaccounts:other', ['missing-secret']],
    ['User', 'certgen', ['missing-secret']],
  ])('follow a binding of the %s %s only to its own Pods', async (kind, name, rules) => {
    const objects = generator('admission');
    objects.find((it) => it.kind === 'RoleBinding').subjects = [{ kind, name }];
    expect((await verdictInEmptyCluster(objects)).findings.map(({ rule }) => rule)).toEqual(rules);
  });

  it('take no ServiceMonitor of another namespace as a sign that a port is used', async () => {
    const { notes } = await verdictOf(twoPorts([{ port: 8080 }], inSystem(scraping('metrics'))));
    expect(notes).toMatchObject([{ assumption: 'port-is-not-used' }]);
  });

  it('are not needed after a watch of the webhook', async () => {
    const objects = [...webhook(), readsPods({ verb: 'watch' }), secret('a')];
    expect(await problemsOf(objects)).toEqual([]);
  });
});

describe('the checks that have no assumption', () => {
  const rulesOf = async (input) => (await verdictOf(input)).findings.map(({ rule }) => rule);

  it('know the variables of the Services that exist', async () => {
    expect(await problemsOf([...using('WEB_SERVICE_HOST'), service('web')])).toEqual([]);
    expect(await problemsOf([...using('WBE_SERVICE_HOST'), service('web')])).toMatchObject([
      { rule: { name: 'variable-not-expanded' } },
    ]);
  });

  it("do not take a hook's Pod for the backend of a Service", async () => {
    const hook = { ...job('web'), by: { userAgent: 'Helm' } };
    expect(await rulesOf([hook, service('web')])).toEqual([]);
    hook.metadata.annotations = { 'helm.sh/hook': 'pre-install' };
    expect(await rulesOf([hook, service('web')])).toEqual(['selector-matches-nothing']);
  });

  it("name the type of a Certificate's Secret that is used to pull images", async () => {
    const pulls = app('web', {}, { imagePullSecrets: [{ name: 'web-tls' }] });
    const { findings } = await verdictOf([certificate, pulls]);
    expect(findings).toMatchObject([
      { message: expect.stringContaining('type kubernetes.io/tls') },
    ]);
  });

  it('name the whole range of ports that a policy allows', async () => {
    expect(await problemsOf(twoPorts([{ port: 8000, endPort: 9000 }]))).toMatchObject([
      { message: expect.stringContaining('allows only 8000-9000/TCP') },
    ]);
  });

  it.each([
    [[['a']], true],
    [[['a'], ['a']], true],
    [[['a'], ['b']], false],
    [[['a'], ['a', 'b']], false],
  ])('decide whether the alternative hosts %j pin a Pod to one Node', (hosts, isPinned) => {
    const nodeSelectorTerms = hosts.map((values) => ({
      matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values }],
    }));
    const nodeAffinity = { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } };
    expect(isPinnedToOneNode({ spec: { affinity: { nodeAffinity } } })).toBe(isPinned);
  });

  it('find a deleted volume that a remaining claim holds', async () => {
    const spec = { claimRef: { uid: 'PersistentVolumeClaim/data' } };
    const volume = object('v1', 'PersistentVolume')('disk', { spec }, { deletionTimestamp: '' });
    expect(await rulesOf(() => checkDeletions(snapshotOf(volume, claim('data'))))).toEqual([
      'deletion-hangs',
    ]);
    expect(await rulesOf(() => checkDeletions(snapshotOf(volume, gone(claim('data')))))).toEqual(
      [],
    );
  });
});

describe('judge', () => {
  const note = [certificate, app('web', usesSecret('web-tls'))];
  const warning = needsDb(secret('shop-db'));

  it.each([
    [note, {}, [], true],
    [note, { failOnWarning: true }, [], true],
    [note, { failOnNote: true }, [], false],
    [note, { failOnNote: true }, ['controller-creates-object'], true],
    [note, { failOnNote: true }, ['missing-secret:Secret/web-tls'], true],
    [note, { failOnNote: true }, ['controller-creates-object:Secret/other'], false],
    [warning, {}, [], false],
    [warning, { failOnWarning: false }, [], true],
    [warning, { failOnWarning: true }, [], false],
    [warning, { failOnNote: true }, [], false],
    [warning, { failOnNote: true }, ['controller-creates-object'], false],
    [warning, { failOnNote: true }, ['missing-secret'], true],
  ])('decides case %# with the options and the patterns', async (objects, options, ignore, ok) => {
    const patterns = ignore.map((text) => parseIgnorePattern(text, ignorableNames));
    expect((await verdictOf(objects, { ...options, patterns })).ok).toBe(ok);
  });

  it('words a note as the finding and its assumption', async () => {
    expect((await verdictOf(note)).notes[0].message).toBe(
      'secret "web-tls" not found (environment of container app); assuming that the controller of Certificate web creates it',
    );
  });
});

it.each([
  ['FieldValueInvalid', 'cannot change roleRef', 'immutable-field'],
  [
    'FieldValueForbidden',
    "updates to statefulset spec for fields other than 'replicas' are forbidden",
    'immutable-field',
  ],
  [
    'FieldValueForbidden',
    "may not be specified when strategy `type` is 'Recreate'",
    'object-rejected',
  ],
  ['FieldValueInvalid', 'Invalid value: "hunter2"', 'object-rejected'],
])('checkRejections classifies %s: %s, and quotes no Secret', (reason, message, rule) => {
  const error = new ApiError(422, 'Invalid', message, {
    details: { causes: [{ reason, message, field: 'spec' }] },
  });
  const request = { verb: 'patch', resource: { kind: 'Secret', group: '' }, name: 'a', error };
  expect(checkRejections(snapshotOf(secret('a'), { request }))).toMatchObject([
    { rule: { name: rule }, message: expect.not.stringContaining('hunter2') },
  ]);
});

describe('the references of well-known custom resources', () => {
  const monitor = (kind, spec) =>
    resource('monitoring.coreos.com', kind, 'a', {
      selector: { matchLabels: { app: 'web' } },
      ...spec,
    });
  const issued = (issuerRef) => resource('cert-manager.io', 'Certificate', 'a', { issuerRef });
  const gateway = (kind, spec) => resource('gateway.networking.k8s.io', kind, 'gw', spec);

  it.each([
    [
      [monitor('PodMonitor', { podMetricsEndpoints: [{ port: 'metrics' }] })],
      'no port named "metrics"',
    ],
    [
      [monitor('PodMonitor', { namespaceSelector: { matchNames: ['prod'] } })],
      'it matches one in namespace default',
    ],
    [
      [resource('keda.sh', 'ScaledObject', 'a', { scaleTargetRef: { name: 'wbe' } })],
      'did you mean "web"?',
    ],
    [
      [issued({ name: 'ca' }), resource('cert-manager.io', 'ClusterIssuer', 'ca')],
      'there is ClusterIssuer ca',
    ],
    [[issued({ name: 'ca' }), resource('cert-manager.io', 'Issuer', 'own')], 'there are own'],
    [
      [
        gateway('Gateway', { listeners: [{ name: 'https' }] }),
        gateway('HTTPRoute', { parentRefs: [{ name: 'gw', sectionName: 'tls' }] }),
      ],
      'has no listener "tls"',
    ],
  ])('find mistake %#', async (objects, text) => {
    expect((await verdictOf([app('web', listens(80)), ...objects])).findings).toMatchObject([
      { rule: 'custom-reference', message: expect.stringContaining(text) },
    ]);
  });

  it.each([
    ['shop', []],
    ['shpo', ['custom-reference']],
  ])('look up the Service %s in the group that the reference states', async (name, rules) => {
    const scaleTargetRef = { apiVersion: 'serving.knative.dev/v1', kind: 'Service', name };
    const { findings } = await verdictOf([
      resource('serving.knative.dev', 'Service', 'shop'),
      resource('keda.sh', 'ScaledObject', 'a', { scaleTargetRef }),
    ]);
    expect(findings.map(({ rule }) => rule)).toEqual(rules);
  });
});
