// One incarnation of a member: the production replica (WAL, backend, state machine, Raft and
// leases) on simulated dependencies, with a client API on top.
import { StoreError } from '../../store/errors.ts';
import { isReadOnly, type KeyValue, type KeyValueStore } from '../../store/kv.ts';
import type { Command, CommandResult } from '../../store/state/command.ts';
import { randomId } from '../../store/state/history-id.ts';
import type { StateMachine } from '../../store/state/state-machine.ts';
import type { MemberId } from '../../store/consensus/raft/message.ts';
import type {
  ReplicaOptions,
  ReplicaDeps,
  ReplicaStart,
} from '../../store/consensus/replica-deps.ts';
import type { PeerReply, PeerRequest } from '../../store/consensus/peer-request.ts';
import { DamagedReplica, openReplica } from '../../store/consensus/open-replica.ts';
import type { Replica } from '../../store/consensus/replica.ts';
import { assignHistoryId } from '../../store/consensus/assign-history-id.ts';
import { forwardToLeader } from '../../store/member/leader/forward-to-leader.ts';
import { HashCheck, readHashKv } from '../../store/member/leader/hash-check.ts';
import { LeaseExpiry } from '../../store/member/leader/lease-expiry.ts';
import { resolveMemberSettings } from '../../store/member/options.ts';
import { decideStart } from '../../store/member/start/decide-start.ts';
import { describeStoredMember } from '../../store/member/start/start-inputs.ts';
import { simulatedMachines } from './taps.ts';

export type ClientStore = Omit<KeyValueStore, 'status' | 'close'>;

export interface SimulatedNode {
  readonly replica: Replica;
  readonly machine: StateMachine;
  readonly store: ClientStore;
}

/** Short timeouts and frequent log compaction, so that short runs cover many code paths. */
const defaultOptions: ReplicaOptions = {
  heartbeatMs: 50,
  electionMs: 300,
  initialTickAdvance: true,
  maxRequestBytes: 1 << 20,
  machine: {
    quotaBytes: 0,
    leaseCheckpointMs: 700,
    // Makes every range of two or more keys yield at least once.
    sliceBudget: 1,
    flush: { intervalMs: 40, maxOps: 30, maxChunkOps: 8 },
    recent: { maxRevisions: 15, maxBytes: 1 << 20 },
    watchers: { maxWatchers: 100, maxQueueBatches: 4, maxQueueBytes: 1 << 16 },
    compaction: { keysPerBatch: 2, revisionsPerBatch: 4, pauseMs: 5 },
  },
  limits: {
    trailingEntries: 10,
    trailingBytes: 1 << 14,
    compactEveryEntries: 5,
    snapshotChunkBytes: 512,
  },
};

const hashCheckMs = 400;

async function repairIfDamaged(opened: Replica | DamagedReplica): Promise<Replica> {
  if (!(opened instanceof DamagedReplica)) return opened;
  const flags = { ...resolveMemberSettings({ onFatal: () => undefined }), listensForPeers: true };
  try {
    const decision = decideStart(flags, describeStoredMember(opened), { type: 'none' });
    if (decision.type !== 'repair') throw opened.damage;
    return await opened.repair();
  } catch (error) {
    await opened.halt();
    throw error;
  }
}

/** Rejects if the data on disk is inconsistent. */
export async function openNode(
  deps: ReplicaDeps,
  start: ReplicaStart,
  died = new AbortController().signal,
  overrides: Partial<ReplicaOptions> = {},
): Promise<SimulatedNode> {
  const options = { ...defaultOptions, ...overrides };
  const replica = await repairIfDamaged(await openReplica(deps, options, start));
  simulatedMachines.add(replica.machine);
  const { electionMs, machine } = options;
  const leases = new LeaseExpiry(replica, deps.clock, electionMs, machine.leaseCheckpointMs);
  await replica.start(async (request) => {
    if (request.type === 'hash-kv') return readHashKv(replica, request.revision);
    if (request.type !== 'send-snapshot') return handlePeerRequest(leases, request);
    replica.sendSnapshot(request.to);
    return { type: 'none' };
  });
  leases.start();
  publish(replica, deps).catch((error: unknown) => {
    if (!(error instanceof StoreError)) deps.fatal(error);
  });
  const onEvent = (): void => {
    deps.fatal(new Error('the hash check found a mismatch'));
  };
  const health = { hasDifferentData: false };
  const hashCheck = new HashCheck({ ...deps, replica, health, onEvent }, hashCheckMs);
  void hashCheck.run(died, deps.fatal);
  const askLeader = (request: PeerRequest): Promise<PeerReply> =>
    forwardToLeader(
      { ...deps, replica, options },
      (own) => handlePeerRequest(leases, own),
      request,
    );
  return { replica, machine: replica.machine, store: storeOf(replica, askLeader) };
}

/** Takes the steps by which a real member becomes started. */
async function publish(replica: Replica, deps: ReplicaDeps): Promise<void> {
  await replica.whenReady();
  await assignHistoryId({ ...deps, replica });
  const id = replica.identity.memberId;
  const name = `m${String(id)}`;
  const firstStartId = randomId(deps.random);
  await replica.propose({
    type: 'member-publish',
    id,
    name,
    clientUrls: [],
    peerUrls: [],
    firstStartId,
  });
}

function storeOf(
  replica: Replica,
  askLeader: (request: PeerRequest) => Promise<PeerReply>,
): ClientStore {
  const { machine } = replica;
  return {
    async range(query) {
      if (query.linearizable !== false) await replica.confirmRead();
      const kvs: KeyValue[] = [];
      const summary = await machine.reader.rangeTo(query, (slice) => kvs.push(...slice));
      return { ...summary, kvs };
    },
    async txn(txn) {
      if (isReadOnly(txn)) {
        await replica.confirmRead();
        return machine.reader.readTxn(txn);
      }
      return (await write(replica, { type: 'txn', txn }, 'txn')).result;
    },
    watch: (query, signal) => machine.watch(query, signal),
    async compact(revision) {
      return (await write(replica, { type: 'compact', revision }, 'compact')).revision;
    },
    async grantLease(ttlSeconds, id = 1n) {
      const command = { type: 'lease-grant', id, ttlSeconds } as const;
      const { lease, revision } = await write(replica, command, 'lease');
      return { ...lease, revision };
    },
    async keepLeaseAlive(id) {
      const reply = await askLeader({ type: 'lease-renew', id });
      if (reply.type !== 'lease') throw new Error(`unexpected answer ${reply.type}`);
      return reply;
    },
    async revokeLease(id) {
      return (await write(replica, { type: 'lease-revoke', id }, 'revoked')).revision;
    },
  };
}

async function write<T extends CommandResult['type']>(
  replica: Replica,
  command: Command,
  type: T,
): Promise<Extract<CommandResult, { readonly type: T }>> {
  const result = await replica.propose(command);
  if (result.type !== type) throw new Error(`expected ${type}, got ${result.type}`);
  // Safe because the type was just checked.
  return result as Extract<CommandResult, { readonly type: T }>;
}

async function handlePeerRequest(leases: LeaseExpiry, request: PeerRequest): Promise<PeerReply> {
  if (request.type !== 'lease-renew') throw new StoreError('not-capable');
  const lease = await leases.renew(request.id);
  return { type: 'lease', ...lease, keys: [] };
}

/** Returns how many entries `member` is behind this leader, or Infinity if unknown. */
export function lagOf(replica: Replica, member: MemberId): number {
  const progress = replica.progress().find((each) => each.member === member);
  return progress ? replica.commitIndex - progress.match : Infinity;
}
