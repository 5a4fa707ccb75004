// Measures the key-values of a response, and charges them to the memory that its call holds.
import type { KeyValue, TxnResult } from '../../kv.ts';
import { CallError, statusCode, type Call } from '../handler-types.ts';

/** The size of a key-value's numeric fields. */
export const overheadBytes = 32;
/** etcd's maximum response size, which is the limit of grpc-go. */
const maxResponseBytes = 2 ** 31 - 1;

export function sizeOfKeyValues(kvs: readonly KeyValue[]): number {
  let bytes = 0;
  for (const { key, value } of kvs) bytes += key.length + value.length + overheadBytes;
  return bytes;
}

/** Call it in `ResponseHold.build`. It throws if the response is too large or must start again. */
export function chargeResponse({ hold }: Call, addedBytes: number): void {
  const bytes = hold.builtBytes + addedBytes;
  if (bytes > maxResponseBytes) throw tooLarge({ bytes, bytesMax: maxResponseBytes });
  hold.resize(bytes);
}

export function tooLarge({
  bytes,
  bytesMax: maxBytes,
}: Required<TxnResult>['truncated']): CallError {
  const message = `grpc: trying to send message larger than max (${bytes} vs. ${maxBytes})`;
  return new CallError(statusCode.resourceExhausted, message);
}
