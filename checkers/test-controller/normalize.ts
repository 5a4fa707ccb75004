// Removes from a snapshot what differs between any two runs: UIDs, generated names, times, and the
// addresses and Nodes that the simulation chose.
import { dayMs } from '../../runtime/time-units.js';
import { append } from '../append.js';
import { flatten, isStatusPath } from './flatten.js';
import type { ObjectHistory, Snapshot } from './journal.js';
import { isIgnored, type IgnoreRule } from './scenario.js';
import { formatKey, isGeneratedKey, nameInKey, type ObjectGroup, type State } from './state.js';

const uidPattern = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/g;
const timestampPattern = /\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?(?:Z| ?[+-]\d\d:?\d\d)?/g;
/** A date, optionally with a time of day, in the forms that fit into a name. */
const datePattern =
  /(?<!\d)(20\d\d)[-.]?(\d\d)[-.]?(\d\d)(?:[-_.t]?\d\d(?:[-.]?\d\d){0,2})?(?!\d)/gi;
/** Milliseconds per unit of a Unix time, from minutes to nanoseconds. */
const epochUnits = [60_000, 1000, 1, 1e-3, 1e-6];

/** Replaces each number or date that is within two days of `nowMs`. */
function replaceCurrentTimes(text: string, nowMs: number, replacement: string): string {
  const isCurrent = (ms: number): boolean => Math.abs(ms - nowMs) < 2 * dayMs;
  return text
    .replace(/\d{8,}/g, (digits) =>
      epochUnits.some((unit) => isCurrent(Number(digits) * unit)) ? replacement : digits,
    )
    .replace(datePattern, (date, year: string, month: string, day: string) =>
      isCurrent(Date.parse(`${year}-${month}-${day}T12:00Z`)) ? replacement : date,
    );
}

export const findTimestamps = (text: string): string[] => text.match(timestampPattern) ?? [];

export function keyOf({ kindName, latest }: ObjectHistory, nowMs: number): string {
  const { namespace, name = '', generateName } = latest.metadata;
  // A StatefulSet's Pods have `generateName`, but their names end in an ordinal.
  const isGenerated = generateName && !/^\d{1,4}$/.test(name.slice(generateName.length));
  const key = formatKey(kindName, namespace, isGenerated ? `${generateName}*` : name);
  return replaceCurrentTimes(key.replace(uidPattern, '*'), nowMs, '*');
}

export interface NormalizeOptions {
  readonly ignore: readonly IgnoreRule[];
  /** The result of `learnRandomSuffixes` for the keys of the clean runs. */
  readonly reduceKey: (key: string) => string;
  /** The timestamps in the scenario's manifests, which are the same in each run. */
  readonly fixedTimestamps: ReadonlySet<string>;
}

export function normalize(snapshot: Snapshot, options: NormalizeOptions): State {
  const { timeMs } = snapshot;
  const members = new Map<string, ObjectHistory[]>();
  const aliases = new Map<string, string>();
  for (const history of snapshot.histories) {
    const { name = '', uid = '' } = history.latest.metadata;
    const key = options.reduceKey(keyOf(history, timeMs));
    append(members, key, history);
    if (isGeneratedKey(nameInKey(key))) aliases.set(name, nameInKey(key));
    if (history.exists) aliases.set(uid, `<uid of ${key}>`);
  }
  const rewrite = createRewriter(aliases, snapshot, options.fixedTimestamps);
  const groupOf = (histories: readonly ObjectHistory[]): ObjectGroup => {
    const objects = histories.filter(({ exists }) => exists).map(({ latest }) => latest);
    const { group = '', kind = '', hasOwnStatus = false, latest } = histories[0] ?? {};
    const name = (objects[0] ?? latest)?.metadata.name ?? '';
    const isCompared = (path: string): boolean =>
      (hasOwnStatus || !isStatusPath(path)) &&
      !isIgnored(options.ignore, { group, kind, name }, path);
    return {
      histories,
      uids: objects.map(({ metadata }) => metadata.uid ?? ''),
      isTouched: histories.some(({ isTouched }) => isTouched),
      isScheduled: replaceCurrentTimes(name, timeMs, '') !== name,
      fields: once(() => flatten(objects, { rewrite, isCompared })),
      changes: once(() => sumChanges(histories, rewrite)),
    };
  };
  return {
    objects: new Map([...members].map(([key, histories]) => [key, groupOf(histories)])),
    commands: new Set(snapshot.commands.map(rewrite)),
  };
}

/** Returns a function that replaces what varies, also inside longer strings. */
function createRewriter(
  aliases: ReadonlyMap<string, string>,
  { assigned, timeMs }: Snapshot,
  fixedTimestamps: ReadonlySet<string>,
): (text: string) => string {
  const names = [...aliases.keys()].filter((name) => name !== '' && !isUid(name));
  names.sort((a, b) => b.length - a.length);
  const escaped = names.map((name) => name.replace(/[^\w-]/g, '\\$&'));
  const namePattern = new RegExp([...escaped, uidPattern.source].join('|'), 'g');
  // The year 1 and 1970 are the zero values of Go and Unix.
  const isFixed = (time: string): boolean => fixedTimestamps.has(time) || time < '1971';
  return (text) =>
    replaceCurrentTimes(
      text
        .replace(namePattern, (name) => aliases.get(name) ?? name)
        .replace(timestampPattern, (time) => (isFixed(time) ? time : '<time>')),
      timeMs,
      '<time>',
    )
      .replace(assignablePattern, (value) => assigned.get(value) ?? value)
      .replace(/\bkube-api-access-\w{5}\b/g, 'kube-api-access-*');
}

const isUid = (text: string): boolean => text.replace(uidPattern, '') === '';
const assignablePattern = /\b10(?:[.-]\d{1,3}){3}\b|(?<![\w-])(?:node|zone)-\w+(?![\w-])/g;

function sumChanges(histories: readonly ObjectHistory[], rewrite: (text: string) => string) {
  const sums = new Map<string, number>();
  for (const { changes } of histories)
    for (const [path, count] of changes)
      sums.set(rewrite(path), (sums.get(rewrite(path)) ?? 0) + count);
  return sums;
}

function once<T>(compute: () => T): () => T {
  let value: T | undefined;
  return () => (value ??= compute());
}
