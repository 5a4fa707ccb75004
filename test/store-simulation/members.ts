// Builds member records and membership changes for a simulated cluster. The URLs are never dialed.
import { historyIdWrite, partialHistoryId } from '../../store/state/history-id.ts';
import { encodeMember, memberWrite } from '../../store/state/members.ts';
import type { MemberInfo } from '../../store/member-api.ts';
import type { ConfChange, MemberId } from '../../store/consensus/raft/message.ts';
import type { BackendWrite } from '../../store/backend/backend.ts';

function infoOf(id: MemberId, isLearner: boolean): MemberInfo {
  const name = `m${String(id)}`;
  return { id, name, isLearner, peerUrls: [`http://${name}`], clientUrls: [] };
}

export function initialMemberWrites(ids: readonly MemberId[]): readonly BackendWrite[] {
  return [...ids.map((id) => memberWrite(infoOf(id, false))), historyIdWrite(partialHistoryId(1))];
}

export function changeOf(type: ConfChange['type'], member: MemberId): ConfChange {
  return { type, member, context: encodeMember(infoOf(member, type === 'add-learner')) };
}
