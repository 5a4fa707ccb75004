// The UI's store of received events, indexed by request, member, revision and key, so that the
// state at any time can be looked up. PlaybackScheduler decides what is shown when.
import type { Fact } from '../../events.js';
import { forgetOldest, heardOf } from './request-history.js';
import {
  firstAfter,
  newMember,
  pulsed,
  type Column,
  type KeyPast,
  type ListedKey,
  type MemberPast,
  type Request,
  type Revision,
} from './records.js';
import { RegistryPast, revisionsOf } from './key-history.js';

/** Older requests are evicted, except for open watches. */
const requestsMax = 20_000;
const columnsMax = 200_000;
const ratesMax = 4_000;

export class Memory {
  readonly requests = new Map<string, Request>();
  /** All watch requests, open or ended, in arrival order. */
  readonly watches: Request[] = [];
  readonly members = new Map<string, MemberPast>();
  readonly revisions = new Map<number, Revision>();
  readonly registry = new RegistryPast();
  readonly #placeOfIndex = new Map<number, number>();
  readonly #placeOfRevision = new Map<number, number>();
  /** Rate events in arrival order. */
  readonly rates: Extract<Fact, { type: 'rate' }>[] = [];
  #columns: Column[] = [];
  /** The position of the first element of `#columns`. */
  #firstPlace = 0;
  /** Columns from before the first event, newest first. */
  #older: Column[] = [];
  /** True if Raft log events are available. They are not for an external etcd. */
  hasLog = false;

  /** The number of members to draw, which is zero if no Raft log is visible. */
  get memberCount(): number {
    const [first] = this.members.values();
    const isKnown = this.hasLog || this.members.size > 1 || (first?.pulses.length ?? 0) > 0;
    return isKnown ? this.members.size : 0;
  }

  member(name: string): MemberPast {
    let member = this.members.get(name);
    if (member === undefined) {
      member = newMember(name);
      this.members.set(name, member);
    }
    return member;
  }

