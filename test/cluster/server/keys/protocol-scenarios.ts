// Defines the tests of the `frontdesk keys` protocol for one seed. The seed decides the latencies,
// the requests, the follower that fails, and the moment within each step.
import { X509Certificate } from 'node:crypto';
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { KeyCommand } from '../../../../apiserver/http/endpoints/key-types.ts';
import { memberKeyPath } from '../../../../apiserver/pki/member-keys.ts';
import { readKeyring, type Step } from '../../../../cluster/server/keys/keyring.ts';
import { KeySimulation, plaintext, secretCount } from './key-simulation.ts';
import { keyRoot, secretsPrefix, type SimulatedServer } from './simulated-server.ts';

const stepsOf: Record<KeyCommand, readonly Step[]> = {
  encrypt: ['prepare', 'distribute', 'rewrite', 'compact', 'erase'],
  replace: ['prepare', 'trust', 'use', 'revoke', 'distribute', 'rewrite'],
};
const commands = ['encrypt', 'replace'] as const;
const roles = ['leader', 'follower'] as const;

/** A fault is sometimes over before an election, and sometimes outlasts the timeout of a request. */
const drawDowntimeMs = ({ world }: KeySimulation): number =>
  world.random.pick([200, 200, 200, 2_500, 2_500, 8_000]);

const faults = {
  'loses power': async (simulation: KeySimulation, server: SimulatedServer) => {
    server.cutPower();
    await simulation.runFor(drawDowntimeMs(simulation));
    server.start();
  },
  'is cut off': async (simulation: KeySimulation, server: SimulatedServer) => {
    simulation.cutOff(server);
    await simulation.runFor(drawDowntimeMs(simulation));
    simulation.network.heal();
  },
  'loses its member key': async (simulation: KeySimulation, server: SimulatedServer) => {
    server.cutPower();
    rmSync(memberKeyPath(server.dataDir), { force: true });
    await simulation.runFor(300);
    server.start();
  },
};

async function readWriteKey(simulation: KeySimulation): Promise<string | undefined> {
  const read = readKeyring(simulation.leader.ready.store, 'linearizable');
  return (await simulation.settle(read)).keyring?.writeKey;
}

/** Starts a command, and returns the means to follow it and to check its result. */
async function startCommand(simulation: KeySimulation, command: KeyCommand) {
  const { servers, keyrings, world } = simulation;
  const oldCa = simulation.leader.readPkiFile('ca.crt');
  const oldKey = await readWriteKey(simulation);
  const oldText = oldKey === undefined ? plaintext : `k8s:enc:aesgcm:v1:${oldKey}:`;
  const findOldValues = async () => {
    const stored = await Promise.all(servers.map((server) => server.readStoredData()));
    return stored.map((data) => Object.keys(data).filter((part) => data[part].includes(oldText)));
  };
  await simulation.runFor(300);
  expect(await findOldValues()).toEqual(servers.map(() => ['wal', 'database']));
  const first = keyrings.length;
  const listSteps = () => [...new Set(keyrings.slice(first).flatMap((it) => it.task?.step ?? []))];
  await simulation.startCommand(command);

  const expectErased = async (): Promise<void> => {
    expect(await findOldValues()).toEqual(servers.map(() => []));
  };

  return {
    oldKey,
    expectErased,
    /** Runs up to a random moment between the proposals of this step and of the next. */
    async reach(step: Step): Promise<void> {
      await simulation.until(() => listSteps().includes(step) && simulation.leader !== undefined);
      const isOver = () => listSteps().at(-1) !== step || simulation.leader === undefined;
      await simulation.runFor(world.random.pick([2, 20, 150]) * world.random.next(), isOver);
      await simulation.until(() => simulation.leader !== undefined);
    },
    async expectFinished(): Promise<void> {
      await simulation.untilFinished();
      // The writes go on.
      const writes = simulation.acknowledged.length;
      await simulation.until(() => simulation.acknowledged.length > writes);
      const encrypts = command === 'encrypt' || oldKey !== undefined;
      expect(listSteps()).toEqual(stepsOf[command].slice(0, encrypts ? undefined : 4));
      for (const { ready } of servers) await simulation.settle(simulation.checkSecrets(ready));
      if (command === 'replace') expectNewCa(simulation, oldCa);
      if (encrypts) await expectNewEncryptionKey(simulation, oldKey);
      if (command === 'encrypt') await expectErased();
    },
  };
}

