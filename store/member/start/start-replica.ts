// Gathers the inputs of decide-start.ts, and carries out its decision.
import { sleep } from '../../../runtime/time/clock.ts';
import type { ClusterStatus } from '../../cluster-operations.ts';
import { scaleToElection } from '../../consensus/limits.ts';
import { DamagedReplica } from '../../consensus/open-replica.ts';
import type { ReplicaStart } from '../../consensus/replica-deps.ts';
import type { Replica } from '../../consensus/replica.ts';
import { isSegmentName } from '../../consensus/wal/segments.ts';
import { StoreError } from '../../errors.ts';
import type { MemberInfo } from '../../member-api.ts';
import { readApplied } from '../../state/state.ts';
import {
  BootstrapError,
  bootstrapNewCluster,
  fetchMembersFromPeers,
  joinCluster,
  toBootstrapPlan,
} from '../bootstrap.ts';
import { addSelfAsLearner, listPeers, type JoinDeps } from '../join.ts';
import type { MemberStorage } from '../member-storage.ts';
import type { MemberSettings } from '../options.ts';
import { sameAddresses, sameUrls } from '../peer-urls.ts';
import { probePeerUrl } from '../probe-peer-url.ts';
import { decideStart } from './decide-start.ts';
import { listenForCallers } from './listen-for-callers.ts';
import {
  describeStoredMember,
  isAlone,
  toStartFlags,
  type Target,
  type DiskState,
  type StoredMember,
} from './start-inputs.ts';

export interface StartDeps extends Omit<JoinDeps, 'cluster'> {
  /** Undefined if nothing is stored. */
  readonly storage: MemberStorage | undefined;
  readonly openReplica: (start: ReplicaStart) => Promise<Replica | DamagedReplica>;
}

export interface StartedReplica {
  /** It is open, but does not take part in its cluster yet. */
  readonly replica: Replica;
  readonly target: Target;
  /** True if this start has created the cluster. */
  readonly isCreated: boolean;
}

const retryMs = 1_000;

/**
 * How long a start waits for the target's answer. A member with data asks again while it runs, and
 * one with peers needs them in order to serve, so the wait is short.
 */
const answerTimeoutsMs = { withoutData: 10_000, alone: 3_000, withPeers: 1_000 };

/** @throws BootstrapError if the member refuses to start, or StoreError 'stopped'. */
export function startReplica(deps: StartDeps): Promise<StartedReplica> {
  const hasWal = deps.storage?.listWalFiles().some(isSegmentName) === true;
  return hasWal ? startWithWal(deps) : startWithoutWal(deps);
}

async function startWithoutWal(deps: StartDeps): Promise<StartedReplica> {
  const { options, clock } = deps;
  const disk = await describeDirectoryWithoutWal(deps);
  for (let lastReason: string | undefined; !options.signal?.aborted;) {
    const target = await askTarget(options, answerTimeoutsMs.withoutData);
    const decision = decideStart(toStartFlags(options), disk, target);
    if (decision.type === 'refuse') throw new BootstrapError(decision.reason);
    if (decision.type === 'create') return { replica: await create(deps), target, isCreated: true };
    if (decision.type === 'join')
      return { replica: await join(deps, decision.status), target, isCreated: false };
    if (decision.type !== 'wait') throw new Error(`cannot ${decision.type} without a WAL`);
    const { reason } = decision;
    if (reason !== lastReason && !options.signal?.aborted)
      options.onNotice?.('waiting for the server of --join', {
        reason,
        advice: 'if that server is lost, use a token or kubeconfig of any running member',
      });
    lastReason = reason;
    await sleep(clock, retryMs, options.signal);
  }
  throw new StoreError('stopped');
}

