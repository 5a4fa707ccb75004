// Runs an informer under random writes and faults. Set PROPERTY_SEED for other sequences.
import { isDeepStrictEqual } from 'node:util';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { connect, startInformer } from '../../../client/index.ts';
import { startCluster } from '../../../cluster/index.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { until } from '../../support/until.ts';
import { ManualClock } from './manual-clock.ts';

const secrets = { apiVersion: 'v1', kind: 'Secret' };
const labelSelector = 'selected=true';
const secret = (name, selected = true) => ({
  ...secrets,
  metadata: { name, labels: { selected: String(selected) } },
});
const byName = (objects) => new Map(objects.map((object) => [object.metadata.name, object]));

/** Builds a cache from the events, each of which must fit the state before it. */
function replay(events) {
  const cache = new Map();
  for (const { type, object, previous } of events) {
    const { name, uid, resourceVersion } = object.metadata;
    const known = cache.get(name);
    expect(known?.metadata.uid).toBe(type === 'ADDED' ? undefined : uid);
    if (type === 'MODIFIED') {
      expect(previous).toEqual(known);
      expect(Number(resourceVersion)).toBeGreaterThan(Number(known.metadata.resourceVersion));
    }
    if (type === 'DELETED') cache.delete(name);
    else cache.set(name, object);
  }
  return cache;
}

it('after random faults, the cache equals a list and the replay of its events', async () => {
  const dataDir = await mkdtemp(join(tmpdir(), 'frontdesk-informer-'));
  onTestFinished(() => rm(dataDir, { recursive: true }));
  const [securePort] = await freePorts(1);
  const options = { dataDir, securePort, etcdCompactionInterval: '50ms' };
  let cluster = await startCluster(options);
  onTestFinished(() => cluster.stop());

  const [clock, events, errorCodes] = [new ManualClock(), [], new Set()];
  const informer = await startInformer(
    await connect({ kubeconfig: cluster.kubeconfig, maxRetries: 0 }),
    secrets,
    {
      labelSelector,
      clock,
      onEvent: (event) => events.push(event),
      onError: ({ code = 'connection' }) => errorCodes.add(code),
    },
  );
  onTestFinished(informer.stop);

  let writes = 0;
  const write = (name, selected) =>
    cluster.client().apply({ ...secret(name, selected), stringData: { count: String(++writes) } });
  let stalls = [];
  const inject = (action) =>
    cluster.inject({ match: { resource: 'secrets' }, times: 1, optional: true, action });
  const steps = {
    write: (name) => write(name, true),
    deselect: (name) => write(name, false),
    delete: (name) =>
      cluster.client().deleteCollection(secrets, { fieldSelector: `metadata.name=${name}` }),
    cut: () => inject({ type: 'watch-close' }),
    expire: () => inject({ type: 'watch-expiry' }),
    stall: () => stalls.push(inject({ type: 'watch-stall' })),
    throttle: () => inject({ type: 'error', code: 429, retryAfterSeconds: 1 }),
    endBackoff: () => clock.fireBackoffs(),
    timeOut: () => clock.fireDeadlines(),
    async compact(name) {
      const { resourceVersion } = (await write(name, true)).metadata;
      await write(name, true);
      const exact = { resourceVersion, resourceVersionMatch: 'Exact' };
      await until(() =>
        cluster
          .client()
          .list(secrets, exact)
          .then(
            () => false,
            ({ code }) => code === 410,
          ),
      );
    },
    async restart() {
      await cluster.stop();
      stalls = [];
      clock.fireBackoffs();
      cluster = await startCluster(options);
    },
  };
  const weights = { write: 24, delete: 10, deselect: 4, endBackoff: 10, compact: 1, restart: 1 };
  const step = fc.oneof(
    ...Object.keys(steps).map((name) => ({
      arbitrary: fc.constant(name),
      weight: weights[name] ?? 2,
    })),
  );
  const round = fc.array(fc.tuple(step, fc.constantFrom(...'abcde')), {
    minLength: 30,
    maxLength: 30,
  });

  for (const sequence of await fc.sample(round, { numRuns: 20 })) {
    for (const [name, target] of sequence) await steps[name](target);
    for (const stall of stalls.splice(0)) stall.remove();
    const { resourceVersion } = (await write('last', true)).metadata;
    await until(() => {
      clock.fireBackoffs();
      return informer.get('last')?.metadata.resourceVersion === resourceVersion;
    });
    // The handlers get their events in time slices, after the cache has changed.
    await until(() => isDeepStrictEqual(replay(events), byName(informer.list())));
    const { items } = await cluster.client().list(secrets, { labelSelector });
    expect(byName(informer.list())).toEqual(byName(items));
    expect(replay(events)).toEqual(byName(items));
  }
  expect([...errorCodes]).toEqual(expect.arrayContaining([410, 429, 'connection']));
});
