// Tests pausing writes at breakpoints through the console of a real server.
import type { ClientRequest } from 'node:http';
import { request } from 'node:https';
import type { OpenedConsole } from '../../cluster/server/serving/console.ts';
import type { Breakpoint } from '../../console/events.ts';
import { FaultInjector } from '../../store/index.ts';
import { systemClock } from '../../runtime/time/clock.ts';
import {
  configmap,
  configmaps,
  TestServer,
  type HttpResponse,
} from '../support/servers/running-server.ts';
import { ManualClock } from '../store/state/manual-clock.ts';
import { Viewer, type ViewerStream } from './viewer.ts';

let server: TestServer;
let page: OpenedConsole;
let viewer: Viewer;
let stream: ViewerStream;
const logged: string[] = [];

beforeAll(async () => {
  const faultInjector = new FaultInjector(systemClock);
  server = await TestServer.start([], { faultInjector, log: (message) => logged.push(message) });
  page = await server.server.openConsole({ port: 0, mayControl: true });
  viewer = await Viewer.login(page.newLink());
  stream = await viewer.look();
});
afterAll(async () => {
  viewer.disconnect();
  await server.stop();
});

const create = (name: string, agent = 'kubectl/v1.36.0'): Promise<HttpResponse> =>
  server.post(configmaps, configmap(name), { 'User-Agent': agent, 'Audit-Id': `create-${name}` });
const setBreakpoint = (breakpoint: Breakpoint) =>
  viewer.sendCommand({ type: 'hold', breakpoint, client: 'kubectl' });

it('denies control commands to a viewer that authenticated with an API token', async () => {
  const { json } = await server.post(
    '/api/v1/namespaces/default/serviceaccounts/default/token',
    {},
  );
  // Safe because a TokenRequest status has a token.
  const { token } = json['status'] as { token: string };
  const user = await Viewer.login(new URL(`/?token=${token}`, viewer.url).href);
  expect((await user.look()).hello).toMatchObject({ mayControl: false });
  expect(await user.sendCommand({ type: 'release', id: 'any' })).toMatchObject({ code: 403 });
  user.disconnect();
});

it('reports the message of an error that is sent as protobuf', async () => {
  const headers = { Accept: 'application/vnd.kubernetes.protobuf', 'Audit-Id': 'protobuf' };
  await server.post(configmaps, configmap('twice'));
  await server.post(configmaps, configmap('twice'), headers);
  expect(await stream.event('response', ({ id }) => id === 'protobuf')).toMatchObject({
    code: 409,
    message: 'configmaps "twice" already exists',
  });
});

describe('a breakpoint on the next kubectl write', () => {
  it.each(['admission', 'transaction', 'disk'] as const)(
    'pauses the write before %s until released, without blocking other clients',
    async (breakpoint) => {
      expect(await setBreakpoint(breakpoint)).toMatchObject({ code: 200 });
      expect(await create(`other-${breakpoint}`, 'controller/v1')).toMatchObject({ code: 201 });
      const created = create(breakpoint);
      const { id } = await stream.event('held', (event) => event.breakpoint === breakpoint);
      expect(id).toBe(`create-${breakpoint}`);
      expect(await server.request(`${configmaps}/${breakpoint}`)).toMatchObject({ code: 404 });
      expect(await viewer.sendCommand({ type: 'release', id })).toMatchObject({ code: 200 });
      expect(await created).toMatchObject({ code: 201 });
      await stream.event('released', (event) => event.id === id);
    },
  );

  it.each([
    ['admission', 'early'],
    ['transaction', 'late'],
  ] as const)(
    'discards the write if the client disconnects while paused before %s',
    async (breakpoint, name) => {
      await setBreakpoint(breakpoint);
      const left = startAbortableCreate(name);
      const { id } = await stream.event('held', (event) => event.id === `create-${name}`);
      left.destroy();
      await stream.event('released', (event) => event.id === id);
      expect(await create(`after-${name}`)).toMatchObject({ code: 201 });
      expect(await server.request(`${configmaps}/${name}`)).toMatchObject({ code: 404 });
      expect(logged).not.toContain('request failed');
      expect(await viewer.sendCommand({ type: 'release', id })).toMatchObject({
        code: 400,
        text: expect.stringContaining('not paused'),
      });
    },
  );
});

describe('request timeouts', () => {
  it('are suspended for a paused write and for writes queued behind it', async () => {
    const clock = new ManualClock();
    const pausedServer = await TestServer.start([], { faultInjector: new FaultInjector(clock) });
    const secondConsole = await pausedServer.server.openConsole({ port: 0, mayControl: true });
    const secondViewer = await Viewer.login(secondConsole.newLink());
    const seen = await secondViewer.look();
    await secondViewer.sendCommand({ type: 'hold', breakpoint: 'disk', client: 'kubectl' });
    const agent = { 'User-Agent': 'kubectl/v1.36.0' };
    const held = pausedServer.post(configmaps, configmap('held'), agent);
    const { id } = await seen.event('held');
    const behind = pausedServer.post(configmaps, configmap('behind'), { 'Audit-Id': 'behind' });
    await seen.event('txn', (event) => event.id === 'behind');
    // Advance by four times the request timeout.
    clock.advance(4 * 60_000);
    await secondViewer.sendCommand({ type: 'release', id });
    expect([await held, await behind]).toMatchObject([{ code: 201 }, { code: 201 }]);
    secondViewer.disconnect();
    await pausedServer.stop();
  });
});

describe('conflicting commands from two viewers', () => {
  it('applies the later command and notifies both viewers', async () => {
    const other = await Viewer.login(page.newLink());
    const theirs = await other.look();
    await setBreakpoint('admission');
    await theirs.event('armed', ({ breakpoints }) => breakpoints.includes('admission'));
    const since = stream.events.length;
    await other.sendCommand({ type: 'unhold', breakpoint: 'admission' });
    await stream.until(() =>
      stream.events
        .slice(since)
        .some((event) => event.type === 'armed' && event.breakpoints.length === 0),
    );
    expect(await create('free')).toMatchObject({ code: 201 });
    other.disconnect();
  });
});

describe('control commands', () => {
  it.each([
    [{ type: 'hold', breakpoint: 'nowhere', client: 'kubectl' }, 'invalid control command'],
    [{ type: 'fault', member: 'nobody', fault: 'cut off' }, 'member nobody not found'],
    [{ type: 'fault', member: 'default', fault: 'kill' }, 'cannot stop itself'],
  ])('rejects %j: %s', async (command, why) => {
    expect(await viewer.sendCommand(command)).toMatchObject({
      code: 400,
      text: expect.stringContaining(why),
    });
  });

  it('rejects a body larger than a few kilobytes', async () => {
    const response = await viewer.sendCommand({ type: 'release', id: 'x'.repeat(10_000) });
    expect(response.code).toBeGreaterThanOrEqual(400);
  });
});

/** Starts a create request that the test can abort. */
function startAbortableCreate(name: string): ClientRequest {
  const options = server.options(configmaps, {
    method: 'POST',
    headers: {
      'Content-Type': 'application/json',
      'User-Agent': 'kubectl/v1.36.0',
      'Audit-Id': `create-${name}`,
    },
  });
  const sent = request(options);
  sent.on('error', () => undefined);
  sent.end(JSON.stringify(configmap(name)));
  return sent;
}
