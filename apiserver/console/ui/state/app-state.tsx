// Desk: what the page knows and what the viewer has chosen, as signals. It listens to the server's facts and lets shown time run.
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

/** A tab that slept does not run through what it has missed. */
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
  /** One request is drawn from left to right, instead of all as columns. */
  readonly isFollowing = signal(false);
  readonly registry = new OpenRegistry();
  readonly filter = this.registry.filter;
  readonly isProjector = signal(false);
  readonly isDark = signal(false);
  readonly lesson: Signal<Lesson | undefined> = signal(undefined);
  readonly window = signal({ width: innerWidth, height: innerHeight });
  /** Grows with what is known. */
  readonly #known = signal(0);
  /** Something was heard that is not drawn yet. */
  #isNew = false;
  /** The line was opened for this request. */
  #held: string | undefined;
  #before = performance.now();
  /** From this page's clock to the members'. */
  #ahead = -Infinity;
  /** What was before is still being told. */
  #isOpening = true;

  /** Lines of the log; none where it is an etcd's elsewhere. */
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
    // Only to be drawn anew when more is known.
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

  /** A folder, a key, or one change of it. */
  openKey(key: string, revision?: number): void {
    if (key.endsWith('/')) this.open(shortKey(key));
    else if (revision === undefined) this.choose({ type: 'key', key });
    else this.choose({ type: 'change', key, revision });
  }

  /** Without a server, too: whoever has facts can show them. */
  begin(hello: Hello): void {
    this.director = new Director(new Memory());
    // They have their places on the page before they say something.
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
    // Hundreds of messages a second are drawn once a frame.
    this.#isNew = true;
  }

  /** All that was before is known. */
  openNow(): void {
    this.#settle();
    this.#isOpening = false;
    this.goLive();
  }

  #settle(): void {
    this.director.settle(performance.now() + this.#ahead);
    this.#members.value = this.director.memory.memberCount;
    // What is too new to be shown now is drawn later, also if nothing else happens until then.
    this.#isNew = this.director.isWaiting;
    this.#known.value++;
  }

  frame(at: number): void {
    const seconds = Math.min(frameMax, (at - this.#before) / 1000);
    this.#before = at;
    if (this.#isOpening) return;
    if (this.#isNew) this.#settle();
    else if (this.#ahead > -Infinity) this.director.settle(performance.now() + this.#ahead);
    if (!this.isPlaying.value) return;
    const isAtEnd = this.#showing.run(this.director.programme, seconds);
    this.#followHeld();
    // Nothing moves, but a clock may run: a write that waits, a leader that is not heard.
    const { thread, members } = this.picture.value;
    if (isAtEnd && (thread || members.some(({ silenceMs }) => silenceMs > 0))) this.#known.value++;
  }

  /** A write that waits is followed, until its way is over. */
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

  /** Its way from the beginning, from left to right. */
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

  /** Going back is pulling the paper to the right. */
  pull(place: number): void {
    this.goTo(shownOf(this.director.programme, place));
  }

  /** The chosen key stays chosen. */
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

  /** Holds the next write there, or lets go the one that waits. */
  async toggleGate(gate: Gate): Promise<void> {
    const thread = this.picture.value.thread;
    if (thread?.gate === gate) await this.order({ type: 'release', id: thread.request.id });
    else {
      this.goLive();
      await this.controls.toggle(gate);
    }
  }

  /** What the viewer does is to be seen at once: what was still to be told gives way. */
  order(order: Order): Promise<void> {
    if (order.type !== 'release') this.goLive();
    return this.controls.give(order);
  }
}
