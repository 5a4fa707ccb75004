// Narrates one request at a time, stage by stage, and shows each stage long enough to read its
// caption. Under load, it shows less detail. Other requests appear only as gray timeline columns.
//
//   idle ── a request is chosen ──▶ running ── response or lost connection ──▶ ending ──▶ idle
//
// A watch starts in `ending`, because only its start is narrated. A paused write replaces the
// narration in any phase, and a user's write replaces a read or one that is ending.
import { requestStages, type ConsoleEvent, type EventOfType } from '../../events.ts';
import type { LessonFocus } from '../../lessons/lesson.ts';
import type { EventStore } from '../state/event-store.ts';
import { hasQuorum, leaderOf, membersAt } from '../view-model/members.ts';
import {
  chooseDetailLevel,
  diskDisplaySeconds,
  getDisplayTime,
  isPausedAt,
  noDefaultsDisplayTime,
  sameCommandMs,
  type DetailLevel,
  type NarratedRequest,
} from './detail-level.ts';
import { nextLocation, type MarkerLocation, type RequestTrack, type Scene } from './schedule.ts';
import type { RequestRecord } from '../state/records.ts';
import type { PlaybackCursor } from './cursor.ts';
import { isRejectedByStore } from './rejection-stage.ts';
import { isInteractive, isWrite, keyOfRequest } from '../captions/requests.ts';

/**
 * Events within this time after the response, such as watch deliveries and the last disk write,
 * still belong to the request.
 */
const afterResponseMs = 40;

/** Display times in seconds, for the steps that detail-level.ts does not scale. */
const displaySeconds = {
  read: { authentication: 0.7, store: 0.7, response: 1.1 },
  keyReached: { firstWrite: 1.5, laterWrite: 0.5, afterPause: 0.7 },
  paused: 1.5,
  unchanged: 2,
  /** The request waits for a leader or a quorum. */
  waiting: 2.4,
  /** The request has ended without a response. */
  aborted: 2.4,
};

/** The steps of a rejection, in seconds from its start. */
const rejectionSeconds = {
  read: { marked: 0.6, backAtClient: 1.6, captionEnds: 3 },
  write: { marked: 0.8, backAtClient: 3, captionEnds: 4 },
};

type NarratorState =
  | { readonly phase: 'idle' }
  | { readonly phase: 'running'; readonly narrated: NarratedRequest }
  /** Events up to the real time `lastEventAt` still belong to the request. */
  | { readonly phase: 'ending'; readonly narrated: NarratedRequest; readonly lastEventAt: number };

export class RequestNarrator {
  readonly #eventStore: EventStore;
  readonly #cursor: PlaybackCursor;
  #state: NarratorState = { phase: 'idle' };
  #hasNarratedWrite = false;
  #focus: LessonFocus | undefined;

  constructor(eventStore: EventStore, cursor: PlaybackCursor) {
    this.#eventStore = eventStore;
    this.#cursor = cursor;
  }

  setFocus(focus: LessonFocus | undefined): void {
    if (focus !== this.#focus) this.#hasNarratedWrite = false;
    this.#focus = focus;
  }

  get #current(): NarratedRequest | undefined {
    return this.#state.phase === 'idle' ? undefined : this.#state.narrated;
  }

  get request(): RequestRecord | undefined {
    return this.#current?.request;
  }

  /** The column of the narrated request. It stays at `now` until the response is shown. */
  get columnNumber(): number | undefined {
    return this.#current?.request.columnNumber;
  }

