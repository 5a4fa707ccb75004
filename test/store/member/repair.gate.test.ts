// The repair of real files over real connections. store-simulation/repair.test.ts has its conditions.
import fs from 'node:fs';
import { join } from 'node:path';
import { until } from '../../support/until.ts';
import { changeText } from '../backend/change-file.ts';
import { metricValues, put, TestNodes, valueOf } from './test-nodes.ts';

let nodes;
const pathOf = (name, file = 'snap/db') => join(nodes.root, name, 'member', file);
const flipBit = (path) => changeText(path, 'amount-1000', 'amount-9000');

beforeEach(async () => {
  nodes = new TestNodes();
  const members = await nodes.bootstrap('a', 'b', 'c');
  await put(members[0], 'limit', 'amount-1000');
  for (const member of members) {
    await valueOf(member, 'limit');
    await member.maintenance.flush();
  }
  await nodes.stop('c');
});
afterEach(() => nodes.close());

it.each([
  ['a flipped bit', flipBit],
  ['a missing end', (path) => fs.truncateSync(path, 20_000)],
  ['no content', (path) => fs.truncateSync(path)],
  ['only zeros', (path) => fs.writeFileSync(path, Buffer.alloc(100_000))],
])('a database with %s is repaired and kept', async (_, damage) => {
  damage(pathOf('c'));
  const damaged = fs.readFileSync(pathOf('c'));
  const notices = [];
  const c = await nodes.start('c', { onNotice: (...notice) => notices.push(notice) });
  expect(await valueOf(c, 'limit')).toBe('amount-1000');
  expect(await c.maintenance.hashKv(0)).toEqual(await nodes.member('a').maintenance.hashKv(0));
  const damagedFile = pathOf('c', 'snap/db.damaged-1');
  expect(fs.readFileSync(damagedFile).equals(damaged)).toBe(true);
  expect(notices).toContainEqual(['repaired the database: check the disk', { damagedFile }]);
  expect(metricValues(c, 'frontdesk_store_repairs_total')).toEqual([1]);
  expect(nodes.failures).toEqual([]);
});

it('two members without a database are repaired by the third, which has no quorum', async () => {
  await nodes.stop('b');
  for (const name of ['b', 'c']) fs.rmSync(pathOf(name, 'snap'), { recursive: true });
  for (const member of await Promise.all([nodes.start('b'), nodes.start('c')]))
    expect(await valueOf(member, 'limit')).toBe('amount-1000');
});

it.each(['a', 'b'])('a repair passes over %s if that is damaged too', async (name) => {
  flipBit(pathOf(name));
  flipBit(pathOf('c'));
  expect(await valueOf(await nodes.start('c'), 'limit')).toBe('amount-1000');
});

it('a member supplies no repair from the moment that it learns that its hash differs', async () => {
  const transport = nodes.transport('c');
  const c = await nodes.start('c', { transport });
  const [source, to] = [nodes.member('a'), c].map((member) => member.header().memberId);
  await until(() => transport.activeSince(source) !== undefined);
  // The member's health is polled, and the refusal must not wait for the next poll.
  nodes.clock.pause();
  const request = (message) => transport.request(source, message, 5_000);
  await request({ type: 'hash-verdict', isDifferent: true });
  await expect(request({ type: 'send-snapshot', to })).rejects.toMatchObject({ code: 'corrupt' });
  await request({ type: 'hash-verdict', isDifferent: false });
  expect(await request({ type: 'send-snapshot', to })).toEqual({ type: 'none' });
});

it('a repair without an intact peer gives the reasons, and changes nothing', async () => {
  await nodes.stop('b');
  flipBit(pathOf('a'));
  flipBit(pathOf('c'));
  const damaged = fs.readFileSync(pathOf('c'));
  const { message } = await nodes.start('c').catch((error) => error);
  expect(message).toContain(`${pathOf('c')} is damaged`);
  expect(message).toContain('its database is damaged too');
  expect(message).toContain('it is unreachable');
  expect(fs.readdirSync(pathOf('c', 'snap'))).toEqual(['db', 'db-lock']);
  expect(fs.readFileSync(pathOf('c')).equals(damaged)).toBe(true);
});

it('a member that does not know its history attempts no repair', async () => {
  flipBit(pathOf('c'));
  fs.rmSync(pathOf('c', 'wal/history'));
  await expect(nodes.start('c')).rejects.toMatchObject({ name: 'BackendDamagedError' });
});

it('a signal ends a repair, and the next start finishes it', async () => {
  flipBit(pathOf('c'));
  const stopping = new AbortController();
  const options = { signal: stopping.signal, onNotice: () => stopping.abort() };
  await expect(nodes.start('c', options)).rejects.toMatchObject({ code: 'stopped' });
  expect(await valueOf(await nodes.start('c'), 'limit')).toBe('amount-1000');
});

it('no removal counts on a member that is still repairing itself', async () => {
  for (const name of ['a', 'b', 'c']) flipBit(pathOf(name));
  const repair = nodes.start('c').catch((error) => error);
  const { operations } = nodes.member('a');
  await until(async () => {
    const { members } = await operations.status();
    return members.map(({ state }) => state).join() === 'unhealthy,unhealthy,repairing';
  });
  expect(nodes.member('b').healthProblem.reason).toContain('Restart this member to repair it');
  // The damaged members hand the leadership back and forth, which postpones a change.
  let outcome;
  await until(async () => (outcome = await operations.remove('b')).result !== 'postponed');
  expect(outcome.reason).toContain('that would end the quorum');
  expect((await repair).message).toContain('Start a member');
});
