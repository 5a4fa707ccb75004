// Tests a custom resource with two versions and a conversion webhook.
import { holdTimeouts } from '../../support/clocks/hold-timeouts.ts';
import {
  startCluster,
  type Cluster,
  type KubeObject,
  type WatchEvent,
} from '../../../cluster/index.ts';
import {
  converted,
  host,
  hostCrd,
  startConverter,
} from '../../support/mock-servers/converted-hosts.ts';
import type { WebhookServer } from '../../support/mock-servers/webhook-server.ts';

let hook: WebhookServer;
let cluster: Cluster;
beforeAll(async () => {
  hook = await startConverter();
  cluster = await startCluster({ crds: hostCrd(hook) });
});
afterAll(async () => {
  await cluster.stop();
  await hook.close();
});

it('queues conversions fairly, so that one user cannot starve others', async () => {
  holdTimeouts(0);
  const before = hook.reviews.length;
  const admin = cluster.client();
  const rules = [{ apiGroups: ['example.com'], resources: ['hosts'], verbs: ['create', 'delete'] }];
  const role = { apiVersion: 'rbac.authorization.k8s.io/v1', metadata: { name: 'hosts' } };
  await admin.create({ ...role, kind: 'ClusterRole', rules });
  await admin.create({
    ...role,
    kind: 'ClusterRoleBinding',
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'hosts' },
    subjects: ['otto', 'anna'].map((name) => ({ kind: 'User', name })),
  });
  const many = Array.from({ length: 300 }, (_, at) => host('v2', `m${at}`, { address: 'm:1' }));
  const otto = cluster.client('otto');
  const own = host('v2', 'own', { address: 'own:1' });
  await Promise.all([...many.map((each) => otto.create(each)), cluster.client('anna').create(own)]);
  const reviewBodies = hook.reviews.slice(before).map((review) => JSON.stringify(review));
  expect(reviewBodies.findIndex((text) => text.includes('own:1'))).toBeLessThan(100);
  await Promise.all([...many, own].map((each) => admin.delete(each)));
});

it('serves get, list and watch in both versions', async () => {
  const admin = cluster.client();
  const kind = { apiVersion: 'example.com/v2', kind: 'Host', namespace: 'default' };
  const watch = admin.watch(kind)[Symbol.asyncIterator]();
  const next = async (): Promise<string> => {
    const { type, object } = ((await watch.next()) as IteratorYieldResult<WatchEvent<KubeObject>>)
      .value; // Safe because the watch is still open.
    return `${type} ${JSON.stringify(object['spec'])}`;
  };
  const first = next();
  await admin.create(host('v1', 'one', { host: 'a', port: '1' }));
  expect(await first).toBe('ADDED {"address":"a:1"}');
  const created = await admin.create(host('v2', 'two', { address: 'b:2' }));
  expect(created).toMatchObject({ apiVersion: 'example.com/v2', spec: { address: 'b:2' } });
  expect(await next()).toBe('ADDED {"address":"b:2"}');
  expect(await admin.get(host('v1', 'two'))).toMatchObject({ spec: { host: 'b', port: '2' } });
  const { items } = await admin.list(kind);
  expect(items.map(({ spec }) => spec)).toEqual([{ address: 'a:1' }, { address: 'b:2' }]);
  // An open watch would convert the objects of later tests.
  await watch.return?.();
});

it('supports patch, apply and delete in the non-storage version', async () => {
  const admin = cluster.client();
  await admin.create(host('v1', 'three', { host: 'a', port: '1' }));
  await admin.patch(host('v2', 'three'), { spec: { address: 'c:3' } });
  await admin.subresource(host('v2', 'three'), 'status').patch({ status: { phase: 'Up' } });
  const { metadata } = await admin.apply(host('v2', 'three', { address: 'd:4' }), { force: true });
  const stored = await admin.get(host('v1', 'three'));
  expect(stored).toMatchObject({ spec: { host: 'd', port: '4' }, status: { phase: 'Up' } });
  expect(stored.metadata.resourceVersion).toBe(metadata.resourceVersion);
  await admin.delete(host('v2', 'three'));
  await expect(admin.get(host('v1', 'three'))).rejects.toMatchObject({ code: 404 });
});

