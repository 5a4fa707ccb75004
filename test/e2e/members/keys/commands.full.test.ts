// `keys encrypt` and `keys replace` on three machines, under writes and watches.
import fs from 'node:fs';
import { join } from 'node:path';
import { issueMemberCertificate } from '../../../../apiserver/pki/member-certificate.ts';
import { until } from '../../../support/until.ts';
import { isAdmitted, startBalancer } from '../machine-cluster.ts';
import { balancerAddress, describeWithMachines } from '../machines.ts';
import { findCopies } from './find-copies.ts';
import { expectReadable, startKeysCluster, startWrites, timeoutMs } from './keys-cluster.ts';
import { expectRefusedByAll, expectStatusForAll } from './member-client.ts';

const caPath = '/store/v1/ca';

async function saveSnapshot(machine, name) {
  await machine.frontdesk('snapshot', 'save', name);
  return join(machine.directory, name);
}

async function encryptTwice() {
  const { hub, machines, clients, balanced } = await startKeysCluster();
  const [a, b, c] = machines;
  await startBalancer(hub, machines);
  const watches = await Promise.all([balanced, ...clients].map((it) => it.watchSecrets()));
  const writes = startWrites([balanced, balanced, balanced]);
  const findInMembers = (keyId?) => machines.map((it) => findCopies(it.pathOf(''), keyId));

  let previousKeyId;
  for (const machine of [a, b]) {
    await writes.writesMore();
    expect(findInMembers(previousKeyId)).not.toContainEqual([]);
    expect(await machine.frontdesk('keys', 'encrypt')).toContain('Every Secret is encrypted');
    const snapshot = await saveSnapshot(c, 'backup.db');
    for (const keyId of [undefined, previousKeyId]) {
      expect(findInMembers(keyId)).toEqual([[], [], []]);
      expect(findCopies(snapshot, keyId)).toEqual([]);
    }
    previousKeyId = await a.client.readEncryptionKeyId();
    expect(findCopies(snapshot, previousKeyId)).toEqual([snapshot]);
  }

  await writes.writesMore();
  await writes.stop();
  expect(writes.failures).toEqual([]);
  await expectReadable(clients, ['kept', ...writes.acknowledged]);
  await balanced.createSecret('last');
  for (const watch of watches) {
    const events = await watch.until(({ object }) => object.metadata.name === 'last');
    const added = events
      .filter(({ type }) => type === 'ADDED')
      .map((it) => it.object.metadata.name);
    expect(added.sort()).toEqual(['kept', 'last', ...writes.acknowledged].sort());
  }
}

async function countLeaderChanges({ client }) {
  const { text } = await client.send('GET', '/metrics');
  return Number(/^etcd_server_leader_changes_seen_total (\d+)/m.exec(text)[1]);
}

/** The hub's data directory is the disk of a former member, which the hub tries to use. */
async function expectDiskIsUseless({ hub, machines }, joinToken) {
  const [a] = machines;
  const readPki = (name) => fs.readFileSync(hub.pathOf(`pki/${name}`), 'utf8');
  const oldCa = { certificate: readPki('ca.crt'), key: readPki('ca.key') };
  const newCa = { certificate: a.client.readPki('ca.crt'), key: a.client.readPki('ca.key') };
  const admitted = [];
  for (const { address } of machines)
    for (const ca of [oldCa, newCa])
      admitted.push(await isAdmitted(hub, address, 2380, await issueMemberCertificate(ca)));
  expect(admitted).toEqual([false, true, false, true, false, true]);

  fs.rmSync(hub.pathOf('member'), { recursive: true });
  const flags = [`--cluster-address=${balancerAddress}`, '--secure-port=7443'];
  await expect(hub.serve([...flags, `--join=${joinToken}`])).rejects.toThrow(
    'cannot join through the token',
  );
  await hub.server.exit;

  const snapshot = await saveSnapshot(a, 'backup.db');
  await hub.frontdesk('recover', `--from=${snapshot}`, '--force');
  await expect(hub.serve(flags)).rejects.toThrow('member.key is missing or cannot open it');
}

async function replaceAfterLeak() {
  const cluster = await startKeysCluster();
  const { hub, machines, clients, balanced, flagsOf } = cluster;
  const [a, b, c] = machines;
  await a.frontdesk('keys', 'encrypt');
  const earlier = { 'token of the lost member': await c.client.createToken() };
  await c.server.stop('SIGKILL');
  fs.renameSync(c.pathOf(''), hub.pathOf(''));
  await c.serve(flagsOf(c));

  earlier.administrator = a.client.readAdminCredential();
  earlier.user = await a.client.issueCertificate();
  for (const { name, client } of machines) earlier[`token of ${name}`] = await client.createToken();
  const joinToken = { token: await a.frontdesk('member', 'token') };
  const balancer = await startBalancer(hub, machines);
  await expectStatusForAll(clients, earlier, 200);
  await expectStatusForAll(clients, { joinToken }, 200, caPath);
  const watches = await Promise.all(
    [balanced, ...clients].flatMap((client) =>
      Object.values(earlier).map((credential) => client.as(credential).watchSecrets()),
    ),
  );
  const leaderChanges = await Promise.all(machines.map(countLeaderChanges));
  const writes = startWrites(clients);
  await writes.writesMore();

  expect(await b.frontdesk('keys', 'replace', '--yes')).toContain('tokens are invalid');
  await expectRefusedByAll(clients, earlier);
  await expectRefusedByAll(clients, { joinToken }, caPath);
  await until(() => watches.every(({ isOpen }) => !isOpen));
  await writes.writesMore();
  await writes.stop();
  // A write can meet the switch of the certificates, but never a cluster without a quorum.
  expect(writes.failures.map(String).filter((text) => /"code":5\d\d/.test(text))).toEqual([]);
  expect(await Promise.all(machines.map(countLeaderChanges))).toEqual(leaderChanges);

  await balancer.stop();
  await startBalancer(hub, machines);
  await expectReadable([balanced, ...clients], ['kept', ...writes.acknowledged]);
  await expectDiskIsUseless(cluster, joinToken.token);
}

describeWithMachines('three members behind HAProxy', () => {
  it(
    'keys encrypt, twice, fails no write, ends no watch, and leaves no earlier copy',
    encryptTwice,
    timeoutMs,
  );
  it(
    "keys replace keeps the leader, and makes each credential and a former member's disk useless",
    replaceAfterLeak,
    timeoutMs,
  );
});
