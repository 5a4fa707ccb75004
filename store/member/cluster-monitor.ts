// Observes the cluster and emits ClusterEvents. It checks on every change of leader or role, and
// once a second. An outage is reported once, and again if the set of unreachable members changes.
import type { Clock } from '../../runtime/time/clock.ts';
import type { MemberInfo } from '../member-api.ts';
import type { MemberId } from '../consensus/raft/message.ts';
import type { Replica } from '../consensus/replica.ts';
import type { Transport } from '../consensus/transport.ts';
import type { ClusterEvent } from './cluster-events.ts';
import type {
  FailedSnapshotTransfer,
  SnapshotTransfer,
  TransportObserver,
} from './observed-transport.ts';
import { isDialable, sameAddresses } from './peer-urls.ts';

export interface ClusterMonitorDeps {
  readonly replica: Replica;
  readonly transport: Transport;
  /** The URLs that this member advertises, which the member list may not have yet. */
  readonly peerUrls: readonly string[];
  readonly clock: Clock;
  readonly onEvent: (event: ClusterEvent) => void;
}

const checkIntervalMs = 1_000;
/** An election that finishes within this time is not reported as an outage. */
const leaderlessGraceMs = 1_000;
/** A peer is reported after this many checks in a row without a connection. */
const maxMissedChecks = 3;
/** A member that is still starting reports why after this many checks, and then periodically. */
const notReadyChecks = { first: 5, every: 30 };
/** A member that starts without a quorum says after this many checks how to recover. */
const recoveryAdviceChecks = 10;

interface PeerOutage {
  missedChecks: number;
  reason: string;
  /** A peer with several URLs alternates between reasons, and each is reported once. */
  readonly reported: Set<string>;
}

export class ClusterMonitor implements TransportObserver {
  readonly #deps: ClusterMonitorDeps;
  /** Every member seen so far, so that removed members can still be named. */
  readonly #known = new Map<MemberId, MemberInfo>();
  readonly #outages = new Map<MemberId, PeerOutage>();
  #isReady = false;
  #startupChecks = 0;
  #waitingChecks = 0;
  #members: readonly MemberInfo[];
  #leader: { readonly id: MemberId; readonly term: number } | undefined;
  #leaderlessSinceMs: number;
  #hadLeader = false;
  #reportedUnreachable = '';
  #compactedTo: number;
  #isReceiving = false;
  #cancel: () => void = () => undefined;
  #stopListening: () => void = () => undefined;

  constructor(deps: ClusterMonitorDeps) {
    const { machine } = deps.replica;
    this.#deps = deps;
    this.#members = machine.members.list();
    this.#compactedTo = machine.compactRevision;
    this.#leaderlessSinceMs = deps.clock.monotonic();
  }

