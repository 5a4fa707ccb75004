// The UI's store of received events, indexed by request, member, revision and key, so that the
// state at any time can be looked up. PlaybackScheduler decides what is shown when.
import type { ConsoleEvent, EventOfType, KeyChange, Time } from '../../events.ts';
import { AuthorIndex } from './authors.ts';
import {
  applyRequestEvent,
  firstRevisionOfEntry,
  newMember,
  recordMemberStatus,
  type Column,
  type KeyRecord,
  type KeyState,
  type MemberRecord,
  type RequestRecord,
  type RevisionRecord,
} from './records.ts';
import { lastIndexAtMost } from './monotonic-series.ts';
import { KeyHistoryIndex, revisionsOf } from './key-history.ts';
import type { ListedKey } from '../../api-types.ts';
import { isBackgroundChange } from '../../key-categories.ts';
import { getOrCompute } from '../../../runtime/collections/collections.ts';

/** Older requests are evicted, except for open watches. */
const maxRequests = 20_000;
const maxColumns = 200_000;
const maxRates = 4_000;

export class EventStore {
  readonly requests = new Map<string, RequestRecord>();
  /** All watch requests, open or ended, in arrival order. */
  readonly watches: RequestRecord[] = [];
  readonly members = new Map<string, MemberRecord>();
  readonly revisions = new Map<number, RevisionRecord>();
  readonly keyHistories = new KeyHistoryIndex();
  readonly authors = new AuthorIndex();
  readonly #hidesBackground: boolean;
  /** The last revision of an applied entry that has no column. */
  #hiddenRevision = 0;
  /** The store's revision before the first column. It is 0 once a column has a revision. */
  #startRevision = 0;
  /** The revision at which the keys were listed. */
  #listedRevision = 0;
  /** The last revision that only writes Events or renews Leases, if those are hidden. */
  #lastBackgroundRevision = 0;
  /** True if a change from before the first event has arrived after the key list. */
  #hasLateChanges = false;
  /** The store's history before this revision is compacted by now. */
  oldestRevision = 1;
  readonly #columnByIndex = new Map<number, number>();
  readonly #columnByRevision = new Map<number, number>();
  /** The changes of the cut links, oldest first. */
  readonly links: EventOfType<'links'>[] = [];
  /** The different member lists, oldest first. */
  readonly memberships: EventOfType<'membership'>[] = [];
  /** Rate events in arrival order. */
  readonly rates: EventOfType<'rate'>[] = [];
  #columns: Column[] = [];
  /** The column number of the first element of `#columns`. */
  #columnsStart = 0;
  /** Columns from before the first event, newest first. */
  #earlierColumns: Column[] = [];
  /** True if Raft log events are available. They are not for an external etcd. */
  hasLog = false;
  /** The latest time at which a member began to report. It then replays its earlier messages. */
  recordingStart: Time = 0;

  /** @param hidesBackground Gives no column to a revision that only writes Events or renews Leases. */
  constructor(hidesBackground = false) {
    this.#hidesBackground = hidesBackground;
  }

  /** Returns true if the timeline leaves this change out. */
  isHidden(change: KeyChange): boolean {
    return this.#hidesBackground && isBackgroundChange(change);
  }

