// A cluster of 0.12.0, the last release without `frontdesk keys`, is upgraded under writes.
// secure-cluster.full.test.ts upgrades one behind HAProxy.
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import { itNeeding } from '../../../support/needing.ts';
import { hasHistory } from '../../../support/programs/earlier-build.ts';
import { buildRelease, electionTimeoutFlag } from '../machine-cluster.ts';
import { describeWithMachines } from '../machines.ts';
import { findCopies } from './find-copies.ts';
import {
  createMachinesWithClients,
  createRecoveryKey,
  expectReadable,
  startWrites,
  timeoutMs,
} from './keys-cluster.ts';
import { expectRefusedByAll, expectStatusForAll } from './member-client.ts';

const releaseWithoutKeys = '8bc954d41';
const itWithHistory = itNeeding("git's history", hasHistory(releaseWithoutKeys));
const ownKey = { aesgcm: { keys: [{ name: 'own', secret: randomBytes(32).toString('base64') }] } };

function writeEncryptionConfig(machines, providers) {
  const config = {
    apiVersion: 'apiserver.config.k8s.io/v1',
    kind: 'EncryptionConfiguration',
    resources: [{ resources: ['secrets'], providers }],
  };
  for (const { directory } of machines)
    fs.writeFileSync(join(directory, 'encryption.json'), JSON.stringify(config));
}

async function startOldCluster(ownProviders?) {
  const oldMain = buildRelease(releaseWithoutKeys);
  const cluster = await createMachinesWithClients();
  const { hub, machines } = cluster;
  const [a] = machines;
  if (ownProviders) writeEncryptionConfig(machines, ownProviders);
  const flagsOf = (machine) => [
    `--cluster-address=${machine.address}`,
    '--shutdown-delay-duration=0s',
    electionTimeoutFlag,
    ...(ownProviders ? ['--encryption-provider-config=encryption.json'] : []),
    ...(machine === a ? [] : [`--join=${a.pathOf('kubeconfig')}`]),
  ];
  for (const machine of machines) await machine.serve(flagsOf(machine), oldMain);
  await a.client.createUsers();
  await createRecoveryKey(hub, a);
  const tokens = {};
  for (const { name, client } of machines) tokens[name] = await client.createToken();
  // The writer uses each member in turn, except one that is being restarted.
  let restarting;
  let count = 0;
  function createSecret(name) {
    const running = machines.filter((machine) => machine !== restarting);
    return running[count++ % running.length].client.createSecret(name);
  }
  const writes = startWrites([{ createSecret }]);

  /** Without `main`, the member runs this build. */
  async function restart(machine, main?) {
    restarting = machine;
    await writes.writesMore();
    await machine.server.stop();
    await machine.serve(flagsOf(machine), main);
    restarting = undefined;
    await writes.writesMore();
  }
  return { ...cluster, oldMain, tokens, writes, restart };
}

/** Upgrades two members, rolls one of them back, and then upgrades the rest. */
async function upgradeWithRollback({ machines, clients, oldMain, tokens, writes, restart }) {
  const [a, b, c] = machines;
  for (const machine of [a, b]) await restart(machine);
  for (const command of [['encrypt'], ['replace', '--yes']])
    await expect(a.frontdesk('keys', ...command)).rejects.toThrow('c runs an earlier release');
  await restart(c);
  expect(await c.frontdesk('keys', 'status')).toContain('certificates and join tokens');

  await restart(a, oldMain);
  await expectReadable(clients, [...writes.acknowledged]);
  await expectStatusForAll(clients, tokens, 200);
  await restart(a);
}

async function expectCommandsWork({ machines, clients, tokens, writes }, earlierKeyId?) {
  const [a] = machines;
  await a.frontdesk('keys', 'encrypt');
  await writes.stop();
  expect(writes.failures).toEqual([]);
  for (const machine of machines) expect(findCopies(machine.pathOf(''), earlierKeyId)).toEqual([]);
  await expectStatusForAll(clients, tokens, 200);
  await a.frontdesk('keys', 'replace', '--yes');
  await expectRefusedByAll(clients, tokens);
  await expectReadable(clients, writes.acknowledged);
}

describeWithMachines('a cluster of 0.12.0', () => {
  itWithHistory(
    'refuses the keys commands and can roll back until each member is upgraded',
    async () => {
      const cluster = await startOldCluster();
      await upgradeWithRollback(cluster);
      await expectCommandsWork(cluster);
    },
    timeoutMs,
  );

  itWithHistory(
    'with its own encryption file does the same, and then moves to a managed key',
    async () => {
      const cluster = await startOldCluster([ownKey, { identity: {} }]);
      const { machines, restart } = cluster;
      await upgradeWithRollback(cluster);
      await expect(machines[0].frontdesk('keys', 'encrypt')).rejects.toThrow(
        'put `identity: {}` first',
      );
      writeEncryptionConfig(machines, [{ identity: {} }, ownKey]);
      for (const machine of machines) await restart(machine);
      await expectCommandsWork(cluster, 'own');
    },
    timeoutMs,
  );
});
