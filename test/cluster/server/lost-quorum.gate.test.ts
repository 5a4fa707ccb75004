// Tests each kind of watch on a whole server, whose two peers stop. All three have a fake clock.
import { once } from 'node:events';
import { WebSocket } from 'ws';
import { startInformer } from '../../../client/index.ts';
import { TestNodes } from '../../store/member/test-nodes.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { Http2Client } from '../../support/clients/http2-client.ts';
import { configMap, crd } from '../../support/objects/objects.ts';
import { configmaps, TestServer } from '../../support/servers/running-server.ts';
import { until } from '../../support/until.ts';

const admin = { name: 'admin', uid: '', groups: ['system:masters'], extra: {} };
const widgets = '/apis/example.com/v1/widgets';
const watchList =
  'sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true';
const paths = [
  `${configmaps}?watch=1`,
  `${configmaps}?watch=1&resourceVersion=0`,
  `${configmaps}?watch=1&${watchList}`,
  '/api/v1/watch/namespaces/default/configmaps/a',
  `${widgets}?watch=1`,
];

it('a server without a quorum ends and refuses every kind of watch, until it has one again', async () => {
  const nodes = new TestNodes();
  onTestFinished(() => nodes.close());
  const names = ['a', 'b', 'c'];
  await nodes.allocateUrls(...names);
  // The server must win the elections, because only the leader establishes a CRD.
  const options = {
    initialCluster: nodes.cluster(...names),
    electionMs: 50_000,
    initialTickAdvance: false,
  };
  const startPeers = () => Promise.all([nodes.start('b', options), nodes.start('c', options)]);
  const flags = [
    '--in-memory=false',
    '--name=a',
    `--listen-peer-urls=${nodes.urlOf('a')}`,
    `--initial-cluster=${names.map((name) => `${name}=${nodes.urlOf(name)}`).join()}`,
    '--election-timeout=3000',
    '--heartbeat-interval=500',
  ];
  const quiet = { log: () => undefined, onClusterEvent: () => undefined };
  const [server] = await Promise.all([
    TestServer.start(flags, { clock: nodes.clock, ...quiet }),
    startPeers(),
  ]);
  onTestFinished(() => server.stop());
  const { api } = server;
  await api.post(
    '/apis/apiextensions.k8s.io/v1/customresourcedefinitions',
    crd('widgets', 'Widget'),
  );
  await until(async () => (await api.get(widgets)).code === 200);

  const kind = { apiVersion: 'v1', kind: 'ConfigMap', namespace: 'default' };
  const informerErrors = [];
  const informer = await startInformer(server.server.client(admin), kind, {
    clock: nodes.clock,
    onError: (error) => informerErrors.push(error),
  });
  onTestFinished(() => informer.stop());
  const watches = await Promise.all(paths.map((path) => api.watch(path)));
  const http2 = await Http2Client.connect(server);
  onTestFinished(() => http2.close());
  const stream = http2.begin(paths[0]).resume();
  const openWebSocket = () =>
    new WebSocket(`wss://127.0.0.1:${server.port}${paths[0]}`, api.credentials());
  const webSocket = openWebSocket();
  await Promise.all([once(stream, 'response'), once(webSocket, 'open')]);
  const ends = [
    ...watches.map(({ ended }) => ended),
    once(stream, 'end'),
    once(webSocket, 'close'),
  ];

  await nodes.stop('b');
  await nodes.stop('c');
  const lostAtMs = nodes.clock.monotonic();
  await Promise.all(ends);
  expect(nodes.clock.monotonic() - lostAtMs).toBeLessThan(40_000);
  // As in kube-apiserver, no ERROR event makes the client list again.
  expect(watches.flatMap(({ events }) => events).filter(({ type }) => type === 'ERROR')).toEqual(
    [],
  );

  for (const path of paths) {
    const { code, headers } = await server.request(path);
    expect([path, code, headers['retry-after'], headers.connection]).toEqual([
      path,
      429,
      '1',
      'close',
    ]);
  }
  const goAway = once(http2.session, 'goaway');
  expect((await http2.request(paths[0])).json.message).toMatch(
    /^storage is \(re\)initializing: the store has no leader: cannot reach /,
  );
  await goAway;
  expect(String(await once(openWebSocket(), 'error'))).toContain('429');
  await until(() => informerErrors.some(({ code }) => code === 429));
  // An anonymous probe needs RBAC, whose cache must outlast the outage.
  const probe = async (path) => (await server.request(path, { asAdmin: false })).code;
  expect([await probe('/readyz'), await probe('/livez')]).toEqual([500, 200]);

  await startPeers();
  await until(async () => (await api.post(configmaps, configMap('a'))).code === 201);
  await until(() => informer.list().some(({ metadata }) => metadata.name === 'a'));
  const { object } = await (await api.watch(paths[3])).next();
  expect([object.metadata.name, await probe('/readyz')]).toEqual(['a', 200]);
});
