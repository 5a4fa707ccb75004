// Records that another cluster has stopped the run in which this member created its own. Without
// that record, a supervisor's restart would make the member an established server.
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { syncPath } from '../../../runtime/files/sync-path.ts';

/** It is in `member/`, so that it goes away with the data that it describes. */
const markerPath = (dataDir: string): string => join(dataDir, 'member', 'disputed');

export const isMarkedDisputed = (dataDir: string): boolean => existsSync(markerPath(dataDir));

export function markDisputed(dataDir: string): void {
  writeFileSync(markerPath(dataDir), '', { mode: 0o600, flush: true });
  syncPath(join(dataDir, 'member'));
}
