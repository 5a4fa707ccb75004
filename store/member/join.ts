// The steps by which a member without data adds itself to a running cluster:
//
// 1. It listens at its peer URL, and checks that it can reach the members and agrees with their
//    settings.
// 2. The leader checks that it can reach this member, and adds it as a learner.
// 3. It creates its WAL, catches up, and asks for its promotion.
//
// After a crash before step 3, the next attempt replaces the learner. After a later one, the member
// resumes. The quorum changes only with the promotion, which a server that fails to start undoes.
import { sleep, type Clock } from '../../runtime/time/clock.ts';
import type {
  ClusterStatus,
  JoinRequest,
  JoinTarget,
  MemberStatus,
} from '../cluster-operations.ts';
import { idleHandlers } from '../consensus/idle-handlers.ts';
import { scaleToElection } from '../consensus/limits.ts';
import type { ReplicaStart } from '../consensus/replica-deps.ts';
import type { Transport } from '../consensus/transport.ts';
import { StoreError } from '../errors.ts';
import type { MemberInfo } from '../member-api.ts';
import { randomId } from '../state/history-id.ts';
import { BootstrapError, checkSettings } from './bootstrap.ts';
import type { MemberDeps } from './member-deps.ts';
import type { MemberSettings } from './options.ts';
import { isDialable, normalizePeerUrls } from './peer-urls.ts';
import { probePeerUrl } from './probe-peer-url.ts';

export interface JoinDeps {
  readonly cluster: JoinTarget;
  readonly options: MemberSettings;
  readonly transport: Transport;
  readonly clock: Clock;
  readonly random: () => number;
}

const retryMs = 1_000;
/** This covers an election, and then the silence after which a member may be replaced. */
const maxWaitMs = 15_000;

const cannotJoin = (reason: string): Error => new BootstrapError(`cannot join: ${reason}`);

/**
 * Takes steps 1 and 2, and leaves the transport listening unless it fails.
 * @throws BootstrapError, or StoreError 'stopped'.
 */
export async function addSelfAsLearner(
  deps: JoinDeps,
  status: ClusterStatus,
): Promise<{ readonly start: ReplicaStart; readonly members: readonly MemberInfo[] }> {
  const { options, transport, random } = deps;
  const peerUrls = normalizePeerUrls(options.peerUrls);
  if (!peerUrls.every(isDialable))
    throw cannotJoin(`peers cannot dial ${peerUrls.join()}: set --initial-advertise-peer-urls`);
  await deps.cluster.prepare?.(status);
  const clusterId = BigInt(`0x${status.clusterId}`);
  const id = BigInt(`0x${randomId(random)}`);
  const identity = { clusterId, memberId: id };
  try {
    await transport.start(identity, {
      ...idleHandlers,
      handleRequest: (request, from) =>
        request.type === 'members'
          ? Promise.resolve({ type: 'members', clusterId, members: [], joiningId: id })
          : idleHandlers.handleRequest(request, from),
    });
    for (const member of status.members) await checkMember(deps, member, clusterId);
    await requestJoin(deps, { id, name: options.name, peerUrls }, clusterId);
  } catch (error) {
    await transport.stop();
    throw error;
  }
  return { start: { type: 'join', identity }, members: listPeers(status) };
}

/** Returns the members to dial until the first snapshot brings the member list. */
export const listPeers = ({ members }: ClusterStatus): readonly MemberInfo[] =>
  members
    .filter(({ state }) => state !== 'unreachable')
    .map(({ id, name, peerUrls, role }) => ({
      id: BigInt(`0x${id}`),
      name,
      peerUrls,
      clientUrls: [],
      isLearner: role === 'learner',
    }));

/** Checks that this member can reach a healthy voter, and agrees with any member that responds. */
async function checkMember(
  { transport, options }: JoinDeps,
  { id, name, peerUrls, role, state }: MemberStatus,
  clusterId: bigint,
): Promise<void> {
  if (state === 'unreachable' || peerUrls.length === 0) return;
  const expected = { clusterId, memberId: BigInt(`0x${id}`) };
  const probes = await Promise.all(
    peerUrls.map((url) => probePeerUrl(transport, url, options.electionMs, expected)),
  );
  const found = probes.find((probe) => probe.isFound);
  if (!found && role !== 'learner' && state === 'healthy') {
    const reasons = probes.flatMap((probe) => (probe.isFound ? [] : [probe.reason]));
    throw cannotJoin(
      `this member cannot reach member ${name} at ${peerUrls.join()}: ${reasons.join('; ')}. ` +
        "Check that member's peer URL, and the peer certificates",
    );
  }
  checkSettings(options, name, found?.settings);
}

async function requestJoin(
  { cluster, options, clock }: JoinDeps,
  request: JoinRequest,
  clusterId: bigint,
): Promise<void> {
  const { electionMs, signal, onClusterEvent } = options;
  const deadlineMs = clock.monotonic() + scaleToElection(maxWaitMs, electionMs);
  let lastReason: string | undefined;
  for (;;) {
    if (signal?.aborted) throw new StoreError('stopped');
    const outcome = await cluster.join(request);
    if (outcome.result === 'done') return;
    const { result, reason } = outcome;
    if (result === 'refused' || clock.monotonic() > deadlineMs) throw cannotJoin(reason);
    if (reason !== lastReason)
      onClusterEvent?.({ type: 'not-ready', reason }, { clusterId, memberId: request.id });
    lastReason = reason;
    await sleep(clock, retryMs, signal);
  }
}

/**
 * Asks the leader to promote this member, or to undo that. Resolves to the error if it has not
 * confirmed the change, for example because this member lags or the leader has changed.
 */
export async function requestRole(
  { replica, forwardToLeader }: MemberDeps,
  type: 'member-promote' | 'member-demote',
): Promise<StoreError | 'done'> {
  try {
    await forwardToLeader({ type, id: replica.identity.memberId });
    return 'done';
  } catch (error) {
    if (error instanceof StoreError) return error;
    throw error;
  }
}
