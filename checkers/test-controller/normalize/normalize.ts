// Turns a snapshot of the cluster's objects into a `State`, which is equal for any two runs of the
// controller that had the same result. What differs by chance is replaced, also inside strings:
//
//   web-x7k2p (a generated name)   web-*
//   a UID                          <uid of Secret default/db>
//   a resourceVersion              <current version of Secret default/db>
//   a time, a Pod's IP, a Node     <time>, <address>, <node>
import { append } from '../../../runtime/collections/collections.ts';
import { isStatusPath, toFieldPath, type FieldPath } from '../model/field-path.ts';
import { masks } from '../model/masks.ts';
import { formatKey, nameInKey, rewriteKey, type ObjectKey } from '../model/object-key.ts';
import { isIgnored, type IgnoreRule } from '../model/scenario.ts';
import type { ObjectHistory, Snapshot } from '../model/snapshot.ts';
import type { ObjectGroup, State } from '../model/state.ts';
import { flatten } from './flatten.ts';
import { mayIgnorePartOfSchema } from './large-schema.ts';
import { versionPattern } from './recorded-versions.ts';
import { withSecretDigests } from './secret-data.ts';
import {
  assignablePattern,
  replaceCurrentTimes,
  replaceTimes,
  uidPattern,
  type Constants,
  type TimeContext,
} from './varying-text.ts';
import { escapeRegExp } from '../../../runtime/text/escape-regexp.ts';

export interface NormalizeOptions {
  readonly ignore: readonly IgnoreRule[];
  /** Replaces a random suffix that the controller itself has chosen: `db-7f3a` becomes `db-*`. */
  readonly reduceKey: (key: ObjectKey) => ObjectKey;
  /** The values that the test scenario itself contains, which are never replaced. */
  readonly constants: Constants;
}

/** Makes the replacements that the top of this file lists, in one string. */
type Rewrite = (text: string) => string;

export function normalize(snapshot: Snapshot, options: NormalizeOptions): State {
  const context = { nowMs: snapshot.timeMs, constants: options.constants };
  const groups = groupByKey(snapshot, options);
  const rewrite = createRewrite(snapshot, groups, context);
  const objects = new Map<ObjectKey, ObjectGroup>();
  for (const [key, histories] of groups)
    objects.set(key, normalizeGroup(histories, rewrite, options.ignore, context));
  const commands = snapshot.commands.map((key) => rewriteKey(key, rewrite));
  return { objects, commands: new Set(commands) };
}

function groupByKey(
  snapshot: Snapshot,
  options: NormalizeOptions,
): Map<ObjectKey, ObjectHistory[]> {
  const context = { nowMs: snapshot.timeMs, constants: options.constants };
  const groups = new Map<ObjectKey, ObjectHistory[]>();
  for (const history of snapshot.histories)
    append(groups, options.reduceKey(normalizedKeyOf(history, context)), history);
  return groups;
}

/** Returns a key such as `Job default/backup-*`, with `*` for a generated suffix, a UID or a time. */
export function normalizedKeyOf(
  { kindName, latest }: ObjectHistory,
  context: TimeContext,
): ObjectKey {
  const { namespace, name = '', generateName } = latest.metadata;
  // A StatefulSet's Pods have `generateName`, but their names end in an ordinal.
  const isOrdinal = (suffix: string): boolean => /^\d{1,4}$/.test(suffix);
  const isGenerated = generateName && !isOrdinal(name.slice(generateName.length));
  const key = formatKey(kindName, namespace, isGenerated ? `${generateName}*` : name);
  return rewriteKey(key, (text) => {
    const withoutUids = text.replace(uidPattern, (uid) => (context.constants.has(uid) ? uid : '*'));
    return replaceCurrentTimes(withoutUids, '*', context);
  });
}

