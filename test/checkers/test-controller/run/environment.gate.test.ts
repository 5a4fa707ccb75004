import { readFile } from 'node:fs/promises';
import { openEnvironment } from '../../../../checkers/test-controller/run/environment.ts';
import { ApiClient } from '../../../support/clients/api-client.ts';
import {
  interceptConnections,
  startBackend,
  writeFiles,
} from '../../../support/mock-servers/backend-server.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { pod } from '../../../support/objects/objects.ts';

async function open() {
  const { cluster, client, controls, kubeconfigPath, close } = await openEnvironment({
    command: [],
    setup: [],
    scenario: { steps: [], exec: [], ignore: [], disableControllers: [], podPrograms: [] },
    namespace: 'default',
    simulatedNodes: 0,
    directory: (await writeFiles({}))(''),
  });
  onTestFinished(close);
  const api = new ApiClient(cluster.url, await readFile(kubeconfigPath, 'utf8'));
  onTestFinished(() => api.close());
  return { api, client, controls };
}

it("a run's cluster does not connect to a Pod address that a scenario writes", async () => {
  const dialed = interceptConnections();
  const app = await startBackend();
  const { api, client } = await open();
  await client.create(pod('web', { nodeName: 'node' }));
  const web = '/api/v1/namespaces/default/pods/web';
  const status = { podIP: '192.0.2.2' };
  expect((await api.patch(`${web}/status`, 'merge', { status })).code).toBe(200);
  expect((await api.get(`${web}:${app.port}/proxy/`)).text).toContain('no kubelet answers');
  expect(dialed).toEqual([]);
});

it('for a stale view, the cluster refuses a streaming list as an older server does', async () => {
  const { api, controls } = await open();
  controls.refuseStreamingLists();
  const query =
    'watch=1&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true';
  expect((await api.get(`/api/v1/pods?${query}`)).json).toMatchObject({
    code: 422,
    reason: 'Invalid',
  });
  expect((await api.get('/api/v1/pods?resourceVersion=0')).code).toBe(200);
});
