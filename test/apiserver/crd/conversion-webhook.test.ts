// A custom resource in two versions that only a webhook can convert: each is served whole, whichever is stored.
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import {
  startCluster,
  type Cluster,
  type KubeObject,
  type WatchEvent,
} from '../../../apiserver/index.js';
import { keepingRoom } from '../../../apiserver/storage/serialization-cache.js';
import { converted, host, hostDefinition, startConverter } from '../../support/converted-hosts.js';
import type { WebhookServer } from '../../support/webhook-server.js';

let hook: WebhookServer;
let cluster: Cluster;
beforeAll(async () => {
  hook = await startConverter();
  cluster = await startCluster({ crds: hostDefinition(hook) });
});
afterAll(async () => {
  await cluster.stop();
  await hook.close();
});

// Before anybody watches: what a watch is sent is kept, too.
it('costs memory that is counted for each version, where a default made much of little', async () => {
  const admin = cluster.client();
  await admin.create(host('v1', 'small', { host: 'a', port: '1' }));
  const definition = { apiVersion: 'apiextensions.k8s.io/v1', kind: 'CustomResourceDefinition' };
  const note = { type: 'string', default: 'x'.repeat(9_000) };
  const at = '/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/note';
  const hosts = { ...definition, name: 'hosts.example.com' };
  await admin.patch(hosts, [{ op: 'add', path: at, value: note }], { type: 'json' });
  const { answer } = hook;
  hook.answer = (review) => converted(review).replaceAll('"address":"', `$&${'y'.repeat(9_000)}`);
  const before = keepingRoom.sizeBytes;
  const made = await admin.get(host('v2', 'small'));
  expect(JSON.stringify(made)).toContain('yyy');
  expect(keepingRoom.sizeBytes).toBeGreaterThan(before + 18_000);
  hook.answer = answer;
  await admin.patch(hosts, [{ op: 'remove', path: at }], { type: 'json' });
  await admin.delete(made);
});

it('one who writes much does not keep the webhook from others', async () => {
  const before = hook.reviews.length;
  const admin = cluster.client();
  const rules = [{ apiGroups: ['example.com'], resources: ['hosts'], verbs: ['create', 'delete'] }];
  const role = { apiVersion: 'rbac.authorization.k8s.io/v1', metadata: { name: 'hosts' } };
  await admin.create({ ...role, kind: 'ClusterRole', rules });
  await admin.create({
    ...{ ...role, kind: 'ClusterRoleBinding' },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'hosts' },
    subjects: ['otto', 'anna'].map((name) => ({ kind: 'User', name })),
  });
  const many = Array.from({ length: 300 }, (_, at) => host('v2', `m${at}`, { address: 'm:1' }));
  const otto = cluster.client('otto');
  const own = host('v2', 'own', { address: 'own:1' });
  await Promise.all([...many.map((each) => otto.create(each)), cluster.client('anna').create(own)]);
  const asked = hook.reviews.slice(before).map((review) => JSON.stringify(review));
  expect(asked.findIndex((text) => text.includes('own:1'))).toBeLessThan(100);
  await Promise.all([...many, own].map((each) => admin.delete(each)));
});

it('is read, listed and watched in both versions, whichever it was written in', async () => {
  const admin = cluster.client();
  const kind = { apiVersion: 'example.com/v2', kind: 'Host', namespace: 'default' };
  const watch = admin.watch(kind)[Symbol.asyncIterator]();
  const next = async (): Promise<string> => {
    const { type, object } = ((await watch.next()) as IteratorYieldResult<WatchEvent<KubeObject>>)
      .value; // as: it goes on
    return `${type} ${JSON.stringify(object['spec'])}`;
  };
  const first = next();
  await admin.create(host('v1', 'one', { host: 'a', port: '1' }));
  expect(await first).toBe('ADDED {"address":"a:1"}');
  const made = await admin.create(host('v2', 'two', { address: 'b:2' }));
  expect(made).toMatchObject({ apiVersion: 'example.com/v2', spec: { address: 'b:2' } });
  expect(await next()).toBe('ADDED {"address":"b:2"}');
  expect(await admin.get(host('v1', 'two'))).toMatchObject({ spec: { host: 'b', port: '2' } });
  const { items } = await admin.list(kind);
  expect(items.map(({ spec }) => spec)).toEqual([{ address: 'a:1' }, { address: 'b:2' }]);
});

