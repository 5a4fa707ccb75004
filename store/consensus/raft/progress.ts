// The leader's view of one follower's log and of the appends in flight to it (Raft §5.3). The logs
// are known to be identical up to `match`. The next append starts at `next`, and match < next.
//
//   replicate  The match point is known. Appends are pipelined, and `next` advances on send.
//   probe      The match point is unknown. One append at a time tests the entry before `next`.
//   snapshot   The follower needs compacted entries. Appends pause until the snapshot finishes.

import assert from 'node:assert/strict';

export type ReplicationState = 'probe' | 'replicate' | 'snapshot';

/**
 * The initial number of in-flight appends in the replicate state. Each acknowledgement allows one
 * more, so a follower that is far behind is not flooded.
 */
const initialWindow = 8;

export class Progress {
  /** True if the follower has responded since the last CheckQuorum. */
  isRecentlyActive = false;
  /** The ticks since the follower's last response. CheckQuorum does not reset it. */
  silentTicks = 0;
  /** The latest heartbeat round that the follower has acknowledged. See read-index.ts. */
  readRound = 0;
  readonly #maxWindow: number;
  #matchIndex = 0;
  #nextIndex: number;
  #current: ReplicationState = 'probe';
  /** The number of appends that may currently be in flight. */
  #window = 1;
  /** The last index of each in-flight append, oldest first. */
  #inflightEnds: number[] = [];
  /** The highest commit index sent to the follower. Heartbeats repeat it in case it was lost. */
  #sentCommit = 0;
  /**
   * A commit index up to this one gets a message of its own. A later one waits for the next append,
   * which saves a message and its acknowledgement for each write.
   */
  #awaitedCommit = 0;
  /** True if a tick has passed since the last acknowledged append. */
  #isQuiet = false;

  constructor(lastIndex: number, maxWindow: number) {
    this.#nextIndex = lastIndex + 1;
    this.#maxWindow = maxWindow;
  }

  /** The highest index known to be replicated and persisted on the follower. */
  get match(): number {
    return this.#matchIndex;
  }

  get next(): number {
    return this.#nextIndex;
  }

  get state(): ReplicationState {
    return this.#current;
  }

  get inflight(): number {
    return this.#inflightEnds.length;
  }

  get isPaused(): boolean {
    return this.#current === 'snapshot' || this.#inflightEnds.length >= this.#window;
  }

  /** Returns true if an append should be sent now. */
  shouldSend(lastIndex: number, commit: number): boolean {
    if (this.isPaused) return false;
    if (this.#current === 'probe' || this.#nextIndex <= lastIndex) return true;
    return this.#sentCommit < Math.min(commit, this.#awaitedCommit);
  }

  /** Records that the follower must be told as soon as the entries up to `index` are committed. */
  awaitCommit(index: number): void {
    this.#awaitedCommit = Math.max(this.#awaitedCommit, index);
  }

  /** Returns true if the follower has not been sent this commit index, and nothing makes it due. */
  isCommitDeferred(commit: number): boolean {
    return Math.max(this.#sentCommit, this.#awaitedCommit) < commit;
  }

  appendSent(lastIndex: number, commit: number): void {
    assert(!this.isPaused, 'in-flight appends stay within the window');
    this.#inflightEnds.push(lastIndex);
    this.recordSentCommit(Math.min(commit, lastIndex));
    if (this.#current === 'replicate') this.#nextIndex = lastIndex + 1;
  }

  /** Records that a message carrying this commit index was sent. */
  recordSentCommit(commit: number): void {
    this.#sentCommit = Math.max(this.#sentCommit, commit);
  }

  /**
   * Records that the follower's log matches up to `index`.
   * @param isRetained whether the leader's log still has the entries that follow it.
   */
  accepted(index: number, isRetained: boolean): void {
    const hasAdvanced = index > this.#matchIndex;
    this.#matchIndex = Math.max(this.#matchIndex, index);
    this.#nextIndex = Math.max(this.#nextIndex, this.#matchIndex + 1);
    this.#isQuiet = false;
    const isAllAcknowledged = this.#nextIndex === this.#matchIndex + 1;
    // A follower that awaits a snapshot can resume only from entries that the leader still has.
    const canStartReplicating =
      this.#current === 'probe' ? hasAdvanced || isAllAcknowledged : hasAdvanced && isRetained;
    if (this.#current === 'replicate') {
      this.#inflightEnds = this.#inflightEnds.filter((end) => end > index);
      this.#window = Math.min(this.#window + 1, this.#maxWindow);
      assert(
        isAllAcknowledged || this.#inflightEnds.length > 0,
        'unacknowledged entries are in flight',
      );
    } else if (canStartReplicating) {
      // The logs are now known to match at `matchIndex`, whichever index was being probed.
      this.#current = 'replicate';
      this.#nextIndex = this.#matchIndex + 1;
      this.#inflightEnds = [];
      this.#window = Math.min(initialWindow, this.#maxWindow);
    }
  }

  /** Returns false if a rejection at `index` is stale, because newer responses superseded it. */
  isRejectionCurrent(index: number): boolean {
    if (index <= this.#matchIndex || this.#current === 'snapshot') return false;
    return this.#current === 'probe' ? index === this.#nextIndex - 1 : index < this.#nextIndex;
  }

  /** Enters the probe state. The next append tests whether the logs match at `index`. */
  probe(index: number): void {
    assert(index >= this.#matchIndex, 'the match index never decreases');
    this.#current = 'probe';
    this.#nextIndex = index + 1;
    this.#inflightEnds = [];
    this.#window = 1;
  }

  /** After the snapshot, probing restarts from the end of the log, as for a new member. */
  snapshotSent(lastIndex: number): void {
    this.probe(lastIndex);
    this.#current = 'snapshot';
  }

  /**
   * Enters the probe state as if a probe had been lost, so the next heartbeat response resends it.
   */
  snapshotFinished(): void {
    if (this.#current !== 'snapshot') return;
    this.probe(this.#nextIndex - 1);
    this.#inflightEnds = [this.#nextIndex - 1];
    this.#isQuiet = true;
  }

  /**
   * Called when a message to the follower was lost. One probe finds out whether appends were too.
   */
  unreachable(): void {
    if (this.#current === 'replicate') this.probe(this.#nextIndex - 1);
  }

  responded(): void {
    this.isRecentlyActive = true;
    this.silentTicks = 0;
  }

  tick(): void {
    this.silentTicks++;
    this.#isQuiet = true;
  }

  /**
   * Returns true if the follower is reachable but has not acknowledged an in-flight append for a
   * tick, so the append may have been lost. Returns true at most once per tick, because the
   * follower may just have a slow disk.
   */
  shouldResend(): boolean {
    const mayBeLost =
      this.#isQuiet && this.#current !== 'snapshot' && this.#inflightEnds.length > 0;
    if (mayBeLost) this.#isQuiet = false;
    return mayBeLost;
  }
}
