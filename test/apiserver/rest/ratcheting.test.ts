// Tests validation ratcheting: an update may keep an invalid value that the stored
// object has.
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import {
  untouched,
  sameValue,
  previouslyInvalid,
} from '../../../apiserver/kinds/validation/ratcheting.ts';
import { Ratcheting } from '../../../apiserver/rest/ratcheting.ts';
import { cases } from '../../differential/validation-cases.ts';
import { RestFixture, type TestRequest } from '../../support/servers/rest-fixture.ts';
import { runToCompletion } from '../patch/script.ts';
import { storeAsIs } from './store-as-is.ts';

let fixture: RestFixture;
beforeAll(async () => {
  fixture = await new RestFixture().open();
});
afterAll(() => fixture.close());

const store = (target: TestRequest, body: JsonObject, name: string): Promise<void> =>
  storeAsIs(fixture, target, body, name);

const merge = { contentType: 'application/merge-patch+json' };
const label = { metadata: { labels: { changed: 'yes' } } };
const bad = 'not valid!';
const selector = { matchExpressions: [{ key: 'a', operator: 'In', values: [bad] }] };
const containers = [
  {
    name: 'c',
    image: 'i',
    imagePullPolicy: 'Always',
    terminationMessagePath: '/dev/termination-log',
    terminationMessagePolicy: 'File',
  },
];
const podSpec = {
  containers,
  restartPolicy: 'Always',
  dnsPolicy: 'ClusterFirst',
  schedulerName: 'default-scheduler',
  terminationGracePeriodSeconds: 30,
  securityContext: {},
  enableServiceLinks: true,
};
const template = { metadata: { labels: { a: 'b' } }, spec: podSpec };
const jobTemplate = { spec: { template: { spec: { ...podSpec, restartPolicy: 'Never' } } } };
const byLabel = { selector: { matchLabels: { a: 'b' } }, template };
const nodeAffinity = {
  requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [selector] },
};
const service = { clusterIP: 'None', clusterIPs: ['None'], ports: [{ port: 1, protocol: 'TCP' }] };
const cronJob = { schedule: '* * * * *', concurrencyPolicy: 'Allow', suspend: false, jobTemplate };
const hook = {
  name: 'a.example.com',
  clientConfig: { url: 'https://127.0.0.1' },
  sideEffects: 'Some',
  admissionReviewVersions: ['v3'],
  failurePolicy: 'Fail',
  matchPolicy: 'Exact',
  namespaceSelector: selector,
  objectSelector: {},
  matchConditions: [{ name: 'a', expression: 'unknown' }],
};

const batch = { group: 'batch', resource: 'cronjobs' };
const ingresses = { group: 'networking.k8s.io', resource: 'ingresses' };
const slices = { group: 'discovery.k8s.io', resource: 'endpointslices' };
const policies = { group: 'networking.k8s.io', resource: 'networkpolicies' };
const hooks = {
  group: 'admissionregistration.k8s.io',
  resource: 'validatingwebhookconfigurations',
};
const budgets = { group: 'policy', resource: 'poddisruptionbudgets' };

const invalidLabel = { metadata: { labels: { a: bad } } };
/** Objects that frontdesk 0.2.0 stored, each with an update that must still be rejected. */
const newRules = [
  ['an HPA for the resource CPU', { spec: { maxReplicas: 0 } }],
  ['a FlowSchema for an invalid ServiceAccount', invalidLabel],
  ['a policy for a name with a slash', invalidLabel],
  ['a binding for a name with a slash', invalidLabel],
  ['a binding whose parameters have a slash', { spec: { paramRef: { name: 'c/d' } } }],
  ['the device selector "device."', { spec: { selectors: [{ cel: { expression: '1' } }] } }],
  ["a claim's invalid selector", invalidLabel],
  ["a claim template's invalid selector", invalidLabel],
  ['a default that violates its rule', invalidLabel],
];

