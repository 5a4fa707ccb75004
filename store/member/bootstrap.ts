// Bootstraps a member that has no data, either as an initial member of a new cluster or by joining
// a running one. The rules and messages follow etcd. All initial members need the same flags,
// because IDs are derived from them. A joining member learns its ID from its peers. A member that
// lost its data cannot return under its old ID, because it has lost its votes.
import { errorMessage } from '../../runtime/text/error-message.ts';
import type { PublishedSettings } from '../cluster-operations.ts';
import type { PeerReply } from '../consensus/peer-request.ts';
import { StoreError } from '../errors.ts';
import { olderReleaseAdvice } from '../recovery-advice.ts';
import { historyIdWrite, partialHistoryId } from '../state/history-id.ts';
import { hasStarted, memberWrite } from '../state/members.ts';
import type { MemberInfo } from '../member-api.ts';
import { computeClusterId, computeMemberId } from '../consensus/identity.ts';
import { scaleToElection } from '../consensus/limits.ts';
import type { ReplicaStart } from '../consensus/replica-deps.ts';
import type { Transport } from '../consensus/transport.ts';
import type { MemberSettings } from './options.ts';
import { sameUrls } from './peer-urls.ts';

/** The cluster flags are inconsistent with each other, the data directory or the peers. */
export class BootstrapError extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'BootstrapError';
  }
}

const alreadyBootstrapped = ({ id }: MemberInfo): BootstrapError =>
  new BootstrapError(
    `member ${id.toString(16)} has already been bootstrapped: remove it and add it again. ` +
      'If most members have lost their data, stop the rest and run frontdesk recover --data-dir DIR on a member that still has its data',
  );

export type BootstrapPlan = Required<
  Pick<MemberSettings, 'name' | 'peerUrls' | 'initialCluster' | 'clusterToken' | 'electionMs'>
> &
  Pick<MemberSettings, 'sharedSettings'>;

type MembersReply = PeerReply & { readonly type: 'members' };

export function toBootstrapPlan(settings: MemberSettings): BootstrapPlan {
  const { name, peerUrls, clusterToken, electionMs, sharedSettings } = settings;
  const { initialCluster = new Map([[name, peerUrls]]) } = settings;
  return { name, peerUrls, clusterToken, initialCluster, electionMs, sharedSettings };
}

/** The same as in etcd. A peer that does not complete the handshake times out much sooner. */
const requestTimeoutMs = 10_000;

/**
 * Bootstraps a new cluster, after checking with any running peers that this member is new.
 * @throws BootstrapError
 */
export async function bootstrapNewCluster(
  plan: BootstrapPlan,
  transport: Transport,
): Promise<ReplicaStart & { readonly type: 'bootstrap' }> {
  checkPlan(plan);
  const members = [...plan.initialCluster].map(([name, urls]): MemberInfo => {
    const peerUrls = urls.toSorted();
    const id = computeMemberId(peerUrls, plan.clusterToken);
    return { id, name, peerUrls, clientUrls: [], isLearner: false };
  });
  const voters = members.map(({ id }) => id).sort((a, b) => (a < b ? -1 : 1));
  const self = members.find(({ name }) => name === plan.name);
  if (!self) throw new BootstrapError(`there is no ${plan.name} in the initial cluster`);
  const others = members.filter((member) => member !== self);
  const known = await Promise.allSettled(
    others.flatMap(({ peerUrls }) => peerUrls).map((url) => fetchMembers(plan, transport, url)),
  );
  for (const response of known) {
    if (response.status === 'rejected') continue; // That peer has not started yet.
    const own = response.value.members.find(({ id }) => id === self.id);
    if (own && hasStarted(own)) throw alreadyBootstrapped(self);
    requireCompatibleSender(response.value, 'a peer of --initial-cluster');
    checkSettings(plan, senderName(response.value), response.value.settings);
  }
  const writes = members.map(memberWrite);
  if (transport.checksHistory) writes.push(historyIdWrite(partialHistoryId(1)));
  return {
    type: 'bootstrap',
    identity: { memberId: self.id, clusterId: computeClusterId(voters) },
    voters,
    writes,
  };
}

/**
 * Joins a running cluster, to which this member must have been added with `member add`.
 * @throws BootstrapError
 */
