// Implements v3lockpb.Lock. The first entry in the queue (lock-queue.ts) holds the lock.
import type { StoreNode } from '../../member-api.js';
import { CallError, statusCode, unary, type Served } from '../handler-types.js';
import { headerOf } from './headers.js';
import { standInLine } from './lock-queue.js';

const nothing = new Uint8Array(0);

export function lockService(node: StoreNode): readonly Served[] {
  return [
    unary('v3lockpb.Lock/Lock', async ({ name, lease }, call) => {
      const store = node.storeFor(await call.caller());
      const place = await standInLine(store, { name, lease, value: nothing }, call.signal);
      if (place === undefined) throw new CallError(statusCode.unknown, 'mutex: session is expired');
      return { header: headerOf(node), key: place.key };
    }),
    unary('v3lockpb.Lock/Unlock', async ({ key }, call) => {
      const store = node.storeFor(await call.caller());
      const success = [{ type: 'delete', key }] as const;
      const { revision } = await store.txn({ compare: [], success, failure: [] });
      return { header: headerOf(node, revision) };
    }),
  ];
}
