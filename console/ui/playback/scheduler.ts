// Maps events from real time onto playback time. It first orders the events of all members.
// Scheduled events never move, so a playback position always shows the same state.
import type { ConsoleEvent, EventOfType, Time } from '../../events.ts';
import { isInteractive, isWrite } from '../captions/requests.ts';
import { ControllerNarrator } from './controller-narrator.ts';
import { RequestNarrator } from './request-narrator.ts';
import type { EventStore } from '../state/event-store.ts';
import type { LessonFocus } from '../../lessons/lesson.ts';
import type { MemberStatus } from '../state/records.ts';
import type { CaptionCue, Schedule } from './schedule.ts';
import { PlaybackCursor } from './cursor.ts';
import { CausalQueue, type OrderedMessage } from './causal-queue.ts';
import { MessageNarrator } from './message-narrator.ts';
import { MemberNarrator } from './member-narrator.ts';
import { StartingMembers } from './starting-members.ts';
import { listMembershipChanges } from './membership-changes.ts';

/**
 * Members send events in batches, so most events older than this have arrived. The
 * delay also shows whether a read is followed by another request of the same command.
 */
export const lookAheadMs = 120;
/** How long playback stays in busy mode after a `rate` event. */
const busyMs = 2500;
/** The display time of a column that is not narrated, if playback has time to spare. */
const quietDisplaySeconds = 0.7;
const announcementSeconds = 3;

export class PlaybackScheduler {
  readonly eventStore: EventStore;
  readonly #cursor = new PlaybackCursor();
  readonly #requestNarrator: RequestNarrator;
  readonly memberNarrator: MemberNarrator;
  readonly messageNarrator: MessageNarrator;
  readonly #controllerNarrator: ControllerNarrator;
  /** The highest log index that each kind of log event has reported. */
  readonly #highestIndexes = new Map<string, number>();
  readonly #startingMembers = new StartingMembers();
  readonly #pending = new CausalQueue();
  #busyUntil: Time = 0;
  #compacted: number | undefined;
  /** The number of the column after the last applied one. */
  #nextColumnNumber: number | undefined;

