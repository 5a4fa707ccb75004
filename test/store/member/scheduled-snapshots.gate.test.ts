import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from '../../support/cleanup.ts';
import { until } from '../../support/until.ts';
import { TestNodes } from './test-nodes.ts';

it('a member without a quorum takes no scheduled snapshot, and keeps the confirmed one', async () => {
  const nodes = new TestNodes();
  onTestFinished(() => nodes.close());
  await nodes.bootstrap('a', 'b');
  await nodes.stop('a');
  const directory = join(nodes.root, 'snapshots');
  const failures = [];
  const a = await nodes.start('a', {
    snapshots: { directory, intervalMs: 1000, retention: 1 },
    onSnapshotFailed: (error) => failures.push(error.code),
  });
  const put = { type: 'put', key: Buffer.from('key'), value: Buffer.from('value') };
  await a.store.txn({ compare: [], success: [put], failure: [] });
  const saved = () => a.metrics().find(({ name }) => name === 'frontdesk_snapshot_last_revision');
  const before = JSON.stringify(saved());
  a.snapshotSchedule.start();
  await until(() => JSON.stringify(saved()) !== before);
  await nodes.stop('b');
  await until(() => failures.length > 0);
  const files = readdirSync(directory);
  await until(() => failures.length > 2);
  expect(failures.at(-1)).toBe('no-leader');
  expect(readdirSync(directory)).toEqual(files);
  expect(files.filter((name) => name.endsWith('.db'))).toHaveLength(1);
});

it("a member's schedule continues from its own last snapshot, but not from another cluster's", async () => {
  const nodes = new TestNodes();
  onTestFinished(() => nodes.close());
  const options = {
    snapshots: { directory: join(nodes.root, 'snapshots'), intervalMs: 1e7, retention: 1 },
  };
  const lastRevisionOf = (member) =>
    JSON.stringify(
      member.metrics().find(({ name }) => name === 'frontdesk_snapshot_last_revision'),
    );
  await nodes.bootstrap('a');
  await nodes.stop('a');
  const a = await nodes.start('a', options);
  const none = lastRevisionOf(a);
  const put = { type: 'put', key: Buffer.from('key'), value: Buffer.from('value') };
  await a.store.txn({ compare: [], success: [put], failure: [] });
  a.snapshotSchedule.start();
  await until(() => lastRevisionOf(a) !== none);
  const saved = lastRevisionOf(a);
  await nodes.stop('a');
  expect(lastRevisionOf(await nodes.start('a', options))).toBe(saved);
  await nodes.bootstrap('b');
  await nodes.stop('b');
  const notices = [];
  const onNotice = (_message, { advice }) => notices.push(advice);
  expect(lastRevisionOf(await nodes.start('b', { ...options, onNotice }))).toBe(none);
  expect(notices).toContainEqual(
    expect.stringMatching(/recover --data-dir=\S+b --from=.*snapshot-.*\.db$/),
  );
});

it("members that share a directory delete only their own files, and none of 0.12.0's", async () => {
  const nodes = new TestNodes();
  onTestFinished(() => nodes.close());
  const directory = join(nodes.root, 'snapshots');
  const foreign = [
    '-r2.db',
    '-r2.db.part',
    '-0123456789ab-r2.db',
    '-0123456789ab-r2.db.0123abcd.part',
  ].map((end) => `snapshot-20200101T000000.000Z${end}`);
  mkdirSync(directory);
  for (const name of foreign) writeFileSync(join(directory, name), '');
  await nodes.bootstrap('a', 'b');
  const options = { snapshots: { directory, intervalMs: 1e7, retention: 1 } };
  const members = [];
  for (const name of ['a', 'b']) {
    await nodes.stop(name);
    members.push(await nodes.start(name, options));
  }
  const put = { type: 'put', key: Buffer.from('key'), value: Buffer.from('value') };
  const saveNext = async (member) => {
    const { revision } = await member.store.txn({ compare: [], success: [put], failure: [] });
    await member.snapshotSchedule.run();
    return revision;
  };
  await saveNext(members[0]);
  const revisions = [await saveNext(members[0]), await saveNext(members[1])];
  const names = readdirSync(directory).filter((name) => name !== '.gitignore');
  expect(names).toEqual(expect.arrayContaining(foreign));
  // Both files can have the same time, so their names have no fixed order.
  const own = names.filter((name) => !foreign.includes(name));
  expect(own.map((name) => Number(/-r(\d+)\.db$/.exec(name)?.[1])).sort()).toEqual(revisions);
});
