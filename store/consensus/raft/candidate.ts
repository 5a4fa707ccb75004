// The candidate role. A pre-vote first checks, without disrupting the cluster, whether an election
// could be won (dissertation §9.6). The real election follows (Raft §5.2). The candidate's own vote
// counts only once it is persisted.
//
// Unlike in the paper, vote requests and replies carry the sender's commit index. Without a leader,
// that is the only way for a member to learn that a membership change is committed.

import { countVotes } from './quorum.ts';
import { noMember } from './message.ts';
import { adoptCommitIndex, getCommitPosition } from './votes.ts';
import type { Campaign, Core, RoleBehavior } from './core.ts';
import type { MemberId, Message, Role } from './message.ts';

type VoteReply = Message & { type: 'vote-reply' | 'pre-vote-reply' };

export class Candidate implements RoleBehavior {
  readonly name: Role;
  readonly #core: Core;
  readonly #campaign: Campaign;
  readonly #votes = new Map<MemberId, boolean>();

  constructor(core: Core, campaign: Campaign) {
    this.#core = core;
    this.#campaign = campaign;
    this.name = campaign === 'pre-vote' ? 'pre-candidate' : 'candidate';
  }

  /** This is separate from the constructor because a single voter changes role immediately. */
  start(): void {
    const core = this.#core;
    const { log } = core;
    const isPreVote = this.#campaign === 'pre-vote';
    if (isPreVote) {
      core.leader = noMember;
    } else {
      core.enterTerm(core.term + 1);
      core.voteFor(core.id);
    }
    for (const voter of core.membership.voters) {
      if (voter === core.id) continue;
      const request = {
        lastIndex: log.lastIndex,
        lastTerm: log.lastTerm,
        transfer: this.#campaign === 'transfer',
        ...getCommitPosition(core),
      };
      // A vote request waits for the save. Otherwise a crash could leave this member with a shorter
      // log in the same term, while votes granted to the longer log are in flight.
      if (isPreVote) core.sendNow(voter, { type: 'pre-vote', ...request }, core.term + 1);
      else core.sendWhenSaved(voter, { type: 'vote', ...request });
    }
    if (isPreVote) this.#recordVote(core.id, true);
  }

  tick(): void {
    const core = this.#core;
    core.electionElapsed++;
    if (core.electionElapsed < core.electionTimeoutTicks) return;
    core.resetElectionTimer();
    if (core.mayCampaign) core.transitions.campaign('pre-vote');
    else core.transitions.follow(core.term);
  }

  step(message: Message): void {
    switch (message.type) {
      case 'pre-vote-reply':
        if (this.#campaign === 'pre-vote') this.#handleVoteReply(message);
        break;
      case 'vote-reply':
        if (this.#campaign !== 'pre-vote') this.#handleVoteReply(message);
        break;
      default:
        // Raft.step() has already stepped down for a leader's message. The rest are for other
        // roles.
        break;
    }
  }

  requestRead(id: bigint): void {
    this.#core.droppedReads.push(id);
  }

  flushReads(): void {
    // A candidate drops every read.
  }

  onEntriesEmitted(): void {
    // Only the leader tracks uncommitted bytes.
  }

  saved(): void {
    const core = this.#core;
    if (this.#campaign !== 'pre-vote' && core.ownVoteSavedIn === core.term)
      this.#recordVote(core.id, true);
  }

  stop(): void {
    // A candidate has no pending reads.
  }

  #handleVoteReply(reply: VoteReply): void {
    const core = this.#core;
    const hasCommitAdvanced = adoptCommitIndex(core, reply);
    if (hasCommitAdvanced && !core.mayCampaign) {
      // A membership change turns out to be committed, and must be applied before campaigning.
      core.transitions.follow(core.term);
      return;
    }
    this.#recordVote(reply.from, reply.granted);
  }

  #recordVote(voter: MemberId, granted: boolean): void {
    const core = this.#core;
    if (!this.#votes.has(voter)) this.#votes.set(voter, granted);
    switch (countVotes(core.membership.voters, this.#votes)) {
      case 'won':
        if (this.#campaign === 'pre-vote') core.transitions.campaign('vote');
        else core.transitions.lead();
        break;
      case 'lost':
        core.transitions.follow(core.term);
        break;
      case 'pending':
        break;
    }
  }
}
