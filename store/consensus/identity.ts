// Derives member and cluster IDs as etcd does, so that the same flags produce the same IDs. A
// member ID is the first 8 bytes of the SHA-1 of the sorted peer URLs and the cluster token.
import { createHash } from 'node:crypto';
import { compareAscending } from '../../runtime/collections/compare.ts';
import type { MemberId } from './raft/message.ts';

/** Formats a member ID or a cluster ID as etcdctl does. */
export const formatId = (id: bigint): string => id.toString(16);

const sha1Prefix = (parts: readonly (string | Uint8Array)[]): bigint => {
  const hash = createHash('sha1');
  for (const part of parts) hash.update(part);
  return hash.digest().readBigUInt64BE(0);
};

/**
 * @param addedAtSeconds the Unix time at which a member joins an existing cluster. It gives a
 * re-added member a new ID.
 */
export function computeMemberId(
  peerUrls: readonly string[],
  clusterToken: string,
  addedAtSeconds?: number,
): MemberId {
  const parts = [[...peerUrls].sort().join(''), clusterToken];
  return sha1Prefix(addedAtSeconds === undefined ? parts : [...parts, String(addedAtSeconds)]);
}

export function computeClusterId(members: readonly MemberId[]): bigint {
  const sorted = [...members].sort(compareAscending);
  return sha1Prefix(
    sorted.map((id) => {
      const bytes = new Uint8Array(8);
      new DataView(bytes.buffer).setBigUint64(0, id);
      return bytes;
    }),
  );
}
