// The UI's lesson state: the open lesson, its progress and the completed lessons. A step completes
// as soon as its events arrive, but its result is shown only when playback has reached them.
import { signal } from '@preact/signals';
import type { Challenge } from '../../lessons/challenges/challenge.js';
import { challenges } from '../../lessons/challenges/challenges.js';
import { fillVariables, type Lesson, type LessonStep, type Remedy } from '../../lessons/lesson.js';
import { lessons } from '../../lessons/lessons.js';
import { LessonProgress, type LessonPosition } from '../../lessons/progress.js';
import { WriteLatencyTracker, type WriteLatency } from '../../lessons/write-latency.js';
import { detectActions } from '../../lessons/actions.js';
import { ClusterState } from '../../lessons/cluster-state.js';
import type { ConsoleEvent, ControlCommand, Time } from '../../events.js';
import type { Hello, ListedKey } from '../../api-types.js';
import { embedder } from './embedder.js';

interface OpenLesson extends LessonPosition {
  readonly beganAt: Time;
  /** The index of the learner's choice in the lesson's prediction. */
  readonly choice?: number | undefined;
  /** Set until the learner has removed what an earlier attempt left in the cluster. */
  readonly needsReset?: boolean | undefined;
}

type TrackedLesson = OpenLesson & { readonly progress: LessonProgress };

interface SavedLessons {
  /** The titles of the completed lessons and challenges. */
  readonly done: readonly string[];
  /** The types of the control commands that a step has offered. */
  readonly introduced: readonly string[];
  readonly lacksKubectl?: boolean | undefined;
  /** The lesson that is open. */
  readonly now?: (OpenLesson & { readonly title: string }) | undefined;
  /** The titles of the lessons that may have left objects in the cluster. */
  readonly attempted?: readonly string[] | undefined;
  /** The title of the lesson or challenge whose faults and settings may still be in effect. */
  readonly inEffect?: string | undefined;
  /** The cluster in which the steps of those lessons were made. */
  readonly cluster?: Pick<Hello, 'kubeconfig' | 'startedAt'> | undefined;
}

/** A completed step that playback has not reached yet. */
interface UnrevealedStep {
  /** The position after the step. */
  readonly position: LessonPosition;
  readonly revealAt: Time;
}

