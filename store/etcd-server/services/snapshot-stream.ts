// Implements Maintenance.Snapshot. It streams the backup in 32 KiB chunks with backpressure,
// followed by its SHA-256.
import { createHash } from 'node:crypto';
import type { NodeSnapshot, StoreNode } from '../../member-api.js';
import type { Call, Incoming, Outgoing } from '../handler-types.js';
import type { SnapshotRequest, SnapshotResponse } from '../messages.js';
import { storageVersion } from '../version.js';
import type { LongAnswers } from './response-memory-budget.js';

const blobBytes = 32 * 1024;
/**
 * The budget charged per snapshot. It exceeds the actual memory use, because a snapshot also pins
 * old pages in the database file.
 */
const snapshotBytes = 16 * 2 ** 20;
/** Allows four concurrent snapshots. Further requests wait. */
export const snapshotsBytesMax = 4 * snapshotBytes;

export function snapshotStream(
  node: StoreNode,
  answers: LongAnswers,
  call: Call,
  out: Outgoing<SnapshotResponse>,
): Incoming<SnapshotRequest> {
  let isOver = false;
  let resume = (): void => undefined;
  const send = async (blob: Uint8Array, remaining_bytes: number): Promise<void> => {
    if (out.send({ blob, remaining_bytes, version: storageVersion }) || isOver) return;
    await new Promise<void>((resolve) => {
      resume = resolve;
    });
  };
  const run = async (): Promise<void> => {
    const snapshot = await answers.give(call, async (size): Promise<NodeSnapshot> => {
      const caller = await call.caller();
      size.addBytes(snapshotBytes);
      return node.maintenance.snapshot(caller);
    });
    const hash = createHash('sha256');
    let remaining = snapshot.sizeBytes;
    for await (const blob of inBlobs(snapshot.chunks)) {
      if (isOver) return;
      hash.update(blob);
      remaining -= blob.length;
      await send(blob, remaining);
    }
    await send(hash.digest(), 0);
    out.end();
  };
  return {
    message() {
      run().catch((error: unknown) => {
        out.end(error);
      });
    },
    halfClosed: () => undefined,
    drained() {
      resume();
    },
    closed() {
      isOver = true;
      resume();
    },
  };
}

/** Re-chunks the bytes into blobs of a fixed size. The last may be shorter. */
async function* inBlobs(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let rest: Uint8Array = new Uint8Array(0);
  for await (const chunk of chunks) {
    let bytes = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
    for (; bytes.length >= blobBytes; bytes = bytes.subarray(blobBytes))
      yield bytes.subarray(0, blobBytes);
    rest = bytes;
  }
  if (rest.length > 0) yield rest;
}
