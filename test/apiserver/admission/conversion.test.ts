// Tests policies and webhooks that match a different version of a custom resource than the request
// uses (`matchPolicy: Equivalent`).
import { startCluster, type Cluster } from '../../../cluster/index.ts';
import { host, hostCrd, startConverter } from '../../support/mock-servers/converted-hosts.ts';
import type { Review, WebhookServer } from '../../support/mock-servers/webhook-server.ts';
import {
  convertForAdmission,
  equivalentResourceMapper,
} from '../../../apiserver/admission/conversion.ts';
import { ResourceRegistry } from '../../../apiserver/kinds/resource-registry.ts';
import { builtInRegistry, requestOf } from './plugins/admit.ts';

const version = (name: string, own: string, storage: boolean, served = true) => ({
  name,
  served,
  storage,
  ...(served && { subresources: { status: {} } }),
  schema: {
    openAPIV3Schema: {
      type: 'object',
      properties: {
        spec: {
          type: 'object',
          properties: { size: { type: 'string' }, [own]: { type: 'string' } },
        },
      },
    },
  },
});
const crd = (plural: string, kind: string, more: object = {}) => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `${plural}.example.com` },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { plural, kind },
    versions: [
      version('v1', 'old', false),
      version('v2', 'colour', true),
      version('v1beta1', 'old', false, false),
    ],
    ...more,
  },
});
const box = (in_: string, name: string, spec: object = {}, kind = 'Box') => ({
  apiVersion: `example.com/${in_}`,
  kind,
  metadata: { name, namespace: 'default' },
  spec,
});

let hook: WebhookServer;
let cluster: Cluster;
beforeAll(async () => {
  hook = await startConverter();
  const hosts = hostCrd(hook);
  const { conversion } = hosts.spec;
  const crds = [crd('boxes', 'Box'), crd('crates', 'Crate', { conversion }), hosts];
  cluster = await startCluster({ crds });
});
afterAll(async () => {
  await cluster.stop();
  await hook.close();
});
beforeEach(() => cluster.reset());

const policy = async (
  kind: string,
  resource: string,
  spec: object,
  version = 'v2',
): Promise<void> => {
  const about = { apiVersion: 'admissionregistration.k8s.io/v1', metadata: { name: 'p' } };
  const rule = { apiGroups: ['example.com'], apiVersions: [version], resources: [resource] };
  const resourceRules = [{ ...rule, operations: ['CREATE', 'UPDATE'] }];
  const admin = cluster.client();
  await admin.apply({ ...about, kind, spec: { matchConstraints: { resourceRules }, ...spec } });
  const actions = kind.startsWith('Validating') && { validationActions: ['Warn'] };
  await admin.apply({ ...about, kind: `${kind}Binding`, spec: { policyName: 'p', ...actions } });
};
/** Builds a ConversionReview response that changes only the apiVersion. */
function conversionResponse(apiVersion: string, request: Review['request']): string {
  const { uid, desiredAPIVersion, objects } = request;
  const convertedObjects = (objects as object[]).map((object) => ({
    ...object,
    apiVersion: desiredAPIVersion,
  })); // Safe because a ConversionReview request contains a list of objects.
  const response = { uid, result: { status: 'Success' }, convertedObjects };
  return JSON.stringify({ apiVersion, kind: 'ConversionReview', response });
}

const setColorSpec = {
  reinvocationPolicy: 'Never',
  mutations: [
    {
      patchType: 'ApplyConfiguration',
      applyConfiguration: { expression: `Object{spec: Object.spec{colour: 'red'}}` },
    },
  ],
};

it('a mutating policy can set a field that only the storage version has', async () => {
  const admin = cluster.client();
  await policy('MutatingAdmissionPolicy', 'boxes', setColorSpec);
  const created = await admin.create(box('v1', 'a', { size: 'L' }));
  expect(created).toMatchObject({ apiVersion: 'example.com/v1', spec: { size: 'L' } });
  expect(created['spec']).not.toHaveProperty('colour');
  const tried = await admin.create(box('v1', 'b', { size: 'L' }), { dryRun: true });
  expect(tried['spec']).toEqual({ size: 'L' });
  expect(await admin.get(box('v2', 'a'))).toMatchObject({ spec: { size: 'L', colour: 'red' } });
});

it.each(['Box', 'Crate'])(
  'a mutating webhook can set a field that only the storage version of a %s has',
  async (kind) => {
    const admin = cluster.client();
    const { respond } = hook;
    const filled = [{ op: 'add', path: '/spec/colour', value: 'red' }];
    const patch = Buffer.from(JSON.stringify(filled)).toString('base64');
    hook.respond = ({ apiVersion, request }) =>
      'desiredAPIVersion' in request
        ? conversionResponse(apiVersion, request)
        : { allowed: true, patchType: 'JSONPatch', patch };
    const rule = {
      apiGroups: ['example.com'],
      apiVersions: ['v2'],
      resources: ['boxes', 'crates'],
    };
    await admin.create({
      apiVersion: 'admissionregistration.k8s.io/v1',
      kind: 'MutatingWebhookConfiguration',
      metadata: { name: 'fill' },
      webhooks: [
        {
          name: 'fill.example.com',
          clientConfig: { url: hook.url, caBundle: hook.caBundle },
          rules: [{ ...rule, operations: ['CREATE'] }],
          sideEffects: 'None',
          admissionReviewVersions: ['v1'],
        },
      ],
    });
    try {
      const created = await admin.create(box('v1', 'a', { size: 'L' }, kind));
      expect(created['spec']).toEqual({ size: 'L' });
      const { spec } = await admin.get(box('v2', 'a', {}, kind));
      expect(spec).toEqual({ size: 'L', colour: 'red' });
    } finally {
      hook.respond = respond;
    }
  },
);

