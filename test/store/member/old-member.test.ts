// What happens to the database of a member that has run for a long time.
import fs from 'node:fs';
import { openMember } from '../../../store/index.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { DeferredTimerClock } from '../../support/clocks/deferred-timer-clock.ts';
import { until } from '../../support/until.ts';
import { useFiles } from '../../support/use-files.ts';
import { changeText, leakPage } from '../backend/change-file.ts';
import { findUnaccountedPages } from '../backend/page-accounts.ts';
import { put, valueOf } from './test-nodes.ts';

const database = 'data/member/snap/db';
const dayMs = 24 * 3_600_000;
const megabyte = 'x'.repeat(1_000_000);

async function open(options = {}) {
  const member = await openMember({
    dataDir: 'data',
    waitsForDisk: false,
    onFatal: (error) => {
      throw error;
    },
    ...options,
  });
  onTestFinished(() => member.close());
  return member;
}

async function fill(member, megabytes) {
  for (let i = 0; i < megabytes; i++) {
    await put(member, `large/${i}`, megabyte);
    await member.maintenance.flush();
  }
}

async function damageValue(member) {
  await put(member, 'limit', 'amount-1000');
  await member.maintenance.flush();
  changeText(database, 'amount-1000', 'amount-9000');
}

beforeEach(() => useFiles({}));

it('after two overlapping backups are interrupted, the file reuses compacted space', async () => {
  const member = await open();
  await fill(member, 5);
  const { maintenance } = member;
  for (const snapshot of await Promise.all([maintenance.snapshot(), maintenance.snapshot()])) {
    const chunks = snapshot.chunks[Symbol.asyncIterator]();
    await chunks.next();
    await chunks.return();
  }
  for (let i = 0; i < 15; i++) {
    await member.store.compact((await put(member, 'large/0', megabyte)).revision);
    await member.maintenance.flush();
  }
  expect(fs.statSync(database).size).toBeLessThan(12_000_000);
});

it('a file with a leaked page is defragmented, and keeps its hash', async () => {
  const first = await open();
  await fill(first, 6);
  await Promise.all(Array.from({ length: 2_500 }, (_, i) => put(first, `small/${i}`)));
  await first.close();
  leakPage(database);
  expect(findUnaccountedPages(database).leaked).toHaveLength(1);

  const member = await open();
  const hash = await member.maintenance.hash();
  await member.maintenance.defragment();
  expect(await member.maintenance.hash()).toBe(hash);
  await put(member, 'later');
  await member.close();
  expect(findUnaccountedPages(database)).toEqual({ leaked: [], repeated: [] });
  expect(fs.readdirSync('data/member/snap')).toEqual(['db', 'db-lock']);
  expect(await valueOf(await open(), 'later')).toBe('v');
});

it('the daily verification passes an intact database, and reports later damage', async () => {
  const clock = new DeferredTimerClock();
  const failures = [];
  const member = await open({ clock, onTaskFailed: (task) => failures.push(task) });
  clock.pass(dayMs);
  await until(() => clock.holds(dayMs));
  expect(failures).toEqual([]);
  await damageValue(member);
  clock.pass(dayMs);
  await until(() => member.healthProblem !== undefined);
  expect(member.healthProblem.reason).toContain(`${database} is damaged`);
  expect(failures).toEqual(['verify the database']);
});

it('a defragmentation reports damage, even of a compacted value, and keeps the file', async () => {
  const notices = [];
  const member = await open({ onNotice: (message) => notices.push(message) });
  await damageValue(member);
  await member.store.compact((await put(member, 'limit')).revision);
  await member.maintenance.flush();
  const { ino } = fs.statSync(database);
  await expect(member.maintenance.defragment()).rejects.toThrow(`${database} is damaged`);
  expect(fs.statSync(database).ino).toBe(ino);
  expect(notices).toContain('failed to defragment');
});

it('a member that stops during a verification reports no damage', async () => {
  const member = await open();
  await fill(member, 12);
  const result = member.maintenance.defragment().catch((error) => error.code);
  await member.close();
  expect(await result).toBe('stopped');
});

it('a missing or empty database is named, and the refused start creates none', async () => {
  const member = await open();
  await fill(member, 28);
  await member.close();
  fs.renameSync(database, 'aside');
  await expect(open()).rejects.toThrow(`${database} is missing`);
  expect(fs.existsSync(database)).toBe(false);
  fs.writeFileSync(database, '');
  await expect(open()).rejects.toThrow(`${database} is missing or empty`);
  fs.renameSync('aside', database);
  expect(await valueOf(await open(), 'large/27')).toBe(megabyte);
});
