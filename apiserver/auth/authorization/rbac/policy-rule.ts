// Parses the rules of a Role or ClusterRole and matches them against requests.
import { isString } from '../../../../runtime/options/fields.ts';
import { isJsonObject, type Json, type JsonObject } from '../../../apimachinery/kube-object.ts';
import type { Attributes, PolicyRule } from '../authorizer.ts';
import { areListsEqual } from '../../../../runtime/collections/collections.ts';

interface MergedRule {
  readonly rule: PolicyRule;
  /** The merged resourceNames, set once a second rule is merged. An empty set means all names. */
  names?: Set<string>;
}

/**
 * Parses a role's rules and merges those that differ only in resourceNames, because a role may have
 * a separate rule for each of ten thousand objects.
 */
export function readRules(role: JsonObject): readonly PolicyRule[] {
  const rules = role['rules'];
  const mergedRules: MergedRule[] = [];
  const byKey = new Map<string, MergedRule>();
  let last: MergedRule | undefined;
  for (const json of Array.isArray(rules) ? rules : []) {
    if (!isJsonObject(json)) continue;
    const rule = readRule(json);
    // Mergeable rules are usually adjacent, and building a key costs more than parsing a rule.
    let found = last !== undefined && differsOnlyInNames(last.rule, rule) ? last : undefined;
    if (found === undefined) {
      const key = formatWithoutNames(rule);
      found = byKey.get(key);
      // Different rules can have the same key, because their strings may contain the separators.
      if (found === undefined || !differsOnlyInNames(found.rule, rule)) {
        last = { rule };
        mergedRules.push(last);
        byKey.set(key, last);
        continue;
      }
    }
    last = found;
    mergeNames(found, rule.resourceNames);
  }
  return mergedRules.map(({ rule, names }) =>
    names ? { ...rule, resourceNames: [...names] } : rule,
  );
}

/** An empty list of names means all names, so it absorbs any other list. */
function mergeNames(merged: MergedRule, names: readonly string[]): void {
  merged.names ??= new Set(merged.rule.resourceNames);
  if (names.length === 0) merged.names.clear();
  else if (merged.names.size > 0) for (const name of names) merged.names.add(name);
}

const formatWithoutNames = ({ verbs, apiGroups, resources, nonResourceURLs }: PolicyRule): string =>
  `${verbs.join()} ${apiGroups.join()} ${resources.join()} ${nonResourceURLs.join()}`;

const differsOnlyInNames = (a: PolicyRule, b: PolicyRule): boolean =>
  areListsEqual(a.verbs, b.verbs) &&
  areListsEqual(a.apiGroups, b.apiGroups) &&
  areListsEqual(a.resources, b.resources) &&
  areListsEqual(a.nonResourceURLs, b.nonResourceURLs);

const readRule = (rule: JsonObject): PolicyRule => ({
  verbs: toStrings(rule['verbs']),
  apiGroups: toStrings(rule['apiGroups']),
  resources: toStrings(rule['resources']),
  resourceNames: toStrings(rule['resourceNames']),
  nonResourceURLs: toStrings(rule['nonResourceURLs']),
});

const none: readonly string[] = [];
function toStrings(value: Json | undefined): readonly string[] {
  if (!Array.isArray(value) || value.length === 0) return none;
  return value.every(isString) ? value : value.filter(isString);
}

/** Returns true if the rule allows the request. This is on the hot path of every request. */
export function ruleAllows(
  rule: PolicyRule,
  { verb, resource, path }: Pick<Attributes, 'verb' | 'resource' | 'path'>,
): boolean {
  if (!hasOrWildcard(rule.verbs, verb)) return false;
  if (resource === undefined)
    return rule.nonResourceURLs.some((pattern) => coversPath(pattern, path));
  return (
    rule.nonResourceURLs.length === 0 &&
    hasOrWildcard(rule.apiGroups, resource.group) &&
    coversResource(rule.resources, resource.plural, resource.subresource) &&
    (rule.resourceNames.length === 0 || has(rule.resourceNames, resource.name))
  );
}

/**
 * Returns true if `rule` allows everything that `other` does. Always returns false if either has
 * non-resource URLs.
 */
export const ruleCovers = (rule: PolicyRule, other: PolicyRule): boolean =>
  rule.nonResourceURLs.length === 0 &&
  other.nonResourceURLs.length === 0 &&
  other.verbs.every((verb) => hasOrWildcard(rule.verbs, verb)) &&
  other.apiGroups.every((group) => hasOrWildcard(rule.apiGroups, group)) &&
  other.resources.every((resource) => hasOrWildcard(rule.resources, resource)) &&
  (rule.resourceNames.length === 0 ||
    (other.resourceNames.length > 0 &&
      other.resourceNames.every((name) => has(rule.resourceNames, name))));

/**
 * Lists up to this length are scanned. Nearly all are that short, and a Set for each would use more
 * memory than the rule itself.
 */
const maxScanLength = 16;
/**
 * Longer strings are looked up in a Set, which is faster than comparing them with many strings that
 * share a prefix.
 */
const maxScanStringLength = 256;
const sets = new WeakMap<readonly string[], ReadonlySet<string>>();

function has(list: readonly string[], value: string): boolean {
  if (list.length <= maxScanLength && value.length <= maxScanStringLength)
    return list.includes(value);
  const found = sets.get(list) ?? new Set(list);
  sets.set(list, found);
  return found.has(value);
}

const hasOrWildcard = (list: readonly string[], value: string): boolean =>
  has(list, value) || has(list, '*');

/**
 * A subresource needs its own entry, such as `pods/log` or `*` + `/log`. Access to `pods` does not
 * include it.
 */
const coversResource = (
  resources: readonly string[],
  plural: string,
  subresource: string,
): boolean =>
  subresource === ''
    ? hasOrWildcard(resources, plural)
    : hasOrWildcard(resources, `${plural}/${subresource}`) || has(resources, `*/${subresource}`);

/** Matches a non-resource URL. A trailing `*` matches any suffix, as in `/healthz/*`. */
export function coversPath(pattern: string, path: string): boolean {
  let end = pattern.length;
  while (pattern[end - 1] === '*') end--;
  return pattern === path || (end < pattern.length && path.startsWith(pattern.slice(0, end)));
}
