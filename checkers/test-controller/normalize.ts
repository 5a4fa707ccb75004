// Removes from a snapshot what differs between any two runs: UIDs, generated names, timestamps,
// addresses and the choice of Node.
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.js';
import { flatten, isStatusPath, type Fields } from './flatten.js';
import type { ObjectHistory, Snapshot } from './journal.js';
import { isIgnored, type IgnoreRule } from './scenario.js';

/** The objects that have the same kind and name, once generated names are reduced to a prefix. */
export interface ObjectGroup {
  /** The UIDs of the objects that exist. */
  readonly uids: readonly string[];
  /** The number of objects that have existed so far. */
  readonly total: number;
  readonly isTouched: boolean;
  /** The fields of all existing objects together. They are computed on first use. */
  fields(): Fields;
  /** How often the controller has changed each field. */
  changes(): ReadonlyMap<string, number>;
}

/** The key is the kind and the name, as in `Pod default/web-*`. */
export type State = ReadonlyMap<string, ObjectGroup>;

export const isGeneratedKey = (key: string): boolean => key.includes('*');

/**
 * Learns from several runs which strings are partly random, such as names with a hash of a UID.
 * Returns a function that reduces those to their common prefix and `*`, and keeps all others.
 */
export function learnRandomSuffixes(
  runs: readonly (readonly string[])[],
): (text: string) => string {
  const counts = new Map<string, number>();
  for (const run of runs)
    for (const text of new Set(run)) counts.set(text, (counts.get(text) ?? 0) + 1);
  // A string that occurs in only one run is partly random.
  const [first = [], ...others] = runs.map((run) => run.filter((text) => counts.get(text) === 1));
  const candidates = first.map((text) => {
    const lengths = others.map((run) =>
      run.reduce((longest, other) => Math.max(longest, commonLength(text, other)), 0),
    );
    // The prefix that all runs share is cut back to its last separator.
    return /^.*[-./["]/.exec(text.slice(0, Math.min(...lengths)))?.[0] ?? '';
  });
  const prefixes = [...new Set(candidates)].filter((prefix) => prefix !== '');
  prefixes.sort((a, b) => b.length - a.length);
  return (text) => {
    const prefix = prefixes.find((candidate) => text.startsWith(candidate));
    return prefix === undefined || (counts.get(text) ?? 0) > 1 ? text : `${prefix}*`;
  };
}

function commonLength(a: string, b: string): number {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length++;
  return length;
}

const uidPattern = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/g;

export const formatKey = (kind: string, namespace: string | undefined, name: string): string =>
  `${kind} ${namespace ? `${namespace}/` : ''}${name}`;

export function keyOf({ kind, metadata }: KubeObject): string {
  const { namespace, name = '', generateName } = metadata;
  // A StatefulSet's Pods have `generateName`, but their names end in an ordinal.
  const isGenerated = generateName && !/^\d{1,4}$/.test(name.slice(generateName.length));
  const reduced = isGenerated ? `${generateName}*` : name;
  return formatKey(kind, namespace, reduced).replace(uidPattern, '*');
}

export const nameInKey = (key: string): string => /[^ /]*$/.exec(key)?.[0] ?? '';

const replacements: readonly (readonly [RegExp, string])[] = [
  [/\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?(?:Z| ?[+-]\d\d:?\d\d)?/g, '<time>'],
  [/\b10(?:\.\d{1,3}){3}\b/g, '<address>'],
  [/(?<![\w-])node-\d+(?![\w-])/g, '<node>'],
  [/(?<![\w-])zone-[abc](?![\w-])/g, '<zone>'],
  [/\bkube-api-access-\w{5}\b/g, 'kube-api-access-*'],
];

export interface NormalizeOptions {
  readonly ignore: readonly IgnoreRule[];
  /** The result of `learnRandomSuffixes` for the keys of the clean runs. */
  readonly reduceKey: (key: string) => string;
}

export function normalize(snapshot: Snapshot, { ignore, reduceKey }: NormalizeOptions): State {
  const members = new Map<string, { objects: KubeObject[]; histories: ObjectHistory[] }>();
  const aliases = new Map<string, string>();
  const membersOf = (object: KubeObject) => {
    const key = reduceKey(keyOf(object));
    if (isGeneratedKey(nameInKey(key))) aliases.set(object.metadata.name ?? '', nameInKey(key));
    const found = members.get(key) ?? { objects: [], histories: [] };
    members.set(key, found);
    return found;
  };
  for (const history of snapshot.histories.values())
    membersOf(history.latest).histories.push(history);
  for (const object of snapshot.objects) {
    const { kind, metadata } = object;
    if (isIgnored(ignore, { kind, name: metadata.name ?? '' })) continue;
    membersOf(object).objects.push(object);
    aliases.set(metadata.uid ?? '', `<uid of ${reduceKey(keyOf(object))}>`);
  }
  const rewrite = createRewriter(aliases);
  const groups = [...members].map(([key, { objects, histories }]): [string, ObjectGroup] => {
    const kind = key.slice(0, key.indexOf(' '));
    const name = (objects[0] ?? histories[0]?.latest)?.metadata.name ?? '';
    const isCompared = ([path]: readonly [string, unknown]): boolean =>
      (snapshot.statusKinds.has(kind) || !isStatusPath(path)) &&
      !isIgnored(ignore, { kind, name }, path);
    const uids = objects.map(({ metadata }) => metadata.uid ?? '');
    const counted = histories.filter(({ hadDeletedOwner }) => !hadDeletedOwner);
    const group = {
      uids,
      total: new Set([...uids, ...counted.map(({ latest }) => latest.metadata.uid)]).size,
      isTouched: histories.some(({ isTouched }) => isTouched),
      fields: once(() => new Map([...flatten(objects, rewrite)].filter(isCompared))),
      changes: once(() => sumChanges(histories, rewrite)),
    };
    return [key, group];
  });
  return new Map(groups);
}

/** Returns a function that replaces the given names and UIDs, also inside longer strings. */
function createRewriter(aliases: ReadonlyMap<string, string>): (text: string) => string {
  const names = [...aliases.keys()].filter((name) => name !== '');
  names.sort((a, b) => b.length - a.length);
  const escaped = names.map((name) => name.replace(/[^\w-]/g, '\\$&'));
  const pattern = new RegExp(escaped.join('|') || '(?!)', 'g');
  return (text) =>
    replacements.reduce(
      (result, [search, replacement]) => result.replace(search, replacement),
      text.replace(pattern, (name) => aliases.get(name) ?? name),
    );
}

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
