// Each assumption has a true case, which becomes a note, and a nearby mistake, which stays a finding.
import { describe, expect, it } from '@jest/globals';
import { ApiError } from '../../../apiserver/apimachinery/api-error.js';
import { assumptions } from '../../../checkers/try/assumptions.js';
import { checkObjects } from '../../../checkers/try/checks/check-objects.js';
import { parseIgnorePattern } from '../../../checkers/try/ignore.js';
import { judge } from '../../../checkers/try/verdict.js';
import { buildNode } from '../../../simulation/nodes.js';
import { autoscaler, service, statefulSet } from '../../support/workloads.js';
import { historyOf } from './fake-history.js';
import {
  accountWith,
  app,
  binding,
  ingress,
  networkPolicy,
  nightly,
  object,
  secret,
  usesSecret,
} from './objects.js';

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

async function problemsOf(input) {
  const { objects = input, rejection } = input;
  const history = historyOf({ ...buildNode(1, ''), ...byCluster }, objects);
  const client = { create: () => Promise.reject(new ApiError(403, 'Forbidden', rejection)) };
  return checkObjects(history, { client, waitTimesMs: [] });
}

const verdictOf = async (input, options = {}) =>
  judge(await problemsOf(input), { patterns: [], aliasesOf: () => [], ...options });

const cases = [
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
  [
    'controller-creates-object',
    'missing-secret',
    [certificate, app('web', usesSecret('web-tls'))],
    [certificate, app('web', usesSecret('web-db'))],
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
];

describe('the assumptions of try', () => {
  it.each(cases)(
    '%s excuses a true case of %s, but no mistake',
    async (name, rule, right, wrong) => {
      expect(await verdictOf(right)).toMatchObject({ findings: [], notes: [{ assumption: name }] });
      expect(await verdictOf(wrong)).toMatchObject({ findings: [{ rule }], notes: [] });
    },
  );

  it('all have a case', () => {
    expect(new Set(cases.map(([name]) => name))).toEqual(
      new Set(assumptions.map(({ name }) => name)),
    );
  });

  it('are not needed after a watch of the webhook', async () => {
    const objects = [...webhook(), readsPods({ verb: 'watch' }), secret('a')];
    expect(await problemsOf(objects)).toEqual([]);
  });
});

describe('judge', () => {
  const note = [certificate, app('web', usesSecret('web-tls'))];
  const warning = [app('web', usesSecret('db'))];

  it.each([
    [note, {}, [], true],
    [note, { failOnWarning: true }, [], true],
    [note, { failOnNote: true }, [], false],
    [note, { failOnNote: true }, ['controller-creates-object'], true],
    [note, { failOnNote: true }, ['missing-secret:Secret/web-tls'], true],
    [note, { failOnNote: true }, ['controller-creates-object:Secret/other'], false],
    [warning, {}, [], true],
    [warning, { failOnWarning: true }, [], false],
    [warning, { failOnNote: true }, [], false],
    [warning, { failOnNote: true }, ['controller-creates-object'], false],
    [warning, { failOnNote: true }, ['missing-secret'], true],
  ])('decides case %# with the options and the patterns', async (objects, options, ignore, ok) => {
    const patterns = ignore.map(parseIgnorePattern);
    expect((await verdictOf(objects, { ...options, patterns })).ok).toBe(ok);
  });

  it('words a note as the finding and its assumption', async () => {
    expect((await verdictOf(note)).notes[0].message).toBe(
      'secret "web-tls" not found (environment of container app); assuming that the controller of Certificate web creates it',
    );
  });
});
