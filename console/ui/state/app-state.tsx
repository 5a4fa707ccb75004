// The UI's state as signals: the received events, the playback position and the viewer's selection.
import { computed, signal } from '@preact/signals';
import type { Breakpoint, ConsoleEvent, ControlCommand, MonitorQuery } from '../../events.ts';
import { PlaybackScheduler } from '../playback/scheduler.ts';
import { initialRows } from '../view-model/key-rows.ts';
import { layoutFor } from '../view-model/timeline-layout.ts';
import { computeControllerChart } from '../view-model/controller-chart.ts';
import { BackgroundFilter, filterDelayMs } from './background-filter.ts';
import { EventStore } from './event-store.ts';
import { clamp, playbackTimeOfColumn } from '../playback/animation.ts';
import { shortKey } from '../captions/format.ts';
import { KeyBrowserState } from './key-browser.tsx';
import { computeFrame, momentAt, type Frame } from '../view-model/frame.ts';
import type { KeyListItem } from '../view-model/key-list.ts';
import { PlaybackState } from '../playback/playback-state.tsx';
import type { RequestTrack } from '../playback/schedule.ts';
import type { LessonFocus } from '../../lessons/lesson.ts';
import type { Hello, ListedKeys } from '../../api-types.ts';
import type { SelectedItem } from '../captions/selection.ts';
import { Controls } from './controls.tsx';
import { switchSetting } from './setting.tsx';

/** Caps the time step, so that a tab that was in the background does not jump ahead. */
const maxFrameSeconds = 0.1;
/** How often a running timer is redrawn while nothing else moves. */
const tickMs = 100;

export const views = ['timeline', 'raft', 'controllers', 'requests'] as const;

const isHeartbeat = (event: ConsoleEvent): boolean =>
  event.type === 'message' && event.message.type === 'heartbeat';

export class AppState {
  scheduler = new PlaybackScheduler(new EventStore());
  readonly hello = signal<Hello | undefined>(undefined);
  readonly isConnected = signal(false);
  /** True until the view of the page's link is shown. The URL must keep the link meanwhile. */
  isLinkPending = false;
  /** Why the server has refused the event stream, after which the browser does not reconnect. */
  readonly refusal = signal<string | undefined>(undefined);
  readonly controls = new Controls();
  readonly #playback = new PlaybackState();
  readonly playbackTime = this.#playback.playbackTime;
  readonly isPlaying = this.#playback.isPlaying;
  readonly isLive = this.#playback.isLive;
  readonly speed = this.#playback.speed;
  readonly selection = signal<SelectedItem | undefined>(undefined);
  /** True while the request flow view is open, which shows one request from left to right. */
  readonly isFlowView = signal(false);
  /** The view that is shown unless the request flow view is open. */
  readonly view = signal<(typeof views)[number]>('timeline');
  /** The column of the controller view that is under the pointer. */
  readonly pointedAction = signal<number | undefined>(undefined);
  /** The controller view starts at this time, which is the start of the open lesson. */
  readonly chartSince = signal(0);
  /** True during a challenge whose answer is which member is cut off. */
  readonly hidesPartitions = signal(false);
  /** Shows Events and Lease renewals. A change takes effect with the next event stream. */
  readonly showsBackground = switchSetting('background');
  /** The Raft view draws one row in place of the messages about background entries. */
  readonly foldsBackground = switchSetting('fold-background', true);
  #backgroundFilter: BackgroundFilter | undefined;
  readonly keyBrowser = new KeyBrowserState();
  /** The filter of the key browser. It is undefined while the key browser is closed. */
  readonly keyFilter = this.keyBrowser.filter;
  readonly isProjector = switchSetting('large-text');
  readonly isDark = switchSetting('dark', matchMedia('(prefers-color-scheme: dark)').matches);
  /** The subject of the open lesson. */
  readonly focus = signal<LessonFocus | undefined>(undefined);
  /** True in a lesson that comes before those on Raft. */
  readonly hidesLog = signal(false);
  readonly window = signal({ width: innerWidth, height: innerHeight });
  /** Incremented to trigger a render when new data arrives. */
  readonly #version = signal(0);
  /** True if events have arrived that are not rendered yet. */
  #isDirty = false;
  /** The write that the request flow view was last offered for. */
  #flowRequestId: string | undefined;
  /** True if the request flow view was opened for that write, and closes after it. */
  isFlowTemporary = false;
  #lastTickAt = 0;
  #lastFrameAt = performance.now();
  /** The offset from this page's clock to the members' clock. */
  #clockOffsetMs = -Infinity;
  /** True while the server is still replaying buffered events. */
  #isReplaying = true;

