// Tests what happens to breakpoints and faults when the last viewer disconnects. Uses a store
// without an API server.
import { ConsoleServer } from '../../console/console-server.ts';
import { LocalMemberLink } from '../../console/member-link.ts';
import { maxHoldMs, FaultInjector, Trace } from '../../store/index.ts';
import { startStore, type Store } from '../../store/start-store.ts';
import { ManualClock } from '../store/state/manual-clock.ts';
import { Viewer, type ViewerStream } from './viewer.ts';

let store: Store;
let clock: ManualClock;
let faultInjector: FaultInjector;
let page: ConsoleServer;

beforeEach(async () => {
  store = await startStore({ listenClientUrls: [] });
  clock = new ManualClock();
  faultInjector = new FaultInjector(clock);
  const parts = { clock, trace: new Trace(clock), node: undefined, faultInjector };
  page = await ConsoleServer.listen({
    port: 0,
    store: store.kv,
    keyRoot: '/registry',
    clock,
    links: [new LocalMemberLink({ ...parts, name: 'default', nameOf: String })],
    mayControl: true,
    alwaysRecord: false,
  });
});
afterEach(async () => {
  await page.close();
  await store.stop();
});

const viewerCheckMs = 10_000;

/** Disconnects the viewer and waits until the server has noticed. */
async function leave(viewer: Viewer, { response }: ViewerStream): Promise<void> {
  const left = new Promise((resolve) => response.once('close', resolve));
  viewer.disconnect();
  await left;
  // The server sees the close a few event-loop iterations later. The response to a subsequent
  // request arrives after that.
  await viewer.get('/');
}

/** Sets a breakpoint and pauses a kubectl write at it. */
async function pauseWrite(viewer: Viewer): Promise<{ readonly held: Promise<void> }> {
  await viewer.sendCommand({ type: 'hold', breakpoint: 'admission', client: 'kubectl' });
  faultInjector.track('write', 'kubectl/v1');
  const held = faultInjector.holdAt('admission', 'write') ?? Promise.resolve();
  // Events are batched, so flush the batch.
  clock.advance(100);
  return { held };
}

it('resumes timeouts when a paused write ends after the last viewer disconnected', async () => {
  const viewer = await Viewer.login(page.newLink());
  const stream = await viewer.look();
  const { held } = await pauseWrite(viewer);
  const ended = held.catch(() => 'its client has left');
  expect(faultInjector.suspendsDeadlines).toBe(true);
  await leave(viewer, stream);
  clock.advance(2 * viewerCheckMs);
  faultInjector.forget('write');
  await ended;
  clock.advance(2 * viewerCheckMs);
  expect(faultInjector.suspendsDeadlines).toBe(false);
  const before = faultInjector.requestClock.monotonic();
  clock.advance(maxHoldMs);
  expect(faultInjector.requestClock.monotonic() - before).toBe(maxHoldMs);
});

it('clears breakpoints after the last viewer disconnects', async () => {
  const viewer = await Viewer.login(page.newLink());
  const stream = await viewer.look();
  await viewer.sendCommand({ type: 'hold', breakpoint: 'admission', client: 'kubectl' });
  expect(faultInjector.armed).toEqual(['admission']);
  await leave(viewer, stream);
  clock.advance(2 * viewerCheckMs);
  expect(faultInjector.armed).toEqual([]);
});

it('shows a reconnecting viewer that a member is still partitioned', async () => {
  const viewer = await Viewer.login(page.newLink());
  const stream = await viewer.look();
  await viewer.sendCommand({ type: 'fault', member: 'default', fault: 'cut off' });
  await leave(viewer, stream);
  clock.advance(2 * viewerCheckMs);
  const later = await viewer.look();
  const event = await later.event('state', ({ state }) => state === 'cut off');
  expect(event).toMatchObject({ member: 'default' });
  viewer.disconnect();
});
