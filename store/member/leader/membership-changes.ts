// Performs membership changes on the leader, one at a time. Only the leader knows which members are
// reachable and how far a learner has caught up. Each response lists the resulting members.
import { memberIdOf } from '../../consensus/identity.js';
import type { PeerReply, PeerRequest } from '../../consensus/peer-request.js';
import type { ConfChange } from '../../consensus/raft/message.js';
import { StoreError } from '../../errors.js';
import { encodeMember } from '../../state/members.js';
import type { SharedParts } from '../member-deps.js';
import { checkAdd, checkPromote, checkRemove, type Health } from './reconfiguration.js';

const noContext = new Uint8Array(0);

export class MembershipChanges {
  readonly #parts: SharedParts;
  #last: Promise<unknown> = Promise.resolve();

  constructor(parts: SharedParts) {
    this.#parts = parts;
  }

  /**
   * Handles a membership request. Any member can serve 'members'.
   * @throws StoreError, with 'not-leader' if a change is requested from a follower.
   */
  answer(request: PeerRequest): Promise<PeerReply> {
    if (request.type === 'members') return Promise.resolve(this.#list());
    const result = this.#last.then(() => this.#run(request));
    this.#last = result.catch(() => undefined);
    return result;
  }

  async #run(request: PeerRequest): Promise<PeerReply> {
    if (!this.#parts.replica.isLeader) throw new StoreError('not-leader');
    switch (request.type) {
      case 'member-add':
        return this.#add(request.peerUrls, request.isLearner);
      case 'member-remove':
        return this.#remove(request.id);
      case 'member-promote':
        return this.#promote(request.id);
      case 'member-update':
        await this.#parts.writer.write(request, 'member');
        return this.#list();
      default:
        throw new Error(`not a membership request: ${request.type}`);
    }
  }

  async #add(peerUrls: readonly string[], isLearner: boolean): Promise<PeerReply> {
    const { machine, clock, options } = this.#parts;
    const { members } = machine;
    members.checkPeerUrls(peerUrls);
    const addedAtSeconds = Math.floor(clock.now() / 1000);
    const id = memberIdOf(peerUrls, options.clusterToken, addedAtSeconds);
    if (members.get(id) || members.removed.includes(id)) throw new StoreError('member-exists');
    if (options.strictReconfigCheck) checkAdd(members.list(), isLearner, this.#health());
    const told = encodeMember({ id, name: '', peerUrls, clientUrls: [], isLearner });
    await this.#propose({
      type: isLearner ? 'add-learner' : 'add-voter',
      member: id,
      context: told,
    });
    return { ...this.#list(), added: id };
  }

  async #remove(id: bigint): Promise<PeerReply> {
    const members = this.#parts.machine.members.list();
    if (!members.some((member) => member.id === id)) throw new StoreError('member-not-found');
    if (this.#parts.options.strictReconfigCheck) checkRemove(members, id, this.#health());
    await this.#propose({ type: 'remove', member: id, context: noContext });
    return this.#list();
  }

  async #promote(id: bigint): Promise<PeerReply> {
    const { machine, replica } = this.#parts;
    const learner = replica.progress().find(({ member }) => member === id);
    const match = learner && { learner: learner.match, leader: replica.commitIndex };
    checkPromote(machine.members.list(), id, match);
    await this.#propose({ type: 'add-voter', member: id, context: noContext });
    return this.#list();
  }

  async #propose(change: ConfChange): Promise<void> {
    const { replica } = this.#parts;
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
    const { machine, replica } = this.#parts;
    const { clusterId } = replica.identity;
    return { type: 'members', clusterId, members: machine.members.list() };
  }

  #health(): Health {
    const { replica, transport, clock } = this.#parts;
    return {
      self: replica.identity.memberId,
      connectedForMs: (id) => {
        const since = transport.activeSince(id);
        return since === undefined ? undefined : clock.monotonic() - since;
      },
    };
  }
}