async function expectNewEncryptionKey(simulation: KeySimulation, oldKey: string | undefined) {
  const newKey = await readWriteKey(simulation);
  const members = simulation.servers.map(({ name }) => name);
  const status = await simulation.settle(simulation.follower.ready.operations.status());
  expect(status.unencryptedSecrets).toBe(0);
  expect(status.keys.filter(({ type }) => type === 'encryption')).toMatchObject([
    { id: newKey, members, secrets: secretCount },
    ...(oldKey === undefined ? [] : [{ id: oldKey, members, secrets: 0 }]),
  ]);
}

function expectNewCa({ servers }: KeySimulation, oldCa: string): void {
  const newCa = servers[0].readPkiFile('ca.crt');
  expect(newCa).not.toBe(oldCa);
  for (const server of servers) {
    expect(server.clientCas).toEqual([newCa]);
    expect(server.tls.cas.map(String)).toEqual([String(new X509Certificate(newCa))]);
    expect(readdirSync(join(server.dataDir, 'pki'))).not.toContain('peer-cas.crt');
  }
  const signingKeys = servers.map((server) => server.readPkiFile('service-account.key'));
  expect(new Set(signingKeys).size).toBe(servers.length);
}

async function encrypt(simulation: KeySimulation): Promise<void> {
  await (await startCommand(simulation, 'encrypt')).expectFinished();
}

async function runWithFaults(
  simulation: KeySimulation,
  command: KeyCommand,
  inject: () => Promise<void>,
): Promise<void> {
  const task = await startCommand(simulation, command);
  for (const step of stepsOf[command]) {
    await task.reach(step);
    await inject();
  }
  await task.expectFinished();
}

