// Implements v3lockpb.Lock. The first entry in the queue (lock-queue.ts) holds the lock.
import type { MemberApi } from '../../member-api.ts';
import { CallError, statusCode, unary, type MethodHandler } from '../handler-types.ts';
import { responseHeader } from './headers.ts';
import { acquireInQueue } from './lock-queue.ts';

const emptyValue = new Uint8Array(0);

export function lockService(node: MemberApi): readonly MethodHandler[] {
  return [
    unary('v3lockpb.Lock/Lock', async ({ name, lease }, call) => {
      const store = node.storeFor(await call.caller());
      const entry = await acquireInQueue(store, { name, lease, value: emptyValue }, call.signal);
      if (entry === undefined) throw new CallError(statusCode.unknown, 'mutex: session is expired');
      return { header: responseHeader(node), key: entry.key };
    }),
    unary('v3lockpb.Lock/Unlock', async ({ key }, call) => {
      const store = node.storeFor(await call.caller());
      const success = [{ type: 'delete', key }] as const;
      const { revision } = await store.txn({ compare: [], success, failure: [] });
      return { header: responseHeader(node, revision) };
    }),
  ];
}
