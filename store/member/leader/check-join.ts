// The leader's checks of a member that asks to join. They change nothing.
import { refuse, type ChangeOutcome, type JoinRequest } from '../../cluster-operations.ts';
import type { MemberInfo } from '../../member-api.ts';
import { hasStarted } from '../../state/members.ts';
import type { BaseMemberDeps } from '../member-deps.ts';
import { probePeerUrl } from '../probe-peer-url.ts';

/** A member may be replaced after this many election timeouts without a response. */
const silentElectionTimeouts = 5;

/**
 * Returns the members whose place a request takes: the one of its name, and one at its URL that has
 * never started, such as the learner of an interrupted join.
 */
export const findReplaced = (
  members: readonly MemberInfo[],
  request: JoinRequest,
): readonly MemberInfo[] =>
  members.filter(
    (member) =>
      member.name === request.name ||
      (sharesUrl(member, request) && (member.name === '' || isInterruptedJoin(member))),
  );

const isInterruptedJoin = (member: MemberInfo): boolean => member.isLearner && !hasStarted(member);

/** Resolves to the objection, if there is one. */
export async function checkJoin(
  deps: BaseMemberDeps,
  request: JoinRequest,
): Promise<ChangeOutcome | undefined> {
  const { machine, transport, options } = deps;
  for (const url of request.peerUrls) {
    const probe = await probePeerUrl(transport, url, options.electionMs, {
      joiningId: request.id,
    });
    if (!probe.isFound)
      return refuse(
        `the leader cannot reach this member at ${url}: ${probe.reason}. ` +
          'Check --listen-peer-urls, --initial-advertise-peer-urls and the peer certificates',
      );
  }
  const members = machine.members.list();
  const replaced = findReplaced(members, request);
  const owner = members.find((it) => !replaced.includes(it) && sharesUrl(it, request));
  if (owner)
    return refuse(
      `member ${owner.name} has this peer URL. Use its --name to replace it, or remove it`,
    );
  return replaced.map((member) => checkReplacement(deps, member, request)).find(Boolean);
}

function checkReplacement(
  { replica, transport, options }: BaseMemberDeps,
  member: MemberInfo,
  request: JoinRequest,
): ChangeOutcome | undefined {
  const { id, name, peerUrls } = member;
  // This learner is not running, because the new member has its URL.
  if (isInterruptedJoin(member) && sharesUrl(member, request)) return undefined;
  // A member that repairs its database is connected, but sends no Raft messages.
  if (id === replica.identity.memberId || transport.activeSince(id) !== undefined)
    return refuse(`member ${name} is running at ${peerUrls.join()}. Choose another --name`);
  if (replica.silentMs(id) >= silentElectionTimeouts * options.electionMs) return undefined;
  return { result: 'postponed', reason: `member ${name} is replaced only if it stays unreachable` };
}

const sharesUrl = (member: MemberInfo, { peerUrls }: JoinRequest): boolean =>
  member.peerUrls.some((url) => peerUrls.includes(url));
