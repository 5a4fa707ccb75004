// The UI's lesson state: the open lesson, its progress and the completed lessons. A step completes
// as soon as its events arrive, but its result is shown only when playback has reached them.
import { signal } from '@preact/signals';
import type { Challenge } from '../../lessons/challenges/challenge.ts';
import { challenges } from '../../lessons/challenges/challenges.ts';
import { fillVariables, type LessonEvent } from '../../lessons/lesson.ts';
import { lessons } from '../../lessons/lessons.ts';
import {
  eventsDelayMs,
  LessonProgress,
  resultDelayMs,
  type LessonPosition,
} from '../../lessons/progress.ts';
import { WriteLatencyTracker, type WriteLatency } from '../../lessons/write-latency.ts';
import { ClusterState } from '../../lessons/cluster-state.ts';
import { isSameCommand } from '../../lessons/typed-commands.ts';
import { startUpSeconds } from '../../lessons/set-up.ts';
import type { ConsoleEvent, Time } from '../../events.ts';
import type { Hello, ListedKey } from '../../api-types.ts';
import { embedder, type EndedCommand } from './embedder.tsx';
import {
  loadLessons,
  loadTab,
  saveLessons,
  saveTab,
  type OpenLesson,
  type SavedTab,
} from './saved-lessons.tsx';

type TrackedLesson = OpenLesson & { readonly progress: LessonProgress };

/** A completed step that playback has not reached yet. */
interface UnrevealedStep {
  /** The position after the step. */
  readonly position: LessonPosition;
  readonly revealAt: Time;
}

/** A write is reported as held before its entry has reached the disks, which the text describes. */
const heldRevealDelayMs = 500;
const drawerWidth = 380;
/** The minimum page width next to the drawer. In a narrower window, the drawer covers the page. */
const minPageWidth = 760;

const delay = (ms: number): Promise<void> =>
  new Promise((resolve) => window.setTimeout(resolve, ms));

export class LessonsState {
  readonly isOpen = signal(false);
  /** The open lesson at the position that is shown, or undefined while the list is shown. */
  readonly current = signal<TrackedLesson | undefined>(undefined);
  /** The open challenge. A lesson and a challenge are never open together. */
  readonly challenge = signal<Challenge | undefined>(undefined);
  readonly unrevealed = signal<readonly UnrevealedStep[]>([]);
  readonly done = signal<ReadonlySet<string>>(new Set());
  readonly introduced = signal<ReadonlySet<string>>(new Set());
  readonly measured = signal<readonly WriteLatency[]>([]);
  /** How the cluster differs from the precondition of the current step. */
  readonly differences = signal('');
  /** The latest position at which the step's own command has ended without its result. */
  readonly #missedPosition = signal<LessonPosition | undefined>(undefined);
  /** The latest position at which a line has only resembled the step's command. */
  readonly #unconfirmedPosition = signal<LessonPosition | undefined>(undefined);
  /** If set, the commands are shown with `frontdesk` in place of `kubectl`. */
  readonly lacksKubectl = signal(loadLessons().lacksKubectl === true);
  /** The lesson that the learner has left for the list. It can be resumed until another one opens. */
  #suspended: TrackedLesson | undefined;
  /** The current state, which playback may not have reached. */
  #clusterState = new ClusterState();
  /** While the server replays its buffered events, that state is one of the past. */
  #isReplaying = true;
  #pendingDifferences: { readonly text: string; readonly timer: number } | undefined;
  #latency = new WriteLatencyTracker();
  #cluster: SavedTab['cluster'];
  /** The time of the newest event, in the members' clock. */
  #latestEventAt = 0;

  constructor() {
    const { open, cluster } = loadTab();
    this.#cluster = cluster;
    const lesson = lessons.find(({ title }) => title === open?.title);
    if (lesson && open) {
      const { step, skipped, since, setUp } = open;
      const progress = new LessonProgress(lesson, { step, skipped, since, setUp });
      this.current.value = { ...open, progress };
    }
    this.#mergeSaved();
    addEventListener('focus', () => {
      this.#mergeSaved();
    });
  }

  /** The command of a suspended lesson's step may still be running. */
  get #progress(): LessonProgress | undefined {
    return (this.current.peek() ?? this.#suspended)?.progress;
  }

  /** Returns the width that the drawer takes from a window of the given width. */
  widthIn(window: number): number {
    return this.isOpen.value && window - drawerWidth >= minPageWidth ? drawerWidth : 0;
  }

  readonly toggle = (): void => {
    this.isOpen.value = !this.isOpen.value;
  };

  /** True until the learner has opened or finished a lesson or a challenge. */
  get isBeginner(): boolean {
    return this.done.value.size === 0 && (this.current.value ?? this.challenge.value) === undefined;
  }

  readonly startCourse = (): void => {
    this.select(lessons[0]?.title);
    this.isOpen.value = true;
  };

