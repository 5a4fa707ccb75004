// What the leader knows of the log of another member, and what is on its way there (Raft §5.3).
//
// Up to `match` both logs are the same for certain. What is sent next starts at `next`, and
//   match < next.
// replicate: it is clear where the logs meet. Appends stream, `next` runs ahead of the answers.
// probe:     it is not. One append asks whether they meet right before `next`, which stays until the answer.
// snapshot:  they meet where the own log no longer reaches. Nothing is sent until the snapshot is there, or lost.

import assert from 'node:assert/strict';

export type ReplicationState = 'probe' | 'replicate' | 'snapshot';

/** Appends on their way when a stream starts. Each answer allows one more: a member that is far behind is not flooded. */
const firstWindow = 8;

export class MemberLog {
  /** Has it answered anything since the last quorum check? */
  isHeard = false;
  /** The latest round of heartbeats it has answered (read-index.ts). */
  readRound = 0;
  private readonly windowMax: number;
  private provenIndex = 0;
  private nextIndex: number;
  private current: ReplicationState = 'probe';
  /** Appends that may be unanswered. */
  private window = 1;
  /** Where each unanswered append ends, oldest first. */
  private unanswered: number[] = [];
  /** The commit index it knows, if nothing gets lost. Heartbeats repeat it. */
  private commitTold = 0;
  /** A tick has passed without an answer to an append. */
  private isQuiet = false;

  constructor(lastIndex: number, windowMax: number) {
    this.nextIndex = lastIndex + 1;
    this.windowMax = windowMax;
  }

  /** The highest index up to which its log is known to be the same, and on its disk. */
  get match(): number {
    return this.provenIndex;
  }

  get next(): number {
    return this.nextIndex;
  }

  get state(): ReplicationState {
    return this.current;
  }

  get inflight(): number {
    return this.unanswered.length;
  }

  get isPaused(): boolean {
    return this.current === 'snapshot' || this.unanswered.length >= this.window;
  }

  /** Is there a reason to send an append now? */
  wants(lastIndex: number, commit: number): boolean {
    if (this.isPaused) return false;
    return this.current === 'probe' || this.nextIndex <= lastIndex || this.commitTold < commit;
  }

  appendSent(lastIndex: number, commit: number): void {
    assert(!this.isPaused, 'what is on its way stays within the window');
    this.unanswered.push(lastIndex);
    this.tell(Math.min(commit, lastIndex));
    if (this.current === 'replicate') this.nextIndex = lastIndex + 1;
  }

  /** A message with news of the commit index goes out. */
  tell(commit: number): void {
    this.commitTold = Math.max(this.commitTold, commit);
  }

  /** Its log is the same up to `index`. `isKept`: the own log still has what follows. */
  accepted(index: number, isKept: boolean): void {
    const isNews = index > this.provenIndex;
    this.provenIndex = Math.max(this.provenIndex, index);
    this.nextIndex = Math.max(this.nextIndex, this.provenIndex + 1);
    this.isQuiet = false;
    const isAllProven = this.nextIndex === this.provenIndex + 1;
    if (this.current === 'replicate') {
      this.unanswered = this.unanswered.filter((end) => end > index);
      this.window = Math.min(this.window + 1, this.windowMax);
      assert(isAllProven || this.unanswered.length > 0, 'what is not proven is waited for');
    } else if (this.current === 'probe' ? isNews || isAllProven : isNews && isKept) {
      // Wherever the question was: from here on the logs are known to go together.
      this.current = 'replicate';
      this.nextIndex = this.provenIndex + 1;
      this.unanswered = [];
      this.window = Math.min(firstWindow, this.windowMax);
    }
  }

  /** Does it still matter that the logs differ at `index`? Newer answers may have told more. */
  isOpen(index: number): boolean {
    if (index <= this.provenIndex || this.current === 'snapshot') return false;
    return this.current === 'probe' ? index === this.nextIndex - 1 : index < this.nextIndex;
  }

  /** Asks next whether the logs meet at `index`. */
  probe(index: number): void {
    assert(index >= this.provenIndex, 'what is known to match stays so');
    this.current = 'probe';
    this.nextIndex = index + 1;
    this.unanswered = [];
    this.window = 1;
  }

  /** Where it will be afterwards is asked from the end of the log, as of a new member. */
  snapshotSent(lastIndex: number): void {
    this.probe(lastIndex);
    this.current = 'snapshot';
  }

  /** As if it had been asked already, and the question lost: its next sign of life has it asked again. */
  snapshotFinished(): void {
    if (this.current !== 'snapshot') return;
    this.probe(this.nextIndex - 1);
    this.unanswered = [this.nextIndex - 1];
    this.isQuiet = true;
  }

  /** A message to it was lost. One append more goes out, and asks whether others were. */
  unreachable(): void {
    if (this.current === 'replicate') this.probe(this.nextIndex - 1);
  }

  tick(): void {
    this.isQuiet = true;
  }

  /** It lives, but owes answers: what was sent may be lost. True at most once a tick, as a slow disk is no loss. */
  takeDoubt(): boolean {
    const isInDoubt = this.isQuiet && this.current !== 'snapshot' && this.unanswered.length > 0;
    if (isInDoubt) this.isQuiet = false;
    return isInDoubt;
  }
}
