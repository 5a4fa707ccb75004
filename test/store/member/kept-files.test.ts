import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { listKeptFiles } from '../../../store/member/kept-files.ts';
import { onTestFinished } from '../../support/cleanup.ts';

function createDirectory(...names: string[]): string {
  const root = mkdtempSync(join(tmpdir(), 'frontdesk-kept-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const path of names.map((name) => join(root, name))) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, '');
  }
  return root;
}

const snapshot = (suffix: string): string => `snapshot-20261122T101500.250Z-${suffix}`;

describe('listKeptFiles', () => {
  it('lists replaced, migrated and damaged data by absolute path, but not the data in use', () => {
    const dataDir = createDirectory(
      'member/snap/db',
      'member/snap/db.damaged-1',
      'member/wal/0.wal',
      'member.etcd/snap/db',
      'member.old-1/snap/db',
      'pki/ca.key',
    );
    const kept = ['member.etcd', 'member.old-1', 'member/snap/db.damaged-1'];
    expect(listKeptFiles({ dataDir: relative('.', dataDir) }, 10).toSorted()).toEqual(
      kept.map((name) => join(dataDir, name)).sort(),
    );
  });

  it("lists any writer's snapshots from before the revision, also without a schedule", () => {
    const earlier = ['0123456789ab-r9.db', 'r8.db', 'r9.db.part'].map(snapshot);
    const later = ['0123456789ab-r10.db', 'r11.db'].map(snapshot);
    const dataDir = createDirectory(...[...earlier, ...later].map((name) => `snapshots/${name}`));
    expect(listKeptFiles({ dataDir }, 10)).toEqual(
      earlier.map((name) => join(dataDir, 'snapshots', name)),
    );
  });

  it("lists the snapshots in the schedule's directory", () => {
    const directory = createDirectory(snapshot('r9.db'));
    expect(listKeptFiles({ dataDir: createDirectory(), snapshots: { directory } }, 10)).toEqual([
      join(directory, snapshot('r9.db')),
    ]);
  });

  it('lists nothing for a store in memory', () => {
    expect(listKeptFiles({}, 10)).toEqual([]);
  });
});
