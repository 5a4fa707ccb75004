// Tests pausing writes at breakpoints through the console of a real server.
import type { ClientRequest } from 'node:http';
import { request } from 'node:https';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { OpenedConsole } from '../../../apiserver/server/serving/console.js';
import type { Gate } from '../../../apiserver/console/events.js';
import { Obstacles, systemClock } from '../../../store/index.js';
import { configmap, configmaps, TestServer, type Answer } from '../../support/running-server.js';
import { ManualClock } from '../../store/state/manual-clock.js';
import { Viewer, type Sight } from './viewer.js';

let server: TestServer;
let page: OpenedConsole;
let viewer: Viewer;
let sight: Sight;
const logged: string[] = [];

beforeAll(async () => {
  const obstacles = new Obstacles(systemClock);
  server = await TestServer.start([], { obstacles, log: (message) => logged.push(message) });
  page = await server.server.openConsole({ port: 0, mayControl: true });
  viewer = await Viewer.enter(page.newLink());
  sight = await viewer.look();
});
afterAll(async () => {
  viewer.leave();
  await server.stop();
});

const create = (name: string, agent = 'kubectl/v1.36.0'): Promise<Answer> =>
  server.post(configmaps, configmap(name), { 'User-Agent': agent, 'Audit-Id': `create-${name}` });
const hold = (gate: Gate) => viewer.give({ type: 'hold', gate, client: 'kubectl' });

it('denies control commands to a viewer that authenticated with an API token', async () => {
  const { json } = await server.post(
    '/api/v1/namespaces/default/serviceaccounts/default/token',
    {},
  );
  // Safe because a TokenRequest status has a token.
  const { token } = json['status'] as { token: string };
  const user = await Viewer.enter(new URL(`/?token=${token}`, viewer.url).href);
  expect((await user.look()).hello).toMatchObject({ mayControl: false });
  expect(await user.give({ type: 'release', id: 'any' })).toMatchObject({ code: 403 });
  user.leave();
});

describe('a breakpoint on the next kubectl write', () => {
  it.each(['admission', 'transaction', 'disk'] as const)(
    'pauses the write before %s until released, without blocking other clients',
    async (gate) => {
      expect(await hold(gate)).toMatchObject({ code: 204 });
      expect(await create(`other-${gate}`, 'controller/v1')).toMatchObject({ code: 201 });
      const created = create(gate);
      const { id } = await sight.fact('held', (fact) => fact.gate === gate);
      expect(id).toBe(`create-${gate}`);
      expect(await server.ask(`${configmaps}/${gate}`)).toMatchObject({ code: 404 });
      expect(await viewer.give({ type: 'release', id })).toMatchObject({ code: 204 });
      expect(await created).toMatchObject({ code: 201 });
      await sight.fact('released', (fact) => fact.id === id);
    },
  );

  it.each([
    ['admission', 'early'],
    ['transaction', 'late'],
  ] as const)(
    'discards the write if the client disconnects while paused before %s',
    async (gate, name) => {
      await hold(gate);
      const left = leaving(name);
      const { id } = await sight.fact('held', (fact) => fact.id === `create-${name}`);
      left.destroy();
      await sight.fact('released', (fact) => fact.id === id);
      expect(await create(`after-${name}`)).toMatchObject({ code: 201 });
      expect(await server.ask(`${configmaps}/${name}`)).toMatchObject({ code: 404 });
      expect(logged).not.toContain('request failed');
      expect(await viewer.give({ type: 'release', id })).toMatchObject({
        code: 400,
        text: expect.stringContaining('not paused'),
      });
    },
  );
});

describe('request timeouts', () => {
  it('are suspended for a paused write and for writes queued behind it', async () => {
    const clock = new ManualClock();
    const patient = await TestServer.start([], { obstacles: new Obstacles(clock) });
    const inside = await patient.server.openConsole({ port: 0, mayControl: true });
    const looking = await Viewer.enter(inside.newLink());
    const seen = await looking.look();
    await looking.give({ type: 'hold', gate: 'disk', client: 'kubectl' });
    const agent = { 'User-Agent': 'kubectl/v1.36.0' };
    const held = patient.post(configmaps, configmap('held'), agent);
    const { id } = await seen.fact('held');
    const behind = patient.post(configmaps, configmap('behind'), { 'Audit-Id': 'behind' });
    await seen.fact('asks', (fact) => fact.id === 'behind');
    // Advance by four times the request timeout.
    clock.advance(4 * 60_000);
    await looking.give({ type: 'release', id });
    expect([await held, await behind]).toMatchObject([{ code: 201 }, { code: 201 }]);
    looking.leave();
    await patient.stop();
  });
});

describe('conflicting commands from two viewers', () => {
  it('applies the later command and notifies both viewers', async () => {
    const other = await Viewer.enter(page.newLink());
    const theirs = await other.look();
    await hold('admission');
    await theirs.fact('armed', ({ gates }) => gates.includes('admission'));
    const since = sight.facts.length;
    await other.give({ type: 'unhold', gate: 'admission' });
    await sight.until(() =>
      sight.facts.slice(since).some((fact) => fact.type === 'armed' && fact.gates.length === 0),
    );
    expect(await create('free')).toMatchObject({ code: 201 });
    other.leave();
  });
});

describe('control commands', () => {
  it.each([
    [{ type: 'hold', gate: 'nowhere', client: 'kubectl' }, 'invalid control command'],
    [{ type: 'fault', member: 'nobody', fault: 'cut off' }, 'member nobody not found'],
    [{ type: 'fault', member: 'default', fault: 'kill' }, 'cannot stop itself'],
  ])('rejects %j: %s', async (order, why) => {
    expect(await viewer.give(order)).toMatchObject({
      code: 400,
      text: expect.stringContaining(why),
    });
  });

  it('rejects a body larger than a few kilobytes', async () => {
    const answer = await viewer.give({ type: 'release', id: 'x'.repeat(10_000) });
    expect(answer.code).toBeGreaterThanOrEqual(400);
  });
});

/** Starts a create request that the test can abort. */
function leaving(name: string): ClientRequest {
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