export async function joinCluster(
  plan: BootstrapPlan,
  transport: Transport,
): Promise<{ readonly start: ReplicaStart; readonly members: readonly MemberInfo[] }> {
  checkPlan(plan);
  const reply = await fetchMembersFromPeers(plan, transport);
  const { clusterId, members } = reply;
  const self = matchMembers(plan, members);
  if (self.name !== '') throw alreadyBootstrapped(self);
  requireCompatibleSender(reply, 'a peer of --initial-cluster');
  checkSettings(plan, senderName(reply), reply.settings);
  return { start: { type: 'join', identity: { memberId: self.id, clusterId } }, members };
}

/**
 * Returns the member list from the first peer that has one.
 * @throws BootstrapError if no peer does.
 */
export async function fetchMembersFromPeers(
  plan: BootstrapPlan,
  transport: Transport,
): Promise<MembersReply> {
  const otherUrls = [...plan.initialCluster]
    .filter(([name]) => name !== plan.name)
    .flatMap(([, urls]) => urls);
  const reasons: string[] = [];
  for (const url of otherUrls) {
    try {
      const response = await fetchMembers(plan, transport, url);
      // A peer that is still joining has an empty member list.
      if (response.members.length > 0) return response;
    } catch (error) {
      const cause = error instanceof StoreError ? (error.cause ?? error) : error;
      reasons.push(`${url}: ${errorMessage(cause)}`);
    }
  }
  throw new BootstrapError(
    `cannot fetch the members of the cluster from the peers: ${reasons.join('; ') || 'none is named'}`,
  );
}

/**
 * Compares the settings of a member without data with those of the running member `name`.
 * @throws BootstrapError if any differ that must agree.
 */
export function checkSettings(
  { sharedSettings }: Pick<MemberSettings, 'sharedSettings'>,
  name: string,
  theirs: PublishedSettings | undefined,
): void {
  const differences = (theirs && sharedSettings?.compare(theirs)) ?? [];
  const conflicts = differences.filter(({ mustAgree }) => mustAgree).map(({ text }) => text);
  if (conflicts.length === 0) return;
  throw new BootstrapError(
    `cannot join: member ${name} has different settings: ${conflicts.join('; ')}. ` +
      `Start this server again with the settings of ${name}`,
  );
}

/**
 * A sender that names no ID cannot be told from a copy of this member, and publishes no settings.
 * @throws BootstrapError
 */
export function requireCompatibleSender(reply: MembersReply, sender: string): void {
  if (reply.memberId === undefined && reply.joiningId === undefined)
    throw new BootstrapError(`${sender} ${olderReleaseAdvice}`);
}

const senderName = ({ members, memberId }: MembersReply): string =>
  members.find(({ id }) => id === memberId)?.name ?? '';

async function fetchMembers(
  { electionMs }: BootstrapPlan,
  transport: Transport,
  url: string,
): Promise<MembersReply> {
  const timeoutMs = scaleToElection(requestTimeoutMs, electionMs);
  const response = await transport.requestUrl(url, { type: 'members' }, timeoutMs);
  if (response.type !== 'members') throw new StoreError('unhealthy');
  return response;
}

/** Validates the flags in the same order as etcd. */
function checkPlan({ name, peerUrls, initialCluster }: BootstrapPlan): void {
  const own = initialCluster.get(name);
  if (!own)
    throw new BootstrapError(
      `couldn't find local name ${JSON.stringify(name)} in the initial cluster configuration`,
    );
  const seen = new Set<string>();
  for (const url of [...initialCluster.values()].flat()) {
    if (seen.has(url)) throw new BootstrapError(`${url} is in the initial cluster twice`);
    seen.add(url);
  }
  if (!sameUrls(own, peerUrls))
    throw new BootstrapError(
      `the initial cluster has ${name}=${own.join(',')} but this member advertises ${peerUrls.join(',')}`,
    );
}

/** Checks that the flags and the cluster list the same members, and finds this one by its URLs. */
function matchMembers(plan: BootstrapPlan, members: readonly MemberInfo[]): MemberInfo {
  if (members.length !== plan.initialCluster.size)
    throw new BootstrapError(
      `member count is unequal: the initial cluster names ${plan.initialCluster.size}, the cluster has ${members.length}`,
    );
  for (const [name, urls] of plan.initialCluster)
    if (!members.some((member) => sameUrls(member.peerUrls, urls)))
      throw new BootstrapError(
        `the cluster has no member with the peer URLs of ${name}: ${urls.join(',')}`,
      );
  const self = members.find((member) => sameUrls(member.peerUrls, plan.peerUrls));
  if (!self)
    throw new BootstrapError(
      `the cluster has no member at ${plan.peerUrls.join(',')}: add it first`,
    );
  return self;
}
