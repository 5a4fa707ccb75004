// Implements ClusterOperations on one member, which asks the others for their state.
import { sleep } from '../../runtime/time/clock.ts';
import { compareAscending } from '../../runtime/collections/compare.ts';
import {
  refuse,
  type ChangeOutcome,
  type ClusterOperations,
  type ClusterStatus,
  type JoinRequest,
  type MemberReport,
  type MemberStatus,
} from '../cluster-operations.ts';
import { formatId } from '../consensus/identity.ts';
import { scaleToElection } from '../consensus/limits.ts';
import { StoreError } from '../errors.ts';
import type { MemberInfo } from '../member-api.ts';
import { randomId } from '../state/history-id.ts';
import { findUnreachableVoters } from './cluster-monitor.ts';
import { computeFailureTolerance } from './failure-tolerance.ts';
import { healthySinceMs } from './leader/reconfiguration.ts';
import type { BaseMemberDeps, MemberDeps } from './member-deps.ts';

const reportTimeoutMs = 2_000;

export const createReport = ({
  machine,
  options,
  health,
  replica,
  transport,
}: BaseMemberDeps): MemberReport => ({
  version: options.readVersion?.(),
  revision: machine.revision,
  dbSizeBytes: machine.fileBytes,
  problem: health.problem?.reason,
  disconnectedFrom: findUnreachableVoters(replica, transport).map(formatId),
});

export class Operations implements ClusterOperations {
  readonly #deps: MemberDeps;
  #instanceId: string | undefined;

  constructor(deps: MemberDeps) {
    this.#deps = deps;
  }

  /** See `RespondingServer.instanceId`. */
  get instanceId(): string {
    this.#instanceId ??= randomId(this.#deps.random);
    return this.#instanceId;
  }

