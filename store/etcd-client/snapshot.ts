// Streams a snapshot (the database followed by its SHA-256) from etcd. Only the first endpoint is
// used, because the files of two members need not be byte-identical.
import { Metadata, status } from '@grpc/grpc-js';
import { systemClock, type Clock } from '../../runtime/time/clock.ts';
import { EtcdUnreachableError } from '../errors.ts';
import { methodType } from '../etcd-server/codec.ts';
import { staleSnapshotWarning } from '../recovery-advice.ts';
import type { EtcdClientOptions } from './connect.ts';
import { Endpoint } from './endpoint.ts';
import { Endpoints } from './endpoints.ts';
import { classifyFailure, type CallStatus } from './error-mapping.ts';
import { AuthTokenCache } from './token.ts';

const method = methodType('etcdserverpb.Maintenance/Snapshot');
const rangeMethod = methodType('etcdserverpb.KV/Range');
const catchUpTimeoutMs = 10_000;

/**
 * Yields the snapshot in chunks, with backpressure.
 * @param onWarning is called if the snapshot may lack acknowledged writes.
 * @throws TypeError for an invalid URL, EtcdUnreachableError or StoreError.
 */
export async function* fetchSnapshot(
  options: EtcdClientOptions,
  onWarning: (text: string) => void,
): AsyncGenerator<Uint8Array> {
  const clock = options.clock ?? systemClock;
  const [url = ''] = options.endpoints;
  const endpoint = new Endpoint(url, options.tls, clock);
  try {
    const metadata = new Metadata();
    if (options.user) {
      const token = new AuthTokenCache(new Endpoints([endpoint]), options.user, clock);
      metadata.set('token', await token.value());
    }
    const failure = await catchUp(endpoint, metadata, clock);
    if (failure) onWarning(staleSnapshotWarning(failure.message));
    const call = endpoint.client.makeServerStreamRequest(
      method.path,
      (bytes: Buffer): Buffer => bytes,
      (bytes: Buffer) => method.response.decode(bytes).blob,
      method.request.encode({}),
      metadata,
    );
    try {
      // Safe because the decoder returns bytes.
      for await (const blob of call) yield blob as Uint8Array;
    } finally {
      call.cancel();
    }
  } catch (error) {
    if (!isCallStatus(error)) throw error;
    // The details name the member's damaged file, and the remedy.
    if (error.code === status.DATA_LOSS)
      throw new Error(`${url}: ${error.details}`, { cause: error });
    const { error: storeError, mayHaveRun } = classifyFailure(error);
    throw storeError.code === 'stopped' && !mayHaveRun
      ? new EtcdUnreachableError(url, storeError)
      : storeError;
  } finally {
    endpoint.close();
  }
}

/**
 * Makes the member apply every acknowledged write with a linearizable read, because etcd's Snapshot
 * call needs no quorum. Resolves to the error if the read fails.
 */
function catchUp(
  endpoint: Endpoint,
  credentials: Metadata,
  clock: Clock,
): Promise<Error | undefined> {
  const metadata = credentials.clone();
  // A member without a leader then fails at once.
  metadata.set('hasleader', 'true');
  return new Promise((resolve) => {
    endpoint.client.makeUnaryRequest(
      rangeMethod.path,
      (bytes: Buffer): Buffer => bytes,
      (bytes: Buffer): Buffer => bytes,
      rangeMethod.request.encode({ key: Uint8Array.of(0), count_only: true }),
      metadata,
      { deadline: clock.now() + catchUpTimeoutMs },
      (error) => {
        resolve(error ? classifyFailure(error).error : undefined);
      },
    );
  });
}

function isCallStatus(error: unknown): error is CallStatus {
  return typeof error === 'object' && error !== null && 'code' in error && 'details' in error;
}
