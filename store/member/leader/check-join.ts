// The leader's checks of a member that asks to join. They change nothing.
import { refuse, type ChangeOutcome, type JoinRequest } from '../../cluster-operations.js';
import type { MemberInfo } from '../../member-api.js';
import type { BaseMemberDeps } from '../member-deps.js';
import { probePeerUrl } from '../probe-peer-url.js';

/** A member may be replaced after this many election timeouts without a response. */
const silentElectionTimeouts = 5;

/**
 * Returns the members whose place a request takes: the one of its name, and one that an interrupted
 * join has left at its URL, without a name.
 */
export const findReplaced = (
  members: readonly MemberInfo[],
  request: JoinRequest,
): readonly MemberInfo[] =>
  members.filter((member) =>
    member.name === '' ? sharesUrl(member, request) : member.name === request.name,
  );

/** Resolves to the objection, if there is one. */
export async function checkJoin(
  deps: BaseMemberDeps,
  request: JoinRequest,
): Promise<ChangeOutcome | undefined> {
  const { machine, transport, options } = deps;
  for (const url of request.peerUrls) {
    const failure = await probePeerUrl(transport, url, options.electionMs, {
      joiningId: request.id,
    });
    if (failure !== undefined)
      return refuse(
        `the leader cannot reach this member at ${url}: ${failure}. ` +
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
  return replaced.map((member) => checkReplacement(deps, member)).find(Boolean);
}

function checkReplacement(
  { replica, transport, options }: BaseMemberDeps,
  { id, name, peerUrls, isLearner }: MemberInfo,
): ChangeOutcome | undefined {
  // An interrupted join has left this learner. It is not running, because the new member has its URL.
  if (name === '' && isLearner) return undefined;
  // A member that repairs its database is connected, but sends no Raft messages.
  if (id === replica.identity.memberId || transport.activeSince(id) !== undefined)
    return refuse(`member ${name} is running at ${peerUrls.join()}. Choose another --name`);
  if (replica.silentMs(id) >= silentElectionTimeouts * options.electionMs) return undefined;
  return { result: 'postponed', reason: `member ${name} is replaced only if it stays unreachable` };
}

const sharesUrl = (member: MemberInfo, { peerUrls }: JoinRequest): boolean =>
  member.peerUrls.some((url) => peerUrls.includes(url));
