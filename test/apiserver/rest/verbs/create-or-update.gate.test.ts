// Writes that can create their object race freely with its deletion. The histories in
// differential/rules/histories/topics/races.ts compare single races with kube-apiserver.
import { ApiClient } from '../../../support/clients/api-client.ts';
import { freePorts } from '../../../support/network/free-ports.ts';
import { ServerProcess } from '../../../support/servers/server-process.ts';
import { until } from '../../../support/until.ts';

const rbac = '/apis/rbac.authorization.k8s.io/v1/namespaces/default';
const collection = '/api/v1/namespaces/default/limitranges';
const asEditor = { 'Impersonate-User': 'editor' };
const contentTypes = { PATCH: 'application/apply-patch+yaml', PUT: 'application/json' };

async function startMembers(count) {
  const urls = (await freePorts(count)).map((port) => `http://127.0.0.1:${port}`);
  const cluster = `--initial-cluster=${urls.map((url, index) => `m${index}=${url}`).join()}`;
  return Promise.all(
    urls.map((url, index) =>
      ServerProcess.start([
        `--name=m${index}`,
        `--listen-peer-urls=${url}`,
        cluster,
        '--authorization-mode=RBAC',
      ]),
    ),
  );
}

async function authorizeEditor(clients) {
  const metadata = { name: 'editor' };
  const rules = [
    { apiGroups: [''], resources: ['limitranges'], verbs: ['list', 'update', 'patch'] },
  ];
  await clients[0].post(`${rbac}/roles`, { metadata, rules });
  await clients[0].post(`${rbac}/rolebindings`, {
    metadata,
    roleRef: { kind: 'Role', ...metadata },
    subjects: [{ kind: 'User', ...metadata }],
  });
  for (const client of clients)
    await until(async () => (await client.get(collection, { headers: asEditor })).code === 200);
}

/** Creates objects, and writes each through one member while another deletes it. */
async function race(clients, method, count, headers = {}) {
  async function raceOnce(index) {
    const name = crypto.randomUUID();
    const path = `${collection}/${name}`;
    const [writer, deleter] = [index, index + 1].map((at) => clients[at % clients.length]);
    await writer.post(collection, { metadata: { name } });
    const body = { apiVersion: 'v1', kind: 'LimitRange', metadata: { name, labels: { a: 'b' } } };
    const [deleted, written] = await Promise.all([
      deleter.delete(path),
      writer.send(method, `${path}?fieldManager=test`, body, {
        headers: { ...headers, 'Content-Type': contentTypes[method] },
      }),
    ]);
    return `delete ${deleted.code}, write ${written.code}, get ${(await writer.get(path)).code}`;
  }
  const outcomes = [];
  while (outcomes.length < count)
    outcomes.push(
      ...(await Promise.all(Array.from({ length: 10 }, (_, index) => raceOnce(index)))),
    );
  // In the other outcomes, the deletion came first.
  return new Set(outcomes.filter((outcome) => outcome !== 'delete 200, write 200, get 404'));
}

describe.each([1, 3])('with %i members', (memberCount) => {
  let servers = [];
  let clients = [];
  beforeAll(async () => {
    servers = await startMembers(memberCount);
    clients = await Promise.all(
      servers.map((it) => ApiClient.fromKubeconfig(it.url, it.kubeconfigPath)),
    );
    await authorizeEditor(clients);
  });
  afterAll(async () => {
    for (const client of clients) client.close();
    await Promise.all(servers.map((server) => server.stop()));
  });

  it.each([
    [500, 'PATCH'],
    [100, 'PUT'],
  ])(
    'each of %i %s requests that loses to a deletion creates the object',
    async (count, method) => {
      expect(await race(clients, method, count)).toEqual(
        new Set(['delete 200, write 201, get 200']),
      );
    },
  );

  it.each(['PATCH', 'PUT'])(
    'such a %s is forbidden for a user who may not create',
    async (method) => {
      const outcomes = await race(clients, method, 100, asEditor);
      expect(outcomes).toEqual(new Set(['delete 200, write 403, get 404']));
    },
  );
});
