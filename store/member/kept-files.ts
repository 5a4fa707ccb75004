// Lists the copies of earlier data that a member never deletes by itself.
import { globSync } from 'node:fs';
import { resolve } from 'node:path';
import { listReplacedData } from '../replace-member-dir.ts';
import type { MemberOptions } from './options.ts';
import { openSnapshotFiles } from './snapshot-files.ts';

/** Returns the paths of replaced and damaged data, and of any snapshot from before `revision`. */
export function listKeptFiles(
  options: Pick<MemberOptions, 'dataDir' | 'snapshots'>,
  revision: number,
): readonly string[] {
  const { dataDir } = options;
  if (dataDir === undefined) return [];
  const snapshots = openSnapshotFiles(options)?.directory.list() ?? [];
  const movedAside = globSync(['member.etcd*', 'member/snap/db.damaged-*'], { cwd: dataDir });
  return [
    ...listReplacedData(dataDir).map((path) => resolve(path)),
    ...movedAside.map((name) => resolve(dataDir, name)),
    ...snapshots.filter((file) => file.revision < revision).map(({ path }) => resolve(path)),
  ];
}
