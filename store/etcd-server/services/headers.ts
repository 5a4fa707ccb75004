// Builds the ResponseHeader that every etcd response carries.
import type { Revision } from '../../kv.ts';
import type { MemberApi } from '../../member-api.ts';
import type { ResponseHeader } from '../messages.ts';

/** `revision` is the revision that the response reflects. It defaults to the current revision. */
export function responseHeader(node: MemberApi, revision?: Revision): ResponseHeader {
  const header = node.header();
  return {
    cluster_id: header.clusterId,
    member_id: header.memberId,
    revision: revision ?? header.revision,
    raft_term: header.raftTerm,
  };
}
