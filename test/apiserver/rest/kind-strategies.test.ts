// Tests kind-specific behavior of the generic verbs. The expectations match kube-apiserver.
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import { RestFixture, type TestRequest } from '../../support/rest-fixture.js';

let fixture: RestFixture;
beforeEach(async () => {
  fixture = await new RestFixture().open();
});
afterEach(() => fixture.close());

describe('a PUT of a missing object', () => {
  it.each<[TestRequest, JsonObject]>([
    [{ resource: 'services' }, { spec: { ports: [{ port: 80 }] } }],
    [{ resource: 'limitranges' }, { spec: { limits: [] } }],
    [{ resource: 'runtimeclasses', group: 'node.k8s.io' }, { handler: 'runc' }],
    [{ resource: 'leases', group: 'coordination.k8s.io' }, {}],
  ])('creates it: %j', async (target, rest) => {
    const body = { metadata: { name: 'new' }, ...rest };
    expect((await fixture.request('update', { ...target, name: 'new', body })).code).toBe(201);
    expect((await fixture.get({ ...target, name: 'new' })).metadata.name).toBe('new');
  });

  it('conflicts if the body has the UID of a deleted object', async () => {
    const leases = { resource: 'leases', group: 'coordination.k8s.io' };
    const held = await fixture.create({ ...leases, body: { metadata: { name: 'a' } } });
    await fixture.request('delete', { ...leases, name: 'a' });
    const error = await fixture.refusal('update', { ...leases, name: 'a', body: held });
    expect(error).toMatchObject({ code: 409, reason: 'Conflict' });
    const { uid, ...metadata } = held.metadata;
    const made = await fixture.request('update', {
      ...leases,
      name: 'a',
      body: { ...held, metadata },
    });
    expect([made.code, uid]).toEqual([201, expect.any(String)]);
  });

  it('returns 404 for most kinds', async () => {
    const body = { metadata: { name: 'new' } };
    const error = await fixture.refusal('update', { resource: 'configmaps', name: 'new', body });
    expect(error.code).toBe(404);
  });
});

describe('priority classes', () => {
  const classes = { resource: 'priorityclasses', group: 'scheduling.k8s.io' };
  const critical = { ...classes, name: 'system-node-critical' };

  it('of the system cannot be deleted', async () => {
    await fixture.create({
      ...classes,
      body: { metadata: { name: critical.name }, value: 2_000_001_000 },
    });
    const error = await fixture.refusal('delete', critical);
    expect(error.code).toBe(403);
    expect(error.message).toBe(
      'priorityclasses.scheduling.k8s.io "system-node-critical" is forbidden: this is a system priority class and cannot be deleted',
    );
  });

  it('default to value 0 and do not increment their generation', async () => {
    const made = await fixture.create({ ...classes, body: { metadata: { name: 'low' } } });
    expect(made).toMatchObject({ value: 0, metadata: { generation: 1 } });
    const body = { ...made, description: 'for the night' };
    const { object } = await fixture.request('update', { ...classes, name: 'low', body });
    expect(object).toMatchObject({ description: 'for the night', metadata: { generation: 1 } });
  });
});

it('returns a force-deleted Pod with its deletion timestamp', async () => {
  const pods = { resource: 'pods' };
  const spec = { containers: [{ name: 'a', image: 'a' }] };
  await fixture.create({ ...pods, body: { metadata: { name: 'p' }, spec } });
  const deleted = await fixture.request('delete', {
    ...pods,
    name: 'p',
    query: 'gracePeriodSeconds=0',
  });
  expect(deleted.object.metadata).toMatchObject({
    generation: 2,
    deletionGracePeriodSeconds: 0,
    deletionTimestamp: '2026-01-01T00:00:00Z',
  });
});

it('maintains lastPhaseTransitionTime on a PersistentVolume', async () => {
  const volumes = { resource: 'persistentvolumes' };
  const spec = {
    capacity: { storage: '1Gi' },
    accessModes: ['ReadWriteOnce'],
    hostPath: { path: '/a' },
  };
  const made = await fixture.create({ ...volumes, body: { metadata: { name: 'v' }, spec } });
  const first = '2026-01-01T00:00:00Z';
  expect(made['status']).toEqual({ phase: 'Pending', lastPhaseTransitionTime: first });
  const updateStatus = async (status: JsonObject): Promise<unknown> => {
    const target = { ...volumes, name: 'v', subresource: 'status' };
    return (
      await fixture.request('update', {
        ...target,
        body: { metadata: { name: 'v' }, spec, status },
      })
    ).object['status'];
  };
  fixture.clock.advance(5000);
  expect(await updateStatus({ phase: 'Pending', message: 'm' })).toMatchObject({
    lastPhaseTransitionTime: first,
  });
  expect(await updateStatus({ phase: 'Bound', lastPhaseTransitionTime: first })).toMatchObject({
    lastPhaseTransitionTime: '2026-01-01T00:00:05Z',
  });
  const explicitTime = '2020-01-01T00:00:00Z';
  expect(
    await updateStatus({ phase: 'Failed', lastPhaseTransitionTime: explicitTime }),
  ).toMatchObject({
    lastPhaseTransitionTime: explicitTime,
  });
});
