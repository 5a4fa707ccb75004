// Observes the cluster and emits ClusterEvents. It checks on every change of leader or role, and
// once a second. An outage is reported once, and again if the set of unreachable members changes.
import type { Clock } from '../../runtime/clock.js';
import type { MemberInfo } from '../member-api.js';
import type { MemberId } from '../consensus/raft/message.js';
import type { Replica } from '../consensus/replica.js';
import type { Transport } from '../consensus/transport.js';
import type { ClusterEvent } from './cluster-events.js';
import type { FailedSnapshotNote, SnapshotNote, TransportObserver } from './observed-transport.js';

export interface ClusterLifeParts {
  readonly replica: Replica;
  readonly transport: Transport;
  readonly clock: Clock;
  readonly tell: (event: ClusterEvent) => void;
}

const lookMs = 1_000;
/** An election that finishes within this time is not reported as an outage. */
const leaderlessMs = 1_000;

export class ClusterLife implements TransportObserver {
  readonly #parts: ClusterLifeParts;
  /** Every member seen so far, so that removed members can still be named. */
  readonly #known = new Map<MemberId, MemberInfo>();
  #members: readonly MemberInfo[];
  #leader: { readonly id: MemberId; readonly term: number } | undefined;
  #leaderlessSinceMs: number;
  #hadLeader = false;
  #toldUnreachable = '';
  #compactedTo: number;
  #isReceiving = false;
  #cancel: () => void = () => undefined;
  #stopListening: () => void = () => undefined;

  constructor(parts: ClusterLifeParts) {
    const { machine } = parts.replica;
    this.#parts = parts;
    this.#members = machine.members.list();
    this.#compactedTo = machine.compactRevision;
    this.#leaderlessSinceMs = parts.clock.monotonic();
  }

  start(): void {
    const { clock, replica } = this.#parts;
    const again = (): void => {
      this.#look();
      this.#cancel = clock.after(lookMs, again);
    };
    this.#stopListening = replica.onStateChange(() => {
      this.#look();
    });
    again();
  }

  stop(): void {
    this.#cancel();
    this.#stopListening();
  }

  noteMembers(): void {
    this.#lookAtMembers();
  }

  noteReceiving(isReceiving: boolean): void {
    this.#look();
    this.#isReceiving = isReceiving;
  }

  noteSnapshot({ other, ...snapshot }: SnapshotNote | FailedSnapshotNote): void {
    this.#parts.tell({ ...snapshot, other: this.#memberOf(other) });
  }

  #look(): void {
    this.#lookAtMembers();
    this.#lookAtLeader();
    this.#lookAtMajority();
    this.#lookAtCompaction();
  }

  #lookAtMembers(): void {
    const before = this.#members;
    const now = this.#parts.replica.machine.members.list();
    this.#members = now;
    for (const member of now) this.#known.set(member.id, member);
    // A joining member's first member list does not mean that members were added.
    if (before.length === 0) return;
    const { tell } = this.#parts;
    for (const member of now) {
      const known = before.find(({ id }) => id === member.id);
      if (!known) tell({ type: 'member-added', member });
      else if (known.isLearner && !member.isLearner) tell({ type: 'member-promoted', member });
    }
    for (const member of before)
      if (!now.some(({ id }) => id === member.id)) tell({ type: 'member-removed', member });
  }

  #lookAtLeader(): void {
    const { replica, clock, tell } = this.#parts;
    const { leader: id, term } = replica;
    const before = this.#leader;
    // A joining member learns the leader's ID before it has the member list.
    if (this.#members.length === 0) return;
    if (replica.hasLeader) {
      if (before?.id === id && before.term === term) return;
      this.#leader = { id, term };
      this.#hadLeader = true;
      this.#toldUnreachable = '';
      tell({ type: 'elected', leader: this.#memberOf(id), term });
    } else if (before) {
      this.#leader = undefined;
      this.#leaderlessSinceMs = clock.monotonic();
      tell({ type: 'leader-lost', leader: this.#memberOf(before.id), term: before.term });
    }
  }

  #lookAtMajority(): void {
    const { replica, transport, clock, tell } = this.#parts;
    if (this.#leader || clock.monotonic() - this.#leaderlessSinceMs < leaderlessMs) return;
    const { voters } = replica.membership;
    const unreachable = unreachableOf(replica, transport);
    const isMajorityThere = voters.length - unreachable.length > voters.length / 2;
    const told = isMajorityThere ? '' : unreachable.join();
    if (told === this.#toldUnreachable) return;
    this.#toldUnreachable = told;
    if (isMajorityThere) return;
    tell({
      type: this.#hadLeader ? 'no-majority' : 'waiting',
      unreachable: unreachable.map((id) => this.#memberOf(id)),
    });
  }

  #lookAtCompaction(): void {
    const { machine } = this.#parts.replica;
    const revision = machine.compactRevision;
    if (revision <= this.#compactedTo) return;
    this.#compactedTo = revision;
    // The compaction came with a snapshot and was not performed here.
    if (this.#isReceiving) return;
    void machine.compactionDone().then(() => {
      if (this.#compactedTo === revision) this.#parts.tell({ type: 'compacted', revision });
    });
  }

  #memberOf(id: MemberId): MemberInfo {
    const nameless = { id, name: '', peerUrls: [], clientUrls: [], isLearner: false };
    return this.#known.get(id) ?? nameless;
  }
}

/** Returns the voters that are currently unreachable. */
export function unreachableOf(replica: Replica, transport: Transport): readonly MemberId[] {
  return replica.membership.voters.filter(
    (id) => id !== replica.identity.memberId && transport.activeSince(id) === undefined,
  );
}
