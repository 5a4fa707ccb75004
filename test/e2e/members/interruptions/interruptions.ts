// Kills the new or damaged member, or the leader, at each step of a join and of a repair, while a
// client writes. The files beside this one run the four combinations in parallel.
import fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { changeText } from '../../../store/backend/change-file.ts';
import { until } from '../../../support/until.ts';
import { JoinedCluster } from '../joined-cluster.ts';

type Victim = 'member' | 'leader';

const timeoutMs = 240_000;
/** Hashes can be compared only between compactions. */
const noCompaction = '--etcd-compaction-interval=0s';
let a, b, c, acknowledged;

async function keepWriting(signal) {
  for (let i = 0; !signal.aborted; i++) {
    const key = btoa(`written/${i}`);
    await [a, b][i % 2].etcd('kv/put', { key }).then(
      () => acknowledged.push(key),
      () => undefined,
    );
    await delay(50);
  }
}

/** Gives the calling test file its own members a, b and c, and a client that keeps writing. */
function useCluster() {
  const cluster = new JoinedCluster();
  const stopping = new AbortController();
  let writing;

  beforeAll(async () => {
    acknowledged = [];
    a = await cluster.start('a', noCompaction);
    // This makes a transfer long enough to interrupt.
    for (let i = 0; i < 8; i++)
      await a.etcd('kv/put', { key: btoa(`large/${i}`), value: btoa('x'.repeat(1_000_000)) });
    await a.etcd('kv/put', { key: btoa('limit'), value: btoa('amount-1000') });
    [b, c] = await Promise.all([
      cluster.start('b', noCompaction),
      cluster.start('c', noCompaction),
    ]);
    writing = keepWriting(stopping.signal);
  }, timeoutMs);

  afterAll(async () => {
    stopping.abort();
    await cluster.close();
    await writing;
  });
}

const pathOfC = (file) => join(c.dataDir, 'member', file);
const hasFile = (file) => () => fs.existsSync(pathOfC(file));
const hasLogged = (text) => () => c.output.includes(text);

async function findLeader() {
  let leader;
  await until(async () => {
    for (const member of [a, b]) {
      const status = await member.etcd('maintenance/status');
      if (status.leader === status.header.member_id) leader = member;
    }
    return leader !== undefined;
  });
  return leader;
}

/** Starts c, kills the victim at the step, and starts whatever has exited with its usual command. */
async function interrupt(victimName, hasReachedStep) {
  const victim = victimName === 'leader' ? await findLeader() : c;
  a.output = '';
  c.launch();
  // Polling can miss a step that leaves no trace.
  await until(() => hasReachedStep() || c.output.includes('frontdesk is ready'), 90_000);
  await victim.stop();
  await victim.start();
  if (!(await c.becomesReady())) await c.start();
}

async function expectAgreement() {
  const expected = [...acknowledged];
  const range = { key: btoa('written/'), range_end: btoa('written0') };
  const { header, kvs } = await c.etcd('kv/range', range);
  expect(kvs.map(({ key }) => key)).toEqual(expect.arrayContaining(expected));
  const hashes = new Set();
  for (const member of [a, b, c]) {
    const { members } = await member.etcd('cluster/member/list', { linearizable: true });
    const names = members.map(({ name, isLearner }) => (isLearner ? 'a learner' : name));
    expect(names.sort()).toEqual(['a', 'b', 'c']);
    hashes.add((await member.etcd('maintenance/hashkv', { revision: header.revision })).hash);
  }
  expect(hashes.size).toBe(1);
  const readCa = ({ dataDir }) => fs.readFileSync(join(dataDir, 'pki/ca.crt'), 'utf8');
  expect(readCa(c)).toBe(readCa(a));
}

export const describeInterruptedJoin = (victim: Victim) =>
  describe(`if the ${victim} is killed`, () => {
    useCluster();

    it(
      'while a join replaces a member, the same command finishes it',
      async () => {
        await c.loseDisk();
        await interrupt(victim, () => a.output.includes('member c removed'));
        await expectAgreement();
      },
      timeoutMs,
    );

    it.each([
      ['the learner is added', () => a.output.includes(`member ${c.peerUrl} added`)],
      ['the snapshot arrives', hasFile('snap/incoming')],
      ['the snapshot is installed', hasLogged('received from')],
      ['the learner is promoted', () => a.output.includes('promoted to voter')],
    ])(
      'when %s, the same command finishes the join',
      async (_, step) => {
        await c.stop('SIGTERM');
        await c.loseDisk();
        expect(await (await findLeader()).run('member', 'remove', 'c')).toMatchObject({ code: 0 });
        await interrupt(victim, step);
        await expectAgreement();
      },
      timeoutMs,
    );
  });

export const describeInterruptedRepair = (victim: Victim) =>
  describe(`if the ${victim} is killed`, () => {
    useCluster();

    it.each([
      ['the damage is found', hasLogged('repairing the database')],
      ['the snapshot arrives', hasFile('snap/incoming')],
      ['the damaged file is moved aside', hasFile('snap/db.damaged-1')],
      ['the snapshot is adopted', hasLogged('repaired the database')],
    ])(
      'when %s, the same command finishes the repair',
      async (_, step) => {
        await c.stop('SIGTERM');
        fs.rmSync(pathOfC('snap/db.damaged-1'), { force: true });
        changeText(pathOfC('snap/db'), 'amount-1000', 'amount-9000');
        await interrupt(victim, step);
        await expectAgreement();
        expect(fs.readFileSync(pathOfC('snap/db.damaged-1')).includes('amount-9000')).toBe(true);
      },
      timeoutMs,
    );
  });
