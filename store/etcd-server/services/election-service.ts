// Implements v3electionpb.Election. The first candidate in the queue (lock-queue.ts) is the leader,
// and its key's create revision identifies its leadership.
import type { StoreNode } from '../../member-api.js';
import {
  CallError,
  statusCode,
  stream,
  unary,
  type Call,
  type Incoming,
  type Outgoing,
  type Served,
} from '../handler-types.js';
import type { LeaderKey, LeaderRequest, LeaderResponse } from '../messages.js';
import { headerOf } from './headers.js';
import { keyValueOf } from './kv-responses.js';
import { leaderOf, leadersOf } from './election-observe.js';
import { leave, lineOf, madeAt, standInLine } from './lock-queue.js';

const refusal = (why: string): CallError => new CallError(statusCode.unknown, why);

export function electionService(node: StoreNode): readonly Served[] {
  const storeOf = async (call: Call) => node.storeFor(await call.caller());
  return [
    unary('v3electionpb.Election/Campaign', async ({ name, lease, value }, call) => {
      const place = await standInLine(await storeOf(call), { name, lease, value }, call.signal);
      if (place === undefined) throw refusal('election: not leader');
      const leader = { name, key: place.key, rev: place.since, lease: place.lease };
      return { header: headerOf(node), leader };
    }),
    unary('v3electionpb.Election/Proclaim', async ({ leader, value }, call) => {
      const { key, rev, lease } = known(leader);
      // If the request has no lease, the key keeps its current lease.
      const bound = lease === 0n ? { ignoreLease: true } : { lease };
      const store = await storeOf(call);
      const { succeeded, revision } = await store.txn({
        compare: [madeAt(key, rev)],
        success: [{ type: 'put', key, value, ...bound }],
        failure: [],
      });
      if (!succeeded) throw refusal('election: not leader');
      return { header: headerOf(node, revision) };
    }),
    unary('v3electionpb.Election/Resign', async ({ leader }, call) => {
      const { key, rev } = known(leader);
      return { header: headerOf(node, await leave(await storeOf(call), { key, since: rev })) };
    }),
    unary('v3electionpb.Election/Leader', async ({ name }, call) => {
      const { kv, revision } = await leaderOf(await storeOf(call), lineOf(name));
      if (kv === undefined) throw refusal('election: no leader');
      return { header: headerOf(node, revision), kv: keyValueOf(kv) };
    }),
    stream('v3electionpb.Election/Observe', (call, out) => observe(node, call, out)),
  ];
}

function known(leader: LeaderKey | undefined): LeaderKey {
  if (leader === undefined) throw refusal('"leader" field must be provided');
  return leader;
}

/** Streams leader changes with backpressure. */
function observe(
  node: StoreNode,
  call: Call,
  out: Outgoing<LeaderResponse>,
): Incoming<LeaderRequest> {
  const over = new AbortController();
  let resume = (): void => undefined;
  const run = async (name: Uint8Array): Promise<void> => {
    const store = node.storeFor(await call.caller());
    for await (const { kv, revision } of leadersOf(store, name, over.signal)) {
      const room = new Promise<void>((resolve) => {
        resume = resolve;
      });
      const hasRoom = out.send({ header: headerOf(node, revision), kv: keyValueOf(kv) });
      if (!hasRoom && !over.signal.aborted) await room;
    }
  };
  return {
    message({ name }) {
      run(name).catch((error: unknown) => {
        out.end(error);
      });
    },
    // The client sends only one message, so the stream continues.
    halfClosed: () => undefined,
    drained() {
      resume();
    },
    closed() {
      over.abort();
      resume();
    },
  };
}