/** A write is reported as held before its entry has reached the disks, which the text describes. */
const heldRevealDelayMs = 500;
/** A command passes through states that would call for a remedy if they lasted. */
const remedyDelayMs = 1000;
/** The time for the previous lesson's undo and the end of its watch to appear in the events. */
const undoDelayMs = 2000;
const storageKey = 'frontdesk-lessons';
const drawerWidth = 380;
/** The minimum page width next to the drawer. In a narrower window, the drawer covers the page. */
const minPageWidth = 760;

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
  /** The command that the learner has to run before that of the current step can work. */
  readonly remedy = signal<Remedy | undefined>(undefined);
  /** If set, the commands are shown with `frontdesk` in place of `kubectl`. */
  readonly lacksKubectl = signal(false);
  /** The `undo` commands of what the learner has left. The caller sends and removes them. */
  readonly pendingUndo = signal<readonly ControlCommand[]>([]);
  /**
   * The lesson that the learner has left for the list. It can be resumed until another one opens,
   * which may change the cluster and ends the command in the second terminal.
   */
  #suspended: TrackedLesson | undefined;
  readonly #attempted: Set<string>;
  #inEffect: string | undefined;
  /** The current state, which playback may not have reached. */
  #clusterState = new ClusterState();
  /** While the server replays its buffered events, that state is one of the past. */
  #isReplaying = true;
  #connectedAt = 0;
  #remedyTimer: number | undefined;
  #latency = new WriteLatencyTracker();
  #cluster: SavedLessons['cluster'];
  /** The time of the newest event, in the members' clock. */
  #latestEventAt = 0;

  constructor() {
    const { done, introduced, now, attempted, inEffect, cluster, lacksKubectl = false } = load();
    this.#inEffect = inEffect;
    this.#attempted = new Set(attempted);
    this.lacksKubectl.value = lacksKubectl;
    this.introduced.value = new Set(introduced);
    this.done.value = new Set(done);
    this.#cluster = cluster;
    const lesson = lessons.find(({ title }) => title === now?.title);
    if (lesson && now) this.current.value = { ...now, progress: new LessonProgress(lesson, now) };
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
    this.#latestEventAt = Math.max(this.#latestEventAt, now);
    this.#clusterState = new ClusterState();
    this.#isReplaying = true;
    this.#connectedAt = now;
    this.#latency = new WriteLatencyTracker();
    const before = this.#cluster;
    const open = this.current.value;
    this.#cluster = { kubeconfig, startedAt };
    if (before?.startedAt === startedAt) return;
    // A restarted console replays the store's history, which must not complete any step. A new
    // cluster lacks the objects of the earlier steps.
    const isSameCluster = kubeconfig !== '' && before?.kubeconfig === kubeconfig;
    this.#suspended = undefined;
    if (!isSameCluster) {
      this.#attempted.clear();
      this.#inEffect = this.challenge.peek()?.title;
    }
    if (open === undefined) return;
    const { lesson, position: saved } = open.progress;
    const position = { ...(isSameCluster ? saved : { step: 0, skipped: [] }), since: now };
    const choice = isSameCluster ? open.choice : undefined;
    if (!isSameCluster) {
      // Revealing a step of the old cluster would show a later step than the one that is awaited.
      this.unrevealed.value = [];
      this.measured.value = [];
    }
    this.current.value = {
      ...position,
      beganAt: now,
      choice,
      needsReset: isSameCluster && open.needsReset,
      progress: new LessonProgress(lesson, position),
    };
  }

  /** @param keys The store's keys after the replay, or none if they could not be read. */
  finishReplay(keys: readonly ListedKey[]): void {
    this.#clusterState.addListedKeys(keys);
    this.#isReplaying = false;
    this.#advance(this.#latestEventAt, (progress) => {
      this.#checkEffects(progress);
    });
    this.#showRemedy();
  }

  handleEvents(events: readonly ConsoleEvent[]): void {
    const cluster = this.#clusterState;
    for (const event of events) {
      this.#latestEventAt = Math.max(this.#latestEventAt, event.at);
      this.#latency.handleEvent(event);
      cluster.handleEvent(event);
      this.#advance(event.at + (event.type === 'held' ? heldRevealDelayMs : 0), (progress) => {
        for (const action of detectActions(event, cluster)) progress.handleAction(action, cluster);
        // The store's history can arrive after the buffered events.
        if (event.at > this.#connectedAt) this.#checkEffects(progress, event.at);
      });
    }
    this.#scheduleRemedy();
  }

  /** If `update` changes the position, the new one is shown when playback reaches `revealAt`. */
  #advance(revealAt: Time, update: (progress: LessonProgress) => void): void {
    // The command of a suspended lesson's step may still be running.
    const { progress, needsReset } = this.current.value ?? this.#suspended ?? {};
    if (progress === undefined || needsReset === true) return;
    const before = progress.position;
    update(progress);
    if (progress.position === before) return;
    this.unrevealed.value = [...this.unrevealed.value, { position: progress.position, revealAt }];
    this.#save();
  }

  #checkEffects(progress: LessonProgress | undefined, now = this.#latestEventAt): void {
    if (!this.#isReplaying) progress?.checkEffects(this.#clusterState, now);
  }

  #findRemedy(): Remedy | undefined {
    const progress = this.#isReplaying ? undefined : this.current.peek()?.progress;
    return progress?.findRemedy(this.#clusterState);
  }

  #showRemedy(): void {
    window.clearTimeout(this.#remedyTimer);
    this.#remedyTimer = undefined;
    this.remedy.value = this.#findRemedy();
  }

  /** Hides a remedy as soon as it has worked, but shows a new one only after a delay. */
  #scheduleRemedy(): void {
    const [shown, found] = [this.remedy.peek(), this.#findRemedy()];
    if (found !== undefined && found.problem === shown?.problem) return;
    if (found === undefined) this.#showRemedy();
    else {
      this.remedy.value = undefined;
      this.#remedyTimer ??= window.setTimeout(this.#showRemedy.bind(this), remedyDelayMs);
    }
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
    const reached = steps.findLast(({ revealAt }) => revealAt <= time);
    if (reached === undefined) return;
    this.unrevealed.value = steps.slice(steps.indexOf(reached) + 1);
    this.#update(reached.position);
  }

  /** Opens a lesson or a challenge, or returns to the list if `title` is undefined. */
  select(title: string | undefined): void {
    if (title !== undefined && title !== this.#inEffect) this.#requestUndo();
    const left = this.current.peek() ?? this.#suspended;
    const isResumable = left !== undefined && !left.progress.isOver;
    this.challenge.value = challenges.find((each) => each.title === title);
    // A challenge has no steps that would tell whether the learner has changed the cluster.
    if (this.challenge.value !== undefined) this.#inEffect = title;
    this.#suspended = title === undefined && isResumable ? left : undefined;
    this.unrevealed.value = [];
    if (isResumable && left.progress.lesson.title === title) {
      this.current.value = { ...left, ...left.progress.position };
      this.#update({});
      return;
    }
    const lesson = lessons.find((each) => each.title === title);
    if (title === undefined) this.current.value = undefined;
    else this.#start(lesson, this.#attempted.has(title));
    this.#update({});
    // A watch of the previous lesson or of the playground's first screen would appear in this one.
    // A challenge with a counter may still have its own client there.
    if (title !== undefined && this.challenge.value?.counter === undefined)
      embedder.peek()?.interrupt('second');
  }

  #requestUndo(): void {
    const left = [...lessons, ...challenges].find(({ title }) => title === this.#inEffect);
    this.#inEffect = undefined;
    // The server rejects a release if no write is held.
    const commands = (left?.undo ?? []).filter(
      ({ type }) => type !== 'release' || this.#clusterState.isWriteHeld,
    );
    this.pendingUndo.value = [...this.pendingUndo.peek(), ...commands];
  }

  /** Offers the commands that undo the open lesson, after which it starts again. */
  readonly restart = (): void => {
    this.unrevealed.value = [];
    this.#start(this.current.value?.progress.lesson, true);
    this.#update({});
  };

  /** Begins the first step, after the learner has removed what an earlier attempt left. */
  readonly confirmReset = (): void => {
    const lesson = this.current.value?.progress.lesson;
    this.#attempted.delete(lesson?.title ?? '');
    this.#start(lesson, false);
    this.#update({});
  };

  #start(lesson: Lesson | undefined, needsReset: boolean): void {
    const beganAt = this.#latestEventAt;
    const progress = lesson && LessonProgress.begin(lesson, beganAt);
    if (progress && !needsReset) this.#checkEffectsAfterUndo(progress);
    this.#latency = new WriteLatencyTracker();
    this.measured.value = [];
    this.current.value = progress && { ...progress.position, beganAt, needsReset, progress };
  }

  #checkEffectsAfterUndo(progress: LessonProgress): void {
    progress.isAwaitingUndo = true;
    // This records which effects are absent, so that the learner can complete their steps at once.
    this.#checkEffects(progress);
    window.setTimeout(() => {
      progress.isAwaitingUndo = false;
      this.#advance(this.#latestEventAt, this.#checkEffects.bind(this));
      this.#scheduleRemedy();
    }, undoDelayMs);
  }

  markSolved({ title }: Challenge): void {
    this.done.value = new Set([...this.done.value, title]);
    this.#save();
  }

  setLacksKubectl(lacksKubectl: boolean): void {
    this.lacksKubectl.value = lacksKubectl;
    this.#save();
  }

  /** Returns a lesson's command line for the client that the learner has. */
  commandLine(command: string): string {
    const lesson = this.current.value?.progress.lesson;
    const line = lesson ? fillVariables(lesson, command, this.#clusterState) : command;
    return this.lacksKubectl.value ? line.replaceAll('kubectl ', 'frontdesk ') : line;
  }

  predict(choice: number): void {
    this.#update({ choice });
  }

  confirm(step: LessonStep): void {
    const progress = (this.current.value ?? this.#suspended)?.progress;
    if (progress === undefined) return;
    progress.confirm(step);
    this.#checkEffects(progress);
    const { position } = progress;
    const previous = this.unrevealed.value.at(-1);
    if (previous === undefined) this.#update(position);
    else this.unrevealed.value = [...this.unrevealed.value, { ...previous, position }];
  }

  /** Confirms the current step, or a skipped one, if its command has run in a terminal. */
  confirmCommand(line: string): void {
    const { progress, needsReset } = this.current.value ?? this.#suspended ?? {};
    if (needsReset === true) return;
    const typed = line.trim().replace(/\s+/g, ' ');
    const step = progress?.lesson.steps.find(({ command }) => typed === this.commandLine(command));
    if (step !== undefined) this.confirm(step);
  }

  readonly skip = (): void => {
    const progress = this.current.value?.progress;
    progress?.skip(this.#latestEventAt);
    this.#checkEffects(progress);
    this.#update(progress?.position ?? {});
  };

  #update(changes: Partial<OpenLesson>): void {
    const openLesson = this.current.value && { ...this.current.value, ...changes };
    this.current.value = openLesson;
    this.#showRemedy();
    const control = openLesson?.progress.lesson.steps[openLesson.step]?.control;
    if (control) this.introduced.value = new Set([...this.introduced.value, control.type]);
    this.#save();
  }

  #save(): void {
    const { progress, beganAt = 0, choice, needsReset } = this.current.value ?? {};
    const { lesson, position, isOver } = progress ?? this.#suspended?.progress ?? {};
    if (lesson && position && position.step > position.skipped.length) {
      this.#inEffect = lesson.title;
      if (isOver === true && lesson.cleanup === undefined) this.#attempted.delete(lesson.title);
      else this.#attempted.add(lesson.title);
    }
    if (progress?.isOver === true && progress.position.skipped.length === 0)
      this.done.value = new Set([...this.done.value, progress.lesson.title]);
    const { step = 0, skipped = [], since = 0 } = progress?.position ?? {};
    save({
      done: [...this.done.value],
      introduced: [...this.introduced.value],
      now: progress && {
        title: progress.lesson.title,
        step,
        skipped,
        since,
        beganAt,
        choice,
        needsReset,
      },
      attempted: [...this.#attempted],
      inEffect: this.#inEffect,
      cluster: this.#cluster,
      lacksKubectl: this.lacksKubectl.value,
    });
  }
}

function load(): SavedLessons {
  try {
    const cookie = new RegExp(`(?:^|; )${storageKey}=([^;]*)`).exec(document.cookie)?.[1];
    const text =
      cookie === undefined ? localStorage.getItem(storageKey) : decodeURIComponent(cookie);
    // Safe because `save` wrote it, though possibly in an older version.
    const saved = JSON.parse(text ?? '') as Partial<SavedLessons>;
    const { done = [], introduced = [], now, attempted, inEffect, cluster, lacksKubectl } = saved;
    return { done, introduced, attempted, inEffect, cluster, lacksKubectl, now: cluster && now };
  } catch {
    return { done: [], introduced: [] };
  }
}

/** Uses a cookie, because localStorage belongs to one port and each start has another. */
function save(saved: SavedLessons): void {
  const value = encodeURIComponent(JSON.stringify(saved));
  const yearSeconds = 365 * 24 * 3600;
  document.cookie = `${storageKey}=${value}; Max-Age=${yearSeconds}; SameSite=Strict`;
  if (document.cookie.includes(`${storageKey}=`)) return;
  try {
    // Chromium keeps no cookie for a page that is opened as a file.
    localStorage.setItem(storageKey, JSON.stringify(saved));
  } catch {
    // The browser allows no storage, so the progress lasts as long as the page.
  }
}
