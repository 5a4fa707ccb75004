// Tests `Replica.discardLog`, which removes the entries so far from the files of the WAL.
import type { Machine } from './machine.ts';
import { startedCluster } from './started-cluster.ts';

const names = ['password-1', 'password-2', 'password-3'];
const roles = ['leader', 'follower'] as const;

async function clusterWithData(role: (typeof roles)[number], seed = 1) {
  const fixture = await startedCluster(seed);
  const { leader, followers, put, settle } = fixture;
  for (const name of names) await settle(put(leader, name));
  await fixture.runFor(10);
  const readNames = async ({ id }: Machine) => {
    const query = { key: Buffer.from('p'), end: Buffer.from('q') };
    const { kvs } = await settle(fixture.cluster.call(id, (store) => store.range(query)));
    return kvs.map(({ value }) => Buffer.from(value).toString());
  };
  const sentSnapshots: bigint[] = [];
  fixture.cluster.network.onSend = ({ type, to }) => {
    if (type === 'snapshot') sentSnapshots.push(to);
  };
  const machine = role === 'leader' ? leader : followers[0];
  return { ...fixture, machine, readNames, sentSnapshots };
}

const discardLog = ({ node }: Machine): Promise<void> => node.replica.discardLog();
const namesInWal = ({ disk }: Machine) => names.filter((name) => disk.readAll().includes(name));

describe.each(roles)('discardLog on a %s', (role) => {
  it('removes the entries from its files for good, and the member reopens with its data', async () => {
    const { machine, settle, start, readNames, sentSnapshots } = await clusterWithData(role);
    expect(namesInWal(machine)).toEqual(names);
    await settle(discardLog(machine));
    expect(namesInWal(machine)).toEqual([]);
    machine.cutPower();
    expect(namesInWal(machine)).toEqual([]);
    await start(machine);
    expect(await readNames(machine)).toEqual(names);
    expect(sentSnapshots).toEqual([]);
  });

  it('loses nothing if the power fails at any disk operation, and can be repeated', async () => {
    let operation = 0;
    for (; ; operation++) {
      const { machine, runFor, settle, start, readNames, sentSnapshots, close } =
        await clusterWithData(role, operation + 1);
      machine.disk.planAt('power', operation);
      let isDone = false;
      // The call of a dead process rejects or never settles.
      discardLog(machine).then(
        () => (isDone = true),
        () => undefined,
      );
      await runFor(5_000, () => isDone || machine.life === undefined);
      if (machine.life) {
        expect(isDone).toBe(true);
        break;
      }
      await start(machine);
      expect(await readNames(machine)).toEqual(names);
      await settle(discardLog(machine));
      expect(namesInWal(machine)).toEqual([]);
      expect(sentSnapshots).toEqual([]);
      close();
    }
    expect(operation).toBeGreaterThan(10);
  });

  it('loses nothing if its process is killed while the database is slow', async () => {
    const { machine, leader, put, runFor, settle, start, readNames, sentSnapshots } =
      await clusterWithData(role);
    machine.storage.slowDown(1_000);
    await settle(put(leader, 'password-4'));
    void discardLog(machine);
    await runFor(300);
    machine.kill();
    machine.storage.heal();
    await start(machine);
    expect(await readNames(machine)).toEqual([...names, 'password-4']);
    expect(sentSnapshots).toEqual([]);
  });
});

it('discardLog on a leader waits for a follower that lags, which then needs no snapshot', async () => {
  const { leader, followers, put, runFor, settle, readNames, sentSnapshots } =
    await clusterWithData('leader');
  followers[0].kill();
  await settle(put(leader, 'password-4'));
  const discarding = discardLog(leader);
  await runFor(5_000);
  expect(namesInWal(leader)).toEqual(names);
  followers[0].start();
  await settle(discarding);
  expect(namesInWal(leader)).toEqual([]);
  expect(await readNames(followers[0])).toEqual([...names, 'password-4']);
  expect(sentSnapshots).toEqual([]);
});

it('discardLog ends its wait for a follower when the member stops', async () => {
  const { leader, followers, runFor, settle } = await clusterWithData('leader');
  followers[0].kill();
  const outcome = discardLog(leader).catch(({ code }) => code);
  await runFor(1_000);
  void leader.reopen();
  expect(await settle(outcome)).toBe('stopped');
});

it('discardLog succeeds only once the entries that a new leader has replaced are gone', async () => {
  const { cluster, leader, followers, put, runFor, settle } = await clusterWithData('leader');
  for (const { id } of followers) {
    cluster.network.cut(leader.id, id);
    cluster.network.cut(id, leader.id);
  }
  for (let count = 0; count < 7; count++) {
    put(leader, 'uncommitted').catch(() => undefined);
    await runFor(20);
  }
  await runFor(10_000);
  const outcomeOf = (pending: Promise<void>) =>
    pending.then(
      () => 'done',
      ({ code }) => code,
    );
  // This ends the file before the new leader's entries arrive.
  const first = outcomeOf(discardLog(leader));
  cluster.network.heal();
  const outcomes = [await settle(first)];
  expect(leader.disk.readAll()).toContain('uncommitted');
  while (outcomes.at(-1) !== 'done' && outcomes.length < 10)
    outcomes.push(await settle(outcomeOf(discardLog(leader))));
  expect([...new Set(outcomes)]).toEqual(['leader-changed', 'done']);
  expect(leader.disk.readAll()).not.toMatch(/uncommitted|password/);
});
