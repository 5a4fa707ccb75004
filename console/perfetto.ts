// Writes a trace for Perfetto (ui.perfetto.dev) and chrome://tracing in the JSON object form of the
// Trace Event Format. Each member is a process, with tracks for its requests and slices for the
// time that each log entry took to reach each disk.
//
// Slices on one track must nest or be disjoint, so spans that can overlap are written as async
// event pairs ('b' and 'e').
import { RequestSpanCollector, type RequestTrace } from './request-spans.ts';
import type { ConsoleEvent, EventOfType, Time } from './events.ts';

interface TraceEvent {
  readonly name: string;
  /**
   * The phase: X is a complete slice, b and e begin and end an async slice, i is an instant, and M
   * is metadata.
   */
  readonly ph: 'X' | 'b' | 'e' | 'i' | 'M';
  readonly pid: number;
  readonly tid: number;
  /** The timestamp in microseconds. */
  readonly ts?: number;
  readonly dur?: number;
  readonly id?: string;
  readonly cat?: string;
  readonly s?: 'p';
  readonly args?: object;
}

interface Member {
  readonly pid: number;
  /** The time until which each track is occupied. */
  readonly trackEnds: number[];
  /** Log entries that may not be on every member's disk yet. */
  entries: { readonly index: number; readonly atMs: Time; readonly bytes: number }[];
  /** The last persisted index of each member. */
  readonly saved: Map<string, number>;
  role: string;
}

/** The first track for requests. Track 0 holds the member's own events. */
const firstRequestTrack = 1;
/** Limits the pending entries, which would otherwise grow while a member is down. */
const maxPendingEntries = 2_000;

export class PerfettoFile {
  readonly #members = new Map<string, Member>();
  readonly #collector = new RequestSpanCollector((requestTrace) => {
    this.#addRequest(requestTrace);
  });
  #events: TraceEvent[] = [];
  #isFirst = true;
  #originMs: Time | undefined;

  /** Processes events and returns the next chunk of the file. */
  add(events: readonly ConsoleEvent[]): string {
    for (const event of events) {
      this.#originMs ??= event.at;
      this.#collector.handleEvent(event);
      if (event.type === 'entry') this.#onLogEntry(event);
      else if (event.type === 'saved') this.#onPersisted(event);
      else if (event.type === 'status') this.#onMemberStatus(event);
    }
    return this.#flush();
  }

  /** Returns the last chunk of the file, which includes the requests in flight. */
  end(atMs: Time): string {
    for (const requestTrace of this.#collector.snapshotInFlight(atMs))
      this.#addRequest(requestTrace);
    return `${this.#flush()}${this.#isFirst ? filePrefix : ''}\n]}\n`;
  }

  #flush(): string {
    const events = this.#events;
    this.#events = [];
    if (events.length === 0) return '';
    const text = events.map((event) => JSON.stringify(event)).join(',\n');
    const before = this.#isFirst ? filePrefix : ',\n';
    this.#isFirst = false;
    return before + text;
  }

  #toMicroseconds(atMs: Time): number {
    return Math.max(0, Math.round((atMs - (this.#originMs ?? atMs)) * 1000));
  }

  #member(name: string): Member {
    const known = this.#members.get(name);
    if (known !== undefined) return known;
    const pid = this.#members.size + 1;
    const member = { pid, trackEnds: [], entries: [], saved: new Map<string, number>(), role: '' };
    this.#members.set(name, member);
    this.#events.push({ name: 'process_name', ph: 'M', pid, tid: 0, args: { name } });
    return member;
  }

  #addRequest({ request, steps, endMs, ...details }: RequestTrace): void {
    const member = this.#member(request.member);
    const { pid } = member;
    const ts = this.#toMicroseconds(request.at);
    const end = this.#toMicroseconds(endMs);
    const tid = this.#allocateTrack(member, ts, end);
    const { id, agent } = request;
    const name = `${request.method} ${request.path}`;
    const args = { 'audit-id': id, agent, ...details };
    this.#events.push({ name, ph: 'X', pid, tid, ts, dur: end - ts, args });
    for (const step of steps) {
      const [from, to] = [this.#toMicroseconds(step.fromMs), this.#toMicroseconds(step.toMs)];
      this.#events.push({ name: step.name, ph: 'X', pid, tid, ts: from, dur: to - from });
    }
  }

  /**
   * Allocates the first free track, so that the number of tracks follows the request concurrency.
   */
  #allocateTrack({ pid, trackEnds }: Member, from: number, to: number): number {
    const free = trackEnds.findIndex((takenUntil) => takenUntil <= from);
    const track = free < 0 ? trackEnds.length : free;
    trackEnds[track] = to;
    const tid = firstRequestTrack + track;
    if (free < 0)
      this.#events.push({ name: 'thread_name', ph: 'M', pid, tid, args: { name: 'requests' } });
    return tid;
  }

  #onLogEntry({ member: name, index, at: atMs, bytes }: EventOfType<'entry'>): void {
    const member = this.#member(name);
    member.entries.push({ index, atMs, bytes });
    if (member.entries.length > maxPendingEntries)
      member.entries = member.entries.slice(maxPendingEntries / 2);
  }

  #onPersisted({ member: name, index, by, at }: EventOfType<'saved'>): void {
    const member = this.#member(name);
    const { pid, entries, saved } = member;
    const before = saved.get(by) ?? 0;
    saved.set(by, Math.max(before, index));
    for (const entry of entries) {
      if (entry.index <= before || entry.index > index) continue;
      const slice = { name: `disk of ${by}`, cat: 'log', pid, tid: 0, id: `${by}/${entry.index}` };
      const args = { index: entry.index, bytes: entry.bytes };
      this.#events.push({ ...slice, ph: 'b', ts: this.#toMicroseconds(entry.atMs), args });
      this.#events.push({ ...slice, ph: 'e', ts: this.#toMicroseconds(at) });
    }
    const persistedEverywhere = Math.min(...saved.values());
    if ((entries[0]?.index ?? Infinity) <= persistedEverywhere)
      member.entries = entries.filter((entry) => entry.index > persistedEverywhere);
  }

  /** Adds an instant event when a member's role or term changes. */
  #onMemberStatus({ member: name, role, term, at }: EventOfType<'status'>): void {
    const member = this.#member(name);
    const { pid } = member;
    const roleAndTerm = `${role} in term ${term}`;
    if (roleAndTerm === member.role) return;
    member.role = roleAndTerm;
    const ts = this.#toMicroseconds(at);
    this.#events.push({ name: `${name} ${roleAndTerm}`, ph: 'i', s: 'p', pid, tid: 0, ts });
  }
}

const filePrefix = '{"displayTimeUnit":"ms","traceEvents":[\n';
