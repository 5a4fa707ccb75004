// Fixtures for reconcilers: `reconcile` runs one against plain objects, and `simulatedCluster`
// runs all of them in a cluster that the tests of a file share.
import { keyOf } from '../../../apiserver/apimachinery/object-key.ts';
import { formatTime } from '../../../apiserver/apimachinery/time.ts';
import { ObjectCache } from '../../../controllers/framework/reconcile/object-cache.ts';
import { toKeyReconciler } from '../../../simulation/key-reconciler.ts';
import { testCluster } from '../../../cluster/testing/index.ts';

export const startMs = Date.parse('2026-01-01T00:00:00Z');

/** Returns the API timestamp for a number of seconds after `startMs`. */
export const timeAt = (seconds) => formatTime(startMs + seconds * 1000);

const clusterScoped = ['IngressClass', 'Namespace', 'Node', 'PersistentVolume', 'StorageClass'];

/** Adds the metadata that the API server would, and an empty status. It applies no defaults. */
export const observed = (object) => ({
  status: {},
  ...object,
  metadata: {
    ...(clusterScoped.includes(object.kind) ? {} : { namespace: 'default' }),
    uid: `uid-${object.metadata.name}`,
    resourceVersion: '1',
    generation: 1,
    creationTimestamp: timeAt(0),
    ...object.metadata,
  },
});

/** Returns a ReconcileContext that holds the objects, `seconds` after `startMs`. */
export function contextOf(objects, seconds = 0) {
  const cluster = new ObjectCache();
  for (const object of objects.map(observed)) cluster.set(object.kind, keyOf(object), object);
  return { cluster, nowMs: startMs + seconds * 1000, now: timeAt(seconds) };
}

/**
 * Reconciles the first object as if every write succeeded. Returns the writes, the Events as
 * `Reason: message`, and the requeue time in seconds after `startMs`.
 */
export function reconcile(reconciler, objects, seconds = 0) {
  const writes = [];
  const events = [];
  let requeueAtMs = Infinity;
  const key = keyOf(observed(objects[0]));
  let result = toKeyReconciler(reconciler).reconcile(key, contextOf(objects, seconds));
  for (; result !== undefined; result = result.andThen?.(undefined)) {
    for (const write of (result.writes ?? []).filter(Boolean)) {
      writes.push(write);
      const { name, generateName } = write.object.metadata;
      const metadata = { ...write.object.metadata, name: name ?? `${generateName}xxxxx` };
      if (write.onSuccess) events.push(write.onSuccess({ ...write.object, metadata }));
    }
    events.push(...(result.events ?? []));
    requeueAtMs = Math.min(requeueAtMs, result.requeueAtMs ?? Infinity);
  }
  return {
    writes,
    events: events.map(({ reason, message }) => `${reason}: ${message}`),
    requeueAt: requeueAtMs === Infinity ? undefined : (requeueAtMs - startMs) / 1000,
  };
}

export const pod = (name, spec = {}, metadata = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, ...metadata },
  spec: { restartPolicy: 'Always', containers: [{ name: 'app', image: 'nginx:1.27' }], ...spec },
});

/** Returns a TestCluster with three nodes. A test fails if the server logs an error. */
export function simulatedCluster(options = {}) {
  const errors = [];
  afterEach(() => {
    expect(errors.splice(0)).toEqual([]);
  });
  const log = (line) => line.level === 'error' && errors.push(line);
  return testCluster({ simulatedNodes: 3, log, ...options });
}

/** Returns the Events about an object as `Reason: message`, once the controllers are idle. */
export async function eventsOf(cluster, { kind, metadata }) {
  await cluster.advanceTime(0);
  const fieldSelector = `involvedObject.kind=${kind},involvedObject.name=${metadata.name}`;
  const events = { apiVersion: 'v1', kind: 'Event' };
  const { items } = await cluster.client().list(events, { fieldSelector });
  return items.map(({ reason, message }) => `${reason}: ${message}`);
}
