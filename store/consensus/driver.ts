// Driver: runs the Raft core. It turns each Ready into effects in the order the core's promises need:
// send, save (one write + one fdatasync), report saved, send what depends on it. Committed entries
// are applied while the disk works. Everything that arrives in one turn of the event loop goes in one round.
import assert from 'node:assert/strict';
import type { Clock } from '../../runtime/clock.js';
import { noMember, type MemberId, type Ready } from './raft/message.js';
import type { Raft } from './raft/raft.js';
import { explainFatal } from './fatal-errors.js';
import type { Insides } from './replica-components.js';
import type { Arrival } from './snapshot/receiver.js';

export interface DriverOptions {
  readonly clock: Clock;
  readonly heartbeatMs: number;
  readonly electionMs: number;
  /** Runs a task after the current turn of the event loop. */
  readonly defer: (task: () => void) => void;
  /** The disk failed or an invariant broke: the process must not go on. */
  readonly fatal: (error: unknown) => void;
}

export class Driver {
  readonly #inside: Insides;
  readonly #options: DriverOptions;
  #scheduled = false;
  #running: Promise<void> | undefined;
  #again = false;
  #stopped = false;
  #isBroken = false;
  /** Since when a round waits for the disk. */
  #savingSinceMs: number | undefined;
  #isSendingUrgent = false;
  #cancelTick: () => void = () => undefined;
  #leader: MemberId = noMember;

  constructor(inside: Insides, options: DriverOptions) {
    this.#inside = inside;
    this.#options = options;
  }

