import { expect, it } from '@jest/globals';
import { healthChecks, ServerState } from '../../../../apiserver/server/serving/health-checks.js';
import { openInMemoryStore } from '../../../support/in-memory-store.js';
import { SteppedClock } from '../../../support/stepped-clock.js';

it('/healthz waits up to 500 ms for a starting server to become ready', async () => {
  const clock = new SteppedClock(0);
  const state = new ServerState();
  const context = { store: openInMemoryStore(clock), clock };
  const [started] = healthChecks(context, { etcd: undefined, keyRoot: '/registry' }, state).healthz;

  const early = started?.check();
  clock.advance(500);
  await expect(early).rejects.toThrow('not in time');

  const later = started?.check();
  state.becomeReady();
  await expect(later).resolves.toBeUndefined();
});
