// Each part of a server must use the Memory that the server was started with.
import { once } from 'node:events';
import { connect } from 'node:http2';
import { Memory } from '../../../runtime/memory/memory.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { configmap, configmaps, TestServer } from '../../support/servers/running-server.ts';
import { until } from '../../support/until.ts';

const watchPath = `${configmaps}?watch=1`;
let memory: Memory;
let server: TestServer;

beforeEach(async () => {
  memory = new Memory({ isMonitored: true });
  server = await TestServer.start(['--disable-http2-serving=false'], { memory, log() {} });
});

afterEach(() => server.stop());

it('only a watch over HTTP/2 is exempt from the limit of streams, while it is open', async () => {
  await server.api.watch(watchPath);
  expect([memory.watches.http2StreamCount, memory.connectionCount]).toEqual([0, 1]);

  const { ca, cert, key } = server.admin.options;
  const session = connect(server.server.url, { ca, cert, key });
  onTestFinished(() => session.destroy());
  const watch = session.request({ ':path': watchPath }).resume();
  await once(watch, 'response');
  expect([memory.watches.http2StreamCount, memory.connectionCount]).toEqual([1, 2]);
  watch.close();
  await until(() => memory.watches.http2StreamCount === 0);
});

it('an exhausted response budget delays reads of the past, but no write or ordinary list', async () => {
  const { responses } = memory;
  const data = { a: 'x'.repeat(200_000) };
  await server.api.post(configmaps, { metadata: { name: 'large' }, data });
  const { metadata } = JSON.parse((await server.request(configmaps)).text);
  const other = responses.open({});
  await other.reserve(2 ** 20);
  responses.setLimit(1);
  const query = `resourceVersionMatch=Exact&resourceVersion=${metadata.resourceVersion}`;
  const exactList = server.request(`${configmaps}?${query}`);
  await until(() => responses.queuedCount === 1);
  await server.api.post(configmaps, { metadata: { name: 'later' }, data });
  expect((await server.request(configmaps)).text).toContain('"later"');
  other.close();
  const { text } = await exactList;
  expect([text.includes('"large"'), text.includes('"later"')]).toEqual([true, false]);
});

it('an exact list is complete if large objects follow small ones', async () => {
  const names = Array.from({ length: 20 }, (_, index) => `mixed-${index + 10}`);
  for (const [index, name] of names.entries()) {
    const data = { a: 'x'.repeat(index < 4 ? 1 : 500_000) };
    await server.api.post(configmaps, { metadata: { name, labels: { mixed: '' } }, data });
  }
  const { metadata } = JSON.parse((await server.request(`${configmaps}?limit=1`)).text);
  const query = `labelSelector=mixed&resourceVersionMatch=Exact&resourceVersion=${metadata.resourceVersion}`;
  const { items } = JSON.parse((await server.request(`${configmaps}?${query}`)).text);
  expect(items.map((item) => item.metadata.name)).toEqual(names);
});

it('an exhausted watch budget refuses a watch, but no list', async () => {
  memory.watches.shedTo(0);
  expect((await server.request(watchPath)).code).toBe(429);
  expect((await server.request(configmaps)).code).toBe(200);
});

it('full memory rejects a create, and shows in the metrics', async () => {
  memory.level = 'full';
  expect((await server.post(configmaps, configmap('a'))).text).toContain('is nearly full');
  expect((await server.request('/metrics')).text).toMatch(/^frontdesk_heap_full 1$/m);
});

it('the watch cache and the protobuf cache report their copies', async () => {
  await server.post(configmaps, configmap('a'));
  await server.request(configmaps);
  let copies = 0;
  memory.onCopy = () => copies++;
  await server.request(configmaps, { headers: { accept: 'application/vnd.kubernetes.protobuf' } });
  expect(copies).toBeGreaterThan(0);
  copies = 0;
  await server.post(configmaps, configmap('b'));
  await server.request(configmaps);
  expect(copies).toBeGreaterThan(0);
});
