// The UI's state as signals: the received events, the playback position and the viewer's selection.
import { computed, signal, type Signal } from '@preact/signals';
import type { Fact, Gate, Order } from '../../events.js';
import type { Chosen } from './selection.js';
import { Controls } from '../components/controls.js';
import { Director } from '../playback/scheduler.js';
import { openingRows } from '../view-model/key-rows.js';
import { layoutFor } from '../view-model/timeline-layout.js';
import { Memory } from './event-store.js';
import { positionAt, shownOf } from '../playback/animation.js';
import { shortKey } from '../captions/format.js';
import { OpenRegistry } from './key-browser.js';
import { pictureAt, type Picture } from '../view-model/frame.js';
import type { Listed } from '../view-model/key-list.js';
import { Showing } from '../playback/playback-state.js';
import type { Thread } from '../playback/schedule.js';
import type { Lesson } from '../captions/types.js';
import type { Hello, ListedKeys } from './api-types.js';

/** Caps the time step, so that a tab that was in the background does not jump ahead. */
const frameMax = 0.1;

export class Desk {
  director = new Director(new Memory());
  readonly hello = signal<Hello | undefined>(undefined);
  readonly isConnected = signal(false);
  readonly controls = new Controls();
  readonly complaint = this.controls.complaint;
  readonly armed = this.controls.armed;
  readonly #showing = new Showing();
  readonly shown = this.#showing.shown;
  readonly isPlaying = this.#showing.isPlaying;
  readonly isLive = this.#showing.isLive;
  readonly pace = this.#showing.pace;
  readonly chosen = signal<Chosen | undefined>(undefined);
  /**
   * True for the request flow view, which shows one request from left to right, and false for the
   * timeline.
   */
  readonly isFollowing = signal(false);
  readonly registry = new OpenRegistry();
  readonly filter = this.registry.filter;
  readonly isProjector = signal(false);
  readonly isDark = signal(false);
  readonly lesson: Signal<Lesson | undefined> = signal(undefined);
  readonly window = signal({ width: innerWidth, height: innerHeight });
  /** Incremented to trigger a render when new data arrives. */
  readonly #known = signal(0);
  /** True if events have arrived that are not rendered yet. */
  #isNew = false;
  /** The paused request for which the request flow view was opened. */
  #held: string | undefined;
  #before = performance.now();
  /** The offset from this page's clock to the members' clock. */
  #ahead = -Infinity;
  /** True while the server is still replaying buffered events. */
  #isOpening = true;

  /** The number of Raft logs to draw. It is zero for an external etcd. */
  readonly #members = signal(3);

  readonly layout = computed(() =>
    layoutFor({
      ...this.window.value,
      members: this.#members.value,
      isProjector: this.isProjector.value,
      isOpen: this.filter.value !== undefined,
    }),
  );

