// Tests what happens to breakpoints and faults when the last viewer disconnects. Uses a store
// without an API server.
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import { ConsoleServer } from '../../../apiserver/console/console-server.js';
import { LocalLink } from '../../../apiserver/console/member-link.js';
import { holdMsMax, Obstacles, Trace } from '../../../store/index.js';
import { startStore, type Store } from '../../../store/start-store.js';
import { ManualClock } from '../../store/state/manual-clock.js';
import { Viewer, type Sight } from './viewer.js';

let store: Store;
let clock: ManualClock;
let obstacles: Obstacles;
let page: ConsoleServer;

beforeEach(async () => {
  store = await startStore({ listenClientUrls: [] });
  clock = new ManualClock();
  obstacles = new Obstacles(clock);
  const parts = { clock, trace: new Trace(clock), node: undefined, obstacles };
  page = await ConsoleServer.listen({
    ...{ port: 0, store: store.kv, keyRoot: '/registry', clock },
    links: [new LocalLink({ ...parts, name: 'default', nameOf: String })],
    ...{ mayControl: true, remembers: false },
  });
});
afterEach(async () => {
  await page.close();
  await store.stop();
});

const lookMs = 10_000;

/** Disconnects the viewer and waits until the server has noticed. */
async function leave(viewer: Viewer, { answer }: Sight): Promise<void> {
  const left = new Promise((resolve) => answer.once('close', resolve));
  viewer.leave();
  await left;
  // The server sees the close a few event-loop iterations later. The response to a subsequent
  // request arrives after that.
  await viewer.get('/');
}

/** Sets a breakpoint and pauses a kubectl write at it. */
async function heldWrite(viewer: Viewer): Promise<{ readonly held: Promise<void> }> {
  await viewer.give({ type: 'hold', gate: 'admission', client: 'kubectl' });
  obstacles.meet('write', 'kubectl/v1');
  const held = obstacles.at('admission', 'write') ?? Promise.resolve();
  // Events are batched, so flush the batch.
  clock.advance(100);
  return { held };
}

it('resumes timeouts when a paused write ends after the last viewer disconnected', async () => {
  const viewer = await Viewer.enter(page.newLink());
  const sight = await viewer.look();
  const { held } = await heldWrite(viewer);
  const ended = held.catch(() => 'its client has left');
  expect(obstacles.isPatient).toBe(true);
  await leave(viewer, sight);
  clock.advance(2 * lookMs);
  obstacles.forget('write');
  await ended;
  clock.advance(2 * lookMs);
  expect(obstacles.isPatient).toBe(false);
  const before = obstacles.patience.monotonic();
  clock.advance(holdMsMax);
  expect(obstacles.patience.monotonic() - before).toBe(holdMsMax);
});

it('clears breakpoints after the last viewer disconnects', async () => {
  const viewer = await Viewer.enter(page.newLink());
  const sight = await viewer.look();
  await viewer.give({ type: 'hold', gate: 'admission', client: 'kubectl' });
  expect(obstacles.armed).toEqual(['admission']);
  await leave(viewer, sight);
  clock.advance(2 * lookMs);
  expect(obstacles.armed).toEqual([]);
});

it('shows a reconnecting viewer that a member is still partitioned', async () => {
  const viewer = await Viewer.enter(page.newLink());
  const sight = await viewer.look();
  await viewer.give({ type: 'fault', member: 'default', fault: 'cut off' });
  await leave(viewer, sight);
  clock.advance(2 * lookMs);
  const later = await viewer.look();
  await later.fact('state', ({ state }) => state === 'cut off');
  viewer.leave();
});
