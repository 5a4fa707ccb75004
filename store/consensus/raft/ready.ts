// Builds each Ready for the driver and tracks which ones have been persisted. Every effect is
// emitted exactly once, and saves are emitted in log order.

import assert from 'node:assert/strict';
import type { Core, RoleBehavior } from './core.ts';
import type { HardState, Ready } from './message.ts';

/** Limits the committed entries in one Ready. The rest follow in the next. */
const maxApplyBytes = 8 << 20;

type State = NonNullable<Ready['state']>;

export class ReadyBuilder {
  readonly #core: Core;
  /** Readies with a `save` that were emitted but not yet reported as persisted. */
  readonly #saving: Ready[] = [];
  #lastHardState: HardState;
  #lastState: State;

  constructor(core: Core, hardState: HardState) {
    this.#core = core;
    this.#lastHardState = hardState;
    this.#lastState = { role: 'follower', leader: core.leader, term: core.term };
  }

  take(role: RoleBehavior): Ready | undefined {
    const core = this.#core;
    const apply = core.takeApplicable(maxApplyBytes);
    role.onEntriesEmitted(apply);
    // The Ready that applies a membership change also saves its commit index. See raft.ts.
    const isMembershipNew = apply.some(
      ({ type, index }) => type === 'conf-change' && index > this.#lastHardState.commit,
    );
    const save = this.#takeSave(isMembershipNew);
    const state = this.#takeState(role);
    const { send, sendAfterSave, reads, droppedReads } = core;
    const effects = [send, sendAfterSave, apply, reads, droppedReads];
    if (!save && !state && effects.every((effect) => effect.length === 0)) return undefined;
    core.send = [];
    core.sendAfterSave = [];
    core.reads = [];
    core.droppedReads = [];
    const ready: Ready = { save, send, sendAfterSave, apply, reads, droppedReads, state };
    if (save) this.#saving.push(ready);
    return ready;
  }

  saved(ready: Ready): void {
    // assert.equal would print the entries on failure.
    assert(this.#saving.shift() === ready, 'saves are reported in the order they were emitted');
    const core = this.#core;
    const hardState = ready.save?.hardState;
    if (hardState?.vote === core.id) core.ownVoteSavedIn = hardState.term;
    core.log.saveFinished();
  }

  #takeState({ name }: RoleBehavior): State | undefined {
    const core = this.#core;
    const lastState = this.#lastState;
    const { leader, term } = core;
    if (name === lastState.role && leader === lastState.leader && term === lastState.term)
      return undefined;
    this.#lastState = { role: name, leader, term };
    return this.#lastState;
  }

  /**
   * A change to the commit index alone is not saved unless `isCommitNeeded` is set. It is written
   * with the next save, and can be relearned after a crash.
   */
  #takeSave(isCommitNeeded: boolean): Ready['save'] {
    const { hardState, log } = this.#core;
    const last = this.#lastHardState;
    const isVoteNew = hardState.term !== last.term || hardState.vote !== last.vote;
    if (!isVoteNew && !isCommitNeeded && !log.hasUnsaved) return undefined;
    const { entries, snapshot } = log.takeUnsaved();
    this.#lastHardState = hardState;
    const isHardStateNew = isVoteNew || hardState.commit !== last.commit;
    return { hardState: isHardStateNew ? hardState : undefined, entries, snapshot };
  }
}