  /** The number of Raft logs to draw. It is zero for an external etcd. */
  readonly #memberCount = signal(3);

  /** The table that the open lesson shows below the diagram. */
  readonly monitor = signal<MonitorQuery | undefined>(undefined);
  /** In screen pixels. The height fits a title, the headings and three rows. */
  readonly monitorSize = computed(() => {
    const { width } = this.window.value;
    const fontSize = this.isProjector.value || width > 1000 ? 17 : 13;
    return { width, fontSize, height: this.monitor.value ? 8.2 * fontSize : 0 };
  });

  readonly layout = computed(() =>
    layoutFor({
      width: this.window.value.width,
      height: this.window.value.height - this.monitorSize.value.height,
      memberCount: this.hidesLog.value ? 0 : this.#memberCount.value,
      isProjector: this.isProjector.value,
      isKeyBrowserOpen: this.keyFilter.value !== undefined,
    }),
  );

  readonly frame = computed((): Frame => {
    const { columnWidth, nowX, left, keyRows, watcherYs } = this.layout.value;
    // Read the signal only to subscribe to it.
    this.#version.valueOf();
    const playbackTime = this.playbackTime.value;
    return computeFrame(this.scheduler, playbackTime, {
      columns: (nowX - left) / columnWidth,
      rows: keyRows - 1,
      watchers: watcherYs.length,
      ...(this.keyFilter.value !== undefined && {
        listed: this.#visibleKeyRows(playbackTime, keyRows),
      }),
    });
  });

  readonly revision = computed(() => this.frame.value.revision);

  readonly controllerChart = computed(() =>
    computeControllerChart(this.scheduler, this.frame.value.playbackTime, this.chartSince.value),
  );

  /** The action that the controller view explains. */
  readonly currentAction = computed(() =>
    this.controllerChart.value.actions.at(this.pointedAction.value ?? -1),
  );

