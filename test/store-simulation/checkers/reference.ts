// The expected contents of the store: the committed log applied to the model, with the state of
// every revision retained. Member states, reads, watches and acknowledgements are checked against
// it.
import assert from 'node:assert/strict';
import { decodeCommands } from '../../../store/consensus/command.ts';
import type { Command } from '../../../store/state/command.ts';
import type { Entry } from '../../../store/consensus/raft/message.ts';
import {
  emptyState,
  isInRange,
  rangeOf,
  stepModel,
  type ModelResponse,
  type ModelEvent,
  type ModelRequest,
  type ModelState,
} from './kv-model.ts';
import type { KeyRange, RangeQuery, RangeResult } from '../../../store/kv.ts';
import { tagOf } from '../workload.ts';
import { keyValueText } from './kv-model.ts';

export interface LoggedResult {
  readonly answer: ModelResponse;
  /** The store's revision before the request. */
  readonly atRevision: number;
  /** Increases in log order. */
  readonly sequence: number;
}

export class Reference {
  /** Called when a lease revocation is committed. */
  onRevoked: (lease: bigint) => void = () => undefined;
  #state = emptyState;
  /**
   * The state and the events of each revision. A state's compactRevision is the one in effect while
   * that state was current.
   */
  readonly #states: ModelState[] = [emptyState, emptyState];
  readonly #events: (readonly ModelEvent[])[] = [[], []];
  /** The revision after each log index. */
  readonly #revisionAfter: number[] = [];
  /** The committed revocation of each revoked lease. */
  readonly #revocations = new Map<bigint, LoggedResult>();
  #sequence = 0;
  readonly #resultsByTag = new Map<string, LoggedResult>();

  get state(): ModelState {
    return this.#state;
  }

  get revision(): number {
    return this.#state.revision;
  }

  commit(entry: Entry): void {
    const commands =
      entry.type === 'normal' && entry.data.length > 0 ? decodeCommands(entry.data) : [];
    for (const command of commands) this.#apply(command);
    this.#revisionAfter[entry.index] = this.#state.revision;
  }

  /** Checks that a member that has applied `index` is at the expected revision. */
  checkApplied(member: string, index: number, revision: number): void {
    const expected = this.#revisionAfter[index];
    if (expected !== undefined && expected !== revision)
      assert.fail(`${member} is at revision ${revision} after entry ${index}, not at ${expected}`);
  }

  /**
   * Returns the result of the tagged request (see workload.ts), or undefined if it is not in the
   * log.
   */
  findResult(tag: string): LoggedResult | undefined {
    return this.#resultsByTag.get(tag);
  }

  /** Returns the lease's revocation, or undefined if none was committed. */
  findRevocation(lease: bigint): LoggedResult | undefined {
    return this.#revocations.get(lease);
  }

  stateAt(revision: number): ModelState {
    const state = this.#states[revision];
    assert.ok(state, `revision ${revision} is beyond the committed log (${this.revision})`);
    return state;
  }

  eventsAt(revision: number, range: KeyRange): readonly ModelEvent[] {
    return (this.#events[revision] ?? []).filter(({ key }) => isInRange(range, key));
  }

  /** Checks a read against the state at `query.revision`, or else at the response's revision. */
  checkRead(what: string, query: RangeQuery, result: RangeResult): void {
    const at =
      query.revision !== undefined && query.revision > 0 ? query.revision : result.revision;
    assert.ok(result.revision <= this.revision, `${what}: the answer is from the future`);
    const expected = rangeOf(this.stateAt(at), query, result.revision);
    const text = ({ kvs, more, count }: RangeResult): string =>
      `${kvs.map(keyValueText).join(' ')} more=${more} count=${count}`;
    if (text(result) !== text(expected))
      assert.fail(`${what} at revision ${at}: got ${text(result)}, expected ${text(expected)}`);
  }

  #logged(answer: ModelResponse): LoggedResult {
    return { answer, atRevision: this.revision, sequence: this.#sequence++ };
  }

  #apply(command: Command): void {
    const request = requestOf(command);
    if (!request) return;
    const { state, events, answer } = stepModel(this.#state, request);
    const tag = requestTag(request);
    if (tag !== undefined) {
      assert.ok(!this.#resultsByTag.has(tag), `request ${tag} is in the log twice`);
      this.#resultsByTag.set(tag, this.#logged(answer));
    }
    if (request.type === 'lease-revoke' && state !== this.#state) {
      this.#revocations.set(request.id, this.#logged(answer));
      this.onRevoked(request.id);
    }
    this.#state = state;
    if (events.length === 0) return;
    this.#states[state.revision] = state;
    this.#events[state.revision] = events;
  }
}

/** Returns the request's unique tag, or undefined for request types that have none. */
export function requestTag(request: ModelRequest): string | undefined {
  if (request.type === 'txn') return tagOf(request.txn);
  return request.type === 'lease-grant' ? `lease ${String(request.id)}` : undefined;
}

/** Returns undefined for commands that have no client-visible effect. */
function requestOf(command: Command): ModelRequest | undefined {
  switch (command.type) {
    case 'txn':
    case 'compact':
    case 'lease-grant':
    case 'lease-revoke':
      return command;
    default:
      return undefined;
  }
}