it('tracks field ownership across versions with different field names', async () => {
  const admin = cluster.client();
  const shared = host('v1', 'shared', { host: 'a', port: '1' });
  await admin.apply(shared, { fieldManager: 'first' });
  const other = host('v2', 'shared', { address: 'b:1' });
  await expect(admin.apply(other, { fieldManager: 'second' })).rejects.toThrow(
    'Apply failed with 1 conflict: conflict with "first": .spec.host',
  );
  await admin.patch(host('v2', 'shared'), { spec: { address: 'b:1' } });
  const { metadata } = await admin.get(shared);
  const owned = metadata.managedFields?.map(({ manager, fieldsV1 }) => [manager, fieldsV1]);
  expect(owned).toContainEqual(['first', { 'f:spec': { 'f:port': {} } }]);
  await admin.delete(shared);
});

it('fails a write that cannot be converted for an admission webhook', async () => {
  const admin = cluster.client();
  const { respond } = hook;
  const configuration = {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingWebhookConfiguration',
    metadata: { name: 'hosts' },
    webhooks: [
      {
        name: 'hosts.example.com',
        clientConfig: { url: hook.url },
        rules: [
          {
            apiGroups: ['example.com'],
            apiVersions: ['v2'],
            operations: ['CREATE'],
            resources: ['hosts'],
          },
        ],
        failurePolicy: 'Ignore',
        sideEffects: 'None',
        admissionReviewVersions: ['v1'],
      },
    ],
  };
  await admin.create(configuration);
  hook.respond = () => '{}';
  await expect(admin.create(host('v1', 'unseen', { host: 'a', port: '1' }))).rejects.toMatchObject({
    code: 500,
    reason: 'InternalError',
    message: expect.stringContaining('Internal error occurred: conversion webhook for'),
  });
  hook.respond = respond;
  await admin.delete(configuration);
});

it('lists more objects than fit in one ConversionReview', async () => {
  const admin = cluster.client();
  const namespace = 'large';
  await admin.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  for (let at = 0; at < 9; at++) {
    const { metadata, ...large } = host('v1', `large-${at}`, { host: 'a'.repeat(1e6), port: '1' });
    await admin.create({ ...large, metadata: { ...metadata, namespace } });
  }
  const { items } = await admin.list({ apiVersion: 'example.com/v2', kind: 'Host', namespace });
  expect(items).toHaveLength(9);
});

it('stops converting a list when the client disconnects', async () => {
  const admin = cluster.client();
  const namespace = 'left';
  await admin.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  for (const name of ['one', 'two']) {
    const { metadata, ...large } = host('v1', name, { host: 'a'.repeat(6e5), port: '1' });
    await admin.create({ ...large, metadata: { ...metadata, namespace } });
  }
  const { respond } = hook;
  const abortController = new AbortController();
  let callCount = 0;
  hook.respond = (review) => {
    callCount++;
    abortController.abort();
    return converted(review);
  };
  const kind = { apiVersion: 'example.com/v2', kind: 'Host', namespace };
  await expect(admin.list(kind, { signal: abortController.signal })).rejects.toThrow('aborted');
  expect(callCount).toBe(1);
  hook.respond = respond;
});

it('serves only the storage version while the webhook fails', async () => {
  const admin = cluster.client();
  await admin.create(host('v1', 'four', { host: 'a', port: '1' }));
  const { respond } = hook;
  const result = { status: 'Failure', message: 'no idea' };
  hook.respond = ({ apiVersion, request: { uid } }) =>
    JSON.stringify({ apiVersion, kind: 'ConversionReview', response: { uid, result } });
  await expect(admin.get(host('v2', 'four'))).rejects.toMatchObject({
    code: 500,
    message: 'conversion webhook for example.com/v1, Kind=Host failed: no idea',
  });
  expect(await admin.get(host('v1', 'four'))).toMatchObject({ spec: { host: 'a' } });
  hook.respond = (review) => converted(review).replace('"name":"four"', '"name":"five"');
  await expect(admin.get(host('v2', 'four'))).rejects.toThrow(
    'Kind=Host returned invalid object: must have the same name: four != five',
  );
  hook.respond = respond;
  expect(await admin.get(host('v2', 'four'))).toMatchObject({ spec: { address: 'a:1' } });
});

it('rejects a new watch with 429 while conversion fails', async () => {
  const admin = cluster.client();
  const namespace = 'unread';
  await admin.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  const { metadata, ...rest } = host('v1', 'one', { host: 'a', port: '1' });
  await admin.create({ ...rest, metadata: { ...metadata, namespace } });
  const { respond } = hook;
  hook.respond = () => '{}';
  const watch = () =>
    admin.watch({ apiVersion: 'example.com/v2', kind: 'Host', namespace })[Symbol.asyncIterator]();
  await expect(watch().next()).rejects.toMatchObject({
    code: 429,
    reason: 'TooManyRequests',
    message: expect.stringContaining(
      'storage is (re)initializing: failed to list example.com/v2, Kind=Host: conversion webhook for example.com/v1, Kind=Host failed: ',
    ),
  });
  hook.respond = respond;
  expect(await watch().next()).toMatchObject({ value: { type: 'ADDED' } });
});

