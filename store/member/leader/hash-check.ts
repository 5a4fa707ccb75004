// Compares the members' keys and values periodically, like etcd's --corrupt-check-time. It finds
// what a history ID cannot: damaged data, and members that were started from old copies.
import { sleep, type Clock } from '../../../runtime/time/clock.ts';
import type { PeerReply } from '../../consensus/peer-request.ts';
import { noMember, type MemberId } from '../../consensus/raft/message.ts';
import type { Replica } from '../../consensus/replica.ts';
import type { Transport } from '../../consensus/transport.ts';
import { StoreError } from '../../errors.ts';
import type { KeyHash } from '../../state/mvcc/hash-kv.ts';
import type { ClusterEvent } from '../cluster-events.ts';
import type { MemberHealth } from '../health.ts';

export interface HashCheckDeps {
  readonly replica: Replica;
  readonly transport: Transport;
  readonly clock: Clock;
  readonly health: Pick<MemberHealth, 'hasDifferentData'>;
  readonly onEvent: (event: ClusterEvent) => void;
}

const minDefaultIntervalMs = 60_000;
/** A hash reads the whole store, so by default it may take only this share of the time. */
const maxDefaultTimeShare = 0.002;
const requestTimeoutMs = 300_000;
const verdictRepeatMs = 500;

/** A member that has applied the leader's log and still lacks the revision has different data. */
type MemberHash = number | 'revision-missing';

export class HashCheck {
  /** The number of checks in which at least one follower's hash could be compared. */
  completedCount = 0;
  readonly #deps: HashCheckDeps;
  readonly #corruptCheckMs: number;
  /** The followers whose last comparable hash differed from this member's. */
  readonly #differing = new Set<MemberId>();
  /** The members whose last verdict from this leader was that they differ from the majority. */
  readonly #blamed = new Set<MemberId>();
  #lastHashMs = 0;

  /** @param corruptCheckMs see MemberOptions. */
  constructor(deps: HashCheckDeps, corruptCheckMs = 0) {
    this.#deps = deps;
    this.#corruptCheckMs = corruptCheckMs;
  }

  get mismatchCount(): number {
    const { isLeader, otherMembers } = this.#deps.replica;
    return isLeader ? otherMembers.filter(({ id }) => this.#differing.has(id)).length : 0;
  }

  /** Runs until `signal` aborts. `onError` receives the error of a check that could not finish. */
  async run(signal: AbortSignal, onError: (error: unknown) => void): Promise<void> {
    const { replica } = this.#deps;
    for (;;) {
      const defaultMs = Math.max(minDefaultIntervalMs, this.#lastHashMs / maxDefaultTimeShare);
      await this.#waitForNextCheck(this.#corruptCheckMs || defaultMs, signal);
      if (signal.aborted) return;
      if (!replica.isLeading || replica.otherMembers.length === 0) continue;
      try {
        await this.#check();
      } catch (error) {
        // A StoreError means that a compaction, an election or a shutdown interrupted the check.
        if (!(error instanceof StoreError)) onError(error);
      }
    }
  }

  /** A member forgets its verdict when it restarts, so the leader repeats it in the meantime. */
  async #waitForNextCheck(intervalMs: number, signal: AbortSignal): Promise<void> {
    const { replica, clock } = this.#deps;
    let remainingMs = intervalMs;
    while (this.#blamed.size > 0 && remainingMs > verdictRepeatMs) {
      await sleep(clock, verdictRepeatMs, signal);
      if (signal.aborted) return;
      remainingMs -= verdictRepeatMs;
      // Another leader may reach another verdict.
      if (!replica.isLeading) this.#blamed.clear();
      for (const { id } of replica.otherMembers)
        if (this.#blamed.has(id)) this.#sendVerdict(id, true);
    }
    await sleep(clock, remainingMs, signal);
  }

  async #check(): Promise<void> {
    const { replica, clock, onEvent } = this.#deps;
    const startedMs = clock.monotonic();
    const own = await replica.machine.reader.hashKv(replica.machine.revision);
    this.#lastHashMs = clock.monotonic() - startedMs;

    const hashes = new Map<MemberId, MemberHash>([[replica.identity.memberId, own.hash]]);
    for (const { id } of replica.otherMembers) {
      const hash = await this.#fetchHash(id, own);
      if (hash === 'not-comparable') continue;
      hashes.set(id, hash);
      if (hash === own.hash) this.#differing.delete(id);
      else this.#differing.add(id);
    }
    if (hashes.size > 1) this.completedCount++;
    const verdicts = compareWithMajority(hashes, replica.membership.voters);
    for (const [member, isDifferent] of verdicts) {
      if (isDifferent) this.#blamed.add(member);
      else this.#blamed.delete(member);
      this.#sendVerdict(member, isDifferent);
    }
    if (new Set(hashes.values()).size === 1) return;

    const minority = [...verdicts.keys()].filter((id) => verdicts.get(id));
    const members = replica.machine.members.list().filter(({ id }) => minority.includes(id));
    onEvent({ type: 'hash-mismatch', revision: own.hashRevision, members });
    if (this.#corruptCheckMs === 0) return;
    // As in etcd, an alarm for member 0 stands for the whole cluster.
    for (const member of minority.length > 0 ? minority : [noMember])
      await replica.propose({ type: 'alarm', action: 'activate', alarm: 'corrupt', member });
  }

  /** Every check sends each member its verdict, so a lost one needs no retry. */
  #sendVerdict(member: MemberId, isDifferent: boolean): void {
    const { replica, transport, health } = this.#deps;
    if (member === replica.identity.memberId) health.hasDifferentData = isDifferent;
    else
      transport
        .request(member, { type: 'hash-verdict', isDifferent }, replica.requestTimeoutMs)
        .catch(() => undefined);
  }

  async #fetchHash(member: MemberId, own: KeyHash): Promise<MemberHash | 'not-comparable'> {
    const request = { type: 'hash-kv', revision: own.hashRevision } as const;
    try {
      const reply = await this.#deps.transport.request(member, request, requestTimeoutMs);
      // A hash covers only the history since the last compaction.
      const isComparable =
        reply.type === 'hash-kv' && reply.compactRevision === own.compactRevision;
      return isComparable ? reply.hash : 'not-comparable';
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      // Otherwise the member is down, or has compacted the revision.
      return error.code === 'future-revision' ? 'revision-missing' : 'not-comparable';
    }
  }
}

/** Serves a 'hash-kv' request, after applying everything that the leader had committed. */
export async function readHashKv(replica: Replica, revision: number): Promise<PeerReply> {
  await replica.confirmRead();
  const { hash, compactRevision } = await replica.machine.reader.hashKv(revision);
  return { type: 'hash-kv', hash, compactRevision };
}

/** Returns whether each member differs from a majority of the voters, or nothing without one. */
function compareWithMajority(
  hashes: ReadonlyMap<MemberId, MemberHash>,
  voters: readonly MemberId[],
): ReadonlyMap<MemberId, boolean> {
  const majorityHash = [...hashes.values()].find(
    (hash) => 2 * voters.filter((id) => hashes.get(id) === hash).length > voters.length,
  );
  if (majorityHash === undefined) return new Map();
  return new Map([...hashes].map(([id, hash]) => [id, hash !== majorityHash]));
}