  readonly picture = computed((): Picture => {
    const { column, now, left, keyRows, watchers } = this.layout.value;
    // Read the signal only to subscribe to it.
    this.#known.valueOf();
    const shown = this.shown.value;
    return pictureAt(this.director, shown, {
      columns: (now - left) / column,
      rows: keyRows - 1,
      watchers: watchers.length,
      ...(this.filter.value !== undefined && { listed: this.#listed(shown, keyRows) }),
    });
  });

  readonly revision = computed(() => this.picture.value.revision);

  #listed(shown: number, rows: number): readonly Listed[] {
    const { memory, programme } = this.director;
    const place = Math.round(positionAt(programme, shown)) - 1;
    return this.registry.lines(memory, memory.revisionUpTo(place), rows);
  }

  scroll(lines: number): void {
    this.registry.scroll(lines, this.layout.peek().keyRows);
  }

  open(filter: string | undefined): void {
    this.chosen.value = undefined;
    this.isFollowing.value = false;
    this.registry.open(filter);
  }

  choose(chosen: Chosen): void {
    this.#showing.stand();
    this.chosen.value = chosen;
  }

  close(): void {
    this.chosen.value = undefined;
    this.#showing.goOn();
  }

  /** Opens a key prefix, a key, or one change to a key. */
  openKey(key: string, revision?: number): void {
    if (key.endsWith('/')) this.open(shortKey(key));
    else if (revision === undefined) this.choose({ type: 'key', key });
    else this.choose({ type: 'change', key, revision });
  }

  /** Resets the state for a new event stream. It does not depend on a server connection. */
  begin(hello: Hello): void {
    this.director = new Director(new Memory());
    // Create the members now, so that their rows appear before their first event.
    for (const name of hello.members) this.director.memory.member(name);
    this.hello.value = hello;
    this.#ahead = hello.now === undefined ? -Infinity : hello.now - performance.now();
    this.#isOpening = true;
    this.controls.hear({ gates: hello.armed ?? [] });
    this.isLive.value = true;
  }

  list({ keys }: ListedKeys): void {
    const { memory, programme } = this.director;
    memory.list(keys.flat());
    programme.rows[0] = { from: -Infinity, keys: openingRows(memory, 3) };
    this.#known.value++;
  }

  hear(facts: readonly Fact[]): void {
    const last = facts.at(-1);
    if (last === undefined) return;
    this.#ahead = Math.max(this.#ahead, last.at - performance.now());
    this.director.hear(facts);
    for (const fact of facts) if (fact.type === 'armed') this.controls.hear(fact);
    // Rendering is deferred to the next frame, because hundreds of messages can arrive per second.
    this.#isNew = true;
  }

  /** Called when the replay of buffered events is complete. */
  openNow(): void {
    this.#settle();
    this.#isOpening = false;
    this.goLive();
  }

  #settle(): void {
    this.director.settle(performance.now() + this.#ahead);
    this.#members.value = this.director.memory.memberCount;
    // Events that are too recent to schedule must be rendered later, even if no more arrive.
    this.#isNew = this.director.isWaiting;
    this.#known.value++;
  }

  onAnimationFrame(at: number): void {
    const seconds = Math.min(frameMax, (at - this.#before) / 1000);
    this.#before = at;
    if (this.#isOpening) return;
    if (this.#isNew) this.#settle();
    else if (this.#ahead > -Infinity) this.director.settle(performance.now() + this.#ahead);
    if (!this.isPlaying.value) return;
    const isAtEnd = this.#showing.run(this.director.programme, seconds);
    this.#followHeld();
    // Keep rendering at the end of playback while a timer is displayed, as for a paused write or a
    // silent leader.
    const { thread, members } = this.picture.value;
    if (isAtEnd && (thread || members.some(({ silenceMs }) => silenceMs > 0))) this.#known.value++;
  }

  /** Switches to the request flow view for a paused write, until that request completes. */
  #followHeld(): void {
    const { thread } = this.picture.value;
    const id = thread?.gate === undefined ? undefined : thread.request.id;
    if (id !== undefined && id !== this.#held) {
      this.isFollowing.value = this.filter.value === undefined;
      this.#held = id;
    } else if (thread === undefined && this.#held !== undefined) {
      this.isFollowing.value = false;
      this.#held = undefined;
    }
  }

  play(isPlaying = !this.isPlaying.value): void {
    this.#showing.play(isPlaying);
    if (isPlaying) this.chosen.value = undefined;
  }

  threadOf(request: string): Thread | undefined {
    return this.director.programme.threads.findLast((thread) => thread.request === request);
  }

  /** Replays a request from its start in the request flow view. */
  follow(request: string): void {
    const thread = this.threadOf(request);
    if (thread === undefined) return;
    this.goTo(thread.from, true);
    this.isFollowing.value = true;
  }

  goTo(shown: number, isPlaying = false): void {
    this.#showing.goTo(this.director, shown, isPlaying);
    if (isPlaying) this.chosen.value = undefined;
  }

  goLive(): void {
    this.goTo(this.director.programme.end, true);
  }

  /** Scrolls the timeline to a column position. */
  pull(place: number): void {
    this.goTo(shownOf(this.director.programme, place));
  }

  /** Jumps to a revision and keeps the selected key. */
  goToRevision(revision: number): void {
    const { memory } = this.director;
    const chosen = this.chosen.value;
    this.pull((memory.placeOfRevision(revision) ?? memory.firstPlace) + 1);
    this.chosen.value = chosen && 'key' in chosen ? { type: 'key', key: chosen.key } : undefined;
  }

  step(direction: 1 | -1): void {
    this.chosen.value = undefined;
    this.#showing.step(this.director, direction);
  }

  /** Releases the write that is paused at this breakpoint, or else toggles the breakpoint. */
  async toggleGate(gate: Gate): Promise<void> {
    const thread = this.picture.value.thread;
    if (thread?.gate === gate) await this.sendCommand({ type: 'release', id: thread.request.id });
    else {
      this.goLive();
      await this.controls.toggle(gate);
    }
  }

  /**
   * Sends a control command. Except for a release, playback first jumps to live, so that the effect
   * is visible at once.
   */
  sendCommand(order: Order): Promise<void> {
    if (order.type !== 'release') this.goLive();
    return this.controls.give(order);
  }
}