it('converts write responses back from the storage version, and converts /status reads', async () => {
  const admin = cluster.client();
  const { respond } = hook;
  hook.respond = (review) => {
    // Safe because the server sends a ConversionReview.
    const { objects } = review.request as unknown as { objects: KubeObject[] };
    for (const { apiVersion, metadata } of objects)
      metadata.annotations = { ...metadata.annotations, from: apiVersion };
    return converted(review);
  };
  const created = await admin.create(host('v2', 'six', { address: 'a:1' }));
  expect(created.metadata).toMatchObject({ annotations: { from: 'example.com/v1' } });
  hook.respond = () => '{}';
  const status = admin.subresource(host('v2', 'six'), 'status');
  await admin.patch(host('v1', 'six'), { spec: { port: '2' } });
  await expect(status.get()).rejects.toThrow('Kind=Host failed');
  hook.respond = (review) => converted(review).replace('"from"', '"from where"');
  await expect(status.get()).rejects.toThrow(
    'Kind=Host returned invalid metadata: metadata.annotation: Invalid value: "from where"',
  );
  hook.respond = respond;
  expect(await status.get()).toMatchObject({ spec: { address: 'a:2' } });
});

it('supports the selectable fields of the requested version', async () => {
  const admin = cluster.client();
  const namespace = 'fields';
  await admin.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  const hostInNamespace = (name: string, port: string) => {
    const { metadata, ...rest } = host('v1', name, { host: 'a', port });
    return { ...rest, metadata: { ...metadata, namespace } };
  };
  await admin.create(hostInNamespace('one', '1'));
  const two = await admin.create(hostInNamespace('two', '2'));
  const kind = { apiVersion: 'example.com/v2', kind: 'Host', namespace };
  const fieldSelector = 'spec.address=a:2';
  const { items, metadata } = await admin.list(kind, { fieldSelector });
  expect(items.map((item) => item.metadata.name)).toEqual(['two']);
  await expect(admin.list(kind, { fieldSelector: 'spec.port=2' })).rejects.toThrow(
    'field label not supported: spec.port',
  );
  const { resourceVersion } = metadata;
  const watch = admin.watch(kind, { fieldSelector, resourceVersion })[Symbol.asyncIterator]();
  const next = async (): Promise<string> => {
    const { type, object } = ((await watch.next()) as IteratorYieldResult<WatchEvent<KubeObject>>)
      .value; // Safe because the watch is still open.
    return `${type} ${object.metadata.name} ${JSON.stringify(object['spec'])}`;
  };
  const first = next();
  await admin.patch(two, { spec: { port: '3' } });
  await admin.patch(hostInNamespace('one', ''), { spec: { port: '2' } });
  expect(await first).toBe('DELETED two {"address":"a:2"}');
  expect(await next()).toBe('ADDED one {"address":"a:2"}');
  const deleted = await admin.deleteCollection(kind, { fieldSelector });
  expect(deleted.items.map(({ spec }) => spec)).toEqual([{ address: 'a:2' }]);
  expect((await admin.list(kind)).items.map((item) => item.metadata.name)).toEqual(['two']);
});

it('fails a delete in a version that the object cannot be converted to', async () => {
  const admin = cluster.client();
  await admin.create(host('v1', 'five', { host: 'a', port: '1' }));
  const { respond } = hook;
  hook.respond = () => '{}';
  const expectedError = 'conversion webhook for example.com/v1, Kind=Host failed';
  await expect(admin.delete(host('v2', 'five'))).rejects.toThrow(expectedError);
  const kind = { apiVersion: 'example.com/v2', kind: 'Host', namespace: 'default' };
  await expect(admin.deleteCollection(kind)).rejects.toThrow(expectedError);
  await admin.delete(host('v1', 'five'));
  hook.respond = respond;
});

it('lists objects in another version when one has a long string of commas', async () => {
  const admin = cluster.client();
  const long = ','.repeat(300_000);
  const created = await admin.create(host('v1', 'long', { host: long, port: '1' }));
  const { items } = await admin.list({ apiVersion: 'example.com/v2', kind: 'Host' });
  expect(items).toContainEqual(expect.objectContaining({ spec: { address: `${long}:1` } }));
  await admin.delete(created);
});
