// Performs membership changes on the leader, one at a time. Only the leader knows which members are
// reachable and how far a learner has caught up. Each response lists the resulting members.
import { refuse, type ChangeOutcome, type JoinRequest } from '../../cluster-operations.ts';
import { computeMemberId } from '../../consensus/identity.ts';
import type { PeerReply, PeerRequest } from '../../consensus/peer-request.ts';
import type { ConfChange } from '../../consensus/raft/message.ts';
import { StoreError } from '../../errors.ts';
import { encodeMember } from '../../state/members.ts';
import type { BaseMemberDeps } from '../member-deps.ts';
import { checkJoin, findReplaced } from './check-join.ts';
import { checkAdd, checkPromote, checkRemove, type Health } from './reconfiguration.ts';

const noContext = new Uint8Array(0);

export class MembershipChanges {
  readonly #deps: BaseMemberDeps;
  #last: Promise<unknown> = Promise.resolve();

  constructor(deps: BaseMemberDeps) {
    this.#deps = deps;
  }

  /**
   * Handles a membership request. Any member can serve 'members'.
   * @throws StoreError, with 'not-leader' if a change is requested from a follower.
   */
  handleRequest(request: PeerRequest): Promise<PeerReply> {
    if (request.type === 'members') {
      const { replica, options } = this.#deps;
      const settings = options.sharedSettings?.read();
      return Promise.resolve({ ...this.#list(), memberId: replica.identity.memberId, settings });
    }
    const result = this.#last.then(() => this.#run(request));
    this.#last = result.catch(() => undefined);
    return result;
  }

  async #run(request: PeerRequest): Promise<PeerReply> {
    if (!this.#deps.replica.isLeader) throw new StoreError('not-leader');
    switch (request.type) {
      case 'member-add':
        return this.#add(request.peerUrls, request.isLearner);
      case 'member-join':
        return { type: 'outcome', outcome: await this.#join(request) };
      case 'member-remove':
        return this.#remove(request.id);
      case 'member-promote':
        return this.#promote(request.id);
      case 'member-demote':
        return this.#demote(request.id);
      case 'member-update':
        await this.#deps.proposer.write(request, 'member');
        return this.#list();
      default:
        throw new Error(`not a membership request: ${request.type}`);
    }
  }

  async #add(peerUrls: readonly string[], isLearner: boolean): Promise<PeerReply> {
    const { machine, clock, options } = this.#deps;
    const { members } = machine;
    members.checkPeerUrls(peerUrls);
    const addedAtSeconds = Math.floor(clock.now() / 1000);
    const id = computeMemberId(peerUrls, options.clusterToken, addedAtSeconds);
    if (members.get(id) || members.removed.includes(id)) throw new StoreError('member-exists');
    if (options.strictReconfigCheck) checkAdd(members.list(), isLearner, this.#health());
    // Such a voter could never join, so the quorum would be lost for good.
    if (options.strictReconfigCheck && !isLearner && !options.transport)
      throw new StoreError('no-peer-listener');
    const context = encodeMember({ id, name: '', peerUrls, clientUrls: [], isLearner });
    await this.#propose({
      type: isLearner ? 'add-learner' : 'add-voter',
      member: id,
      context,
    });
    return { ...this.#list(), added: id };
  }

  /**
   * Unlike etcd's MemberAdd, this allows several learners, so that one whose join was interrupted
   * blocks no other. A learner is promoted only while it runs, so the quorum stays reachable.
   */
  async #join(request: JoinRequest): Promise<ChangeOutcome> {
    const { machine, replica } = this.#deps;
    const { id, name, peerUrls } = request;
    // Without a quorum, a change would stay in the log, and could be committed after its failure.
    await replica.confirmRead();
    if (machine.members.get(id)) return { result: 'done' };
    if (machine.members.removed.includes(id)) return refuse('this member has just been removed');
    const objection = await checkJoin(this.#deps, request);
    if (objection) return objection;
    for (const old of findReplaced(machine.members.list(), request)) await this.#remove(old.id);
    // The name is recorded at once, so that a simultaneous join cannot take it too.
    const context = encodeMember({ id, name, peerUrls, clientUrls: [], isLearner: true });
    await this.#propose({ type: 'add-learner', member: id, context });
    return { result: 'done' };
  }

  async #remove(id: bigint): Promise<PeerReply> {
    const members = this.#deps.machine.members.list();
    if (!members.some((member) => member.id === id)) throw new StoreError('member-not-found');
    if (this.#deps.options.strictReconfigCheck) checkRemove(members, id, this.#health());
    await this.#propose({ type: 'remove', member: id, context: noContext });
    return this.#list();
  }

  async #promote(id: bigint): Promise<PeerReply> {
    const { machine, replica } = this.#deps;
    const learner = replica.progress().find(({ member }) => member === id);
    const match = learner && { learner: learner.match, leader: replica.commitIndex };
    checkPromote(machine.members.list(), id, match);
    await this.#propose({ type: 'add-voter', member: id, context: noContext });
    return this.#list();
  }

  /** Only a member that is about to exit asks for this, so it cannot harm the quorum. */
  async #demote(id: bigint): Promise<PeerReply> {
    await this.#deps.replica.confirmRead();
    if (!this.#deps.machine.members.get(id)) throw new StoreError('member-not-found');
    await this.#propose({ type: 'add-learner', member: id, context: noContext });
    return this.#list();
  }

  async #propose(change: ConfChange): Promise<void> {
    const { replica } = this.#deps;
    try {
      await replica.proposeConfChange(change);
    } catch (error) {
      // A change from the previous leader was still pending. It is applied after a linearizable
      // read.
      if (!(error instanceof StoreError) || error.code !== 'too-many-requests') throw error;
      await replica.confirmRead();
      await replica.proposeConfChange(change);
    }
  }

  #list(): PeerReply & { readonly type: 'members' } {
    const { machine, replica } = this.#deps;
    const { clusterId } = replica.identity;
    return { type: 'members', clusterId, members: machine.members.list() };
  }

  #health(): Health {
    const { replica, transport, clock, options } = this.#deps;
    return {
      self: replica.identity.memberId,
      connectedForMs: (id) => {
        const since = transport.activeSince(id);
        if (since === undefined) return undefined;
        // A member that repairs its database is connected, but takes no part in a quorum.
        return replica.silentMs(id) > 2 * options.electionMs ? 0 : clock.monotonic() - since;
      },
    };
  }
}
