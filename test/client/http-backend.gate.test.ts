// Responses that frontdesk's own server does not send. The mock answers as kube-apiserver does.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect, startInformer } from '../../client/index.ts';
import { onTestFinished } from '../support/cleanup.ts';
import { ManualClock } from './list-watch/manual-clock.ts';

const pods = { apiVersion: 'v1', kind: 'Pod' };
const pod = { ...pods, metadata: { name: 'web' } };
const resources = [{ name: 'pods', singularName: '', kind: 'Pod', namespaced: true, verbs: [] }];

const reply = (code, headers, body) => (response) => response.writeHead(code, headers).end(body);
const throttle = (seconds) =>
  reply(429, { 'Retry-After': seconds }, 'Too many requests, please try again later.\n');
const reset = (response) => response.socket.resetAndDestroy();
const success = reply(200, {}, JSON.stringify({ metadata: { resourceVersion: '1' }, items: [] }));

/** Each request other than discovery takes the next of `replies`, and succeeds if none is left. */
async function connectToMock(replies, options = {}) {
  const paths = [];
  const server = createServer(({ url }, response) => {
    paths.push(url);
    if (url === '/api/v1') response.end(JSON.stringify({ resources }));
    else (replies.shift() ?? success)(response);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const kubeconfig = JSON.stringify({
    'current-context': 'mock',
    contexts: [{ name: 'mock', context: { cluster: 'mock' } }],
    clusters: [{ name: 'mock', cluster: { server: `http://127.0.0.1:${server.address().port}` } }],
  });
  return { client: await connect({ kubeconfig, ...options }), paths };
}

it('retries ten times by default, as for the first list of a custom resource', async () => {
  const { client } = await connectToMock(Array(10).fill(throttle(0)));
  expect((await client.list(pods)).items).toEqual([]);
});

it("gives flow control's 429 a reason and a delay", async () => {
  const { client } = await connectToMock([throttle(2)], { maxRetries: 0 });
  await expect(client.create(pod)).rejects.toMatchObject({
    code: 429,
    reason: 'TooManyRequests',
    details: { retryAfterSeconds: 2 },
  });
});

it('retries a write after Retry-After, up to maxRetries times', async () => {
  const unavailable = reply(503, { 'Retry-After': 0 }, '');
  const replies = [throttle(0), unavailable, success, throttle(0), throttle(0), throttle(0)];
  const { client } = await connectToMock(replies, { maxRetries: 2 });
  expect((await client.create(pod)).metadata.resourceVersion).toBe('1');
  await expect(client.create(pod)).rejects.toMatchObject({ code: 429 });
  expect(replies).toEqual([]);
});

it.each([
  ['a 429 without Retry-After', reply(429, {}, 'busy'), 'busy'],
  ['a 403 with Retry-After', reply(403, { 'Retry-After': 0 }, 'denied'), 'denied'],
  ['a lost connection', reset, 'was lost'],
])('does not retry a write after %s', async (_, failure, message) => {
  const { client } = await connectToMock([failure], { maxRetries: 2 });
  await expect(client.create(pod)).rejects.toThrow(message);
});

it('retries a read whose connection is lost', async () => {
  const { client } = await connectToMock([reset], { maxRetries: 1 });
  expect((await client.list(pods)).items).toEqual([]);
});

it('ends the wait for a retry when the signal aborts', async () => {
  const { client } = await connectToMock([throttle(3600)], { maxRetries: 1 });
  const signal = AbortSignal.timeout(100);
  await expect(client.list(pods, { signal })).rejects.toMatchObject({ name: 'TimeoutError' });
});

it('makes an informer wait for Retry-After', async () => {
  const { client } = await connectToMock([throttle(2)], { maxRetries: 0 });
  const clock = new ManualClock();
  const starting = startInformer(client, pods, { clock, onError() {} });
  expect(await clock.skipBackoff()).toBe(2000);
  (await starting).stop();
});

it('shares one discovery request among calls with different signals', async () => {
  const { client, paths } = await connectToMock([]);
  await Promise.all(
    [1, 2, 3].map(() => client.list(pods, { signal: new AbortController().signal })),
  );
  expect(paths.filter((path) => path === '/api/v1')).toHaveLength(1);
});

it("explains a response that is not JSON, and a Pod's log", async () => {
  const replies = [reply(200, {}, '<html>Sign in'), reply(200, {}, '{"level":"info"}\n')];
  const { client } = await connectToMock(replies);
  await expect(client.get(pod)).rejects.toThrow('is not JSON, and starts with "<html>Sign in"');
  await expect(client.subresource(pod, 'log').get()).rejects.toThrow("a Pod's log is text");
});
