// Checks a history of client operations for linearizability against a model of the whole store. The
// model includes revisions, so each response also shows how many writes preceded it.
import type { RangeQuery } from '../../../store/kv.ts';
import {
  checkLinearizability,
  type Operation,
  type SequentialModel,
  type Verdict,
} from './linearizability.ts';
import {
  formatResponse,
  emptyState,
  keyValueText,
  rangeOf,
  stateText,
  stepModel,
  type ModelResponse,
  type ModelRequest,
  type ModelState,
} from './kv-model.ts';
import type { RangeResult } from '../../../store/kv.ts';

export type KvRequest =
  | ModelRequest
  /** A linearizable read at the current revision. */
  | { readonly type: 'range'; readonly query: RangeQuery }
  /**
   * A request that got no response but is in the log. It is number `rank` among such requests, and
   * was applied when the store was at `atRevision`.
   */
  | {
      readonly type: 'logged';
      readonly request: ModelRequest;
      readonly atRevision: number;
      readonly rank: number;
    };

export type KvResponse = ModelResponse | { readonly type: 'range'; readonly result: RangeResult };
export type KvOperation = Operation<KvRequest, KvResponse> & { readonly client: string };

export function checkKvHistory(operations: readonly KvOperation[]): Verdict {
  return checkLinearizability(kvModel, operations);
}

interface SearchState {
  readonly store: ModelState;
  /** Number of 'logged' requests so far. They must be linearized in log order. */
  readonly logged: number;
}

const initial: SearchState = { store: emptyState, logged: 0 };

const kvModel: SequentialModel<SearchState, KvRequest, KvResponse> = {
  initial,
  step(at, request, answer) {
    const { store, logged } = at;
    if (request.type === 'range') {
      const expected = rangeText(rangeOf(store, request.query));
      return answer?.type === 'range' && rangeText(answer.result) === expected ? at : undefined;
    }
    // The search ignores the compaction revision, so earlier compactions need not be ordered.
    if (request.type === 'compact')
      return answer?.type === 'done' && answer.revision === store.revision ? at : undefined;
    const isLogged = request.type === 'logged';
    if (isLogged && (store.revision !== request.atRevision || logged !== request.rank))
      return undefined;
    const step = stepModel(store, isLogged ? request.request : request);
    if (answer !== undefined) {
      const isRange = answer.type === 'range';
      if (isRange || formatResponse(answer) !== formatResponse(step.answer)) return undefined;
    }
    if (step.state === store && !isLogged) return at;
    return { store: step.state, logged: isLogged ? logged + 1 : logged };
  },
  isEqual: (a, b) =>
    a.logged === b.logged && (a.store === b.store || textOf(a.store) === textOf(b.store)),
};

/** Formats a failure, listing the operations around the one that cannot be linearized. */
export function explain(operations: readonly KvOperation[], verdict: Verdict): string {
  if (verdict.outcome !== 'not-linearizable') return verdict.outcome;
  const { reached, stuckAt } = verdict;
  const { store } = reached.reduce(
    (at, index) => kvModel.step(at, operations[index]!.request, undefined) ?? at,
    initial,
  );
  const taken = new Set(reached);
  const lines = operations
    .map((operation, index) => ({ operation, index }))
    .filter(({ index }) => !taken.has(index) || reached.indexOf(index) > reached.length - 12)
    .sort((a, b) => a.operation.calledAt - b.operation.calledAt)
    .map(({ operation, index }) => {
      const mark = index === stuckAt ? '>>' : taken.has(index) ? 'ok' : '  ';
      return `${mark} ${operationText(operation)}`;
    });
  return [`not linearizable; after ${reached.length}: ${stateText(store)}`, ...lines].join('\n');
}

export function operationText({
  client,
  request,
  answer,
  calledAt,
  returnedAt,
}: KvOperation): string {
  const outcome =
    answer === undefined
      ? 'unknown'
      : answer.type === 'range'
        ? rangeText(answer.result)
        : formatResponse(answer);
  return `${client} [${calledAt}, ${answer ? returnedAt : '...'}] ${requestText(request)} -> ${outcome}`;
}

export function requestText(request: KvRequest): string {
  return JSON.stringify(request, (_, value: unknown) => {
    if (typeof value === 'bigint') return String(value);
    return isBytes(value) ? Buffer.from(value.data).toString('latin1') : value;
  });
}

/** Recognizes the form in which JSON.stringify passes a Buffer to a replacer. */
function isBytes(value: unknown): value is { readonly data: readonly number[] } {
  return typeof value === 'object' && value !== null && 'type' in value && value.type === 'Buffer';
}

function rangeText({ revision, kvs, more, count }: RangeResult): string {
  return `${revision} ${kvs.map(keyValueText).join(' ')} ${more} ${count}`;
}

const texts = new WeakMap<ModelState, string>();

function textOf(state: ModelState): string {
  let text = texts.get(state);
  if (text === undefined) texts.set(state, (text = stateText(state)));
  return text;
}