function normalizeGroup(
  histories: readonly ObjectHistory[],
  rewrite: Rewrite,
  ignore: readonly IgnoreRule[],
  context: TimeContext,
): ObjectGroup {
  const existing = histories.filter(({ exists }) => exists).map(({ latest }) => latest);
  // A group is never empty, and all its objects have the same kind, so the first stands for them.
  const [first] = histories;
  const { group: apiGroup = '', kind = '', hasOwnStatus = false } = first ?? {};
  // Their names may differ. That of a deleted object is used only if none exists.
  const representative = existing[0] ?? first?.latest;
  const name = representative?.metadata.name ?? '';
  const subject = { group: apiGroup, kind, name };
  const isCompared = (path: FieldPath): boolean => {
    // A status that only built-in controllers write, such as a Deployment's, is not compared.
    if (!hasOwnStatus && isStatusPath(path)) return false;
    return !isIgnored(ignore, subject, path);
  };
  // `rewrite` keeps the UID of a deleted object. A value with it merely varies, but a path with it,
  // such as an annotation's key, would have no counterpart in any other run.
  const rewritePath = (path: string): string =>
    rewrite(path).replace(uidPattern, (uid) => (context.constants.has(uid) ? uid : '<uid>'));
  const hasCurrentTimeInName = replaceCurrentTimes(name, '', context) !== name;
  return {
    histories,
    uids: existing.map(({ metadata }) => metadata.uid ?? ''),
    isTouched: histories.some(({ isTouched }) => isTouched),
    // Such a name, like that of a CronJob's Job, comes from a schedule.
    isScheduled: hasCurrentTimeInName,
    fields: lazy(() => {
      const digested = existing.map((object) => withSecretDigests(object, rewrite));
      const expandsSchemas = mayIgnorePartOfSchema(ignore, subject);
      return flatten(digested, { rewrite, rewritePath, isCompared, expandsSchemas });
    }),
    changes: lazy(() => sumChanges(histories, rewritePath)),
  };
}

/**
 * Returns a function that replaces what varies, also inside longer strings. The patterns only find
 * candidates, such as any number of seven digits. Two maps of the snapshot decide which are replaced:
 *
 *   versions   from a resourceVersion to the object that had it
 *   assigned   from an IP address, Node or zone of this cluster to a mask such as `<node>`
 */
function createRewrite(
  { assigned, versions }: Snapshot,
  groups: ReadonlyMap<ObjectKey, readonly ObjectHistory[]>,
  context: TimeContext,
): Rewrite {
  const keysByUid = new Map<string, string>();
  for (const [key, histories] of groups)
    for (const { latest } of histories) keysByUid.set(latest.metadata.uid ?? '', key);
  const replaceNamesAndUids = createNameAndUidReplacer(groups);
  const describeVersion = (resourceVersion: string): string => {
    const target = versions.get(resourceVersion);
    if (target === undefined) return resourceVersion;
    const key = keysByUid.get(target.uid) ?? 'an object that is not compared';
    return `<${target.isCurrent ? 'current' : 'outdated'} version of ${key}>`;
  };
  const maskAddressNodeOrZone = (value: string): string =>
    context.constants.has(value) ? value : (assigned.get(value) ?? value);
  return (text) => {
    const withStableNames = replaceNamesAndUids(text);
    return replaceTimes(withStableNames, masks.time, context)
      .replace(versionPattern, describeVersion)
      .replace(assignablePattern, maskAddressNodeOrZone)
      // The ServiceAccount admission plugin gives each Pod a volume with such a name.
      .replace(/\bkube-api-access-\w{5}\b/g, 'kube-api-access-*');
  };
}

/** Replaces generated names with texts such as `web-*`, and existing objects' UIDs with `<uid of …>`. */
function createNameAndUidReplacer(
  groups: ReadonlyMap<ObjectKey, readonly ObjectHistory[]>,
): (text: string) => string {
  const replacements = new Map<string, string>();
  for (const [key, histories] of groups) {
    const stableName = nameInKey(key);
    for (const { latest, exists } of histories) {
      const { name = '', uid = '' } = latest.metadata;
      if (stableName.includes('*')) replacements.set(name, stableName);
      if (exists) replacements.set(uid, `<uid of ${key}>`);
    }
  }
  const pattern = patternMatchingAny([...replacements.keys()]);
  return (text) => text.replace(pattern, (match) => replacements.get(match) ?? match);
}

/**
 * The pattern lists only the names, because `uidPattern` matches every UID. The longest name comes
 * first, so that `db-7f3a-x7k2p` is matched whole, and not as `db-7f3a` with a suffix.
 */
function patternMatchingAny(namesAndUids: readonly string[]): RegExp {
  const isUid = (text: string): boolean => text.replace(uidPattern, '') === '';
  const names = namesAndUids
    .filter((text) => !isUid(text))
    .sort((a, b) => b.length - a.length)
    .map(escapeRegExp);
  return new RegExp([...names, uidPattern.source].join('|'), 'g');
}

/** Counts how often the controller has changed each field, in all objects of a group. */
function sumChanges(histories: readonly ObjectHistory[], rewrite: Rewrite): Map<FieldPath, number> {
  const sums = new Map<FieldPath, number>();
  for (const [path, count] of histories.flatMap(({ changes }) => [...changes])) {
    const field = toFieldPath(rewrite(path));
    sums.set(field, (sums.get(field) ?? 0) + count);
  }
  return sums;
}

function lazy<T>(compute: () => T): () => T {
  let value: T | undefined;
  return () => (value ??= compute());
}
