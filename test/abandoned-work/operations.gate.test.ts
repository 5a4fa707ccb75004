// Fails if a streaming route has no row in the table.
import { readdirSync, readFileSync } from 'node:fs';
import { isLongRunning, parseRequestInfo } from '../../apiserver/http/filters/request-info.ts';
import { schema } from '../../store/etcd-server/schema.ts';
import { onTestFinished } from '../support/cleanup.ts';
import { TestServer } from '../support/servers/running-server.ts';
import {
  embeddedStoreOperations,
  etcdOperations,
  keyOperations,
  kubernetesOperations,
  testClusterOperations,
} from './operations.ts';

const rows = Object.values({
  ...kubernetesOperations,
  ...embeddedStoreOperations,
  ...keyOperations,
  ...testClusterOperations,
});
const missing = (required, tested) => required.filter((name) => !tested.includes(name));

it('the table has each streaming method of the etcd API', () => {
  const streaming = [...schema.methods.values()]
    .filter(({ requestStream, responseStream }) => requestStream || responseStream)
    .map(({ path }) => path.slice(1));
  const tested = Object.values(etcdOperations).map(({ request }) => request(0).rpc);
  expect(streaming).toContain('etcdserverpb.Watch/Watch');
  expect(missing(streaming, tested)).toEqual([]);
});

it('the table has each long-running path and subresource that the server lists', async () => {
  const server = await TestServer.start();
  onTestFinished(() => server.stop());
  const { paths } = (await server.request('/')).json;
  for (const group of paths.filter((path) => /^\/(api|apis\/[^/]+)\/v\w+$/.test(path))) {
    const { resources } = (await server.request(group)).json;
    paths.push(...resources.map(({ name }) => `${group}/${name.replace('/', '/name/')}`));
  }
  const routesOf = (urls) =>
    urls
      .map((url) => parseRequestInfo('GET', url.split('?')[0], ''))
      .filter(isLongRunning)
      .map(({ path, plural, subresource }) => (plural ? `${plural}/${subresource}` : path));
  expect(routesOf(paths)).toContain('pods/exec');
  expect(missing(routesOf(paths), routesOf(rows.map(({ request }) => request.path)))).toEqual([]);
});

it('the table covers each place in the source that creates a streaming Reply', () => {
  const places = [];
  for (const layer of ['apiserver/http', 'cluster', 'console', 'simulation']) {
    const directory = new URL(`../../${layer}/`, import.meta.url);
    for (const file of readdirSync(directory, { recursive: true })) {
      if (!file.endsWith('.ts')) continue;
      const source = readFileSync(new URL(file, directory), 'utf8');
      const replies = source.match(/type: '(stream|chunks|relay|upgrade)',/g) ?? [];
      places.push(...replies.map(() => /[\w-]+\.ts$/.exec(file)[0]));
    }
  }
  expect(rows.flatMap(({ covers }) => covers ?? []).sort()).toEqual(places.sort());
});