  constructor(eventStore: EventStore) {
    this.eventStore = eventStore;
    this.#requestNarrator = new RequestNarrator(eventStore, this.#cursor);
    this.#controllerNarrator = new ControllerNarrator(eventStore, this.#cursor);
    this.messageNarrator = new MessageNarrator(eventStore, this.#cursor);
    this.memberNarrator = new MemberNarrator(eventStore, this.#cursor);
  }

  get schedule(): Schedule {
    return this.#cursor.schedule;
  }

  /** Limits the narration of later writes to the subject of a lesson. */
  setFocus(focus: LessonFocus | undefined, lessonStart: Time = 0): void {
    this.#requestNarrator.setFocus(focus);
    this.memberNarrator.narratesElections = focus === undefined || focus === 'raft';
    this.#controllerNarrator.narratesActions = focus === 'controllers';
    this.#controllerNarrator.lessonStart = lessonStart;
  }

  /** Tells the scheduler where live playback is, so that it drops detail only if that is behind. */
  setLivePosition(playbackTime: number): void {
    this.#cursor.limitBacklog(Math.max(0, this.schedule.end - playbackTime));
  }

  handleEvents(events: readonly ConsoleEvent[]): void {
    for (const event of events.flatMap((each) => this.#startingMembers.translate(each))) {
      this.eventStore.handleEvent(event);
      this.#pending.add(event);
    }
    this.eventStore.placeLateChanges();
  }

  /** True if some events are still too recent to schedule. */
  get hasPendingEvents(): boolean {
    return this.#pending.nextAt !== undefined;
  }

  /** Schedules the events that are old enough. `now` is in the members' clock. */
  scheduleUpTo(now: Time): void {
    for (const event of this.#pending.takeUpTo(now - lookAheadMs)) {
      if (event.type === 'message') this.#scheduleMessage(event);
      else if (event.type === 'received') this.messageNarrator.onReceipt(event);
      else if (event.type === 'raft') this.messageNarrator.onRaftState(event, this.#isBusy);
      else this.#scheduleEvent(event);
    }
    // Playback must not pass an event that waits for its cause.
    const end = Math.min(now - lookAheadMs, this.#pending.nextAt ?? Infinity);
    if (this.#requestNarrator.closeIfFinished(end)) this.#advanceTimeline();
    this.#cursor.extendTo(end);
  }

  #scheduleEvent(event: Exclude<ConsoleEvent, { type: 'message' | 'received' | 'raft' }>): void {
    if (event.type === 'status') this.#detectCompaction(event);
    if (event.type === 'status' && !this.memberNarrator.isNoteworthy(event)) return;
    this.#cursor.moveTo(event.at);
    if (this.#requestNarrator.closeIfFinished(event.at)) this.#advanceTimeline();
    switch (event.type) {
      case 'request':
        this.#requestNarrator.begin(event.id, this.#isBusy);
        this.#scheduleClientMessage(event.id);
        return;
      case 'entry':
      case 'saved':
      case 'committed':
      case 'applied':
        this.#onLogEvent(event);
        return;
      case 'changed':
        this.#onChanged(event);
        return;
      case 'delivered':
        this.#onDelivered(event);
        return;
      case 'rate':
        this.#becomeBusy(event.at);
        return;
      case 'messages-omitted':
        if (!this.#isBusy) this.messageNarrator.onBusy();
        return;
      case 'links':
        this.messageNarrator.onLinks(event);
        this.#cursor.announce({ scene: 'links' }, announcementSeconds);
        return;
      case 'membership':
        this.#onMembership(event);
        return;
      case 'state':
        this.#onMemberState(event);
        return;
      case 'status':
        this.memberNarrator.onRaftStatus(event);
        return;
      case 'snapshot':
      case 'storage':
      case 'restored':
      case 'copies-read':
        this.#announceOperation(event);
        return;
      case 'late':
        this.#controllerNarrator.onLateEvent(event);
        return;
      default:
        if (event.type === 'response') {
          this.#controllerNarrator.onResponse(event);
          this.#scheduleClientMessage(event.id, event.code);
        }
        if ('id' in event) this.#requestNarrator.handleEvent(event);
    }
  }

  #onChanged(event: EventOfType<'changed'>): void {
    this.#controllerNarrator.onChanged(event);
    if (!this.eventStore.hasLog)
      this.#onColumnApplied(this.eventStore.columnNumberOfRevision(event.revision));
  }

  #onDelivered({ revision }: EventOfType<'delivered'>): void {
    const columnNumber = this.eventStore.columnNumberOfRevision(revision);
    if (columnNumber !== undefined && columnNumber === this.#requestNarrator.columnNumber)
      this.#requestNarrator.onDelivered();
  }

  #becomeBusy(at: Time): void {
    if (!this.#isBusy) {
      this.#cursor.announce({ scene: 'busy' }, 0);
      this.messageNarrator.onBusy();
    }
    this.#busyUntil = at + busyMs;
  }

  #onMembership(event: EventOfType<'membership'>): void {
    const { memberships } = this.eventStore;
    const before = memberships[memberships.indexOf(event) - 1];
    // A restore forms a new cluster, whose log starts again.
    if (before === undefined || event.applied < before.applied) return;
    for (const change of listMembershipChanges(before.members, event.members)) {
      this.#cursor.announce({ scene: 'membership', change }, 0);
      this.messageNarrator.onMembershipChange(change);
      this.#cursor.showFor(announcementSeconds);
    }
  }

  #onMemberState(event: EventOfType<'state'>): void {
    this.messageNarrator.onMemberState(event);
    this.memberNarrator.onStateChange(event);
    if (event.state === 'down') this.#requestNarrator.onMemberLost(event.member);
  }

  #announceOperation(
    event: EventOfType<'snapshot' | 'storage' | 'restored' | 'copies-read'>,
  ): void {
    const announce = (cue: Omit<CaptionCue, 'from' | 'at'>): void => {
      this.#cursor.announce(cue, announcementSeconds);
    };
    switch (event.type) {
      case 'snapshot':
        announce({ scene: 'snapshot', member: event.member, revision: event.revision });
        return;
      case 'storage':
        announce({ scene: 'storage', storage: event });
        return;
      case 'restored':
        this.memberNarrator.onRestored();
        announce({ scene: 'restored', restore: event });
        return;
      case 'copies-read':
        this.#cursor.announce({ scene: 'copies read', copies: event.copies }, 0);
        this.messageNarrator.onCopiesRead(event);
        this.#cursor.showFor(announcementSeconds);
    }
  }

  #scheduleMessage(event: OrderedMessage): void {
    this.memberNarrator.onMessage(event);
    if (!this.#isBusy) this.messageNarrator.onMessage(event, this.#requestNarrator.request);
  }

  #scheduleClientMessage(id: string, code?: number): void {
    const request = this.eventStore.requests.get(id);
    if (request === undefined) return;
    // A user's write is drawn even if playback has no time for its captions.
    const isUserWrite = isInteractive(request) && isWrite(request) && !this.#isBusy;
    if (isUserWrite || request === this.#requestNarrator.request)
      this.messageNarrator.onClientMessage(request, code);
  }

  /** Announces a compaction once, although every member reports it. */
  #detectCompaction({ compacted = 0, at }: MemberStatus): void {
    const before = this.#compacted;
    this.#compacted = Math.max(compacted, before ?? 0);
    if (before === undefined || compacted <= before) return;
    this.#cursor.moveTo(at);
    this.#cursor.announce({ scene: 'compacted', revision: compacted }, announcementSeconds);
  }

  get #isBusy(): boolean {
    return this.#cursor.now < this.#busyUntil;
  }

