// Implements Maintenance.Snapshot. It streams the backup in 32 KiB chunks with backpressure,
// followed by its SHA-256.
import { createHash } from 'node:crypto';
import type { NodeSnapshot, MemberApi } from '../../member-api.js';
import type { PartialMessage } from '../codec.js';
import type { Call } from '../handler-types.js';
import type { SnapshotResponse } from '../messages.js';
import { storageVersion } from '../version.js';
import { throwMaintenanceError } from './maintenance-responses.js';
import type { ResponseMemoryBudget } from './response-memory-budget.js';

const blobBytes = 32 * 1024;
/**
 * The budget charged per snapshot. It exceeds the actual memory use, because a snapshot also pins
 * old pages in the database file.
 */
const snapshotBytes = 16 * 2 ** 20;
/** Allows four concurrent snapshots. Further requests wait. */
export const snapshotBudgetBytes = 4 * snapshotBytes;

export async function* snapshotStream(
  node: MemberApi,
  budget: ResponseMemoryBudget,
  call: Call,
): AsyncGenerator<PartialMessage<SnapshotResponse>> {
  const snapshot = await budget.run(call, async (reservation): Promise<NodeSnapshot> => {
    const caller = await call.caller();
    reservation.addBytes(snapshotBytes);
    return node.maintenance.snapshot(caller).catch(throwMaintenanceError);
  });
  const hash = createHash('sha256');
  let remaining = snapshot.sizeBytes;
  for await (const blob of rechunk(snapshot.chunks)) {
    hash.update(blob);
    remaining -= blob.length;
    yield { blob, remaining_bytes: remaining, version: storageVersion };
  }
  yield { blob: hash.digest(), remaining_bytes: 0, version: storageVersion };
}

/** Re-chunks the bytes into blobs of a fixed size. The last may be shorter. */
async function* rechunk(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let rest: Uint8Array = new Uint8Array(0);
  for await (const chunk of chunks) {
    let bytes = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
    for (; bytes.length >= blobBytes; bytes = bytes.subarray(blobBytes))
      yield bytes.subarray(0, blobBytes);
    rest = bytes;
  }
  if (rest.length > 0) yield rest;
}
