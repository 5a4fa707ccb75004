// `frontdesk keys` and the manual's other ways to change keys. keys/ has the longer tests.
import { once } from 'node:events';
import fs from 'node:fs';
import { join } from 'node:path';
import { root, serverOf } from '../../support/certificates/ca-hierarchy.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { echoUpgrade, startBackend } from '../../support/mock-servers/backend-server.ts';
import { pod } from '../../support/objects/objects.ts';
import { until } from '../../support/until.ts';
import { JoinedCluster } from './joined-cluster.ts';
import { findCopies } from './keys/find-copies.ts';
import {
  clientOf,
  core,
  expectRefusedByAll,
  expectStatusForAll,
  secrets,
} from './keys/member-client.ts';

const timeoutMs = 300_000;
/** On a busy computer, the default causes elections. */
const electionTimeout = '--election-timeout=3000';
const succeeded = { code: 0, stderr: '' };

/** Resolves to a socket on which a mock kubelet echoes what it receives. */
async function openExec(client) {
  const kubelet = await startBackend(serverOf(root));
  kubelet.handleUpgrade = echoUpgrade;
  await client.json('POST', '/api/v1/nodes', {
    metadata: { name: 'node' },
    status: {
      addresses: [{ type: 'InternalIP', address: '127.0.0.1' }],
      daemonEndpoints: { kubeletEndpoint: { Port: kubelet.port } },
    },
  });
  await client.json('POST', `${core}/pods`, pod('web', { nodeName: 'node' }));
  const socket = await client.connect().socket();
  socket.on('error', () => undefined);
  onTestFinished(() => socket.destroy());
  socket.write(
    `POST ${core}/pods/web/exec?command=sh&stdout=1 HTTP/1.1\r\n` +
      'Host: localhost\r\nConnection: Upgrade\r\nUpgrade: SPDY/3.1\r\n\r\n',
  );
  expect(String(await once(socket, 'data'))).toMatch(/^HTTP\/1.1 101 /);
  return socket.resume();
}

describe('frontdesk keys on a cluster', () => {
  const cluster = new JoinedCluster();
  let members, clients;

  beforeAll(async () => {
    members = [
      await cluster.start('a', electionTimeout),
      await cluster.start('b', electionTimeout),
    ];
    clients = members.map(clientOf);
    await clients[0].createUsers();
    await clients[0].createSecret('kept');
  }, timeoutMs);
  afterAll(() => cluster.close());

  it('is forbidden to a cluster-admin who is not in system:masters', async () => {
    const [admin] = clients;
    const token = await admin.createToken();
    await expectStatusForAll([admin], { token }, 200);
    for (const [method, path] of [
      ['GET', '/store/v1/keys'],
      ['GET', '/store/v1/keys/progress'],
      ['POST', '/store/v1/keys/encrypt'],
      ['POST', '/store/v1/keys/replace'],
    ])
      expect([path, (await admin.as(token).send(method, path)).code]).toEqual([path, 403]);
    expect(await admin.keyStatus()).toMatchObject({ running: null });
  });

  it(
    'encrypt needs a recovery key, ends no watch, and leaves no unencrypted copy',
    async () => {
      const [a, b] = members;
      expect(await b.run('keys', 'encrypt')).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('First run frontdesk snapshot key'),
      });
      await a.run('snapshot', 'key');
      const watch = await clients[1].watchSecrets();
      for (const { dataDir } of members) expect(findCopies(dataDir)).not.toEqual([]);

      expect(await b.run('keys', 'encrypt')).toMatchObject(succeeded);
      for (const { dataDir } of members) expect(findCopies(dataDir)).toEqual([]);
      await clients[0].createSecret('later');
      await watch.until(({ object }) => object.metadata.name === 'later');
      for (const client of clients)
        expect(await client.listIntactSecrets()).toEqual(['kept', 'later']);
    },
    timeoutMs,
  );

  it(
    'replace refuses each earlier credential, and ends its watches and exec sessions',
    async () => {
      const [a] = members;
      const earlier = {
        administrator: clients[0].readAdminCredential(),
        user: await clients[0].issueCertificate(),
        'token of a': await clients[0].createToken(),
        'token of b': await clients[1].createToken(),
      };
      await expectStatusForAll(clients, earlier, 200);
      const watches = await Promise.all(
        clients.flatMap((client) =>
          Object.values(earlier).map((it) => client.as(it).watchSecrets()),
        ),
      );
      const exec = await openExec(clients[1]);

      expect(await a.run('keys', 'replace', '--yes')).toMatchObject(succeeded);
      await expectRefusedByAll(clients, earlier);
      await until(() => exec.destroyed && watches.every(({ isOpen }) => !isOpen));
      await expectStatusForAll(clients, { token: await clients[1].createToken() }, 200);
      for (const client of clients) expect(await client.listIntactSecrets()).toContain('kept');
    },
    timeoutMs,
  );

  it(
    "is not needed to revoke a lost member's tokens, because a start with a new signing key does",
    async () => {
      const [a, b] = members;
      const lost = { token: await clients[1].createToken() };
      expect(await a.run('member', 'remove', 'b')).toMatchObject({ code: 0 });
      await b.loseDisk();
      await expectStatusForAll([clients[0]], lost, 200);

      await a.stop();
      fs.rmSync(join(a.dataDir, 'pki/service-account.key'));
      await a.start();
      await expectRefusedByAll([clients[0]], lost);
    },
    timeoutMs,
  );
});

it(
  'a snapshot has no unencrypted Secret after a rewrite with --encryption-provider-config',
  async () => {
    const cluster = new JoinedCluster();
    onTestFinished(() => cluster.close());
    const a = await cluster.start('a');
    const client = clientOf(a);
    const secret = await client.createSecret('db');
    await a.stop();
    await a.start(cluster.encryptionFlag('k', 'identity'));
    await client.json('PUT', `${secrets}/db`, secret);

    const backup = join(cluster.root, 'backup.db');
    expect(await a.run('snapshot', 'save', backup)).toMatchObject({ code: 0 });
    expect(findCopies(backup, 'k')).toEqual([backup]);
    expect(findCopies(backup)).toEqual([]);
  },
  timeoutMs,
);
