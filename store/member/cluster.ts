// Implements etcd's Cluster API on one member. Membership changes are forwarded to the leader.
import type { Caller, ClusterAdmin, MemberInfo } from '../member-api.ts';
import type { PeerReply, PeerRequest } from '../consensus/peer-request.ts';
import { normalizePeerUrls } from './peer-urls.ts';
import { rejectIfLearner, type MemberDeps } from './member-deps.ts';

type MembersReply = PeerReply & { readonly type: 'members' };

export class Cluster implements ClusterAdmin {
  readonly #deps: MemberDeps;

  constructor(deps: MemberDeps) {
    this.#deps = deps;
  }

  async members(linearizable: boolean, caller?: Caller): Promise<readonly MemberInfo[]> {
    const { replica, machine } = this.#deps;
    rejectIfLearner(this.#deps);
    if (linearizable) await replica.confirmRead();
    machine.auth.checkLogin(caller);
    return machine.members.list();
  }

  async addMember(
    peerUrls: readonly string[],
    isLearner: boolean,
    caller?: Caller,
  ): Promise<{ readonly member: MemberInfo; readonly members: readonly MemberInfo[] }> {
    const urls = normalizePeerUrls(peerUrls);
    const { members, added } = await this.#change(
      { type: 'member-add', peerUrls: urls, isLearner },
      caller,
    );
    const member = members.find(({ id }) => id === added);
    if (!member) throw new Error("the leader's response did not include the added member");
    return { member, members };
  }

  async removeMember(id: bigint, caller?: Caller): Promise<readonly MemberInfo[]> {
    return (await this.#change({ type: 'member-remove', id }, caller)).members;
  }

  async updateMember(
    id: bigint,
    peerUrls: readonly string[],
    caller?: Caller,
  ): Promise<readonly MemberInfo[]> {
    const urls = normalizePeerUrls(peerUrls);
    return (await this.#change({ type: 'member-update', id, peerUrls: urls }, caller)).members;
  }

  async promoteMember(id: bigint, caller?: Caller): Promise<readonly MemberInfo[]> {
    return (await this.#change({ type: 'member-promote', id }, caller)).members;
  }

  async moveLeader(target: bigint, caller?: Caller): Promise<void> {
    const { replica, machine } = this.#deps;
    rejectIfLearner(this.#deps);
    machine.auth.checkAdmin(caller);
    await replica.transferLeader(target);
  }

  async #change(request: PeerRequest, caller: Caller | undefined): Promise<MembersReply> {
    rejectIfLearner(this.#deps);
    this.#deps.machine.auth.checkAdmin(caller);
    const reply = await this.#deps.forwardToLeader(request);
    if (reply.type !== 'members') throw new Error(`expected members, got ${reply.type}`);
    return reply;
  }
}