  /** Returns true if the entry precedes the first column, or only writes Events or renews Leases. */
  isHiddenEntry(index: number): boolean {
    const isEarlier = index < (this.#columns[0]?.index ?? Infinity);
    return (isEarlier || this.#hidesBackground) && !this.#columnByIndex.has(index);
  }

  #isHiddenRevision(revision: number): boolean {
    const changes = this.revisions.get(revision)?.changes ?? [];
    return changes.length > 0 && changes.every((change) => this.isHidden(change));
  }

  /** The number of members to draw, which is zero if no Raft log is visible. */
  get memberCount(): number {
    const [first] = this.members.values();
    const isKnown = this.hasLog || this.members.size > 1 || (first?.raftStatuses.length ?? 0) > 0;
    return isKnown ? this.members.size : 0;
  }

  member(name: string): MemberRecord {
    return getOrCompute(this.members, name, () => newMember(name));
  }

  /** Adds the initial key list, whose revisions become columns to the left of the first event. */
  addListedKeys(keys: readonly ListedKey[], listedRevision: number): void {
    this.#listedRevision = listedRevision;
    this.keyHistories.addListedKeys(keys);
    const first = this.#firstRecordedRevision;
    const isUnknown = (revision: number): boolean =>
      !this.revisions.has(revision) && revision < first;
    for (const record of revisionsOf(keys, isUnknown)) this.revisions.set(record.revision, record);
    this.#buildEarlierColumns();
  }

  /** Must follow each batch of events. The server's replay of changes races with the key list. */
  placeLateChanges(): void {
    if (this.#hasLateChanges) this.#buildEarlierColumns();
  }

  get #firstRecordedRevision(): number {
    return this.#columns.find(({ revision }) => revision !== undefined)?.revision ?? Infinity;
  }

  #buildEarlierColumns(): void {
    this.#hasLateChanges = false;
    const first = this.#firstRecordedRevision;
    const past = [...this.revisions.keys()].filter(
      (revision) =>
        revision < first &&
        revision <= this.#listedRevision &&
        (this.#columnByRevision.get(revision) ?? -Infinity) < this.#columnsStart &&
        !this.#isHiddenRevision(revision),
    );
    const older = past.sort((a, b) => b - a).slice(0, maxColumns);
    this.#earlierColumns = older.map((revision, n) => {
      const columnNumber = this.#columnsStart - 1 - n;
      this.#columnByRevision.set(revision, columnNumber);
      return { columnNumber, revision, at: 0, appliedAt: 0 };
    });
  }

  column(columnNumber: number | undefined): Column | undefined {
    if (columnNumber === undefined) return undefined;
    return columnNumber >= this.#columnsStart
      ? this.#columns[columnNumber - this.#columnsStart]
      : this.#earlierColumns[this.#columnsStart - 1 - columnNumber];
  }

  get firstColumnNumber(): number {
    return this.#columnsStart - this.#earlierColumns.length;
  }

  get nextColumnNumber(): number {
    return this.#columnsStart + this.#columns.length;
  }

  columnNumberOfRevision(revision: number): number | undefined {
    return this.#columnByRevision.get(revision);
  }

  columnOfRevision(revision: number): Column | undefined {
    return this.column(this.#columnByRevision.get(revision));
  }

  /** Returns the last revision that was written at or before this column. */
  revisionUpTo(columnNumber: number): number {
    const start = Math.min(columnNumber, this.nextColumnNumber - 1);
    for (let each = start; each >= this.firstColumnNumber; each--) {
      const revision = this.column(each)?.revision;
      if (revision !== undefined) return revision;
    }
    return 0;
  }

  /**
   * Returns the store's last known revision before the next column that follows `revision`. Lease
   * renewals and a restore advance the revision without a column.
   */
  revisionBeforeNextColumn(revision: number): number {
    const start = this.#columnByRevision.get(revision) ?? this.firstColumnNumber;
    for (let each = start; each < this.nextColumnNumber; each++) {
      const column = this.column(each);
      const next = column?.firstRevision ?? column?.revision ?? 0;
      if (next > revision) return next - 1;
    }
    return Math.max(revision, this.#listedRevision, this.#lastBackgroundRevision);
  }

  columnNumberOfEntry(index: number): number | undefined {
    return this.#columnByIndex.get(index);
  }

  key(key: string): KeyRecord | undefined {
    return this.keyHistories.keys.get(key);
  }

  /** Returns the state that exactly this revision gave the key. */
  changeOf(key: string, revision: number): KeyState | undefined {
    return this.key(key)?.states.findLast((state) => state.revision === revision);
  }

  handleEvent(event: ConsoleEvent): void {
    switch (event.type) {
      case 'request':
        this.#onRequest(event);
        return;
      case 'entry':
        this.#onLogEntry(event);
        return;
      case 'saved':
        this.member(event.by).saved.record(event.index, event.at);
        return;
      case 'committed':
        this.member(event.member).committed.record(event.index, event.at);
        return;
      case 'applied':
        this.#onApplied(event);
        return;
      case 'changed':
        this.#onChanged(event);
        return;
      case 'delivered':
        this.#onWatchDelivery(event);
        return;
      case 'status':
        this.#onStatus(event);
        return;
      case 'state': {
        // A state that is derived from a peer's late report can be older than the last one.
        const { states } = this.member(event.member);
        states.splice(lastIndexAtMost(states, event.at, ({ at }) => at) + 1, 0, event);
        return;
      }
      case 'links':
        this.links.push(event);
        return;
      case 'membership':
        this.#onMembership(event);
        return;
      case 'written':
        this.authors.add(event.revision, event);
        return;
      case 'reconciled':
        this.authors.addCause(event);
        return;
      case 'rate':
        this.rates.push(event);
        if (this.rates.length > maxRates) this.rates.splice(0, maxRates >> 1);
        return;
      default: {
        const request = 'id' in event && this.requests.get(event.id);
        if (request) applyRequestEvent(request, event);
      }
    }
  }

  #onStatus(event: EventOfType<'status'>): void {
    this.hasLog = true;
    if (this.member(event.member).raftStatuses.length === 0)
      this.recordingStart = Math.max(this.recordingStart, event.at);
    if (this.#columns.length === 0) this.#startRevision = event.revision;
    this.oldestRevision = Math.max(this.oldestRevision, event.compacted ?? 0);
    recordMemberStatus(this.member(event.member), event);
  }

  /** Every member reports each change. */
  #onMembership(event: EventOfType<'membership'>): void {
    const known = this.memberships.at(-1)?.members;
    if (JSON.stringify(event.members) !== JSON.stringify(known)) this.memberships.push(event);
  }

  #onRequest(event: EventOfType<'request'>): void {
    const request: RequestRecord = { ...event, passed: {}, holds: [] };
    this.requests.set(event.id, request);
    if (event.verb === 'watch') this.watches.push(request);
    if (this.requests.size <= maxRequests) return;
    for (const [id, { verb, endedAt }] of this.requests) {
      if (verb === 'watch' && endedAt === undefined) continue;
      this.requests.delete(id);
      return;
    }
  }

  #onLogEntry({ index, term, ids, at, member }: EventOfType<'entry'>): void {
    this.hasLog = true;
    this.member(member).received.record(index, at);
    this.member(member).lastTerm.record(term, at);
    const known = this.column(this.#columnByIndex.get(index));
    // A lagging member may report entries from before the first event. The initial key list already
    // covers those.
    if (known === undefined && index < (this.#columns[0]?.index ?? 0)) return;
    const column = known ?? this.#addColumn({ index, term, at });
    if (column.term !== undefined && term > column.term) {
      // A new leader overwrote the entry at this index (Raft §5.3).
      // The commit of the new entry must not be shown as that of the old entry's requests.
      for (const request of this.requests.values())
        if (request.columnNumber === column.columnNumber) delete request.columnNumber;
      column.replaced = { term: column.term, at: column.at };
      Object.assign(column, { term, at, request: undefined, revision: undefined });
    }
    // Members send their events in batches, so a follower can report an entry before the leader does.
    if (term === column.term) column.at = Math.min(at, column.at);
    const [first] = ids;
    if (first !== undefined) column.request = first;
    for (const id of ids) {
      const request = this.requests.get(id);
      if (request) request.columnNumber = column.columnNumber;
    }
  }

  #addColumn(fields: Omit<Column, 'columnNumber'>): Column {
    const column: Column = { ...fields, columnNumber: this.nextColumnNumber };
    this.#columns.push(column);
    if (column.index !== undefined) this.#columnByIndex.set(column.index, column.columnNumber);
    if (this.#columns.length > maxColumns) this.#evictColumns(maxColumns >> 2);
    return column;
  }

  #evictColumns(count: number): void {
    for (const { index, revision } of this.#columns.slice(0, count)) {
      if (index !== undefined) this.#columnByIndex.delete(index);
      if (revision === undefined) continue;
      this.#columnByRevision.delete(revision);
      this.revisions.delete(revision);
    }
    this.#columns = this.#columns.slice(count);
    this.#columnsStart += count;
    this.#earlierColumns = [];
  }

  #onApplied({ index, revision, at, member }: EventOfType<'applied'>): void {
    this.member(member).applied.record(index, at);
    const column = this.column(this.#columnByIndex.get(index));
    if (column === undefined) {
      this.#hiddenRevision = Math.max(this.#hiddenRevision, revision ?? 0);
      return;
    }
    column.appliedAt = Math.min(at, column.appliedAt ?? at);
    if (revision === undefined || column.revision !== undefined) return;
    // The entry's revisions start after those of the previous entry, which may have no column.
    const hidden = [this.#hiddenRevision, this.#startRevision].filter((it) => it <= revision);
    const before = Math.max(this.revisionUpTo(column.columnNumber - 1), ...hidden);
    // The entry changed no key.
    if (revision === before) return;
    this.#startRevision = 0;
    column.revision = revision;
    column.firstRevision = firstRevisionOfEntry(before, revision);
    for (let each = column.firstRevision; each <= revision; each++)
      this.#columnByRevision.set(each, column.columnNumber);
  }

  #onChanged(event: EventOfType<'changed'>): void {
    const { revision, changes, at, user } = event;
    if (user !== undefined) this.authors.add(revision, { user });
    const known = this.revisions.get(revision);
    // The initial key list may already have reported these changes.
    if (known !== undefined && known.changes.length >= changes.length) return;
    this.revisions.set(revision, { ...known, ...event });
    for (const change of changes) this.keyHistories.addChange(revision, change);
    if (this.#isHiddenRevision(revision))
      this.#lastBackgroundRevision = Math.max(this.#lastBackgroundRevision, revision);
    else if (revision <= this.#listedRevision && revision < this.#firstRecordedRevision)
      this.#hasLateChanges = true;
    else if (!this.hasLog && !this.#columnByRevision.has(revision)) {
      const column = this.#addColumn({ revision, at, appliedAt: at });
      this.#columnByRevision.set(revision, column.columnNumber);
    }
  }

  #onWatchDelivery({ revision, ids, more, at }: EventOfType<'delivered'>): void {
    // A watch delivery can be reported before the change itself.
    const placeholder: RevisionRecord = { revision, changes: [], more: 0, at, member: '' };
    const known = this.revisions.get(revision) ?? placeholder;
    this.revisions.set(revision, known);
    known.delivered ??= { at, ids: new Set(), more: 0 };
    for (const id of ids) known.delivered.ids.add(id);
    known.delivered.more += more;
  }
}