describe('an update may keep an existing invalid value in', () => {
  it.each<[string, TestRequest, JsonObject, JsonObject]>([
    [
      'a label in a pod affinity',
      { resource: 'pods' },
      { spec: { ...podSpec, affinity: { nodeAffinity } } },
      { metadata: { labels: { a: bad } } },
    ],
    [
      'an operator of a toleration',
      { resource: 'pods' },
      { spec: { ...podSpec, tolerations: [{ key: 'a', operator: 'Gt', value: '1' }] } },
      { metadata: { labels: { a: bad } } },
    ],
    [
      'a label in the affinity of a template',
      { group: 'apps', resource: 'deployments' },
      {
        spec: {
          ...byLabel,
          template: { ...template, spec: { ...podSpec, affinity: { nodeAffinity } } },
        },
      },
      { spec: { minReadySeconds: -1 } },
    ],
    [
      'the name and the service of a StatefulSet',
      { group: 'apps', resource: 'statefulsets' },
      {
        metadata: { name: 'a.b' },
        spec: { ...byLabel, serviceName: 'Not_valid', podManagementPolicy: 'Parallel' },
      },
      { spec: { replicas: -1 } },
    ],
    [
      'the template of a StatefulSet',
      { group: 'apps', resource: 'statefulsets' },
      {
        spec: {
          ...byLabel,
          podManagementPolicy: 'Parallel',
          template: { ...template, spec: { ...podSpec, priority: 1, containers: [{ name: bad }] } },
        },
      },
      { spec: { replicas: -1 } },
    ],
    [
      'the time zone of a CronJob',
      batch,
      { spec: { ...cronJob, timeZone: 'Mars/Olympus' } },
      { spec: { timeZone: 'Mars/Utopia' } },
    ],
    [
      'a time zone in a schedule',
      batch,
      { spec: { ...cronJob, schedule: 'TZ=UTC * * * * *' } },
      { spec: { schedule: 'never' } },
    ],
    [
      'the secret of an Ingress',
      ingresses,
      {
        spec: {
          defaultBackend: { resource: { kind: 'a', name: 'b' } },
          tls: [{ secretName: bad }],
        },
      },
      { spec: { tls: [{ secretName: bad, hosts: [bad] }] } },
    ],
    [
      'addresses of a Service',
      { resource: 'services' },
      { spec: { ...service, externalIPs: ['010.0.0.1'] } },
      { spec: { externalIPs: ['010.0.0.2'] } },
    ],
    [
      'endpoints of a slice',
      slices,
      { addressType: 'IPv4', endpoints: [{ addresses: ['010.0.0.1'] }], ports: [] },
      { endpoints: [{ addresses: ['010.0.0.1'], hostname: 'b' }] },
    ],
    [
      'a range of a NetworkPolicy',
      policies,
      {
        spec: {
          podSelector: {},
          policyTypes: ['Ingress'],
          ingress: [{ from: [{ ipBlock: { cidr: '010.0.0.0/8' } }] }],
        },
      },
      { spec: { ingress: [{ from: [{ ipBlock: { cidr: '011.0.0.0/8' } }] }] } },
    ],
    [
      'a label in the selector of a budget',
      budgets,
      { spec: { minAvailable: 1, selector } },
      { spec: { minAvailable: -1 } },
    ],
    [
      'the fields of a webhook configuration',
      hooks,
      { webhooks: [hook, hook] },
      { webhooks: [{ ...hook, matchConditions: [{ name: 'a', expression: 'other' }] }] },
    ],
    ...newRules.map(([title, worse]) => {
      const [, group, version, resource] = /^\/apis\/([^/]+)\/(\w+).*\/(\w+)$/.exec(
        cases[title].path,
      );
      const { spec, metadata } = cases[title].object;
      return [
        title,
        { group, version, resource },
        { spec, ...(metadata.name && { metadata }) },
        worse,
      ];
    }),
  ])('%s', async (_what, target, body, worse) => {
    // Safe because the test table defines these bodies.
    const name = (body['metadata'] as KubeObject['metadata'] | undefined)?.name ?? 'old';
    const whole = { metadata: { name: `${name}x` }, ...body };
    expect((await fixture.refusal('create', { ...target, body: whole })).code).toBe(422);
    await store(target, body, name);
    const changed = await fixture.request('patch', { ...target, ...merge, name, body: label });
    expect(changed.object.metadata.labels).toEqual({ changed: 'yes' });
    expect((await fixture.refusal('patch', { ...target, ...merge, name, body: worse })).code).toBe(
      422,
    );
  });
});

it('validates only the status at /status, and everything except the status otherwise', async () => {
  const target = { group: 'apps', resource: 'deployments', name: 'both' };
  const spec = { ...byLabel, minReadySeconds: -1 };
  await store(target, { spec, status: { replicas: -1 } }, 'both');
  const body = { spec: { minReadySeconds: -2 } };
  const error = await fixture.refusal('patch', { ...target, ...merge, body });
  expect(error.message).toContain('spec.minReadySeconds');
  expect(error.message).not.toContain('status');
  const status = { status: { replicas: 1 } };
  await fixture.request('patch', { ...target, ...merge, subresource: 'status', body: status });
});

it('a StatefulSet that was stored with the strategy Recreate accepts other changes', async () => {
  const target = { group: 'apps', resource: 'statefulsets', namespace: 'default' };
  const spec = {
    ...byLabel,
    replicas: 1,
    revisionHistoryLimit: 10,
    podManagementPolicy: 'OrderedReady',
    persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain', whenScaled: 'Retain' },
    updateStrategy: { type: 'Recreate' },
  };
  await store(target, { spec }, 'recreated');
  const patch = { ...target, ...merge, name: 'recreated' };
  for (const request of [
    { body: label },
    { body: { spec } },
    { body: { spec: { replicas: 2 } }, subresource: 'scale' },
  ])
    expect((await fixture.request('patch', { ...patch, ...request })).code).toBe(200);
  const body = { spec: { updateStrategy: { type: 'Other' } } };
  expect((await fixture.refusal('patch', { ...patch, body })).code).toBe(422);
});

