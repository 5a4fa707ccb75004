// Schedules the steps of the Raft view. While that view is open, playback waits for each message to
// arrive, so that its effect is never drawn before it.
import type { EventOfType, MemberState, MessageFields, Time } from '../../events.ts';
import { isLinearizableRead, isWrite, nameOf } from '../captions/requests.ts';
import type { EventStore } from '../state/event-store.ts';
import { memberStateAt, type RequestRecord } from '../state/records.ts';
import { isBackgroundStep } from '../view-model/background-steps.ts';
import {
  maxReportDelayMs,
  type OrderedMessage,
  type OrderedReceipt,
  type OrderedState,
} from './causal-queue.ts';
import type { PlaybackCursor } from './cursor.ts';
import { findRequest } from './find-request.ts';
import {
  clientName,
  isRefusal,
  type ClientMessage,
  type Flight,
  type Note,
  type RaftStep,
} from './raft-steps.ts';
import { describeStateChange } from './state-notes.ts';
import { isOvertaken, moveLaterNotesBelow } from './step-order.ts';
import { membersAt } from '../view-model/members.ts';

/** Messages of one type and sender within this time were sent together, to different members. */
const broadcastMs = 5;
/** A step that equals one within this time takes no playback time, or retries would never end. */
const repetitionMs = 5000;
/** With more playback left than this, messages no longer delay it. */
const maxBacklogSeconds = 60;
const maxSteps = 20_000;
const displaySeconds = { message: 0.6, minorMessage: 0.25, note: 0.3 };

const faultNotes: Partial<Record<MemberState, string>> = {
  down: 'crashes',
  starting: 'restarts',
  paused: 'is paused',
  'cut off': 'is cut off',
};

const isEmptyAppend = (message: Flight['message'] | undefined): boolean =>
  message?.type === 'append' && message.entries.length === 0;

/** An empty append concerns its previous entry unless it probes for an earlier match. */
function entriesOf(message: MessageFields): Flight['entries'] {
  if (message.type !== 'append') return undefined;
  const { prevIndex, entries, commit } = message;
  const last = entries.at(-1)?.last;
  if (last !== undefined) return [prevIndex + 1, last];
  return prevIndex >= commit ? [prevIndex, prevIndex] : undefined;
}

export class MessageNarrator {
  readonly #eventStore: EventStore;
  readonly #cursor: PlaybackCursor;
  readonly #flights = new WeakMap<OrderedMessage, Flight>();
  /** The members that the last heartbeat did not reach. */
  readonly #unreachable = new Set<string>();
  /** When each message or note was last scheduled, oldest first. */
  readonly #lastSeen = new Map<string, Time>();
  readonly #memberStates = new Map<string, MemberState>();
  /** The members whose last report of their state was overdue. */
  readonly #lateMembers = new Set<string>();
  waitsForMessages = false;
  /** False in a challenge in which the learner must find the partition. */
  notesPartitions = true;

  constructor(eventStore: EventStore, cursor: PlaybackCursor) {
    this.#eventStore = eventStore;
    this.#cursor = cursor;
  }

  onMessage(event: OrderedMessage, narrated: RequestRecord | undefined): void {
    const { member: sender, to, message, at } = event;
    const listed = this.#eventStore.memberships.at(-1)?.members.find(({ name }) => name === to);
    // An added member for which no process exists has no column.
    if (listed?.hasStarted === false && !this.#eventStore.members.has(to)) return;
    const state = memberStateAt(this.#eventStore.members.get(to), at);
    const isBlocked = event.isDropped || (state !== 'running' && state !== 'slow disk');
    if (message.type === 'heartbeat' && event.isStandIn !== true) {
      // Only the first lost heartbeat is drawn, to show how a failure looks to the leader.
      const wasUnreachable = this.#unreachable.has(to);
      if (isBlocked) this.#unreachable.add(to);
      else this.#unreachable.delete(to);
      // A member that is starting may well receive it.
      if (!isBlocked || wasUnreachable || (state === 'starting' && !event.isDropped)) return;
    }
    this.#cursor.moveTo(at);
    const { raftSteps } = this.#cursor.schedule;
    const request = findRequest({ sender, to, message }, raftSteps);
    // A reply proves that its request arrived, even if the member died before it reported that.
    if (request) request.receipt ??= {};
    const entries = request ? request.entries : entriesOf(message);
    const isNarrated = narrated?.member === sender;
    const flight = this.#addFlight({
      sender,
      to,
      message,
      isBlocked,
      heldBy: state === 'paused' && !event.isDropped ? 'pause' : undefined,
      request,
      entries,
      isNarrated,
      ...(event.isStandIn && isOvertaken(event, raftSteps) && { isLateArrival: true }),
    });
    this.#flights.set(event, flight);
    moveLaterNotesBelow(flight, raftSteps);
  }

