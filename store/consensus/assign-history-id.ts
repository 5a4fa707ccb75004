// Gives a cluster its history ID (state/history-id.ts) through the log, where the first proposal
// wins. Members of one history must never get different IDs, although the database of one may lack
// an ID that the others have. So a new ID is proposed only in a new cluster, or after every member
// has reported none.
import { sleep, type Clock } from '../../runtime/time/clock.ts';
import { StoreError } from '../errors.ts';
import { completeHistoryId, isCompleteHistoryId, partialHistoryId } from '../state/history-id.ts';
import type { PeerReply } from './peer-request.ts';
import { noMember } from './raft/message.ts';
import type { Replica } from './replica.ts';
import type { Transport } from './transport.ts';

export interface HistoryIdDeps {
  readonly replica: Replica;
  readonly transport: Transport;
  readonly clock: Clock;
  readonly random: () => number;
}

const retryMs = 100;
const backfillIntervalMs = 1_000;
/** The revision at which an upgraded cluster's log started is not known. */
const unknownRevision = 0;

/**
 * Completes the ID of a new cluster and writes it to disk. A member must call this when it is ready
 * and before it publishes its name, because peers refuse a started member whose history is new.
 * @throws StoreError 'stopped'.
 */
export async function assignHistoryId({ replica, clock, random }: HistoryIdDeps): Promise<void> {
  const { machine } = replica;
  while (machine.members.isHistoryNew) {
    try {
      await propose(replica, completeHistoryId(machine.members.historyId ?? '', random));
    } catch (error) {
      if (!(error instanceof StoreError) || error.code === 'stopped') throw error;
      await sleep(clock, retryMs);
    }
  }
  // No peer can refuse a member that is alone, so its start need not wait for the disk.
  if (replica.otherMembers.length === 0) return;
  // The entry with the ID may still be partly applied, and a flush would then leave it out.
  await replica.whenReady();
  await machine.flush();
}

/**
 * Obtains an ID for a member whose data was stored without one, once all members respond. It
 * runs until `signal` aborts, because a snapshot from a leader without an ID removes this member's.
 */
export async function backfillHistoryId(deps: HistoryIdDeps, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    try {
      if (deps.replica.machine.members.historyId === undefined) await proposeAgreedId(deps);
    } catch (error) {
      // A member is down, so the next attempt asks again.
      if (!(error instanceof StoreError)) throw error;
    }
    await sleep(deps.clock, backfillIntervalMs, signal);
  }
}

/** Serves a 'history-id' request. The reply reflects every entry committed before the request. */
export async function readHistoryId(replica: Replica): Promise<PeerReply> {
  await replica.confirmRead();
  const { historyId } = replica.machine.members;
  return historyId !== undefined && isCompleteHistoryId(historyId)
    ? { type: 'history-id', historyId }
    : { type: 'none' };
}

async function proposeAgreedId({ replica, transport, random }: HistoryIdDeps): Promise<void> {
  await replica.confirmRead();
  const replies = await Promise.all(
    replica.otherMembers.map(({ id }) =>
      transport.request(id, { type: 'history-id' }, replica.requestTimeoutMs),
    ),
  );
  const ids = new Set(replies.flatMap((it) => (it.type === 'history-id' ? [it.historyId] : [])));
  // If the peers disagree, this member cannot tell whose history it shares.
  if (ids.size > 1 || replica.machine.members.historyId !== undefined) return;
  const [id = completeHistoryId(partialHistoryId(unknownRevision), random)] = ids;
  await propose(replica, id);
}

async function propose(replica: Replica, historyId: string): Promise<void> {
  await replica.propose({ type: 'member-update', id: noMember, peerUrls: [], historyId });
}
