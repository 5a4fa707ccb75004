// Connects a member's options to the directory of its scheduled snapshots.
import { join } from 'node:path';
import { SnapshotDirectory } from '../backup/snapshot-directory.ts';
import { SnapshotSpace } from '../backup/snapshot-space.ts';
import type { MemberOptions } from './options.ts';

export interface SnapshotFiles {
  readonly directory: SnapshotDirectory;
  /** Undefined without a data directory. */
  readonly space: SnapshotSpace | undefined;
}

type Options = Pick<MemberOptions, 'dataDir' | 'snapshots' | 'onNotice' | 'onSnapshotFailed'>;

/** Without a schedule, the default directory may still hold the snapshots of an earlier run. */
export function openSnapshotFiles(options: Options): SnapshotFiles | undefined {
  const { dataDir, snapshots, onNotice, onSnapshotFailed } = options;
  const path = snapshots?.directory ?? (dataDir && join(dataDir, 'snapshots'));
  if (path === undefined) return undefined;
  const directory = new SnapshotDirectory(path, dataDir);
  if (dataDir === undefined) return { directory, space: undefined };
  const space = new SnapshotSpace({
    directory,
    dataDir,
    onDeleted: (file) =>
      onNotice?.('deleted an older snapshot, because the disk is nearly full', { path: file }),
    onFailed: (error) => onSnapshotFailed?.(error),
  });
  return { directory, space };
}
