// Implements Maintenance.Snapshot. It streams the backup in 32 KiB chunks with backpressure,
// followed by its SHA-256.
import { createHash } from 'node:crypto';
import type { MemberApi } from '../../member-api.ts';
import type { PartialMessage } from '../codec.ts';
import type { Call } from '../handler-types.ts';
import type { SnapshotResponse } from '../messages.ts';
import { storageVersion } from '../version.ts';
import { throwMaintenanceError } from './maintenance-responses.ts';

const blobBytes = 32 * 1024;

export async function* snapshotStream(
  node: MemberApi,
  call: Call,
): AsyncGenerator<PartialMessage<SnapshotResponse>> {
  const caller = await call.caller();
  await call.hold.reserveSnapshot();
  const snapshot = await node.maintenance.snapshot(caller).catch(throwMaintenanceError);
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
