// Streams a snapshot to a peer with backpressure: first the Raft message, then the data chunks.
import type { Clock } from '../../../runtime/time/clock.ts';
import type { SnapshotMessage } from '../transport.ts';
import { cancelCall, encodeGrpcFrame, type OpenCall } from './connection.ts';
import { encodeMessages } from './message-codec.ts';

const timeoutMs = 3_600_000;

/** Resolves when the peer has installed the snapshot, or rejects with PeerCallError. */
export async function streamSnapshot(
  call: OpenCall,
  message: SnapshotMessage,
  chunks: AsyncIterable<Uint8Array>,
  clock: Clock,
): Promise<void> {
  const { stream, response } = call;
  const cancelTimeout = clock.after(timeoutMs, () => {
    cancelCall(stream);
  });
  try {
    await Promise.race([response, writeAll(call, message, chunks)]);
    await response;
  } catch (error) {
    cancelCall(stream);
    throw error;
  } finally {
    cancelTimeout();
  }
}

/** Waits whenever the stream is full, but not after the response, when the peer stops reading. */
async function writeAll(
  { stream, response }: OpenCall,
  message: SnapshotMessage,
  chunks: AsyncIterable<Uint8Array>,
): Promise<void> {
  const write = async (bytes: Uint8Array): Promise<void> => {
    if (stream.write(encodeGrpcFrame(bytes))) return;
    const drained = new Promise<void>((resolve) => stream.once('drain', resolve));
    await Promise.race([drained, response]);
  };
  await write(encodeMessages([message]));
  for await (const chunk of chunks) await write(chunk);
  stream.end();
  await response;
}
