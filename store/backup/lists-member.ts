// Tells whether a snapshot is from a member's cluster. A join and a recovery give it a new ID.
import { openBbolt } from './bbolt-reader.ts';
import { readMemberEntry } from './buckets.ts';
import { openFile } from './byte-source.ts';
import { withoutDigest } from './digest.ts';

/** Reads only a few pages. A file that cannot be read is no backup, so the result is then false. */
export function listsMember(path: string, memberId: bigint): boolean {
  try {
    const source = openFile(path);
    try {
      const entries = openBbolt(withoutDigest(source)).entries('members') ?? [];
      return [...entries].some((entry) => readMemberEntry(entry).id === memberId);
    } finally {
      source.close();
    }
  } catch {
    return false;
  }
}
