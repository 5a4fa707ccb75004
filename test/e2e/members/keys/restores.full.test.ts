// Each way in which a member gets the managed keys without taking part in a command.
import fs from 'node:fs';
import { join } from 'node:path';
import { changeText } from '../../../store/backend/change-file.ts';
import { formCluster } from '../machine-cluster.ts';
import { describeWithMachines } from '../machines.ts';
import { expectReadable, startKeysCluster, timeoutMs } from './keys-cluster.ts';
import { expectStatusForAll } from './member-client.ts';

async function deleteMachines(machines) {
  for (const machine of machines) {
    await machine.server.stop('SIGKILL');
    fs.rmSync(machine.directory, { recursive: true });
    fs.mkdirSync(machine.directory);
  }
}

async function restoreEachSnapshot() {
  const { hub, machines, clients, flagsOf, recoveryKey } = await startKeysCluster();
  const [a, b, c] = machines;
  const backups = [];
  async function backUp(name, machine) {
    await a.client.createSecret(name);
    const path = join(hub.directory, `${name}.db`);
    const credentials = { admin: a.client.readAdminCredential(), ci: await b.client.createToken() };
    await machine.frontdesk('snapshot', 'save', path);
    backups.push({ path, credentials, names: await a.client.listIntactSecrets() });
  }
  await backUp('before', a);
  await a.frontdesk('keys', 'encrypt');
  await backUp('between', b);
  await a.frontdesk('keys', 'replace', '--yes');
  await backUp('after', c);

  for (const backup of backups) {
    await deleteMachines(machines);
    await a.frontdesk('recover', `--from=${backup.path}`, `--recovery-key=${recoveryKey}`);
    await a.serve(flagsOf(a));
    expect(await a.client.listIntactSecrets()).toEqual(backup.names);
    await expectStatusForAll([a.client], backup.credentials, 200);
  }

  const { names } = backups.at(-1);
  await a.server.stop('SIGKILL');
  const newFlagsOf = await formCluster(machines);
  await expectReadable(clients, names);

  await c.server.stop();
  changeText(c.pathOf('member/snap/db'), 'secrets/default/kept', 'secrets/default/kepT');
  await c.serve(newFlagsOf(c));
  expect(c.server.output).toContain('repaired the database');
  await expectReadable([c.client], names);

  await c.frontdesk('keys', 'encrypt');
  await expectReadable(clients, names);
}

describeWithMachines('a cluster with managed keys whose machines are all deleted', () => {
  it(
    'is restored from before, between and after the commands, and new and repaired members read it',
    restoreEachSnapshot,
    timeoutMs,
  );
});