  start(): void {
    const { clock, heartbeatMs } = this.#options;
    const tick = (): void => {
      if (this.#stopped) return;
      this.#tick();
      this.#cancelTick = clock.after(heartbeatMs, tick);
    };
    this.#cancelTick = clock.after(heartbeatMs, tick);
    this.wake();
  }

  /**
   * All that comes from outside reaches the core through here. A broken invariant ends the member, whoever called: timers
   * and transports would swallow the error, and the member would hang without a word.
   */
  tell(act: (raft: Raft) => void): void {
    if (this.#stopped) return;
    try {
      act(this.#inside.raft);
    } catch (error) {
      this.fail(error);
      return;
    }
    this.wake();
  }

  /** Entries were applied outside of a round. */
  applied(): void {
    if (this.#stopped) return;
    this.#release();
    this.wake();
  }

  /** Something changed in the core or in what waits for it. */
  wake(): void {
    if (this.#running) {
      this.#again = true;
      this.#sendUrgent();
      return;
    }
    if (this.#scheduled || this.#stopped) return;
    this.#scheduled = true;
    this.#options.defer(() => {
      this.#scheduled = false;
      if (this.#stopped) return;
      if (this.#running) {
        // Asked for while a round began, which now waits for the disk: saves do not overlap.
        this.wake();
        return;
      }
      this.#running = this.#rounds()
        .catch((error: unknown) => {
          this.fail(error);
        })
        .finally(() => {
          this.#running = undefined;
          // Asked for between the last round's end and here.
          if (!this.#again) return;
          this.#again = false;
          this.wake();
        });
    });
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    this.#cancelTick();
    await this.#running;
    this.#rejectAll();
  }

  /** The disk failed or an invariant broke: nothing more is done or acknowledged here. */
  fail(error: unknown): void {
    if (this.#isBroken) return;
    this.#isBroken = true;
    this.#stopped = true;
    this.#cancelTick();
    this.#options.fatal(explainFatal(error));
    this.#rejectAll();
  }

  #rejectAll(): void {
    const { applier, proposals, reads, confChanges, snapshots } = this.#inside;
    applier.stop();
    proposals.close();
    reads.close();
    confChanges.close();
    snapshots.close();
  }

  #tick(): void {
    const { proposals, reads, confChanges, machine } = this.#inside;
    const nowMs = this.#options.clock.monotonic();
    proposals.tick();
    reads.tick(nowMs);
    confChanges.tick(nowMs);
    this.tell((raft) => {
      // Who applies entries hears it as well, but there may be none for long.
      machine.throwIfFailed();
      raft.tick();
    });
  }

  /**
   * Heartbeats and their answers promise nothing about the disk and do not wait for it: a slow sync costs no leader its
   * place. One that hangs does, since nothing is written as long as this member leads.
   */
  #sendUrgent(): void {
    const { raft, outbox } = this.#inside;
    const { clock, defer, electionMs } = this.#options;
    const sinceMs = this.#savingSinceMs;
    if (sinceMs === undefined || this.#isSendingUrgent || !raft.hasUrgent) return;
    if (clock.monotonic() - sinceMs > 2 * electionMs) return;
    this.#isSendingUrgent = true;
    defer(() => {
      this.#isSendingUrgent = false;
      if (!this.#stopped && this.#savingSinceMs === sinceMs) outbox.send(raft.takeUrgent());
    });
  }

  async #rounds(): Promise<void> {
    const { raft, log, logKeeper, outbox, reads, snapshots, marks } = this.#inside;
    const { clock } = this.#options;
    for (;;) {
      const arrival = snapshots.take();
      if (arrival) raft.step(arrival.message);
      this.#propose();
      reads.ask(clock.monotonic(), (id) => {
        raft.requestRead(id);
      });
      const ready = raft.takeReady();
      if (arrival && !ready?.save?.snapshot) snapshots.refuse(arrival);
      if (!ready) return;
      if (ready.state) this.#noteState();
      outbox.send(ready.send);
      if (ready.save) marks.logged(ready.save.entries);
      const saving = ready.save ? log.save(ready.save) : undefined;
      // Awaited below; when applying fails first, a save that fails too has nobody else to tell.
      saving?.catch(() => undefined);
      this.#advance(ready);
      if (saving) {
        this.#savingSinceMs = clock.monotonic();
        await saving;
        this.#savingSinceMs = undefined;
      }
      // Meanwhile a message may have broken an invariant: nothing more is promised.
      if (this.#isBroken) return;
      if (ready.save) marks.saved(ready.save.entries);
      if (ready.save?.snapshot) await this.#install(arrival);
      raft.saved(ready);
      outbox.send(ready.sendAfterSave);
      logKeeper.compact();
    }
  }

  #propose(): void {
    const { raft, proposals, confChanges, outbox } = this.#inside;
    if (raft.role === 'leader') proposals.drain(raft.term, (payload) => raft.propose(payload));
    else if (raft.leader !== noMember) {
      const { leader, term } = raft;
      proposals.drainTo(
        outbox.keepsTerm(leader) ? term : Infinity,
        (payload) => outbox.forward(leader, payload, term),
        () => {
          this.wake();
        },
      );
    }
    confChanges.propose(raft);
  }

  #noteState(): void {
    const { raft, proposals, reads, leadership } = this.#inside;
    if (raft.leader !== this.#leader) {
      this.#leader = raft.leader;
      proposals.leaderChanged();
      if (raft.leader !== noMember) reads.leaderChanged();
    }
    leadership.noteState();
  }

  #advance(ready: Ready): void {
    const { applier, reads, marks } = this.#inside;
    marks.committed(ready.apply);
    applier.apply(ready.apply);
    for (const read of ready.reads) reads.confirm(read);
    // Reads in droppedReads had nobody to be asked of; they are asked again in a while.
    this.#release();
  }

  #release(): void {
    const { applier, reads, leadership } = this.#inside;
    reads.release(applier.appliedIndex);
    leadership.noteApplied();
  }

  async #install(arrival: Arrival | undefined): Promise<void> {
    assert(arrival, 'the core takes a snapshot only when its data is here');
    const { applier, snapshots } = this.#inside;
    applier.overtaken();
    await snapshots.install(arrival);
    const { index, membership } = arrival.message.snapshot;
    applier.installed(index, membership);
    this.#release();
  }
}
