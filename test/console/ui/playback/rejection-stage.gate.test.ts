// Sends requests to a real server, and checks where playback draws them turning back.
import type { ConsoleEvent } from '../../../../console/events.ts';
import { rejectionCaption } from '../../../../console/ui/captions/rejections.ts';
import { PlaybackScheduler } from '../../../../console/ui/playback/scheduler.ts';
import { EventStore } from '../../../../console/ui/state/event-store.ts';
import { StoreError } from '../../../../store/index.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { configmaps, TestServer } from '../../../support/servers/running-server.ts';
import { until } from '../../../support/until.ts';

let running: TestServer;
beforeAll(async () => {
  running = await TestServer.start();
  for (const name of ['a', 'b']) await running.post(configmaps, { metadata: { name } });
  const store = running.server.recorderSource.node.storeFor();
  const { revision } = await store.status();
  await store.compact(revision);
  running.server.link.sendCommand({ type: 'compacted', revision });
});
afterAll(() => running.stop());

async function play(method: string, path: string, { metadata, headers, asAdmin } = {}) {
  const events: ConsoleEvent[] = [];
  const stop = running.server.link.subscribe((batch) => events.push(...batch));
  await until(() => events.some(({ type }) => type === 'status'));
  await running.request(path, {
    method,
    asAdmin,
    headers: { 'User-Agent': 'kubectl/v1.34.0', 'Content-Type': 'application/json', ...headers },
    body: metadata && JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata }),
  });
  await until(() => events.some(({ type }) => type === 'ended'));
  stop();
  const scheduler = new PlaybackScheduler(new EventStore());
  scheduler.handleEvents(events);
  scheduler.scheduleUpTo(events.at(-1).at + 10_000);
  const { tracks, cues } = scheduler.schedule;
  return {
    code: events.findLast(({ type }) => type === 'response').code,
    stage: tracks.at(-1).path.at(-2).location,
    scene: cues.at(-1).scene,
  };
}

const apply = {
  metadata: { name: 'a' },
  headers: { 'Content-Type': 'application/apply-patch+yaml' },
};

it.each([
  [200, 'key', 'GET', `${configmaps}/a`, {}],
  [401, 'auth', 'GET', configmaps, { asAdmin: false, headers: { Authorization: 'Bearer wrong' } }],
  [403, 'auth', 'GET', configmaps, { headers: { 'Impersonate-User': 'guest' } }],
  [403, 'admission', 'DELETE', '/api/v1/namespaces/default', {}],
  [404, 'key', 'GET', `${configmaps}/typo`, {}],
  [404, 'key', 'DELETE', `${configmaps}/typo`, {}],
  [404, 'admission', 'POST', '/api/v1/namespaces/typo/configmaps', { metadata: { name: 'a' } }],
  [404, 'admission', 'PATCH', '/api/v1/namespaces/typo/configmaps/a?fieldManager=ci', apply],
  [404, 'key', 'GET', '/api/v1/namespaces/typo', {}],
  [409, 'key', 'POST', configmaps, { metadata: { name: 'a' } }],
  [409, 'key', 'PUT', `${configmaps}/a`, { metadata: { name: 'a', resourceVersion: '1' } }],
  [410, 'key', 'GET', `${configmaps}?resourceVersion=1&resourceVersionMatch=Exact`, {}],
  [410, 'key', 'GET', `${configmaps}?resourceVersion=1&watch=1`, {}],
  [422, 'validation', 'POST', configmaps, { metadata: { name: 'A!' } }],
])('a %i turns back at the stage %s: %s %s', async (code, stage, method, path, options) => {
  expect(await play(method, path, options)).toMatchObject({ code, stage });
});

it('an update that changes nothing says that nothing was written', async () => {
  const played = await play('PUT', `${configmaps}/a`, { metadata: { name: 'a' } });
  expect(played).toMatchObject({ code: 200, scene: 'unchanged' });
});

it('a 503 of a store without a leader turns back at the key', async () => {
  // A single member cannot lose its quorum.
  const store = Object.getPrototypeOf(running.server.recorderSource.node.storeFor());
  const txn = jest.spyOn(store, 'txn').mockRejectedValue(new StoreError('no-leader'));
  onTestFinished(() => txn.mockRestore());
  const played = await play('POST', configmaps, { metadata: { name: 'c' } });
  expect(played).toMatchObject({ code: 503, stage: 'key' });
});

it('a 503 from the minority names its member, although the majority has a leader', () => {
  const members = [...'abcde'].map((name) => ({
    name,
    state: 'running',
    role: name === 'e' ? 'leader' : 'follower',
    cutPeers: name < 'c' ? [...'cde'] : [...'ab'],
  }));
  const response = { code: 503, message: 'etcdserver: no leader' };
  const request = { member: 'a', method: 'POST', verb: 'create', path: configmaps, response };
  const voters = members.map((each) => ({
    ...each,
    membership: 'voter',
    voterCount: members.length,
  }));
  expect(rejectionCaption({ request, frame: { members: voters } }).headline).toBe(
    'a cannot reach a quorum.',
  );
});
