// Runs the Raft core's Ready loop. All input from one event-loop iteration is batched into one
// Ready, which is processed in this order:
//
// 1. Send the messages that do not depend on the disk.
// 2. Start the save (one write and one fdatasync).
// 3. Apply the committed entries, which earlier saves have already made durable.
// 4. Wait for the save, report it to the core, and send the votes and acknowledgements.
//
// The loop waits for the disk in step 4. Heartbeats, reads and forwarded writes do not depend on
// that save, so they go on meanwhile: see #sendUrgent and #tickDuringSave.
import assert from 'node:assert/strict';
import type { Clock } from '../../runtime/time/clock.ts';
import type { Timer } from '../../runtime/time/timer.ts';
import { noMember, type MemberId, type Ready } from './raft/message.ts';
import type { Raft } from './raft/raft.ts';
import { explainFatalError } from './fatal-errors.ts';
import type { ReplicaComponents } from './replica-components.ts';
import type { ReceivedSnapshot } from './snapshot/receiver.ts';

export interface DriverOptions {
  readonly clock: Clock;
  readonly commitTimer?: Timer;
  readonly heartbeatMs: number;
  readonly electionMs: number;
  /** Runs a task after the current event-loop iteration. */
  readonly defer: (task: () => void) => void;
  /** Called on a disk failure or an invariant violation. The process must then exit. */
  readonly fatal: (error: unknown) => void;
}

/** How long the commit index may wait for an append to carry it. Followers' watches lag by this. */
const maxCommitDelayMs = 3;

/**
 * A stopped driver takes no more input, but a running loop continues until no Ready is left. A failed
 * driver does not even acknowledge the Ready in progress. The status only moves from left to right.
 */
type Status = 'active' | 'stopped' | 'failed';

/** The loop is `woken` if input has arrived while it runs. It then starts again when it ends. */
type LoopState = 'idle' | 'running' | 'woken';

/** Holds one task until the current event-loop iteration has ended. */
class DeferredTask {
  readonly #defer: DriverOptions['defer'];
  #isPending = false;

  constructor(defer: DriverOptions['defer']) {
    this.#defer = defer;
  }

  /** Does nothing if an earlier task is still pending. */
  schedule(task: () => void): void {
    if (this.#isPending) return;
    this.#isPending = true;
    this.#defer(() => {
      this.#isPending = false;
      task();
    });
  }
}

export class Driver {
  readonly #components: ReplicaComponents;
  readonly #options: DriverOptions;
  readonly #loopStart: DeferredTask;
  readonly #urgentSend: DeferredTask;
  #status: Status = 'active';
  #loopState: LoopState = 'idle';
  /** Settles when the loop becomes idle. */
  #loopEnd: Promise<void> | undefined;
  /** When the WAL write in progress started, or undefined if there is none. */
  #savingSinceMs: number | undefined;
  /** Settles with the latest WAL write, which outlives the loop if applying throws. */
  #lastSave: Promise<void> | undefined;
  /** Set while a timer waits to announce a deferred commit index. */
  #cancelAnnouncement: (() => void) | undefined;
  #cancelTick: () => void = () => undefined;
  #leader: MemberId = noMember;

  constructor(components: ReplicaComponents, options: DriverOptions) {
    this.#components = components;
    this.#options = options;
    this.#loopStart = new DeferredTask(options.defer);
    this.#urgentSend = new DeferredTask(options.defer);
  }

  /** Identifies the WAL write in progress, if there is one. */
  get runningSave(): object | undefined {
    return this.#savingSinceMs === undefined ? undefined : this.#lastSave;
  }

