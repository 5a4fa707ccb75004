// Implements etcdserverpb.Cluster. Its response headers carry no revision.
import type { MemberInfo, MemberApi } from '../../member-api.ts';
import { unary, type MethodHandler } from '../handler-types.ts';
import type { Member, ResponseHeader } from '../messages.ts';
import { responseHeader } from './headers.ts';

export function clusterService(node: MemberApi): readonly MethodHandler[] {
  const { cluster } = node;
  const header = (): ResponseHeader => responseHeader(node, 0);
  return [
    unary('etcdserverpb.Cluster/MemberAdd', async ({ peerURLs, isLearner }, call) => {
      const { member, members } = await cluster.addMember(peerURLs, isLearner, await call.caller());
      return { header: header(), member: toWireMember(member), members: members.map(toWireMember) };
    }),
    unary('etcdserverpb.Cluster/MemberRemove', async ({ ID }, call) => {
      const members = await cluster.removeMember(ID, await call.caller());
      return { header: header(), members: members.map(toWireMember) };
    }),
    unary('etcdserverpb.Cluster/MemberUpdate', async ({ ID, peerURLs }, call) => {
      const members = await cluster.updateMember(ID, peerURLs, await call.caller());
      return { header: header(), members: members.map(toWireMember) };
    }),
    unary('etcdserverpb.Cluster/MemberList', async ({ linearizable }, call) => {
      const members = await cluster.members(linearizable, await call.caller());
      return { header: header(), members: members.map(toWireMember) };
    }),
    unary('etcdserverpb.Cluster/MemberPromote', async ({ ID }, call) => {
      const members = await cluster.promoteMember(ID, await call.caller());
      return { header: header(), members: members.map(toWireMember) };
    }),
  ];
}

export function toWireMember({ id, name, peerUrls, clientUrls, isLearner }: MemberInfo): Member {
  return { ID: id, name, peerURLs: peerUrls, clientURLs: clientUrls, isLearner };
}