it('costs no memory that the webhook could fill: what it makes of little is not all kept', async () => {
  const admin = cluster.client();
  const { answer } = hook;
  const much = `"address":"${'x'.repeat(9_000)}`;
  hook.answer = (review) => converted(review).replaceAll('"address":"', much);
  await admin.create(host('v1', 'little', { host: 'a', port: '1' }));
  const before = keepingRoom.sizeBytes;
  const made = await admin.get(host('v2', 'little'));
  expect(JSON.stringify(made)).toContain(much);
  expect(keepingRoom.sizeBytes).toBeGreaterThan(before + 9_000);
  hook.answer = answer;
  await admin.delete(made);
});

it('is changed, applied and deleted in the version that is not stored', async () => {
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

it('has owners in both versions: who changes a field takes it from them, whatever it is called', async () => {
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

it('is refused where an admission webhook cannot be shown its version', async () => {
  const admin = cluster.client();
  const { answer } = hook;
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
  hook.answer = () => '{}';
  await expect(admin.create(host('v1', 'unseen', { host: 'a', port: '1' }))).rejects.toMatchObject({
    code: 500,
    reason: 'InternalError',
    message: expect.stringContaining('Internal error occurred: conversion webhook for'),
  });
  hook.answer = answer;
  await admin.delete(configuration);
});

it('is listed whole where one answer could not hold it', async () => {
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

it('is converted no further when nobody waits for the list any more', async () => {
  const admin = cluster.client();
  const namespace = 'left';
  await admin.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  for (const name of ['one', 'two']) {
    const { metadata, ...large } = host('v1', name, { host: 'a'.repeat(6e5), port: '1' });
    await admin.create({ ...large, metadata: { ...metadata, namespace } });
  }
  const { answer } = hook;
  const leaving = new AbortController();
  let timesAsked = 0;
  hook.answer = (review) => {
    timesAsked++;
    leaving.abort();
    return converted(review);
  };
  const kind = { apiVersion: 'example.com/v2', kind: 'Host', namespace };
  await expect(admin.list(kind, { signal: leaving.signal })).rejects.toThrow('aborted');
  expect(timesAsked).toBe(1);
  hook.answer = answer;
});

it('is answered in the stored version when the webhook fails, and not in the other', async () => {
  const admin = cluster.client();
  await admin.create(host('v1', 'four', { host: 'a', port: '1' }));
  const { answer } = hook;
  const result = { status: 'Failure', message: 'no idea' };
  hook.answer = ({ apiVersion, request: { uid } }) =>
    JSON.stringify({ apiVersion, kind: 'ConversionReview', response: { uid, result } });
  await expect(admin.get(host('v2', 'four'))).rejects.toMatchObject({
    code: 500,
    message: 'conversion webhook for example.com/v1, Kind=Host failed: no idea',
  });
  expect(await admin.get(host('v1', 'four'))).toMatchObject({ spec: { host: 'a' } });
  hook.answer = (review) => converted(review).replace('"name":"four"', '"name":"five"');
  await expect(admin.get(host('v2', 'four'))).rejects.toThrow(
    'Kind=Host returned invalid object: must have the same name: four != five',
  );
  hook.answer = answer;
  expect(await admin.get(host('v2', 'four'))).toMatchObject({ spec: { address: 'a:1' } });
});

it('is watched only where it can be converted: who begins is told why not', async () => {
  const admin = cluster.client();
  const namespace = 'unread';
  await admin.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  const { metadata, ...rest } = host('v1', 'one', { host: 'a', port: '1' });
  await admin.create({ ...rest, metadata: { ...metadata, namespace } });
  const { answer } = hook;
  hook.answer = () => '{}';
  const watch = () =>
    admin.watch({ apiVersion: 'example.com/v2', kind: 'Host', namespace })[Symbol.asyncIterator]();
  await expect(watch().next()).rejects.toMatchObject({
    code: 429,
    reason: 'TooManyRequests',
    message: expect.stringContaining(
      'storage is (re)initializing: failed to list example.com/v2, Kind=Host: conversion webhook for example.com/v1, Kind=Host failed: ',
    ),
  });
  hook.answer = answer;
  expect(await watch().next()).toMatchObject({ value: { type: 'ADDED' } });
});

it('is answered as it is read: converted there and back, also at /status', async () => {
  const admin = cluster.client();
  const { answer } = hook;
  hook.answer = (review) => {
    const { objects } = review.request as unknown as { objects: KubeObject[] }; // as: what the server sends
    for (const { apiVersion, metadata } of objects)
      metadata.annotations = { ...metadata.annotations, from: apiVersion };
    return converted(review);
  };
  const made = await admin.create(host('v2', 'six', { address: 'a:1' }));
  expect(made.metadata).toMatchObject({ annotations: { from: 'example.com/v1' } });
  hook.answer = () => '{}';
  const status = admin.subresource(host('v2', 'six'), 'status');
  await admin.patch(host('v1', 'six'), { spec: { port: '2' } });
  await expect(status.get()).rejects.toThrow('Kind=Host failed');
  hook.answer = (review) => converted(review).replace('"from"', '"from where"');
  await expect(status.get()).rejects.toThrow(
    'Kind=Host returned invalid metadata: metadata.annotation: Invalid value: "from where"',
  );
  hook.answer = answer;
  expect(await status.get()).toMatchObject({ spec: { address: 'a:2' } });
});

it('is selected by the fields of the version that is asked for', async () => {
  const admin = cluster.client();
  const namespace = 'fields';
  await admin.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  const inPlace = (name: string, port: string) => {
    const { metadata, ...rest } = host('v1', name, { host: 'a', port });
    return { ...rest, metadata: { ...metadata, namespace } };
  };
  await admin.create(inPlace('one', '1'));
  const two = await admin.create(inPlace('two', '2'));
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
      .value; // as: it goes on
    return `${type} ${object.metadata.name} ${JSON.stringify(object['spec'])}`;
  };
  const first = next();
  await admin.patch(two, { spec: { port: '3' } });
  await admin.patch(inPlace('one', ''), { spec: { port: '2' } });
  expect(await first).toBe('DELETED two {"address":"a:2"}');
  expect(await next()).toBe('ADDED one {"address":"a:2"}');
  const deleted = await admin.deleteCollection(kind, { fieldSelector });
  expect(deleted.items.map(({ spec }) => spec)).toEqual([{ address: 'a:2' }]);
  expect((await admin.list(kind)).items.map((item) => item.metadata.name)).toEqual(['two']);
});

it('is not deleted in a version that it cannot be converted to', async () => {
  const admin = cluster.client();
  await admin.create(host('v1', 'five', { host: 'a', port: '1' }));
  const { answer } = hook;
  hook.answer = () => '{}';
  const refusal = 'conversion webhook for example.com/v1, Kind=Host failed';
  await expect(admin.delete(host('v2', 'five'))).rejects.toThrow(refusal);
  const kind = { apiVersion: 'example.com/v2', kind: 'Host', namespace: 'default' };
  await expect(admin.deleteCollection(kind)).rejects.toThrow(refusal);
  await admin.delete(host('v1', 'five'));
  hook.answer = answer;
});

it('an object that holds much does not keep the others from being read in another version', async () => {
  const admin = cluster.client();
  const long = ','.repeat(300_000);
  const made = await admin.create(host('v1', 'long', { host: long, port: '1' }));
  const { items } = await admin.list({ apiVersion: 'example.com/v2', kind: 'Host' });
  expect(items).toContainEqual(expect.objectContaining({ spec: { address: `${long}:1` } }));
  await admin.delete(made);
});