it('a policy applies even if the version it matches is not served', async () => {
  const message = "object.apiVersion + ' ' + object.spec.size";
  const validations = [{ expression: 'false', messageExpression: message }];
  await policy('ValidatingAdmissionPolicy', 'boxes', { validations }, 'v1beta1');
  const warnings: string[] = [];
  const created = box('v2', 'a', { size: 'L' });
  await cluster.client().create(created, { onWarning: (text) => warnings.push(text) });
  expect(warnings).toEqual([expect.stringContaining('example.com/v1beta1 L')]);
});

it('a policy applies to /status only if the version it matches has that subresource', async () => {
  const warnings: string[] = [];
  const options = { onWarning: (text: string) => warnings.push(text) };
  const status = cluster
    .client()
    .subresource(await cluster.client().create(box('v2', 'a')), 'status');
  const rules = { validations: [{ expression: 'false', message: 'seen' }] };
  await policy('ValidatingAdmissionPolicy', 'boxes/status', rules, 'v1beta1');
  await status.patch({ metadata: {} }, options);
  expect(warnings).toEqual([]);
  await policy('ValidatingAdmissionPolicy', 'boxes/status', rules, 'v1');
  await status.patch({ metadata: {} }, options);
  expect(warnings).toEqual([expect.stringContaining('seen')]);
});

it('a policy sees fields unknown to its version, and ApplyConfiguration fails on them', async () => {
  const admin = cluster.client();
  const validations = [{ expression: '!has(object.spec.old)' }];
  await policy('ValidatingAdmissionPolicy', 'boxes', { validations });
  const warnings: string[] = [];
  await admin.create(box('v1', 'a', { old: 'x' }), { onWarning: (text) => warnings.push(text) });
  expect(warnings).toEqual([expect.stringContaining('failed expression: !has(object.spec.old)')]);
  await policy('MutatingAdmissionPolicy', 'boxes', setColorSpec);
  await expect(admin.create(box('v1', 'b', { old: 'x' }))).rejects.toThrow(
    'failed to convert original object to typed object: .spec.old: field not declared in schema',
  );
});

it('a policy denies a request if conversion fails, unless failurePolicy is Ignore', async () => {
  const admin = cluster.client();
  const { respond } = hook;
  hook.respond = () => '{}';
  const one = host('v1', 'one', { host: 'a', port: '1' });
  try {
    const rules = { validations: [{ expression: 'true' }] };
    await policy('ValidatingAdmissionPolicy', 'hosts', rules);
    await expect(admin.create(one)).rejects.toMatchObject({
      code: 422,
      reason: 'Invalid',
      message: expect.stringContaining(
        `with binding 'p' denied request: failed to configure binding: failed to convert object version: conversion webhook for`,
      ),
    });
    await policy('ValidatingAdmissionPolicy', 'hosts', { ...rules, failurePolicy: 'Ignore' });
    await policy('MutatingAdmissionPolicy', 'hosts', setColorSpec);
    await expect(admin.create(one)).rejects.toMatchObject({
      code: 403,
      reason: 'Forbidden',
      message: expect.stringMatching(
        /^policy "p" denied request: failed to configure policy: conversion webhook for/,
      ),
    });
    await policy('MutatingAdmissionPolicy', 'hosts', { ...setColorSpec, failurePolicy: 'Ignore' });
    expect(await admin.create(one)).toMatchObject({ spec: { host: 'a', port: '1' } });
  } finally {
    hook.respond = respond;
  }
});

it.each([
  ['events', ['events.k8s.io/v1']],
  ['horizontalpodautoscalers.autoscaling', ['autoscaling/v2']],
  ['pods', []],
])('the equivalents of %s in v1 are %j', (name, expected) => {
  const { resource } = requestOf(`CREATE ${name}`);
  const namesakes = [
    { ...resource, storage: { path: 'other' } },
    { ...resource, plural: 'other' },
    { ...resource, virtual: true },
  ];
  const equivalents = equivalentResourceMapper({
    all: () => [...builtInRegistry.all(), ...namesakes],
  });
  expect(equivalents(resource).map((each) => `${each.group}/${each.version}`)).toEqual(expected);
});

it('the equivalents of a resource follow the versions that are added and removed', () => {
  const { resource: builtIn } = requestOf('CREATE configmaps');
  const [v1, v2] = ['v1', 'v2'].map((name) => ({ ...builtIn, version: name, isCustom: true }));
  const registry = new ResourceRegistry([v1]);
  const equivalents = equivalentResourceMapper(registry);
  expect(equivalents(v1)).toEqual([]);
  registry.put([v2]);
  expect(equivalents(v1)).toEqual([v2]);
  registry.remove(v1.group, v1.plural);
  expect(equivalents(v1)).toEqual([]);
});

it('an Event is converted between its groups, and the kind of a subresource is not', async () => {
  const [core, events] = ['', 'events.k8s.io'].map((group) =>
    builtInRegistry.find(group, 'v1', 'events'),
  );
  const [event, scale] = [
    { apiVersion: 'v1', kind: 'Event', metadata: {}, message: 'a' },
    { kind: 'Scale' },
  ];
  const converted = await convertForAdmission(event, core, events, {});
  expect(converted).toMatchObject({ apiVersion: 'events.k8s.io/v1', note: 'a' });
  expect(await convertForAdmission(converted, events, core, {})).toMatchObject(event);
  expect(await convertForAdmission(event, core, core, {})).toBe(event);
  expect(await convertForAdmission(scale, core, events, {})).toBe(scale);
});
