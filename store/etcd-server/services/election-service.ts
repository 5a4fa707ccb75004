// Implements v3electionpb.Election. The first candidate in the queue (lock-queue.ts) is the leader,
// and its key's create revision identifies its leadership.
import type { MemberApi } from '../../member-api.ts';
import {
  CallError,
  statusCode,
  stream,
  unary,
  type Call,
  type StreamListener,
  type ResponseStream,
  type MethodHandler,
} from '../handler-types.ts';
import type { LeaderKey, LeaderRequest, LeaderResponse } from '../messages.ts';
import { responseHeader } from './headers.ts';
import { toWireKeyValue } from './kv-responses.ts';
import { readElectionLeader, observeLeaders } from './election-observe.ts';
import { leaveQueue, queueRange, createdAt, acquireInQueue } from './lock-queue.ts';

const electionError = (message: string): CallError => new CallError(statusCode.unknown, message);

export function electionService(node: MemberApi): readonly MethodHandler[] {
  const storeOf = async (call: Call) => node.storeFor(await call.caller());
  return [
    unary('v3electionpb.Election/Campaign', async ({ name, lease, value }, call) => {
      const entry = await acquireInQueue(await storeOf(call), { name, lease, value }, call.signal);
      if (entry === undefined) throw electionError('election: not leader');
      const leader = { name, key: entry.key, rev: entry.createRevision, lease: entry.lease };
      return { header: responseHeader(node), leader };
    }),
    unary('v3electionpb.Election/Proclaim', async ({ leader, value }, call) => {
      const { key, rev, lease } = requireLeaderKey(leader);
      // If the request has no lease, the key keeps its current lease.
      const bound = lease === 0n ? { ignoreLease: true } : { lease };
      const store = await storeOf(call);
      const { succeeded, revision } = await store.txn({
        compare: [createdAt(key, rev)],
        success: [{ type: 'put', key, value, ...bound }],
        failure: [],
      });
      if (!succeeded) throw electionError('election: not leader');
      return { header: responseHeader(node, revision) };
    }),
    unary('v3electionpb.Election/Resign', async ({ leader }, call) => {
      const { key, rev } = requireLeaderKey(leader);
      return {
        header: responseHeader(
          node,
          await leaveQueue(await storeOf(call), { key, createRevision: rev }),
        ),
      };
    }),
    unary('v3electionpb.Election/Leader', async ({ name }, call) => {
      const { kv, revision } = await readElectionLeader(await storeOf(call), queueRange(name));
      if (kv === undefined) throw electionError('election: no leader');
      return { header: responseHeader(node, revision), kv: toWireKeyValue(kv) };
    }),
    stream('v3electionpb.Election/Observe', (call, out) => observe(node, call, out)),
  ];
}

function requireLeaderKey(leader: LeaderKey | undefined): LeaderKey {
  if (leader === undefined) throw electionError('"leader" field must be provided');
  return leader;
}

/** Streams leader changes with backpressure. */
function observe(
  node: MemberApi,
  call: Call,
  out: ResponseStream<LeaderResponse>,
): StreamListener<LeaderRequest> {
  const abort = new AbortController();
  let resume = (): void => undefined;
  const run = async (name: Uint8Array): Promise<void> => {
    const store = node.storeFor(await call.caller());
    for await (const { kv, revision } of observeLeaders(store, name, abort.signal)) {
      const writable = new Promise<void>((resolve) => {
        resume = resolve;
      });
      const canSend = out.send({ header: responseHeader(node, revision), kv: toWireKeyValue(kv) });
      if (!canSend && !abort.signal.aborted) await writable;
    }
  };
  return {
    message({ name }) {
      run(name).catch((error: unknown) => {
        out.end(error);
      });
    },
    // The client sends only one message, so the stream continues.
    drained() {
      resume();
    },
    closed() {
      abort.abort();
      resume();
    },
  };
}
