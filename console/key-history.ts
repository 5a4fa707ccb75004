// Computes the recent history of one key as field-level diffs. Memory use is bounded, regardless of
// the length of the history and the size of the values.
import type { JsonObject } from '../apiserver/apimachinery/kube-object.ts';
import type { WatchEvent } from '../store/index.ts';
import {
  diffObjects,
  diffSecretValues,
  shortDiff,
  withoutManagedFields,
  type DiffLimits,
} from './request-details.ts';
import {
  isSmallEnoughToParse,
  parseObject,
  readHistory,
  typeOfChange,
  yieldBeforeParsing,
  type ConsoleStore,
} from './stored-value.ts';
import type { HistoryEntry } from './api-types.ts';

/** A value, or the reason why it is not available. */
type Value = Uint8Array | 'compacted' | 'too-large';

interface Write extends Pick<HistoryEntry, 'revision' | 'type'> {
  readonly before: Value;
  readonly after: Value;
}

const maxChanges = 200;
const maxBytes = 8 << 20;
/** Each change repeats its path, so the diff of many fields below one long key can take gigabytes. */
const maxPathCharacters = 4 << 20;

/**
 * Returns up to 200 of the latest changes up to revision `last`, oldest first. Large values reduce
 * the number.
 * @param oldest The oldest revision that has not been compacted.
 * @param limitsOfLast Applies to the diff of the last change. The others are always short.
 */
export async function keyHistory(
  store: ConsoleStore,
  key: Uint8Array,
  oldest: number,
  last: number,
  limitsOfLast = shortDiff,
): Promise<readonly HistoryEntry[]> {
  const recent: Write[] = [];
  let bytes = 0;
  let before: Value = 'compacted';
  for await (const event of readVersions(store, key, oldest, last)) {
    const { modRevision: revision, value } = event.kv;
    const after = isSmallEnoughToParse(value) ? value : 'too-large';
    recent.push({ revision, type: typeOfChange(event), before, after });
    before = after;
    bytes += bytesOf(recent.at(-1));
    while (recent.length > maxChanges || bytes > maxBytes) bytes -= bytesOf(recent.shift());
  }
  const history: HistoryEntry[] = [];
  for (const write of recent) {
    if (typeof write.after !== 'string') await yieldBeforeParsing(write.after);
    const limits = write === recent.at(-1) ? limitsOfLast : shortDiff;
    history.push({ revision: write.revision, type: write.type, ...compare(write, limits) });
  }
  return history;
}

/** A compaction keeps the version that was current at its revision, but a watch does not send it. */
async function* readVersions(
  store: ConsoleStore,
  key: Uint8Array,
  oldest: number,
  last: number,
): AsyncGenerator<WatchEvent> {
  const [retained] = (await store.range({ key, revision: oldest })).kvs;
  if (retained) yield { type: 'put', kv: retained };
  for await (const events of readHistory(store, { key }, retained ? oldest + 1 : oldest, last))
    yield* events;
}

const sizeOf = (value: Value | undefined): number =>
  value instanceof Uint8Array ? value.length : 0;

const bytesOf = (write: Write | undefined): number => sizeOf(write?.before) + sizeOf(write?.after);

function compare(
  { type, before, after }: Write,
  limits: DiffLimits,
): Pick<HistoryEntry, 'changes' | 'omission'> {
  if (type === 'deleted') return { changes: [] };
  const [old, next] = [type === 'created' ? {} : parse(before), parse(after)];
  if (typeof old === 'string') return { changes: [], omission: old };
  if (typeof next === 'string') return { changes: [], omission: next };
  const isSecret = old['kind'] === 'Secret' || next['kind'] === 'Secret';
  const changes = isSecret
    ? [...diffSecretValues(old, next, limits), ...diffObjects('Secret', old, next, limits)]
    : diffObjects(next['kind'], old, next, limits);
  const pathCharacters = changes.reduce((sum, { path }) => sum + path.length, 0);
  return pathCharacters > maxPathCharacters ? { changes: [], omission: 'too-large' } : { changes };
}

const parse = (value: Value): JsonObject | NonNullable<HistoryEntry['omission']> =>
  typeof value === 'string' ? value : (withoutManagedFields(parseObject(value)) ?? 'not-an-object');