async function startWithWal(deps: StartDeps): Promise<StartedReplica> {
  const { options } = deps;
  let replica = await deps.openReplica({ type: 'resume' });
  try {
    const timeoutMs =
      answerTimeoutsMs[isAlone(describeStoredMember(replica)) ? 'alone' : 'withPeers'];
    const target = await askTarget(options, timeoutMs);
    // A repair brings back the member list, so the decision is then made again.
    for (;;) {
      const disk = await probeOldPeerUrls(deps, describeStoredMember(replica));
      const decision = decideStart(toStartFlags(options), disk, target);
      if (replica instanceof DamagedReplica && decision.type === 'repair') {
        replica = await replica.repair();
        continue;
      }
      if (decision.type === 'refuse') throw decision.cause ?? new BootstrapError(decision.reason);
      if (replica instanceof DamagedReplica) throw replica.damage;
      // The member joined, but stopped before it received its first snapshot.
      if (replica.membership.voters.length === 0)
        replica.setSeedMembers(await fetchSeedMembers(deps, target));
      // If the others have moved too, only --initial-cluster says where they are.
      const hasMoved = disk.self && !sameAddresses(disk.self.peerUrls, options.peerUrls);
      if (hasMoved && options.updatesPeerUrls && options.initialCluster)
        replica.setUrlHints(options.initialCluster);
      return { replica, target, isCreated: false };
    }
  } catch (error) {
    await replica.halt();
    throw error;
  }
}

async function askTarget(options: MemberSettings, timeoutMs: number): Promise<Target> {
  if (!options.join) return { type: 'none' };
  return options.join.ask(scaleToElection(timeoutMs, options.electionMs));
}

/** Without --join, it makes no difference whether there is a database. */
async function describeDirectoryWithoutWal({ storage, options }: StartDeps): Promise<DiskState> {
  // Opening a database that does not exist would create it.
  if (!storage || !options.join || storage.hasDatabase?.() === false) return { type: 'empty' };
  const backend = await storage.backendStorage.open();
  const { index } = readApplied(backend);
  await backend.close();
  return { type: index === 0 ? 'empty' : 'database-only' };
}

/** A member at a new address may have moved, or may be a copy. Its old address can tell. */
async function probeOldPeerUrls(
  { options, transport }: StartDeps,
  disk: StoredMember,
): Promise<StoredMember> {
  const { self, clusterId, memberId } = disk;
  if (!self || !options.transport || isAlone(disk) || sameUrls(self.peerUrls, options.peerUrls))
    return disk;
  for (const url of self.peerUrls) {
    const probe = await probePeerUrl(transport, url, options.electionMs, { clusterId, memberId });
    if (probe.isFound) return { ...disk, runsAt: url };
  }
  return disk;
}

async function create(deps: StartDeps): Promise<Replica> {
  const { options, transport } = deps;
  const { forceNewCluster, dataDir = '', onNotice } = options;
  if (forceNewCluster)
    onNotice?.('--force-new-cluster found no data, so the store starts empty', { dataDir });
  const plan = toBootstrapPlan(options);
  const start = await bootstrapNewCluster(plan, transport);
  if (options.stopsForForeignCallers && options.transport && plan.initialCluster.size === 1)
    await listenForCallers(deps, start.identity);
  return openNew(deps, start);
}

async function join(deps: StartDeps, status: ClusterStatus | undefined): Promise<Replica> {
  const { options, transport } = deps;
  const { start, members } =
    options.join && status
      ? await addSelfAsLearner({ ...deps, cluster: options.join }, status)
      : await joinCluster(toBootstrapPlan(options), transport);
  const replica = await openNew(deps, start);
  replica.setSeedMembers(members);
  return replica;
}

async function openNew(deps: StartDeps, start: ReplicaStart): Promise<Replica> {
  await deps.options.beforeFirstWrite?.();
  const replica = await deps.openReplica(start);
  if (!(replica instanceof DamagedReplica)) return replica;
  await replica.halt();
  throw replica.damage;
}

async function fetchSeedMembers(
  { options, transport }: StartDeps,
  target: Target,
): Promise<readonly MemberInfo[]> {
  if (target.type === 'none')
    return (await fetchMembersFromPeers(toBootstrapPlan(options), transport)).members;
  // The leader dials this member in any case.
  return target.type === 'status' ? listPeers(target.status) : [];
}
