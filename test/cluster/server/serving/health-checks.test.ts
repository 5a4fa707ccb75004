import {
  healthChecks,
  ServerState,
  withFailureLog,
} from '../../../../cluster/server/serving/health-checks.ts';
import { NoLeaderTimeout } from '../../../../cluster/server/storage-backend/no-leader-timeout.ts';
import { WatchCacheManager } from '../../../../apiserver/storage/cache/watch-cache-manager.ts';
import { KeyLayout } from '../../../../apiserver/storage/keys.ts';
import { put } from '../../../contracts/operations.ts';
import { openInMemoryStore } from '../../../support/stores/in-memory-store.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';

it('/healthz waits up to 500 ms for a starting server to become ready', async () => {
  const clock = new SteppedClock(0);
  const state = new ServerState();
  const context = { store: openInMemoryStore(clock), clock };
  const { healthz } = healthChecks(context, { etcd: undefined, keyRoot: '/registry' }, state);
  const started = healthz.at(-1);

  const early = started?.check();
  clock.advance(500);
  await expect(early).rejects.toThrow('timed out after 500 ms');

  const later = started?.check();
  state.becomeReady();
  await expect(later).resolves.toBeUndefined();
});

it('/readyz fails while etcd responds but the watch cache does not follow it', async () => {
  const clock = new SteppedClock(0);
  const store = openInMemoryStore(clock);
  const caches = new WatchCacheManager(store, new KeyLayout(), clock);
  const etcd = { healthTimeoutMs: 2000, readyTimeoutMs: 2000 };
  const config = { etcd, keyRoot: '/registry' };
  const { readyz } = healthChecks({ store, clock, caches }, config, new ServerState());
  const { check } = readyz.find(({ name }) => name === 'etcd-readiness');
  await put(store, '/registry/pods/default/a');

  const stalled = expect(check()).rejects.toThrow('timed out after 2000 ms');
  await clock.settle(0);
  await clock.settle(2000);
  await stalled;

  const stop = new AbortController();
  await caches.start(stop.signal);
  await expect(check()).resolves.toBeUndefined();
  stop.abort();
});

it('logs the reason once each time that a check starts to fail', async () => {
  const clock = new SteppedClock(0);
  const state = new ServerState();
  const context = { store: openInMemoryStore(clock), clock };
  const logged = [];
  const checks = healthChecks(context, { etcd: undefined, keyRoot: '/registry' }, state);
  const { readyz } = withFailureLog(checks, (...entry) => logged.push(entry));
  const { check } = readyz.find(({ name }) => name === 'shutdown');

  for (const isStopping of [true, true, false, true]) {
    state.isStopping = isStopping;
    if (isStopping) await expect(check()).rejects.toThrow('shutting down');
    else await check();
  }
  const entry = [
    'health check failed',
    { check: 'shutdown', reason: 'the server is shutting down' },
  ];
  expect(logged).toEqual([entry, entry]);
});

it.each([
  ['has a stalled disk', { cause: 'wal', reason: 'the disk has stalled' }, true],
  ['has no leader', undefined, false],
])(
  'a member that %s fails /readyz and /healthz, but not /livez',
  async (_case, healthProblem, hasLeader) => {
    const clock = new SteppedClock(0);
    const store = openInMemoryStore(clock);
    const status = await store.status();
    jest.spyOn(store, 'status').mockResolvedValue({ ...status, hasLeader });
    const range = jest.spyOn(store, 'range');
    const state = new ServerState();
    state.becomeReady();
    const deps = { store, clock, node: { healthProblem } };
    const { livez, healthz, readyz } = healthChecks(deps, { keyRoot: '/registry' }, state);
    const listFailures = async (checks) => {
      const results = await Promise.allSettled(checks.map(async ({ check }) => check()));
      return checks.filter((_, i) => results[i].status === 'rejected').map(({ name }) => name);
    };
    expect(await listFailures(livez)).toEqual([]);
    // A linearizable read would need a quorum.
    expect(range.mock.calls).toMatchObject([[{ linearizable: false }]]);
    expect(await listFailures(healthz)).toEqual(['etcd']);
    expect(await listFailures(readyz)).toEqual(['etcd', 'etcd-readiness']);
  },
);

it.each(['readyz', 'healthz'])(
  '/%s passes for the first 3 s without a leader',
  async (endpoint) => {
    const clock = new SteppedClock(0);
    const store = openInMemoryStore(clock);
    const status = await store.status();
    jest.spyOn(store, 'status').mockResolvedValue({ ...status, hasLeader: false });
    const member = { hasLeader: false, unreachable: [], onLeaderChange: () => undefined };
    const noLeaderTimeout = new NoLeaderTimeout(member, clock, 1_000);
    const state = new ServerState();
    state.becomeReady();
    const checks = healthChecks({ store, clock, noLeaderTimeout }, { keyRoot: '/registry' }, state);
    const probe = async () => {
      for (const { check } of checks[endpoint]) await check();
    };

    clock.advance(2_999);
    await expect(probe()).resolves.toBeUndefined();
    clock.advance(1);
    await expect(probe()).rejects.toThrow('the store has no leader');
  },
);
