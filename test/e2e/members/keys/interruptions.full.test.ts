// Kills the leader, a follower or the command at each step of `keys encrypt` and `keys replace`,
// while clients write. A step waits for a member that is down, so one run of a command suffices to
// kill a member in each of its steps.
import { stepDescriptions } from '../../../../cluster/server/keys/keyring.ts';
import { program } from '../../../support/program.ts';
import { until, untilEqual } from '../../../support/until.ts';
import { describeWithMachines } from '../machines.ts';
import { findCopies } from './find-copies.ts';
import { expectReadable, startKeysCluster, startWrites, timeoutMs } from './keys-cluster.ts';
import { expectRefusedByAll, expectStatusForAll } from './member-client.ts';

const stepsByCommand = {
  encrypt: ['prepare', 'distribute', 'rewrite', 'compact', 'erase'],
  replace: ['prepare', 'trust', 'use', 'revoke', 'distribute', 'rewrite'],
};
const results = { encrypt: 'Every Secret is encrypted', replace: 'tokens are invalid' };
const stepTimeoutMs = 180_000;

/** `read` returns what the machine's present server has logged from now on. */
function followLog(machine) {
  const { server } = machine;
  const start = server.output.length;
  return { machine, read: () => server.output.slice(start) };
}

/** One run of a command, whose progress is read from the logs of all servers. */
class Run {
  #steps;
  #logs;

  constructor(machines, command) {
    this.#steps = [...stepsByCommand[command], 'done'];
    this.#logs = machines.map(followLog);
    const flags = command === 'replace' ? ['--yes'] : [];
    this.process = machines[0].spawn(process.execPath, program, 'keys', command, ...flags);
  }

  relaunch(machine, flags) {
    machine.launch(flags);
    this.#logs.push(followLog(machine));
  }

  /** Resolves to the leader that has started the step or a later one, except in the first step. */
  async reaches(step) {
    if (step === 'prepare') {
      const descriptions = Object.values(stepDescriptions);
      const hasStarted = () => descriptions.some((text) => this.process.output.includes(text));
      await until(() => hasStarted() || !this.process.isRunning, stepTimeoutMs);
      if (!hasStarted()) throw new Error(this.process.output);
      return undefined;
    }
    const later = this.#steps.slice(this.#steps.indexOf(step)).join('|');
    const pattern = new RegExp(`keys command has advanced.*step\\W+(${later})`);
    const findLog = () => this.#logs.findLast(({ read }) => pattern.test(read()));
    await until(() => findLog() !== undefined, stepTimeoutMs).catch((cause) => {
      const logs = this.#logs.map(({ machine, read }) => `${machine.name}:\n${read()}`);
      throw new Error(`no step ${step}\n${this.process.output}\n${logs.join('\n')}`, { cause });
    });
    return findLog().machine;
  }
}

/** Runs `interrupt`, which starts the command, and checks that the cluster finishes all its work. */
async function expectFinished({ machines, clients }, command, writes, interrupt) {
  const [admin] = clients;
  const keyId = await admin.readEncryptionKeyId();
  const earlier = { administrator: admin.readAdminCredential() };
  for (const { name, client } of machines) earlier[`token of ${name}`] = await client.createToken();

  await interrupt();
  await untilEqual(() => admin.keyStatus().then(({ running }) => running, String), null);

  const { keys, unencryptedSecrets } = await admin.keyStatus();
  const signers = keys.filter(({ type }) => type === 'service-account').map((key) => key.members);
  expect(signers.sort()).toEqual([['a'], ['b'], ['c']]);
  const usedKeyIds = keys.filter(({ secrets }) => secrets > 0).map(({ id }) => id);
  expect([usedKeyIds.length, unencryptedSecrets]).toEqual([1, 0]);
  expect(usedKeyIds).not.toContain(keyId);
  await expectReadable(clients, ['kept', ...writes.acknowledged]);
  if (command === 'replace') return expectRefusedByAll(clients, earlier);
  for (const machine of machines) expect(findCopies(machine.pathOf(''), keyId)).toEqual([]);
  await expectStatusForAll(clients, earlier, 200);
}

async function killMemberAtEachStep({ machines, clients, flagsOf }, command, chooseVictim) {
  const leaderName = await clients[0].findLeaderName();
  const firstLeader = machines.find(({ name }) => name === leaderName);
  const run = new Run(machines, command);
  for (const [index, step] of stepsByCommand[command].entries()) {
    const leader = (await run.reaches(step)) ?? firstLeader;
    const victim = chooseVictim(leader, index);
    await victim.server.stop('SIGKILL');
    run.relaunch(victim, flagsOf(victim));
  }
  for (const machine of machines) await machine.logs('frontdesk is ready');
  // The command gives up if its own member stays down for long.
  const code = await run.process.exit;
  expect(run.process.output).toContain(
    code === 0 ? results[command] : 'cannot follow the progress',
  );
  for (const machine of machines)
    expect(await machine.frontdesk('get', 'secret', 'kept')).toContain('kept');
}

describeWithMachines('keys encrypt and keys replace finish', () => {
  it.each(['the leader', 'a follower'])(
    'if %s is killed at each step',
    async (role) => {
      const cluster = await startKeysCluster();
      const writes = startWrites(cluster.clients);
      const chooseVictim = (leader, index) =>
        role === 'the leader' ? leader : cluster.machines.filter((it) => it !== leader)[index % 2];
      for (const command of ['encrypt', 'replace'])
        await expectFinished(cluster, command, writes, () =>
          killMemberAtEachStep(cluster, command, chooseVictim),
        );
    },
    timeoutMs,
  );

  it(
    'if the command is killed at any step',
    async () => {
      const cluster = await startKeysCluster();
      const writes = startWrites(cluster.clients);
      for (const [command, steps] of Object.entries(stepsByCommand))
        for (const step of steps)
          await expectFinished(cluster, command, writes, async () => {
            const run = new Run(cluster.machines, command);
            await run.reaches(step);
            await run.process.stop('SIGKILL');
          });
    },
    timeoutMs,
  );
});
