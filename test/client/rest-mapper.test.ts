import { once } from 'node:events';
import { createServer } from 'node:http';
import { ApiClient, ServerError } from '../../client/api-client.ts';
import { RestMapper } from '../../client/rest-mapper.ts';
import { HttpTransport, openClient } from '../../client/transport/http-transport.ts';
import { startCluster } from '../../cluster/index.ts';
import { onTestFinished } from '../support/cleanup.ts';
import { widgets } from '../support/servers/cluster-in-process.ts';

it('findKind does not join a discovery request that another caller has given up', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const cluster = { server: `http://127.0.0.1:${server.address().port}` };
  const transport = await HttpTransport.open({ cluster, user: {} });
  onTestFinished(() => {
    transport.close();
    server.close();
  });
  const mapper = new RestMapper(new ApiClient(transport, { namespace: 'default' }));
  const findPod = (signal) => mapper.findKind({ apiVersion: 'v1', kind: 'Pod' }, signal);

  const deadline = new AbortController();
  findPod(undefined).catch(() => undefined);
  const abandoned = findPod(deadline.signal);
  await once(server, 'request');
  deadline.abort(new Error('timed out'));
  await expect(abandoned).rejects.toThrow('timed out');

  const resources = [{ name: 'pods', singularName: 'pod', kind: 'Pod', namespaced: true }];
  server.on('request', (_request, response) => response.end(JSON.stringify({ resources })));
  expect(await findPod(undefined)).toMatchObject({ plural: 'pods' });
});

it('listPreferred gets from two requests what a server without aggregated discovery lists', async () => {
  const cluster = await startCluster({ objects: [widgets] });
  onTestFinished(() => cluster.stop());
  const client = await openClient(cluster.kubeconfigPath);
  onTestFinished(() => client.close());
  const paths: string[] = [];
  const aggregated = new RestMapper({
    json(request) {
      paths.push(request.path);
      return client.json(request);
    },
  });
  const plain = new RestMapper({ json: ({ path }) => client.json({ path }) });
  expect(await aggregated.listPreferred()).toEqual(await plain.listPreferred());
  expect(paths).toEqual(['/api/v1', '/apis']);
});

it('listPreferred reports a stale version, and omits a resource that has only subresources', async () => {
  const group = (name: string, version: object) => ({
    metadata: { name },
    versions: [{ version: 'v1', ...version }],
  });
  const items = [
    group('metrics.test', { freshness: 'Stale' }),
    group('consoles.test', { resources: [{ resource: 'machines', responseKind: { kind: '' } }] }),
  ];
  const documents = { '/api/v1': { resources: [] }, '/apis': { items } };
  const mapper = new RestMapper({
    json: async ({ path }) => documents[path] ?? Promise.reject(new ServerError(503, 'down')),
  });
  expect(await mapper.listPreferred()).toEqual({
    resources: [],
    failures: ['metrics.test/v1 (down)'],
  });
});

it('resolveName requests a stale version only if no other has the name', async () => {
  const resources = [{ name: 'pods', singularName: 'pod', kind: 'Pod', shortNames: ['po'] }];
  const items = [
    { metadata: { name: 'metrics.test' }, versions: [{ version: 'v1', freshness: 'Stale' }] },
  ];
  const documents = { '/api/v1': { resources }, '/apis': { items } };
  const paths: string[] = [];
  const mapper = new RestMapper({
    async json({ path }) {
      paths.push(path);
      return documents[path] ?? Promise.reject(new ServerError(503, 'down'));
    },
  });
  expect(await mapper.resolveName('po')).toMatchObject({ plural: 'pods' });
  expect(paths).toEqual(['/api/v1', '/apis']);
  await expect(mapper.resolveName('meters')).rejects.toThrow('failed for metrics.test/v1 (down)');
});