it('a ReplicaSet that is now invalid can get Pods, and be labeled, scaled and deleted', async () => {
  const target = { group: 'apps', resource: 'replicasets', name: 'earlier' };
  const invalid = {
    ...template,
    spec: { ...podSpec, runtimeClassName: '', os: { name: 'Linux' } },
  };
  const metadata = { finalizers: ['example.com/keep'] };
  await store(
    target,
    { metadata, spec: { ...byLabel, replicas: 1, template: invalid } },
    'earlier',
  );
  const patch = (body, subresource) =>
    fixture.request('patch', { ...target, ...merge, body, subresource });
  const { uid } = (await patch(label)).object.metadata;
  const podOf = (ownerUid) => ({
    resource: 'pods',
    body: {
      spec: invalid.spec,
      metadata: {
        generateName: 'earlier-',
        ownerReferences: [
          {
            apiVersion: 'apps/v1',
            kind: 'ReplicaSet',
            name: 'earlier',
            uid: ownerUid,
            controller: true,
          },
        ],
      },
    },
  });
  expect((await fixture.request('create', podOf(uid))).object.spec.runtimeClassName).toBe('');
  expect((await fixture.refusal('create', podOf('other'))).code).toBe(422);
  await patch({ spec: { replicas: 0 } });
  await patch({ spec: { replicas: 2 } }, 'scale');
  await patch({ status: { replicas: 2 } }, 'status');
  await fixture.request('delete', target);
  await patch({ metadata: { finalizers: null } });
  expect((await fixture.refusal('get', target)).code).toBe(404);
});

describe('Ratcheting', () => {
  /** An error is written as `FIELD [MESSAGE [REASON]]`. */
  function parse(text) {
    const [field, message = '', reason] = text.split(' ');
    return { field, message, reason, text };
  }

  function filter(
    { ratchets, subresource, subresources = { status: {} }, isCustom, old, next },
    before,
    after,
  ) {
    const write = {
      resource: { strategy: { ratchets }, subresources, isCustom },
      request: { subresource },
    };
    const find = jest.fn(() => before.map(parse));
    const ratcheting = new Ratcheting(write, next, { metadata: {}, ...old }, find);
    const counted = runToCompletion(ratcheting.filter(after.map(parse))).map(({ text }) => text);
    return { counted, validationCount: find.mock.calls.length };
  }

  const fields = ['status.a', 'spec.status', 'metadata.a', 'status.storedVersions'];
  const terminating = { metadata: { deletionTimestamp: 't' } };
  it.each([
    [{}, [], fields, fields.slice(1)],
    [{ subresource: 'status' }, [], fields, fields.toSpliced(1, 1)],
    [{ subresource: 'resize' }, [], fields, fields],
    [{ subresources: {} }, [], fields, fields],
    [{ isCustom: true }, fields, fields, fields],
    [
      {},
      [...fields, 'spec', 'a.status.storedVersions'],
      [...fields, 'spec', 'a.status.storedVersions'],
      ['status.storedVersions', 'spec'],
    ],
    [
      {},
      ['a[10] x', 'a[2] x'],
      ['a x', 'a[0] y', 'a[1] x', 'a[2] x', 'a[3] x'],
      ['a x', 'a[0] y', 'a[3] x'],
    ],
    [{ old: terminating }, ['spec'], ['spec'], []],
    [{ old: terminating, subresource: 'resize' }, ['spec'], ['spec'], ['spec']],
    [{ ratchets: [sameValue(/^a/)] }, ['a x', 'b y'], ['ab x', 'ac x', 'a y'], ['a y']],
    [
      { ratchets: [previouslyInvalid(/^a/, /x/)] },
      ['a x1 r'],
      ['a x2 r', 'a x3 r', 'a y r', 'a x s', 'ab x r'],
      ['a y r', 'a x s', 'ab x r'],
    ],
    [{ ratchets: [{ ...previouslyInvalid(/^a/), oldErrorField: /^b/ }] }, ['b x r'], ['a y s'], []],
    [{ ratchets: [{ ...previouslyInvalid(/^a/), oldErrorField: /^b/ }] }, ['a'], ['a'], ['a']],
    [
      { ratchets: [untouched(/^(a)/), sameValue(/^a/)], old: { a: 1 }, next: { a: 2 } },
      ['a'],
      ['a'],
      [],
    ],
  ])('with %p and the old errors %j, counts of %j only %j', (setup, before, after, expected) => {
    const { counted, validationCount } = filter(setup, before, after);
    expect(counted).toEqual(expected);
    expect(validationCount).toBeLessThanOrEqual(1);
  });

  it('tolerates an untouched field without validating the old object', () => {
    const object = (value) => ({ list: [{ 'a.b': 1, cd: value }, value] });
    const setup = { ratchets: [untouched(/^(.*)$/)], old: object(1), next: object(2) };
    const changed = ['list[0].cd', 'list[0][cd]', 'list[1]'];
    const all = ['list[0][a.b]', 'missing.a', ...changed];
    expect(filter(setup, all, all)).toEqual({ counted: changed, validationCount: 0 });
  });

  it.each([
    [999, 0],
    [1000, 1000],
  ])('counts of %i old errors %i, because more can be unreported', (size, count) => {
    const errors = Array(size).fill('a');
    expect(filter({}, errors, errors).counted.length).toBe(count);
  });
});