export function defineProtocolTests(seed: number): void {
  let count = 0;
  /** Each test gets a seed of its own, which does not depend on the tests that are selected. */
  const test = (title: string, run: (simulation: KeySimulation) => Promise<void>): void => {
    const ownSeed = seed * 100 + count++;
    it(title, async () => run(await new KeySimulation(ownSeed).start()));
  };

  for (const command of commands)
    for (const fault of ['loses power', 'is cut off'] as const)
      for (const role of roles)
        test(`keys ${command} finishes if in each step the ${role} ${fault}`, async (simulation) => {
          // Only then does `replace` have all of its steps.
          if (command === 'replace') await encrypt(simulation);
          await runWithFaults(simulation, command, () =>
            faults[fault](simulation, simulation[role]),
          );
        });

  test('a rotation finishes if in each step a member loses its member key', async (simulation) => {
    const { random } = simulation.world;
    await encrypt(simulation);
    await runWithFaults(simulation, random.pick(commands), () =>
      faults['loses its member key'](simulation, simulation[random.pick(roles)]),
    );
  });

  test('keys encrypt waits for a write that a new leader would receive again', async (simulation) => {
    const { leader, follower, network } = simulation;
    network.cut(follower.id, leader.id);
    const key = Buffer.from(`${secretsPrefix}default/late`);
    const success = [{ type: 'put', key, value: Buffer.from(`${plaintext}1`) }] as const;
    const writing = follower.ready.store.txn({ compare: [], success, failure: [] });
    const outcome = writing.then(
      () => 'committed',
      ({ code }) => code,
    );
    await simulation.runFor(5);
    network.heal();
    const task = await startCommand(simulation, 'encrypt');
    await task.reach('erase');
    await simulation.settle(leader.ready.member.cluster.moveLeader(follower.id));
    await task.expectFinished();
    expect(await outcome).toBe('timeout');
  });

  test('a member that joins during keys encrypt gets the key', async (simulation) => {
    const task = await startCommand(simulation, 'encrypt');
    await task.reach(simulation.world.random.pick(stepsOf.encrypt));
    simulation.servers.push(await simulation.join('d'));
    await task.expectFinished();
  });

  test('a member that joins after the confirmation of keys replace gets no key', async (simulation) => {
    await encrypt(simulation);
    const task = await startCommand(simulation, 'replace');
    await task.reach('prepare');
    const unconfirmed = await simulation.join('d');
    await simulation.runFor(3_000);
    expect((await simulation.readProgress()).detail).toBe(
      'd joined after the confirmation. Run frontdesk member remove',
    );
    expect(unconfirmed.readPkiFile('member.key')).toMatch(/^frontdesk-member-key-/);
    await simulation.remove(unconfirmed);
    await task.expectFinished();
    expect(await simulation.openCopies(unconfirmed)).toEqual({ keyNames: [], caCertificates: [] });
  });

  test('keys encrypt waits for a lost member, which gets no new key, until it is removed', async (simulation) => {
    await encrypt(simulation);
    const task = await startCommand(simulation, 'encrypt');
    const lost = simulation.follower;
    lost.cutPower();
    await simulation.runFor(3_000);
    expect((await simulation.readProgress()).detail).toBe(
      `${lost.name} is unreachable. If it is lost, run frontdesk member remove`,
    );
    await simulation.remove(lost);
    await task.expectFinished();
    expect((await simulation.openCopies(lost)).keyNames).toEqual([task.oldKey]);
  });

  test('keys replace does not end with a CA that a removed member has got', async (simulation) => {
    const { random } = simulation.world;
    await encrypt(simulation);
    const task = await startCommand(simulation, 'replace');
    await task.reach('use');
    const removed = simulation[random.pick(roles)];
    await simulation.remove(removed);
    await task.expectFinished();
    const { keyNames, caCertificates } = await simulation.openCopies(removed);
    expect(keyNames).toEqual([task.oldKey]);
    expect(caCertificates).toHaveLength(1);
    expect(caCertificates).not.toContain(simulation.leader.readPkiFile('ca.crt'));
  });

  test('keys replace finishes the work of a keys encrypt whose place it takes', async (simulation) => {
    const oldCa = simulation.leader.readPkiFile('ca.crt');
    const task = await startCommand(simulation, 'encrypt');
    await task.reach(simulation.world.random.pick(['prepare', 'distribute', 'rewrite']));
    await simulation.startCommand('replace');
    await simulation.untilFinished();
    expectNewCa(simulation, oldCa);
    await task.expectErased();
  });

  test("keys replace without encryption withdraws a lost server's key, and leaves no keyring", async (simulation) => {
    const { store } = simulation.leader.ready;
    const key = Buffer.from(`${keyRoot}/.service-account-keys/lost`);
    const success = [{ type: 'put', key, value: key }] as const;
    await simulation.settle(store.txn({ compare: [], success, failure: [] }));
    await (await startCommand(simulation, 'replace')).expectFinished();
    expect((await simulation.settle(store.range({ key }))).count).toBe(0);
    expect((await readKeyring(store, 'local')).keyring).toBeUndefined();
  });

  test('no member uses a new CA or key while one that is cut off lacks it', async (simulation) => {
    await encrypt(simulation);
    const task = await startCommand(simulation, 'replace');
    const readStep = () => simulation.keyrings.at(-1).task?.step;
    for (const step of ['trust', 'distribute']) {
      // The leader has only just proposed the keyring with the new key.
      await simulation.until(() => readStep() === step);
      simulation.cutOff(simulation.follower);
      await simulation.runFor(4_000);
      expect(readStep()).toBe(step);
      simulation.network.heal();
    }
    await task.expectFinished();
  });
}
