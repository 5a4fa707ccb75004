import { expect, it } from '@jest/globals';
import {
  healthChecks,
  ServerState,
  withFailureLog,
} from '../../../../cluster/server/serving/health-checks.js';
import { openInMemoryStore } from '../../../support/in-memory-store.js';
import { SteppedClock } from '../../../support/stepped-clock.js';

it('/healthz waits up to 500 ms for a starting server to become ready', async () => {
  const clock = new SteppedClock(0);
  const state = new ServerState();
  const context = { store: openInMemoryStore(clock), clock };
  const [started] = healthChecks(context, { etcd: undefined, keyRoot: '/registry' }, state).healthz;

  const early = started?.check();
  clock.advance(500);
  await expect(early).rejects.toThrow('timed out after 500 ms');

  const later = started?.check();
  state.becomeReady();
  await expect(later).resolves.toBeUndefined();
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
