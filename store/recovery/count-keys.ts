// Counts the live keys of a snapshot. Unlike `snapshot status`, it keeps few of their names in
// memory, because the versions and the last compaction say enough about most entries.
import { keyToString } from '../backend/sorted-map.ts';
import type { BboltFile } from '../backup/bbolt-reader.ts';
import { metaKey, revisionImpliedBy } from '../backup/buckets.ts';
import { decodeKeyValue } from '../state/codec.ts';
import { parseRevisionKey } from '../state/mvcc/revision.ts';

export function countKeys(file: BboltFile): number {
  const meta = [...(file.entries('meta') ?? [])];
  const [scheduled = 0, finished = 0] = [metaKey.scheduled, metaKey.finished].map((name) => {
    const entry = meta.find(({ key }) => name.equals(key));
    return entry && revisionImpliedBy('meta', entry);
  });
  // Below a finished compaction, each entry is another key. A running one has left some history.
  const distinctBelow = finished >= scheduled ? finished : 0;
  const completeAbove = Math.max(scheduled, finished);
  const names = new Set<string>();
  let count = 0;
  for (const entry of file.entries('key') ?? []) {
    const { main, tombstone } = parseRevisionKey(entry.key);
    const { key, version } = decodeKeyValue(entry.value);
    // A revision bump writes an entry without a key.
    if (key.length === 0) continue;
    if (main > completeAbove) count += tombstone ? -1 : Number(version === 1);
    else if (main < distinctBelow) count += Number(!tombstone);
    else if (tombstone) names.delete(keyToString(key));
    else names.add(keyToString(key));
  }
  return count + names.size;
}