  start(): void {
    const { clock, replica } = this.#deps;
    const poll = (): void => {
      this.#check();
      this.#checkPeers();
      this.#checkStartup();
      this.#cancel = clock.after(checkIntervalMs, poll);
    };
    this.#stopListening = replica.onStateChange(() => {
      this.#check();
    });
    poll();
  }

  stop(): void {
    this.#cancel();
    this.#stopListening();
  }

  onReady(): void {
    this.#isReady = true;
  }

  onConnectionFailed(member: MemberId, reason: string): void {
    this.#outageOf(member).reason = reason;
  }

  onMembersChanged(): void {
    this.#checkMembers();
  }

  onReceiving(isReceiving: boolean): void {
    this.#check();
    this.#isReceiving = isReceiving;
  }

  onSnapshot({ other, ...snapshot }: SnapshotTransfer | FailedSnapshotTransfer): void {
    this.#deps.onEvent({ ...snapshot, other: this.#getMember(other) });
  }

  #check(): void {
    this.#checkMembers();
    this.#checkLeader();
    this.#checkQuorum();
    this.#checkCompaction();
  }

  #checkMembers(): void {
    const before = this.#members;
    const now = this.#deps.replica.machine.members.list();
    this.#members = now;
    for (const member of now) this.#known.set(member.id, member);
    // A joining member's first member list does not mean that members were added.
    if (before.length === 0) return;
    const { onEvent } = this.#deps;
    for (const member of now) {
      const known = before.find(({ id }) => id === member.id);
      if (!known) onEvent({ type: 'member-added', member });
      else if (known.isLearner && !member.isLearner) onEvent({ type: 'member-promoted', member });
    }
    for (const member of before)
      if (!now.some(({ id }) => id === member.id)) onEvent({ type: 'member-removed', member });
  }

  #checkLeader(): void {
    const { replica, clock, onEvent } = this.#deps;
    const { leader: id, term } = replica;
    const before = this.#leader;
    // A joining member learns the leader's ID before it has the member list.
    if (this.#members.length === 0) return;
    if (replica.hasLeader) {
      if (before?.id === id && before.term === term) return;
      this.#leader = { id, term };
      this.#hadLeader = true;
      this.#reportedUnreachable = '';
      onEvent({ type: 'elected', leader: this.#getMember(id), term });
    } else if (before) {
      this.#leader = undefined;
      this.#leaderlessSinceMs = clock.monotonic();
      onEvent({ type: 'leader-lost', leader: this.#getMember(before.id), term: before.term });
    }
  }

  #checkQuorum(): void {
    const { replica, transport, clock, onEvent } = this.#deps;
    if (this.#leader || clock.monotonic() - this.#leaderlessSinceMs < leaderlessGraceMs) return;
    const { voters } = replica.membership;
    const unreachable = findUnreachableVoters(replica, transport);
    const hasQuorum = voters.length - unreachable.length > voters.length / 2;
    const unreachableKey = hasQuorum ? '' : unreachable.join();
    if (unreachableKey === this.#reportedUnreachable) return;
    this.#reportedUnreachable = unreachableKey;
    if (hasQuorum) return;
    onEvent({
      type: this.#hadLeader ? 'no-majority' : 'waiting',
      unreachable: unreachable.map((id) => this.#getMember(id)),
    });
  }

  #checkPeers(): void {
    const { replica, transport, onEvent } = this.#deps;
    for (const member of replica.otherMembers) {
      const outage = this.#outageOf(member.id);
      const { reason, reported } = outage;
      if (transport.activeSince(member.id) !== undefined) {
        this.#outages.delete(member.id);
        if (reported.size > 0) onEvent({ type: 'member-reachable', member });
      } else if (++outage.missedChecks >= maxMissedChecks && !reported.has(reason)) {
        reported.add(reason);
        onEvent({ type: 'member-unreachable', member, reason });
      }
    }
  }

  #outageOf(member: MemberId): PeerOutage {
    const outage = this.#outages.get(member) ?? {
      missedChecks: 0,
      reason: 'not connected',
      reported: new Set(),
    };
    this.#outages.set(member, outage);
    return outage;
  }

  #checkStartup(): void {
    if (this.#isReady) return;
    // The 'waiting' event already explains a start without a quorum.
    if (this.#reportedUnreachable !== '') {
      if (++this.#waitingChecks === recoveryAdviceChecks) this.#adviseRecovery();
      return;
    }
    if (this.#startupChecks++ % notReadyChecks.every === notReadyChecks.first)
      this.#deps.onEvent({ type: 'not-ready', reason: this.#explainStartup() });
  }

  /** A member that is starting serves no API, so its log must show which survivor has the most data. */
  #adviseRecovery(): void {
    const reason =
      `no quorum, at revision ${this.#deps.replica.machine.revision}. If most members are lost for good, ` +
      'stop the rest, and run frontdesk recover --data-dir=DIR on the one with the highest revision';
    this.#deps.onEvent({ type: 'not-ready', reason });
    // This advice needs no recovery, so it is the last line that an operator sees.
    if (this.#hasMoved()) this.#adviseAfterMove();
  }

  #hasMoved(): boolean {
    const { replica, peerUrls } = this.#deps;
    const listed = replica.machine.members.get(replica.identity.memberId)?.peerUrls ?? peerUrls;
    return peerUrls.every(isDialable) && !sameAddresses(listed, peerUrls);
  }

  #adviseAfterMove(): void {
    const { replica, peerUrls, onEvent } = this.#deps;
    const { members } = replica.machine;
    const own = peerUrls.map((url) => `${members.nameOf(replica.identity.memberId)}=${url}`);
    const others = replica.otherMembers.map(({ name }) => `${name}=URL`);
    const reason =
      'this member has a new address. If the others have moved too, restart each with all the new peer URLs ' +
      `in --initial-cluster=${[...own, ...others].join()}`;
    onEvent({ type: 'not-ready', reason });
  }

  #explainStartup(): string {
    const { hasLeader, leader, appliedIndex, identity, machine } = this.#deps.replica;
    if (this.#isReceiving) return 'receiving a snapshot from the leader';
    if (hasLeader)
      return `catching up with leader ${machine.members.nameOf(leader)}, at log entry ${appliedIndex}`;
    const listed = machine.members.get(identity.memberId)?.peerUrls.join() ?? 'its peer URL';
    const urls = this.#hasMoved() ? this.#deps.peerUrls.join() : listed;
    return `no leader has contacted this member. Check that the others can reach it at ${urls}, and that no copy of it is running`;
  }

  #checkCompaction(): void {
    const { machine } = this.#deps.replica;
    const revision = machine.compactRevision;
    if (revision <= this.#compactedTo) return;
    this.#compactedTo = revision;
    // The compaction came with a snapshot and was not performed here.
    if (this.#isReceiving) return;
    void machine.compactionDone().then(() => {
      if (this.#compactedTo === revision) this.#deps.onEvent({ type: 'compacted', revision });
    });
  }

  #getMember(id: MemberId): MemberInfo {
    const unknownMember = { id, name: '', peerUrls: [], clientUrls: [], isLearner: false };
    return this.#known.get(id) ?? unknownMember;
  }
}

export function findUnreachableVoters(replica: Replica, transport: Transport): readonly MemberId[] {
  return replica.membership.voters.filter(
    (id) => id !== replica.identity.memberId && transport.activeSince(id) === undefined,
  );
}
