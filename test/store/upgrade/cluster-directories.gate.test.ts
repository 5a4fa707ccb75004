// Opens the directories of three members of 0.4.0 (see record-cluster.ts), which had no history ID.
// Two of them were killed, and the third lacks the last write.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from '../../support/cleanup.ts';
import { program } from '../../support/program.ts';
import { until } from '../../support/until.ts';
import { fixturePath } from './server.ts';
import { names, recordedPeerUrls, ThreeMembers } from './three-members.ts';

it('three members of 0.4.0 open with every write, and agree on a new history ID', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'frontdesk-upgrade-'));
  const cluster = new ThreeMembers(directory, recordedPeerUrls);
  onTestFinished(async () => {
    await cluster.killAll();
    rmSync(directory, { recursive: true });
  });
  execFileSync('tar', ['-xzf', fixturePath('cluster-f2188568.tgz'), '-C', directory]);
  const expected = JSON.parse(readFileSync(join(directory, 'expected.json'), 'utf8'));
  // A backup omits the ID, so the test looks for it in the database file.
  const hasId = (name) =>
    readFileSync(join(cluster.dataDirOf(name), 'member/snap/db')).includes('historyId');
  expect(names.filter(hasId)).toEqual([]);

  await cluster.startAll(program);
  expect(expected).toHaveLength(4);
  for (const name of names) expect(await cluster.readAll(name)).toEqual(expected);
  await until(() => names.every(hasId), 30_000);
  await cluster.put('c', 'written after the upgrade');
  expect(cluster.log).not.toMatch(/hash mismatch|different history/);

  // The ID keeps a member out of a cluster that was bootstrapped again with the same flags.
  await cluster.killAll();
  for (const name of ['b', 'c']) rmSync(cluster.dataDirOf(name), { recursive: true });
  await Promise.all([cluster.start('b', program), cluster.start('c', program)]);
  await expect(cluster.start('a', program)).rejects.toThrow(
    'a different history than that of b and c',
  );
});