  /** Adds the initial key list, whose revisions become columns to the left of the first event. */
  list(keys: readonly ListedKey[]): void {
    this.registry.list(keys);
    const first = this.#columns.find(({ revision }) => revision !== undefined)?.revision;
    const isUnknown = (revision: number): boolean =>
      !this.revisions.has(revision) && revision < (first ?? Infinity);
    for (const made of revisionsOf(keys, isUnknown)) this.revisions.set(made.revision, made);
    const past = [...this.revisions.keys()].filter(
      (revision) => revision < (first ?? Infinity) && !this.#placeOfRevision.has(revision),
    );
    const older = past.sort((a, b) => b - a).slice(0, columnsMax);
    this.#older = older.map((revision, n) => {
      const place = this.#firstPlace - 1 - n;
      this.#placeOfRevision.set(revision, place);
      return { place, revision, term: 0, bytes: 0, at: 0, appliedAt: 0 };
    });
  }

  column(place: number): Column | undefined {
    return place >= this.#firstPlace
      ? this.#columns[place - this.#firstPlace]
      : this.#older[this.#firstPlace - 1 - place];
  }

  get firstPlace(): number {
    return this.#firstPlace - this.#older.length;
  }

  /** The position of the next column. */
  get nextPlace(): number {
    return this.#firstPlace + this.#columns.length;
  }

  placeOfRevision(revision: number): number | undefined {
    return this.#placeOfRevision.get(revision);
  }

  /** Returns the last revision that was written at or before this column. */
  revisionUpTo(place: number): number {
    for (let at = Math.min(place, this.nextPlace - 1); at >= this.firstPlace; at--) {
      const revision = this.column(at)?.revision;
      if (revision !== undefined) return revision;
    }
    return 0;
  }

  placeOfEntry(index: number): number | undefined {
    return this.#placeOfIndex.get(index);
  }

  key(key: string): KeyPast | undefined {
    return this.registry.keys.get(key);
  }

  hear(fact: Fact): void {
    switch (fact.type) {
      case 'request':
        this.#received(fact);
        return;
      case 'entry':
        this.#entered(fact);
        return;
      case 'saved':
        this.member(fact.by).saved.reach(fact.index, fact.at);
        return;
      case 'committed':
        this.member(fact.member).committed.reach(fact.index, fact.at);
        return;
      case 'applied':
        this.#applied(fact);
        return;
      case 'changed':
        this.#changed(fact);
        return;
      case 'told':
        this.#toldOf(fact);
        return;
      case 'pulse':
        this.hasLog = true;
        pulsed(this.member(fact.member), fact);
        return;
      case 'state':
        this.member(fact.member).states.push(fact);
        return;
      case 'armed':
      case 'copied':
      case 'restored':
        return;
      case 'rate':
        this.rates.push(fact);
        if (this.rates.length > ratesMax) this.rates.splice(0, ratesMax >> 1);
        return;
      default: {
        const request = this.requests.get(fact.id);
        if (request) heardOf(request, fact);
      }
    }
  }

  #received(fact: Extract<Fact, { type: 'request' }>): void {
    const request: Request = { ...fact, passed: {}, holds: [] };
    this.requests.set(fact.id, request);
    if (fact.verb === 'watch') this.watches.push(request);
    if (this.requests.size <= requestsMax) return;
    forgetOldest(this.requests);
  }

  #entered({ index, term, bytes, ids, at, member }: Extract<Fact, { type: 'entry' }>): void {
    this.hasLog = true;
    this.member(member).received.reach(index, at);
    const known = this.column(this.#placeOfIndex.get(index) ?? Infinity);
    // A lagging member may report entries from before the first event. The initial key list already
    // covers those.
    if (known === undefined && index < (this.#columns[0]?.index ?? 0)) return;
    const column = known ?? this.#add({ index, term, bytes, at });
    if (term > column.term) {
      // A new leader overwrote the entry at this index (Raft §5.3).
      Object.assign(column, { term, bytes, at, request: undefined, revision: undefined });
    }
    const [first] = ids;
    if (first !== undefined) column.request = first;
    for (const id of ids) {
      const request = this.requests.get(id);
      if (request) request.place = column.place;
    }
  }

  #add(made: Omit<Column, 'place'>): Column {
    const column: Column = { ...made, place: this.nextPlace };
    this.#columns.push(column);
    if (column.index !== undefined) this.#placeOfIndex.set(column.index, column.place);
    if (this.#columns.length > columnsMax) this.#forgetColumns(columnsMax >> 2);
    return column;
  }

  #forgetColumns(count: number): void {
    for (const { index, revision } of this.#columns.slice(0, count)) {
      if (index !== undefined) this.#placeOfIndex.delete(index);
      if (revision === undefined) continue;
      this.#placeOfRevision.delete(revision);
      this.revisions.delete(revision);
    }
    this.#columns = this.#columns.slice(count);
    this.#firstPlace += count;
    this.#older = [];
  }

  #applied({ index, revision, at, member }: Extract<Fact, { type: 'applied' }>): void {
    this.member(member).applied.reach(index, at);
    const column = this.column(this.#placeOfIndex.get(index) ?? Infinity);
    if (column === undefined) return;
    column.appliedAt = Math.min(at, column.appliedAt ?? at);
    if (revision === undefined || column.revision !== undefined) return;
    const before = this.revisionUpTo(column.place - 1);
    // The entry changed no key.
    if (revision === before) return;
    column.revision = revision;
    column.firstRevision = firstAfter(before, revision);
    for (let each = column.firstRevision; each <= revision; each++)
      this.#placeOfRevision.set(each, column.place);
  }

  #changed(fact: Extract<Fact, { type: 'changed' }>): void {
    const { revision, changes, at, id } = fact;
    const known = this.revisions.get(revision);
    // Several members may report the same change, but only one knows the request that caused it.
    if (known !== undefined && known.changes.length > 0 && known.changes.length >= changes.length) {
      if (id !== undefined) this.revisions.set(revision, { ...known, id });
      return;
    }
    this.revisions.set(revision, { ...known, ...fact });
    for (const change of changes) this.registry.change(revision, change);
    if (this.hasLog || this.#placeOfRevision.has(revision)) return;
    const column = this.#add({ revision, term: 0, bytes: 0, at, appliedAt: at });
    this.#placeOfRevision.set(revision, column.place);
    if (id === undefined) return;
    column.request = id;
    const request = this.requests.get(id);
    if (request) request.place = column.place;
  }

  #toldOf({ revision, ids, more, at }: Extract<Fact, { type: 'told' }>): void {
    // A watch delivery can be reported before the change itself.
    const nothing: Revision = { revision, changes: [], more: 0, at, member: '' };
    const known = this.revisions.get(revision) ?? nothing;
    this.revisions.set(revision, known);
    known.told ??= { at, ids: new Set(), more: 0 };
    for (const id of ids) known.told.ids.add(id);
    known.told.more += more;
  }
}