  #visibleKeyRows(playbackTime: number, rows: number): readonly KeyListItem[] {
    const { storeRevision } = momentAt(this.scheduler, playbackTime);
    return this.keyBrowser.visibleRows(this.scheduler.eventStore, storeRevision, rows);
  }

  scrollKeyBrowser(lines: number): void {
    this.keyBrowser.scroll(lines, this.layout.peek().keyRows);
  }

  /** Opens the key browser with this filter. `undefined` closes it. */
  openKeyBrowser(filter: string | undefined): void {
    this.selection.value = undefined;
    this.isFlowView.value = false;
    if (filter !== undefined) this.view.value = 'timeline';
    this.keyBrowser.open(filter);
  }

  select(selection: SelectedItem): void {
    this.#playback.suspend();
    this.selection.value = selection;
  }

  /** Returns a click handler that selects the item. */
  selector(item: SelectedItem): () => void {
    return this.select.bind(this, item);
  }

  readonly closeSelection = (): void => {
    this.selection.value = undefined;
    this.#playback.resume();
  };

  /** Opens a key prefix, a key, or one change to a key. */
  openKey(key: string, revision?: number): void {
    if (key.endsWith('/')) this.openKeyBrowser(shortKey(key));
    else if (revision === undefined) this.select({ type: 'key', key });
    else this.select({ type: 'change', key, revision });
  }

  keyOpener(key: string, revision?: number): () => void {
    return this.openKey.bind(this, key, revision);
  }

  /** Resets the state for a new event stream. It does not depend on a server connection. */
  begin(hello: Hello): void {
    // The sizes of a backup must include its newest Events.
    if (this.hello.value === undefined && hello.opensOn === 'keys')
      this.showsBackground.byDefault.value = true;
    const hidesBackground = !this.showsBackground.value;
    this.scheduler = new PlaybackScheduler(new EventStore(hidesBackground));
    this.#backgroundFilter = hidesBackground ? new BackgroundFilter() : undefined;
    // Earlier changes can arrive before the first log event, and must not become log entries.
    this.scheduler.eventStore.hasLog = hello.hasLog === true;
    this.scheduler.eventStore.oldestRevision = hello.oldestRevision;
    // Create the members now, so that their rows appear before their first event.
    for (const name of hello.members) this.scheduler.eventStore.member(name);
    // Only `frontdesk learn` introduces the controls step by step.
    if (this.hello.value === undefined) {
      this.controls.showsAll.byDefault.value = !hello.canKill;
      if (hello.opensOn === 'keys') this.openKeyBrowser('');
      else if (hello.opensOn === 'requests' && hello.hasRequests) this.view.value = 'requests';
    }
    this.hello.value = hello;
    this.#clockOffsetMs = hello.now - performance.now();
    this.#isReplaying = true;
    this.controls.setArmed(hello.armed);
    this.isLive.value = true;
  }

  addListedKeys({ keys, revision }: ListedKeys): void {
    // The key list must not hide the details of earlier revisions that have already arrived.
    this.#releaseEvents();
    const { eventStore, schedule } = this.scheduler;
    eventStore.addListedKeys(keys.flat(), revision);
    schedule.rows[0] = { from: -Infinity, keys: initialRows(eventStore, 5) };
    this.#version.value++;
  }

  handleEvents(events: readonly ConsoleEvent[]): void {
    const last = events.at(-1);
    if (last === undefined) return;
    this.#clockOffsetMs = Math.max(this.#clockOffsetMs, last.at - performance.now());
    if (this.#backgroundFilter) this.#backgroundFilter.add(events);
    else this.scheduler.handleEvents(events);
    for (const event of events)
      if (event.type === 'armed') this.controls.setArmed(event.breakpoints, event.client);
    // Rendering is deferred to the next frame, because hundreds of messages can arrive per second.
    // Heartbeats never stop, and only the Raft view draws one that is lost.
    if (this.view.value === 'raft' || !events.every(isHeartbeat)) this.#isDirty = true;
  }

  /** Called when the replay of buffered events is complete. */
  finishReplay(): void {
    this.#scheduleEvents();
    this.#isReplaying = false;
    this.goLive();
  }

  /** The current time in the members' clock. */
  get #now(): number {
    return performance.now() + this.#clockOffsetMs;
  }

  /** Passes on the events that the background filter has delayed for long enough. */
  #releaseEvents(): void {
    this.scheduler.handleEvents(this.#backgroundFilter?.take(this.#now) ?? []);
  }

  #scheduleEvents(): void {
    this.scheduler.setFocus(this.focus.value, this.chartSince.value);
    this.scheduler.memberNarrator.narratesPartitions = !this.hidesPartitions.value;
    this.scheduler.messageNarrator.notesPartitions = !this.hidesPartitions.value;
    this.scheduler.messageNarrator.waitsForMessages = this.view.value === 'raft';
    this.#releaseEvents();
    this.scheduler.scheduleUpTo(this.#now - filterDelayMs);
    this.#memberCount.value = this.scheduler.eventStore.memberCount;
    // Events that are too recent to schedule must be rendered later, even if no more arrive.
    this.#isDirty =
      this.scheduler.hasPendingEvents || this.#backgroundFilter?.hasPendingEvents === true;
    this.#version.value++;
  }

  onAnimationFrame(at: number): void {
    const seconds = clamp((at - this.#lastFrameAt) / 1000, 0, maxFrameSeconds);
    this.#lastFrameAt = at;
    if (this.#isReplaying) return;

    if (this.isLive.value && this.isPlaying.value)
      this.scheduler.setLivePosition(this.playbackTime.value);
    if (this.#isDirty || this.keyBrowser.isStale) this.#scheduleEvents();
    else {
      this.#releaseEvents();
      this.scheduler.scheduleUpTo(this.#now - filterDelayMs);
    }
    if (!this.isPlaying.value) return;
    // Controllers write in bursts, and the first writes of a burst matter most.
    const catchesUp = this.focus.value !== 'controllers';
    const isAtEnd = this.#playback.run(this.scheduler.schedule, seconds, catchesUp);
    this.#followWrite();
    // Keep rendering at the end of playback while a timer is displayed, as for a paused write or a
    // silent leader.
    const { narrated, members } = this.frame.value;
    const hasTimer =
      narrated?.track.until === Infinity || members.some(({ silenceMs }) => silenceMs > 0);
    if (!isAtEnd || !hasTimer || at - this.#lastTickAt < tickMs) return;
    this.#lastTickAt = at;
    this.#version.value++;
  }

  /** Opens the request flow view for a single or paused write, until its narration ends. */
  #followWrite(): void {
    const { narrated, playbackTime } = this.frame.value;
    // At real-time speeds, only a paused write lasts long enough to be seen.
    const isSlow =
      this.speed.value.relativeTo === 'narration' || (narrated?.request.holds.length ?? 0) > 0;
    const isFollowed =
      narrated?.track.showsFlow === true && playbackTime < narrated.track.until && isSlow;
    const id = isFollowed ? narrated.request.id : undefined;
    if (id === this.#flowRequestId) return;
    this.#flowRequestId = id;
    if (this.isFlowTemporary) this.isFlowView.value = false;
    this.isFlowTemporary =
      isFollowed &&
      !this.isFlowView.value &&
      this.view.value === 'timeline' &&
      this.keyFilter.value === undefined;
    if (this.isFlowTemporary) this.isFlowView.value = true;
  }

  readonly togglePlay = (): void => {
    const isPlaying = !this.isPlaying.value;
    this.#playback.play(isPlaying);
    if (isPlaying) this.selection.value = undefined;
  };

  trackOf(request: string): RequestTrack | undefined {
    return this.scheduler.schedule.tracks.findLast((track) => track.request === request);
  }

  /** Replays a request from its start in the request flow view. */
  follow(request: string): void {
    const track = this.trackOf(request);
    if (track === undefined) return;
    this.goTo(track.from, true);
    this.isFlowView.value = true;
  }

  goTo(playbackTime: number, isPlaying = false): void {
    this.#playback.goTo(this.scheduler, playbackTime, isPlaying);
    if (isPlaying) this.selection.value = undefined;
  }

  readonly goLive = (): void => {
    this.goTo(this.scheduler.schedule.end, true);
  };

  /** Scrolls the timeline to a column position. */
  scrollToColumn(columnNumber: number): void {
    this.goTo(playbackTimeOfColumn(this.scheduler.schedule, columnNumber));
  }

  step(direction: 1 | -1): void {
    this.selection.value = undefined;
    this.#playback.step(this.scheduler, direction);
  }

  /** Releases the write that is paused at this breakpoint, or else toggles the breakpoint. */
  async toggleBreakpoint(breakpoint: Breakpoint): Promise<void> {
    const narrated = this.frame.value.narrated;
    if (narrated?.breakpoint === breakpoint) await this.controls.release(narrated.request);
    else {
      this.goLive();
      await this.controls.toggle(breakpoint);
    }
  }

  /**
   * Sends a control command. Except for a release, playback first jumps to live, so that the effect
   * is visible at once.
   */
  sendCommand(command: ControlCommand): Promise<void> {
    if (command.type !== 'release') this.goLive();
    return this.controls.send(command);
  }
}
