import { readFileSync } from 'node:fs';
import { EventEmitter, once } from 'node:events';
import { connect } from 'node:http2';
import { Socket } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import { ConnectionLimit } from '../../../../apiserver/http/transport/connection-limit.ts';
import { startCluster } from '../../../../cluster/index.ts';
import { ApiClient } from '../../../support/clients/api-client.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { until } from '../../../support/until.ts';
import { Memory } from '../../../../runtime/memory/memory.ts';

const maxConnections = 20;
const watchPath = '/api/v1/configmaps?watch=1';

async function start() {
  const logged = [];
  const cluster = await startCluster({
    maxConnections,
    log: ({ message }) => logged.push(message),
  });
  onTestFinished(() => cluster.stop());
  const kubeconfig = readFileSync(cluster.kubeconfigPath, 'utf8');
  const pem = (name) =>
    Buffer.from(new RegExp(`${name}-data: (\\S+)`).exec(kubeconfig)[1], 'base64');
  const tls = { ca: pem('authority'), cert: pem('client-certificate'), key: pem('client-key') };
  const api = new ApiClient(cluster.url, kubeconfig);
  onTestFinished(() => api.close());
  const connectHttp2 = () => {
    const session = connect(cluster.url, tls).on('error', () => undefined);
    onTestFinished(() => session.destroy());
    return session;
  };
  return { api, connectHttp2, logged };
}

async function statusOf(session, path) {
  const [headers] = await once(session.request({ ':path': path }).resume(), 'response');
  return headers[':status'];
}

it('at the limit of HTTP/2 streams, a watch gets 429 and other requests are served', async () => {
  const { connectHttp2, logged } = await start();
  const watcher = connectHttp2();
  for (let i = 0; i < maxConnections; i++) expect(await statusOf(watcher, watchPath)).toBe(200);
  expect(logged).toEqual([]);

  const other = connectHttp2();
  expect(await statusOf(other, watchPath)).toBe(429);
  expect(await statusOf(other, '/livez')).toBe(200);
  expect(await statusOf(other, '/api/v1/namespaces')).toBe(200);
  expect(logged).toEqual(['connection limit reached']);

  watcher.destroy();
  await until(async () => (await statusOf(other, watchPath)) === 200);
});

it('at the limit of connections, a spare one serves a request but no watch, and closes', async () => {
  const { api, connectHttp2, logged } = await start();
  for (let i = 0; i < maxConnections; i++) await api.watch(watchPath);

  const refused = await api.get(watchPath);
  expect(refused).toMatchObject({
    code: 429,
    headers: { 'retry-after': '5', connection: 'close' },
  });
  expect(await api.get('/readyz')).toMatchObject({ code: 200, headers: { connection: 'close' } });
  const spare = connectHttp2();
  const closed = once(spare, 'close');
  expect(await statusOf(spare, '/api/v1/namespaces')).toBe(200);
  await closed;
  expect(logged).toEqual(['connection limit reached']);
});

describe('ConnectionLimit', () => {
  function create(limits) {
    const [server, clock] = [new EventEmitter(), new SteppedClock()];
    const limit = new ConnectionLimit(server, limits, clock, new Memory());
    const accept = (count) =>
      Array.from({ length: count }, () => {
        const socket = new Socket();
        server.emit('secureConnection', socket);
        return socket;
      });
    const countClosedAfter = async (ms, sockets) => {
      clock.advance(ms);
      await setImmediate();
      return sockets.filter(({ destroyed }) => destroyed).length;
    };
    return { limit, accept, countClosedAfter };
  }

  it('warns before the limit, and closes only spare connections that send no request', async () => {
    const events = [];
    const { limit, accept, countClosedAfter } = create({
      maxConnections: 20,
      onNear: (...fields) => events.push(fields.join(' ')),
      onReached: () => events.push('reached'),
    });
    const sockets = accept(22);
    expect(events).toEqual([...Array(4).fill('connections 20'), 'reached', 'reached']);
    limit.onRequest(sockets[20]);
    expect(await countClosedAfter(2999, sockets)).toBe(0);
    expect(await countClosedAfter(1, sockets)).toBe(1);
    expect(sockets[21].destroyed).toBe(true);
  });

  it('sheds connections while memory has run out, but refuses watches only on new ones', async () => {
    let isOutOfMemory = true;
    const { limit, accept, countClosedAfter } = create({
      maxConnections: 10_000,
      isOutOfMemory: () => isOutOfMemory,
    });
    const [first] = accept(256);
    expect(limit.closesWhenIdle(first)).toBe(false);
    const further = accept(130);
    expect([limit.closesWhenIdle(first), limit.isSpare(first)]).toEqual([true, false]);
    expect(limit.isSpare(further[129])).toBe(true);
    expect(await countClosedAfter(0, further.slice(0, 30))).toBe(30);
    expect(await countClosedAfter(0, further.slice(30))).toBe(0);
    isOutOfMemory = false;
    expect(limit.closesWhenIdle(first)).toBe(false);
  });
});