  /** Resets the tracked state, because the server replays its buffered events on every connection. */
  begin({ now, canKill, kubeconfig = '', startedAt }: Hello): void {
    // `frontdesk learn` opens on the lessons, but a reconnect must not open them again.
    if (canKill && this.#latestEventAt === 0 && embedder.peek() === undefined)
      this.isOpen.value = true;
    const before = this.#cluster;
    const isReconnect = before?.startedAt === startedAt;
    this.#cluster = { kubeconfig, startedAt };
    this.#latestEventAt = Math.max(this.#latestEventAt, now);
    this.#clusterState = new ClusterState(isReconnect ? this.#clusterState.settings : undefined);
    this.#isReplaying = true;
    this.#latency = new WriteLatencyTracker();
    this.#progress?.check(this.#clusterState);
    if (isReconnect) return;
    this.#suspended = undefined;
    const open = this.current.value;
    if (open === undefined) return;
    // A restarted console replays the store's history, which must not complete any step. A new
    // cluster lacks the objects of the earlier steps.
    if (kubeconfig !== '' && before?.kubeconfig === kubeconfig) this.finishSetUp();
    else this.#start(open.progress.lesson.title);
  }

  /** @param keys The store's keys after the replay, or none if they could not be read. */
  finishReplay(keys: readonly ListedKey[]): void {
    this.#clusterState.addListedKeys(keys);
    this.#isReplaying = false;
    this.#advance({ type: 'keys-listed' }, this.#latestEventAt);
    this.#showDifferences(0);
  }

  handleEvents(events: readonly ConsoleEvent[]): void {
    for (const event of events) {
      this.#latestEventAt = Math.max(this.#latestEventAt, event.at);
      this.#latency.handleEvent(event);
      this.#clusterState.handleEvent(event);
      this.#advance(event, event.at + (event.type === 'held' ? heldRevealDelayMs : 0));
    }
    // A command passes through states that would differ from the precondition if they lasted.
    this.#showDifferences(this.#progress?.isUnderway === true ? resultDelayMs : eventsDelayMs);
  }

  /** If the event completes the step, that is shown when playback reaches `revealAt`. */
  #advance(event: LessonEvent, revealAt: Time): void {
    const progress = this.#progress;
    const before = progress?.position;
    progress?.handleEvent(event, this.#clusterState);
    if (progress === undefined || progress.position === before) return;
    this.unrevealed.value = [...this.unrevealed.value, { position: progress.position, revealAt }];
    this.#save();
  }

  /** Hides a difference as soon as it has ended, but shows a new one only after the delay. */
  #showDifferences(delayMs: number): void {
    const isTransient = this.#isReplaying || this.#progress?.isWaitingForMembers === true;
    const text = isTransient ? '' : (this.#progress?.differences.join(' ') ?? '');
    if (delayMs > 0 && text === this.#pendingDifferences?.text) return;
    window.clearTimeout(this.#pendingDifferences?.timer);
    this.differences.value = delayMs === 0 ? text : '';
    const timer = window.setTimeout(() => (this.differences.value = text), delayMs);
    this.#pendingDifferences = { text, timer };
  }

  /** Shows the steps and measurements that were complete at this time. */
  revealUpTo(time: Time): void {
    const measured = this.#latency.rows.filter(({ from, ms }) => from + ms <= time);
    const last = measured.at(-1);
    if (
      last &&
      last.from >= (this.measured.value.at(-1)?.from ?? 0) &&
      last !== this.measured.value.at(-1)
    )
      this.measured.value = measured;
    const steps = this.unrevealed.value;
    // A step is never shown before an earlier one.
    const firstHidden = steps.findIndex(({ revealAt }) => revealAt > time);
    const reached = firstHidden < 0 ? steps.at(-1) : steps[firstHidden - 1];
    if (reached === undefined) return;
    this.unrevealed.value = steps.slice(steps.indexOf(reached) + 1);
    this.#update(reached.position);
  }

  /** Opens a lesson or a challenge, or returns to the list if `title` is undefined. */
  select(title: string | undefined): void {
    const left = this.current.peek() ?? this.#suspended;
    const isResumable = left?.progress.step !== undefined;
    this.challenge.value = challenges.find((each) => each.title === title);
    this.#suspended = title === undefined && isResumable ? left : undefined;
    if (isResumable && left.progress.lesson.title === title) {
      this.current.value = left;
      this.#showPosition();
      return;
    }
    this.#start(title);
    // A watch of the previous lesson or of the playground's first screen would appear in this one.
    // A challenge with a counter may still have its own client there.
    if (title !== undefined && this.challenge.value?.counter === undefined)
      embedder.peek()?.interrupt('second');
  }

  /** Returns to the first step, and sets that up. */
  readonly restart = (): void => {
    this.#start(this.#progress?.lesson.title);
    this.setUp();
  };

  #start(title: string | undefined): void {
    const lesson = lessons.find((each) => each.title === title);
    const position = { step: 0, skipped: [], since: this.#latestEventAt };
    const progress = lesson && new LessonProgress(lesson, position);
    progress?.check(this.#clusterState);
    this.#latency = new WriteLatencyTracker();
    this.measured.value = [];
    this.current.value = progress && { ...position, beganAt: position.since, progress };
    this.#showPosition();
  }

  readonly setUp = (): void => {
    this.#progress?.beginSetUp();
    void this.#runSetUp();
  };

  readonly skip = (): void => {
    this.#progress?.skip();
    void this.#runSetUp();
  };

  /** Without an embedding page, the learner pastes the commands, and then presses a button. */
  async #runSetUp(): Promise<void> {
    this.#showPosition();
    const [page, progress] = [embedder.peek(), this.#progress];
    if (page === undefined || progress === undefined) return;
    const { position, setUpCommands } = progress;
    const isCurrent = (): boolean => this.#progress?.position === position;
    if (position.setUp === 'all steps') page.interrupt('second');
    page.interrupt('first');
    for (const { command, keepsRunning } of setUpCommands) {
      const running = page.runCommand(command, keepsRunning ? 'second' : 'first');
      await (keepsRunning ? delay(startUpSeconds * 1000) : running);
      if (!isCurrent()) return;
    }
    await delay(eventsDelayMs);
    if (isCurrent()) this.finishSetUp();
  }

  readonly finishSetUp = (): void => {
    this.#progress?.finishSetUp(this.#latestEventAt, this.#clusterState);
    this.#showPosition();
  };

  /** Shows the progress at once, without waiting for playback. */
  #showPosition(): void {
    this.unrevealed.value = [];
    this.#update(this.#progress?.position ?? {});
    this.#showDifferences(0);
  }

  markSolved({ title }: Pick<Challenge, 'title'>): void {
    this.done.value = new Set([...this.done.peek(), title]);
    this.#mergeSaved();
  }

  setLacksKubectl(lacksKubectl: boolean): void {
    this.lacksKubectl.value = lacksKubectl;
    saveLessons({ lacksKubectl });
  }

  /** Returns a lesson's command line for the client that the learner has. */
  commandLine(command: string): string {
    const lesson = this.#progress?.lesson;
    return this.forClient(lesson ? fillVariables(lesson, command, this.#clusterState) : command);
  }

  forClient(line: string): string {
    return this.lacksKubectl.value ? line.replaceAll('kubectl ', 'frontdesk ') : line;
  }

  predict(choice: number): void {
    this.#update({ choice });
  }

  /** The console cannot see the learner's own terminal, so it takes the learner's word. */
  readonly confirmTyped = (): void => {
    this.#advance({ type: 'typed' }, 0);
  };

  handleEndedCommand({ line, exitCode }: EndedCommand): void {
    const progress = this.#progress;
    if (progress?.step === undefined) return;
    const { command, keepsRunning } = progress.step;
    if (progress.needsConfirmation(line)) this.#unconfirmedPosition.value = progress.position;
    const isOwn = isSameCommand(line, command);
    if (keepsRunning !== true && (isOwn || isSameCommand(line, this.commandLine(command))))
      void this.#noteMissingResult(progress);
    if (isOwn) this.#advance({ type: 'typed', hasFailed: exitCode !== 0 }, 0);
  }

  async #noteMissingResult(progress: LessonProgress): Promise<void> {
    const { position } = progress;
    const isOpen = (): boolean => this.#progress === progress;
    const hasResult = await progress.waitForResult(delay, isOpen);
    if (!hasResult && isOpen()) this.#missedPosition.value = position;
  }

  /** No precondition covers the files and variables of a terminal, which can make a command fail. */
  get lacksResult(): boolean {
    const missed = this.#missedPosition.value;
    return missed !== undefined && missed === this.#progress?.position;
  }

  get needsConfirmation(): boolean {
    const unconfirmed = this.#unconfirmedPosition.value;
    return unconfirmed !== undefined && unconfirmed === this.#progress?.position;
  }

  #update(changes: Partial<OpenLesson>): void {
    const open = this.current.value && { ...this.current.value, ...changes };
    this.current.value = open;
    const control = open?.progress.lesson.steps[open.step]?.control;
    if (control) this.introduced.value = new Set([...this.introduced.value, control.type]);
    this.#save();
  }

  #save(): void {
    const { progress, beganAt = 0, choice } = this.current.peek() ?? {};
    const open = progress && {
      ...progress.position,
      title: progress.lesson.title,
      beganAt,
      choice,
    };
    saveTab({ open, cluster: this.#cluster });
    const tracked = this.#progress;
    if (tracked?.isCompleted === true) this.markSolved(tracked.lesson);
    else this.#mergeSaved();
  }

  /** Combines this tab's completed lessons with those that other tabs have saved. */
  #mergeSaved(): void {
    const saved = loadLessons();
    const done = new Set([...(saved.done ?? []), ...this.done.peek()]);
    const introduced = new Set([...(saved.introduced ?? []), ...this.introduced.peek()]);
    this.done.value = done;
    this.introduced.value = introduced;
    saveLessons({ done: [...done], introduced: [...introduced] });
  }
}