  #onLogEvent(event: Extract<ConsoleEvent, { index: number }>): void {
    const { index = Infinity, columnNumber = 0 } =
      this.eventStore.column(this.#requestNarrator.columnNumber) ?? {};
    if (this.#isFirstReport(event) && event.index >= index) {
      if (event.type === 'entry' && event.index === index) {
        this.#cursor.scrollTo(columnNumber);
        this.#requestNarrator.onAppended();
      } else if (event.type === 'saved') this.#requestNarrator.onSaved(event.by);
      else if (event.type === 'committed') this.#requestNarrator.onCommitted();
      else if (event.type === 'applied') this.#requestNarrator.onApplied();
    }
    if (event.type === 'applied')
      this.#onColumnApplied(this.eventStore.columnNumberOfEntry(event.index));
    else if (event.type === 'saved') this.memberNarrator.onSaved(event);
  }

  /**
   * Every member reports the same log progress, and only the first report is shown. Persistence is
   * shown for each member.
   */
  #isFirstReport(event: Extract<ConsoleEvent, { index: number }>): boolean {
    const key = event.type === 'saved' ? `saved ${event.by}` : event.type;
    if (event.index <= (this.#highestIndexes.get(key) ?? 0)) return false;
    this.#highestIndexes.set(key, event.index);
    return true;
  }

  /**
   * Advances the timeline past an applied column. If a narrated write is in progress, this is
   * deferred until its response.
   */
  #onColumnApplied(columnNumber: number | undefined): void {
    if (columnNumber === undefined || columnNumber < (this.#nextColumnNumber ?? -Infinity)) return;
    this.#nextColumnNumber = columnNumber + 1;
    if (this.#requestNarrator.columnNumber !== undefined) return;
    this.#cursor.scrollTo(this.#nextColumnNumber);
    const hasTime = this.#cursor.backlogSeconds < 1 && !this.#isBusy;
    if (hasTime && !this.#controllerNarrator.narratesActions)
      this.#cursor.showFor(quietDisplaySeconds);
  }

  #advanceTimeline(): void {
    if (this.#nextColumnNumber === undefined) return;
    this.#cursor.scrollTo(this.#nextColumnNumber);
    this.#cursor.showFor(0.9);
  }
}