  /**
   * Must be called before each event. Ends the narration and returns true if the current request is
   * over.
   */
  closeIfFinished(at: number): boolean {
    if (this.#state.phase !== 'ending' || at <= this.#state.lastEventAt) return false;
    this.#close();
    return true;
  }

  begin(id: string, isBusy: boolean): void {
    const request = this.#eventStore.requests.get(id);
    const isUserWrite = request !== undefined && isInteractive(request) && isWrite(request);
    // `kubectl scale` reads and then immediately writes, and the write is the interesting part.
    const isOver = this.#state.phase === 'ending';
    if (isUserWrite && (isOver || this.#current?.detailLevel === 'read')) this.#close();
    if (request === undefined || this.#state.phase !== 'idle') return;
    const detailLevel = chooseDetailLevel(request, {
      eventStore: this.#eventStore,
      backlogSeconds: this.#cursor.backlogSeconds,
      rows: this.#cursor.schedule.rows.at(-1)?.keys ?? [],
      isBusy,
      isFirst: !this.#hasNarratedWrite,
      focus: this.#focus,
    });
    if (detailLevel === undefined) return;
    this.#startNarration(request, detailLevel);
    // A watch stays open, so only its start is narrated, like any other read.
    if (request.verb === 'watch') this.#endAfter(this.#cursor.now + afterResponseMs);
    if (request.verb === 'list' && this.#focus !== undefined) this.#showListedKeys(request);
    if (detailLevel === 'first') this.#hasNarratedWrite = true;
    this.#narrate(detailLevel === 'read' ? 'read' : 'request');
    if (request.etcdCall && detailLevel === 'read') this.#showStoreRead(request);
  }

  /** A read through the etcd API passes none of the API server's stages. */
  #showStoreRead({ name: key }: RequestRecord): void {
    if (this.#eventStore.key(key) !== undefined) this.#cursor.offerRow(key, 'narrated');
    this.#moveTo('key');
    this.#cursor.showFor(displaySeconds.read.store);
  }

  #showListedKeys(request: RequestRecord): void {
    const prefix = keyOfRequest(request);
    for (const { key, exists } of this.#eventStore.keyHistories.keys.values())
      if (exists && key.startsWith(prefix)) this.#cursor.offerRow(key, 'narrated');
  }

  #startNarration(request: RequestRecord, detailLevel: DetailLevel): void {
    const { playbackTime } = this.#cursor;
    const path: RequestTrack['path'] = [{ from: playbackTime, location: 'client' }];
    // A lesson stays in the view that its text describes.
    const showsFlow = ['first', 'later'].includes(detailLevel) && this.#focus === undefined;
    const track = { request: request.id, from: playbackTime, until: Infinity, path, showsFlow };
    this.#cursor.schedule.tracks.push(track);
    this.#state = { phase: 'running', narrated: { track, request, detailLevel, done: new Set() } };
  }

  /** Switches to a paused write, which takes priority over the current request. */
  #switchToPausedWrite(request: RequestRecord): void {
    this.#close();
    this.#startNarration(request, 'later');
    for (const stage of requestStages) if (request.passed[stage]) this.#moveTo(stage);
  }

  /** Handles an event of a request that is not narrated. Returns true if it is narrated now. */
  #switchTo(event: Extract<ConsoleEvent, { id: string }>): boolean {
    const request = this.#eventStore.requests.get(event.id);
    if (request === undefined) return false;
    // A key that a user writes gets its own row, even if the request is not narrated.
    if (event.type === 'txn' && isInteractive(request))
      this.#cursor.offerRow(event.key, 'narrated');
    if (event.type === 'held') {
      this.#switchToPausedWrite(request);
      return true;
    }
    // A watch can fail long after its start was narrated.
    const isExpired = event.type === 'response' && event.code === 410 && isInteractive(request);
    if (!isExpired || this.#state.phase !== 'idle') return false;
    this.#startNarration(request, 'read');
    return true;
  }

  handleEvent(event: Extract<ConsoleEvent, { id: string }>): void {
    if (event.id !== this.#current?.track.request && !this.#switchTo(event)) return;
    switch (event.type) {
      case 'user':
        this.#moveTo('auth');
        if (this.#current?.detailLevel !== 'read') this.#narrate('auth');
        else this.#cursor.showFor(displaySeconds.read.authentication);
        return;
      case 'passed':
        this.#onStagePassed(event);
        return;
      case 'txn':
        this.#onTransaction(event.key);
        return;
      case 'held':
        this.#onHeld(event);
        return;
      case 'released':
        this.#onReleased(event);
        return;
      case 'response':
        this.#onResponse(event);
        return;
      case 'ended':
        // The request ended without a response, because the client disconnected.
        this.#abort('disconnected');
        return;
      default:
    }
  }

  #onStagePassed({ stage }: EventOfType<'passed'>): void {
    const { detailLevel, request } = this.#current ?? {};
    const next = nextLocation[stage];
    if (next === undefined || detailLevel === 'read') return;
    const [location, scene] = next;
    if (isPausedAt(request, location, this.#cursor.now)) return;
    this.#moveTo(location);
    this.#narrate(scene);
  }

  #onHeld({ breakpoint }: EventOfType<'held'>): void {
    if (this.#current) this.#current.track.showsFlow = true;
    // For this breakpoint, the write continues into the leader's log and waits there.
    if (breakpoint === 'followers') return;
    this.#moveTo(`before:${breakpoint}`);
    this.#announce('held', displaySeconds.paused);
  }

  #onReleased({ breakpoint }: EventOfType<'released'>): void {
    if (breakpoint === 'admission') {
      this.#moveTo('admission');
      this.#narrate('defaulted');
    } else if (breakpoint === 'transaction') {
      this.#moveTo('transaction');
      this.#narrate('compare');
      this.#moveTo('key');
      this.#cursor.showFor(displaySeconds.keyReached.afterPause);
    }
  }

  #onTransaction(key: string): void {
    this.#cursor.offerRow(key, 'narrated');
    // The transaction is known before the breakpoint, but is only submitted after the release.
    if (isPausedAt(this.#current?.request, 'transaction', this.#cursor.now)) return;
    this.#moveTo('key');
    const { firstWrite, laterWrite } = displaySeconds.keyReached;
    this.#cursor.showFor(this.#current?.detailLevel === 'first' ? firstWrite : laterWrite);
    const members = membersAt(this.#eventStore, this.#cursor.now);
    const writtenAt = this.#eventStore.column(this.columnNumber)?.at ?? Infinity;
    const isSoon = writtenAt - this.#cursor.now < sameCommandMs;
    if (this.#eventStore.hasLog && !leaderOf(members) && !isSoon) this.#showWaiting('no leader');
  }

  #showWaiting(scene: Scene): void {
    this.#cursor.moveTo(this.#cursor.now);
    if (scene === 'no leader') this.#moveTo('before:disk');
    this.#announce(scene, displaySeconds.waiting);
  }

  /** Called when the request's entry first appears in a log. */
  onAppended(): void {
    const last = this.#current?.track.path.at(-1)?.location;
    if (last === 'log') return;
    this.#moveTo('log');
    this.#narrate('appended');
    if (this.#current?.request.holds.some(({ breakpoint }) => breakpoint === 'followers'))
      this.#announce('held', displaySeconds.paused);
    else if (!hasQuorum(membersAt(this.#eventStore, this.#cursor.now)))
      this.#showWaiting('no quorum');
  }

  onSaved(by: string): void {
    if (!this.#markNarrated(by)) return;
    this.#cursor.showFor(diskDisplaySeconds(this.#current?.detailLevel));
  }

  onCommitted(): void {
    if (this.#markNarrated('committed')) this.#narrate('committed');
  }

  onApplied(): void {
    if (!this.#markNarrated('applied')) return;
    this.#moveTo('key');
    this.#narrate('revision');
  }

  onDelivered(): void {
    if (this.#markNarrated('delivered')) this.#narrate('delivered');
  }

  /** Returns true only the first time that the narrated request reaches this step. */
  #markNarrated(step: string): boolean {
    const done = this.#current?.done;
    if (done === undefined || done.has(step)) return false;
    done.add(step);
    return true;
  }

  #onResponse({ code, at }: EventOfType<'response'>): void {
    if (this.#current === undefined) return;
    if (code >= 400) this.#showRejection(this.#current, code);
    else this.#showSuccess(this.#current);
    this.#endAfter(at + afterResponseMs);
  }

  #showSuccess({ request, detailLevel }: NarratedRequest): void {
    const { etcdCall, verb, txn } = request;
    if (detailLevel === 'read' && etcdCall === undefined) {
      this.#moveTo('key');
      this.#cursor.showFor(displaySeconds.read.store);
    }
    this.#moveTo('client');
    const isUpdate =
      (verb === 'update' || verb === 'patch') && request.passed.validation !== undefined;
    if (detailLevel === 'read') this.#cursor.showFor(displaySeconds.read.response);
    else if (isUpdate && txn === undefined && detailLevel !== 'brief')
      this.#announce('unchanged', displaySeconds.unchanged);
    else this.#narrate('response');
  }

  #showRejection({ track, detailLevel, request }: NarratedRequest, code: number): void {
    const { playbackTime } = this.#cursor;
    const seconds = rejectionSeconds[detailLevel === 'read' ? 'read' : 'write'];
    if (code === 401) this.#moveTo('auth');
    if (code === 409 && request.response?.expected !== undefined) this.#moveTo('transaction');
    // A write that has submitted its transaction is at the key already, or further.
    if (isRejectedByStore(request) && (code === 409 || request.txn === undefined))
      this.#moveTo('key');
    track.rejectedFrom = playbackTime + seconds.marked;
    track.path.push({ from: playbackTime + seconds.backAtClient, location: 'client' });
    this.#announce('rejected', seconds.captionEnds);
  }

  /** Ends the narration if the request's member has died, which also closed the connection. */
  onMemberLost(member: string): void {
    if (this.#current?.request.member === member) this.#abort('connection lost');
  }

  /** Shows that a running request will get no response. */
  #abort(scene: Scene): void {
    if (this.#state.phase !== 'running') return;
    this.#state.narrated.track.rejectedFrom = this.#cursor.playbackTime;
    this.#announce(scene, displaySeconds.aborted);
    this.#endAfter(this.#cursor.now);
  }

  #endAfter(lastEventAt: number): void {
    const narrated = this.#current;
    if (narrated) this.#state = { phase: 'ending', narrated, lastEventAt };
  }

  #close(): void {
    if (this.#current) this.#current.track.until = this.#cursor.playbackTime;
    this.#state = { phase: 'idle' };
  }

  #moveTo(location: MarkerLocation): void {
    const path = this.#current?.track.path;
    if (path && path.at(-1)?.location !== location)
      path.push({ from: this.#cursor.playbackTime, location });
  }

  #narrate(scene: Scene): void {
    if (this.#current === undefined) return;
    const { detailLevel, request } = this.#current;
    const hasDefaults = scene !== 'defaulted' || (request.defaulted?.length ?? 0) > 0;
    const { seconds, isReadable } = hasDefaults
      ? getDisplayTime(scene, detailLevel)
      : noDefaultsDisplayTime;
    if (isReadable) this.#announce(scene, seconds);
    else this.#cursor.showFor(seconds);
  }

  #announce(scene: Scene, seconds: number): void {
    this.#cursor.announce({ scene, request: this.#current?.request.id ?? '' }, seconds);
  }
}