  async status(): Promise<ClusterStatus> {
    const { machine, replica } = this.#deps;
    const members = await Promise.all(machine.members.list().map((it) => this.#statusOf(it)));
    const voters = members.filter(isVoter);
    return {
      clusterId: replica.identity.clusterId.toString(16),
      members: members.sort((a, b) => compareAscending(a.name, b.name)),
      hasQuorum: replica.hasLeader && countSpareVoters(members, isRunning) >= 0,
      failureTolerance: computeFailureTolerance(voters.filter(isDependable), voters.length),
      server: {
        memberId: formatId(replica.identity.memberId),
        instanceId: this.instanceId,
        historyId: machine.members.historyId,
        removedIds: machine.members.removed.map(formatId),
      },
    };
  }

  async join(request: JoinRequest): Promise<ChangeOutcome> {
    const { members, hasQuorum } = await this.status();
    if (!this.#deps.options.transport)
      return refuse(
        'the server listens for no peers: restart it with --listen-peer-urls or --cluster-address',
      );
    if (!hasQuorum) return noQuorum(members);
    try {
      const reply = await this.#deps.forwardToLeader({ type: 'member-join', ...request });
      if (reply.type !== 'outcome') throw new Error(`expected an outcome, got ${reply.type}`);
      return reply.outcome;
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      return { result: 'postponed', reason: error.message };
    }
  }

  async remove(nameOrId: string): Promise<ChangeOutcome> {
    try {
      return await this.#tryRemove(nameOrId);
    } catch (error) {
      const isUnhealthy = error instanceof StoreError && error.code === 'unhealthy';
      if (!isUnhealthy && !isTimeout(error)) throw error;
      // The leader does not count a member that has just connected, and one that has just been
      // removed takes no more requests.
      await sleep(this.#deps.clock, healthySinceMs);
      return this.#tryRemove(nameOrId);
    }
  }

  async #tryRemove(nameOrId: string): Promise<ChangeOutcome> {
    const { members, hasQuorum } = await this.status();
    const matches = members.filter(({ id, name }) => nameOrId === id || nameOrId === name);
    const [member] = matches;
    if (!member)
      return refuse(`there is no member ${nameOrId}. The members are ${namesOf(members)}`);
    if (matches.length > 1) {
      const ids = matches.map(({ id }) => id).join(', ');
      return refuse(`several members are named ${nameOrId}, so give one of their IDs: ${ids}`);
    }
    if (!hasQuorum) return noQuorum(members);
    const rest = members.filter((other) => other !== member);
    if (!rest.some(isVoter)) return refuse(`${nameOrId} is the only voter`);
    // An unhealthy member may still vote, so the quorum must hold by either count.
    const endsQuorum = [isDependable, isRunning].some(
      (counts) => counts(member) && countSpareVoters(rest, counts) < 0,
    );
    if (isVoter(member) && endsQuorum) {
      const failed = namesOf(rest.filter((other) => isVoter(other) && !isDependable(other)));
      return refuse(`that would end the quorum. First restart or remove ${failed}`);
    }
    await this.#requestRemoval(BigInt(`0x${member.id}`));
    return { result: 'done' };
  }

  /** A leader that removes itself may stop before its response arrives, so the log decides. */
  async #requestRemoval(id: bigint): Promise<void> {
    const { forwardToLeader, replica, machine } = this.#deps;
    try {
      await forwardToLeader({ type: 'member-remove', id });
    } catch (error) {
      if (!isTimeout(error)) throw error;
      if (!machine.members.removed.includes(id)) await replica.confirmRead().catch(() => undefined);
      if (!machine.members.removed.includes(id)) throw error;
    }
  }

  async #statusOf({ id, name, peerUrls, isLearner, dataDir }: MemberInfo): Promise<MemberStatus> {
    const { machine, replica, options } = this.#deps;
    const state = await this.#askForState(id);
    const voterRole = id === replica.leader ? 'leader' : 'follower';
    const alarms = machine.memberAlarms.filter(({ member }) => member === id || member === 0n);
    return {
      id: id.toString(16),
      name,
      role: isLearner ? 'learner' : voterRole,
      peerUrls: options.transport ? peerUrls : [],
      ...(dataDir !== undefined && { dataDir }),
      ...state,
      alarms: alarms.map(({ alarm }) => alarm.toUpperCase()),
    };
  }

  async #askForState(id: bigint): Promise<MemberState> {
    const { replica, transport, options } = this.#deps;
    if (id === replica.identity.memberId) return stateOf(createReport(this.#deps));
    const timeoutMs = scaleToElection(reportTimeoutMs, options.electionMs);
    try {
      const reply = await transport.request(id, { type: 'status' }, timeoutMs);
      if (reply.type !== 'status') throw new Error(`expected a status, got ${reply.type}`);
      const differences = reply.settings && options.sharedSettings?.compare(reply.settings);
      return {
        ...stateOf(reply.report),
        ...(differences && { differences: differences.map(({ text }) => text) }),
      };
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      return { state: error.code === 'corrupt' ? 'repairing' : 'unreachable' };
    }
  }
}

type MemberState = Pick<MemberStatus, 'state' | 'differences' | keyof MemberReport>;
type MemberPredicate = (member: MemberStatus) => boolean;

const isTimeout = (error: unknown): boolean =>
  error instanceof StoreError && (error.code === 'timeout' || error.code === 'timeout-leader-lost');

const stateOf = (report: MemberReport): MemberState => ({
  state: report.problem ? 'unhealthy' : 'healthy',
  ...report,
});

const isVoter: MemberPredicate = ({ role }) => role !== 'learner';
const isDependable: MemberPredicate = ({ state }) => state === 'healthy';
const isRunning: MemberPredicate = (member) => isDependable(member) || member.state === 'unhealthy';

/** Returns how many more voters satisfy `counts` than a quorum needs, which can be negative. */
function countSpareVoters(members: readonly MemberStatus[], counts: MemberPredicate): number {
  const voters = members.filter(isVoter);
  return voters.filter(counts).length - (Math.floor(voters.length / 2) + 1);
}

const namesOf = (members: readonly MemberStatus[]): string =>
  members.map(({ id, name }) => name || id).join(', ');

function noQuorum(members: readonly MemberStatus[]): ChangeOutcome {
  const down = members.filter((member) => isVoter(member) && !isRunning(member));
  const reason =
    countSpareVoters(members, isRunning) >= 0
      ? 'the cluster has no leader'
      : `the cluster has no quorum without ${namesOf(down)}. If their data is lost, ` +
        'stop the other members and run frontdesk recover --data-dir DIR on one of them (see "Recover from the loss of quorum" in docs/guides/run-a-cluster.md)';
  return { result: 'postponed', reason };
}