  start(): void {
    const { clock, heartbeatMs } = this.#options;
    const tick = (): void => {
      if (this.#status !== 'active') return;
      this.#tick();
      this.#cancelTick = clock.after(heartbeatMs, tick);
    };
    this.#cancelTick = clock.after(heartbeatMs, tick);
    this.wake();
  }

  /**
   * Runs `action` on the Raft core. All external input goes through this method, so that an
   * invariant violation stops the member. Timers and transports would otherwise swallow the error
   * and leave the member hanging.
   */
  withRaft(action: (raft: Raft) => void): void {
    if (this.#status !== 'active') return;
    try {
      action(this.#components.raft);
    } catch (error) {
      this.fail(error);
      return;
    }
    this.wake();
  }

  /** Called when entries were applied outside the Ready loop. */
  onApplied(): void {
    if (this.#status !== 'active') return;
    this.#releaseApplied();
    this.wake();
  }

  /** Schedules the Ready loop, because the core or a request queue has changed. */
  wake(): void {
    if (this.#loopState !== 'idle') {
      this.#loopState = 'woken';
      this.#sendUrgent();
    } else if (this.#status === 'active') {
      this.#loopStart.schedule(this.#startLoop);
    }
  }

  async stop(): Promise<void> {
    if (this.#status === 'active') this.#status = 'stopped';
    this.#cancelTick();
    this.#cancelAnnouncement?.();
    await this.#loopEnd;
    await this.#lastSave;
    this.#rejectAll();
  }

  /**
   * Stops the member after a disk failure or an invariant violation. Nothing more is acknowledged.
   */
  fail(error: unknown): void {
    if (this.#status === 'failed') return;
    this.#status = 'failed';
    this.#cancelTick();
    this.#cancelAnnouncement?.();
    this.#options.fatal(explainFatalError(error));
    this.#rejectAll();
  }

  readonly #startLoop = (): void => {
    if (this.#status !== 'active') return;
    if (this.#loopState !== 'idle') {
      // The loop scheduled this start before its first `await`, and saves must not overlap.
      this.wake();
      return;
    }
    this.#loopEnd = this.#processReadies()
      .catch((error: unknown) => {
        this.fail(error);
      })
      .finally(() => {
        const wasWoken = this.#loopState === 'woken';
        this.#loopState = 'idle';
        this.#loopEnd = undefined;
        // The input may have arrived after the loop's last iteration.
        if (wasWoken) this.wake();
      });
    // This follows the call, so that a wake() before the loop's first `await` schedules another
    // start, which sends the urgent messages during the save.
    this.#loopState = 'running';
  };

  #rejectAll(): void {
    const { applier, proposals, reads, confChanges, snapshots } = this.#components;
    applier.stop();
    proposals.close();
    reads.close();
    confChanges.close();
    snapshots.close();
  }

  #tick(): void {
    const { proposals, reads, confChanges, machine } = this.#components;
    const nowMs = this.#options.clock.monotonic();
    proposals.tick();
    reads.tick(nowMs);
    confChanges.tick(nowMs);
    this.withRaft((raft) => {
      // Applying an entry also reports a failed commit, but an idle member applies none.
      machine.throwIfFailed();
      if (this.#savingSinceMs === undefined) raft.tick();
      else this.#tickDuringSave();
    });
  }

  /**
   * Passes on the requests that have arrived during a WAL write. Each step of a request would
   * otherwise wait for another write, which adds up to a timeout on a slow disk.
   */
  #tickDuringSave(): void {
    const { raft, reads, leadership } = this.#components;
    // Votes and vote requests are sent after the save. If the election timer ran meanwhile, an
    // election on slow disks would time out before its first response.
    if (raft.leader !== noMember) raft.tick();
    const hasLeaderChanged = raft.leader !== this.#leader;
    this.#submitRequests();
    if (hasLeaderChanged) leadership.onStateChange();
    for (const read of raft.takeReads()) reads.confirm(read);
    this.#releaseApplied();
  }

  /**
   * Sends heartbeats and their responses during a WAL write. They do not depend on the disk, so a
   * slow fsync does not cost the leader its leadership. They stop after two election timeouts,
   * because a leader with a hung disk would block all writes.
   */
  #sendUrgent(): void {
    const { raft, outbox } = this.#components;
    const { clock, electionMs } = this.#options;
    const sinceMs = this.#savingSinceMs;
    if (sinceMs === undefined || !raft.hasUrgent) return;
    if (clock.monotonic() - sinceMs > 2 * electionMs) return;
    this.#urgentSend.schedule(() => {
      if (this.#status === 'active' && this.#savingSinceMs === sinceMs)
        outbox.send(raft.takeUrgent());
    });
  }

  async #processReadies(): Promise<void> {
    const { raft, log, walRetention, outbox, snapshots, entryTracer } = this.#components;
    const { clock } = this.#options;
    for (;;) {
      const snapshot = snapshots.take();
      if (snapshot) raft.step(snapshot.message);
      this.#submitRequests();
      const ready = raft.takeReady();
      // A received snapshot that the core did not restore is not needed.
      if (snapshot && !ready?.save?.snapshot) snapshots.reject(snapshot);
      this.#limitCommitDelay();
      if (!ready) return;
      if (ready.state) this.#components.leadership.onStateChange();
      if (ready.save) entryTracer.appended(ready.save.entries);
      outbox.send(ready.send);
      const saving = ready.save ? log.save(ready.save) : undefined;
      // The promise is awaited below. This prevents an unhandled rejection if applying throws
      // first.
      this.#lastSave = saving?.catch(() => undefined);
      // This need not wait for the save: `ready.apply` holds only entries that are on disk.
      this.#applyCommitted(ready);
      if (saving) {
        this.#savingSinceMs = clock.monotonic();
        await saving;
        this.#savingSinceMs = undefined;
      }
      // A message may have violated an invariant during the write, so acknowledge nothing more.
      if (this.#status === 'failed') return;
      if (ready.save) entryTracer.saved(ready.save.entries);
      if (ready.save?.snapshot) await this.#install(snapshot);
      raft.saved(ready);
      outbox.send(ready.sendAfterSave);
      walRetention.compact();
    }
  }

  #limitCommitDelay(): void {
    if (this.#status !== 'active' || !this.#components.raft.hasDeferredCommit) {
      this.#cancelAnnouncement?.();
      this.#cancelAnnouncement = undefined;
      return;
    }
    const { clock, commitTimer = clock } = this.#options;
    this.#cancelAnnouncement ??= commitTimer.after(maxCommitDelayMs, () => {
      this.#cancelAnnouncement = undefined;
      this.withRaft((raft) => {
        raft.announceCommit(raft.commit);
      });
    });
  }

  #submitRequests(): void {
    const { raft, reads } = this.#components;
    this.#checkForNewLeader();
    this.#propose();
    reads.submit((id) => {
      raft.requestRead(id);
    });
  }

  #propose(): void {
    const { raft, proposals, confChanges, outbox } = this.#components;
    if (raft.role === 'leader') {
      proposals.drain(raft.term, (payload, isUrgent) => {
        const outcome = raft.propose(payload);
        if (isUrgent) raft.announceCommit(raft.lastIndex);
        return outcome;
      });
    } else if (raft.leader !== noMember) {
      const { leader, term } = raft;
      proposals.forwardQueued(
        term,
        (payload) => outbox.forward(leader, payload, term),
        () => {
          this.wake();
        },
      );
    }
    confChanges.propose(raft);
  }

  /**
   * Gives up the requests that went to an earlier leader. This must precede the submission of new
   * requests, because they go to the current leader.
   */
  #checkForNewLeader(): void {
    const { raft, proposals, reads } = this.#components;
    if (raft.leader === this.#leader) return;
    this.#leader = raft.leader;
    proposals.leaderChanged();
    if (raft.leader !== noMember) reads.leaderChanged();
  }

  #applyCommitted(ready: Ready): void {
    const { applier, reads, entryTracer } = this.#components;
    entryTracer.committed(ready.apply);
    applier.apply(ready.apply);
    for (const read of ready.reads) reads.confirm(read);
    for (const id of ready.droppedReads) reads.drop(id);
    this.#releaseApplied();
  }

  #releaseApplied(): void {
    const { applier, reads, leadership } = this.#components;
    reads.release(applier.appliedIndex);
    leadership.onApplied();
  }

  async #install(snapshot: ReceivedSnapshot | undefined): Promise<void> {
    assert(snapshot, 'Raft restores a snapshot only after its data was received');
    const { applier, snapshots } = this.#components;
    applier.abortForSnapshot();
    await snapshots.install(snapshot);
    const { index, membership } = snapshot.message.snapshot;
    applier.onSnapshotInstalled(index, membership);
    this.#releaseApplied();
  }
}