  onReceipt({ sent, member, outcome, at }: OrderedReceipt): void {
    let flight = this.#flights.get(sent);
    if (flight === undefined) return;
    // The row in which the message left is history by now, and must not change.
    if (flight.heldBy !== undefined || at - sent.at > maxReportDelayMs) {
      this.#cursor.moveTo(at);
      flight = this.#addFlight({ ...flight, heldBy: undefined, isLateArrival: true });
      this.#flights.set(sent, flight);
    }
    const state = this.#cursor.schedule.raftStates.get(member)?.at(-1)?.state;
    flight.receipt = { outcome, state };
    if (outcome === 'held') flight.heldBy = 'breakpoint';
  }

  onRaftState({ member, state, at, isOverdue }: OrderedState, isBusy: boolean): void {
    this.#cursor.moveTo(at);
    const { raftStates } = this.#cursor.schedule;
    const states = raftStates.get(member) ?? [];
    const before = states.at(-1)?.state;
    if (states.push({ from: this.#cursor.playbackTime, at, state }) > maxSteps)
      states.splice(0, maxSteps >> 1);
    raftStates.set(member, states);
    if (before === undefined) return;
    if (isOverdue) {
      // The steps of the startup are folded anyway.
      if (this.#lateMembers.has(member) || at <= this.#eventStore.recordingStart) return;
      this.#lateMembers.add(member);
      this.#addNote('fault', member, 'reported late, so some of its steps are not drawn');
      return;
    }
    this.#lateMembers.delete(member);
    // A leader that has crashed did not step down.
    const wasRestarted = this.#eventStore
      .member(member)
      .states.some(
        (each) => each.state === 'down' && each.at > (states.at(-2)?.at ?? 0) && each.at < at,
      );
    if (wasRestarted) return;
    for (const { kind, text, entries } of describeStateChange(before, state))
      if (!isBusy || entries === undefined)
        this.#addNote(kind, member, text, { entries, term: state.term });
  }

  onMemberState({ member, state, at }: EventOfType<'state'>): void {
    const before = this.#memberStates.get(member);
    this.#memberStates.set(member, state);
    if (state === before || (!this.notesPartitions && [state, before].includes('cut off'))) return;
    if (state === 'paused') this.#holdFlightsTo(member, at);
    const view = membersAt(this.#eventStore, at).find(({ name }) => name === member);
    const fault = faultNotes[state];
    if (view?.membership === 'removed') return;
    if (view?.isUnstarted === true && state === 'starting')
      this.#addNote('recovery', member, 'starts with an empty disk');
    else if (fault) this.#addNote(state === 'starting' ? 'recovery' : 'fault', member, fault);
    else if (before === 'cut off') this.#addNote('recovery', member, 'is connected again');
    else if (before === 'paused') this.#addNote('recovery', member, 'resumes');
  }

  onLinks({ cut }: EventOfType<'links'>): void {
    const names = cut.map((link) => link.join('–').replaceAll('member-', ''));
    if (names.length === 0) this.#addNote('recovery', undefined, 'all links work again');
    else this.#addNote('fault', undefined, `cut links: ${names.join(', ')}`);
  }

  onCopiesRead({ copies }: EventOfType<'copies-read'>): void {
    for (const { member, summary } of copies) this.#addNote('read', member, `own copy: ${summary}`);
  }

  onMembershipChange(text: string): void {
    this.#addNote('role', undefined, text);
  }

  onBusy(): void {
    this.#addNote('fault', undefined, 'too many messages: some are not drawn');
  }

  /** Adds a request or its response, between the client and the member that got it. */
  onClientMessage(request: RequestRecord, code?: number): void {
    const { id, member, verb, plural } = request;
    // The confirmation is a round of heartbeats, which the members do not report.
    if ((code === 200 || code === 404) && isLinearizableRead(request))
      this.#addNote('read', member, 'a quorum confirms the read');
    else if (code === 200 && request.etcdCall?.isSerializable === true)
      this.#addNote('read', member, 'reads its own copy');
    const message: ClientMessage = {
      type: 'request',
      id,
      // The name of a new object is known only from its transaction, which may be reported later.
      get action() {
        return `${verb} ${nameOf(request) || (isWrite(request) ? '' : plural)}`.trim();
      },
    };
    const flight = this.#addFlight({
      ...(code === undefined
        ? { sender: clientName, to: member, message }
        : { sender: member, to: clientName, message: { type: 'response', id, code } }),
      isBlocked: false,
      request: undefined,
    });
    flight.receipt = {};
  }

  /** The messages that are on their way when a member is paused wait too. */
  #holdFlightsTo(member: string, at: Time): void {
    for (const step of this.#cursor.schedule.raftSteps) {
      if (step.type !== 'flight' || step.to !== member || at - step.at > maxReportDelayMs) continue;
      if (step.receipt === undefined && !step.isBlocked) step.heldBy = 'pause';
    }
  }

  #addFlight(fields: Omit<Flight, 'type' | 'from' | 'at' | 'key' | 'seconds'>): Flight {
    const { sender, to, message, request, isLateArrival } = fields;
    const { playbackTime, now: at, schedule } = this.#cursor;
    const last = schedule.raftSteps.at(-1);
    const isBroadcast =
      last?.type === 'flight' &&
      last.sender === sender &&
      last.message.type === message.type &&
      last.to !== to &&
      at - last.at < broadcastMs;
    const isMinor = isEmptyAppend(request?.message ?? message) && !isRefusal(message);
    const key = JSON.stringify([sender, to, message, request?.message, isLateArrival]);
    const seconds = isMinor ? displaySeconds.minorMessage : displaySeconds.message;
    const from = isBroadcast ? last.from : playbackTime;
    const flight: Flight = { ...fields, type: 'flight', from, at, key, seconds };
    this.#add(flight, key, isBroadcast ? 0 : seconds);
    return flight;
  }

  #addNote(
    kind: Note['kind'],
    member: string | undefined,
    text: string,
    details?: Pick<Note, 'entries' | 'term'>,
  ): void {
    const { playbackTime: from, now: at } = this.#cursor;
    const note: Note = { type: 'note', from, at, kind, member, text, ...details };
    this.#add(note, `${member} ${text}`, displaySeconds.note);
  }

  #add(step: RaftStep, key: string, seconds: number): void {
    const { raftSteps } = this.#cursor.schedule;
    if (raftSteps.push(step) > maxSteps) raftSteps.splice(0, maxSteps >> 2);
    for (const [each, at] of this.#lastSeen) {
      if (step.at - at < repetitionMs) break;
      this.#lastSeen.delete(each);
    }
    const isRepetition = this.#lastSeen.delete(key);
    this.#lastSeen.set(key, step.at);
    const hasTime = this.waitsForMessages && this.#cursor.backlogSeconds < maxBacklogSeconds;
    if (hasTime && !isRepetition && !isBackgroundStep(this.#eventStore, step))
      this.#cursor.showFor(seconds);
  }
}
