// Privilege escalation prevention for RBAC. Computes the permissions in a set of rules that the
// user does not already hold, formatted for the error that rejects a role or binding.
import type { Incremental } from '../../../apimachinery/incremental.ts';
import type { UserInfo } from '../../../apimachinery/user-info.ts';
import type { PolicyRule } from '../authorizer.ts';
import { ruleAllows, ruleCovers } from './policy-rule.ts';

/** A single verb on a single resource or non-resource URL. */
interface Permission {
  readonly verb: string;
  readonly group?: string;
  readonly resource?: string;
  readonly name?: string;
  readonly path?: string;
}

/**
 * Limits on the number of expanded permissions and rule comparisons. Beyond them, the check gives
 * up and the request is rejected.
 */
const maxPermissions = 100_000;
const maxComparisons = 20_000_000;
const comparisonsPerStep = 5_000;
/**
 * Testing whether one rule covers another costs one comparison per this many strings in the rule.
 */
const stringsPerComparison = 4;
/** Limits on the size of the error message. */
const maxLines = 1_000;
const maxMessageLength = 128 * 1024;
/**
 * No request has longer names, and comparing and formatting them would cost time for every
 * permission.
 */
const maxNameLength = 4_096;

const tooMany: readonly string[] = ['more than can be checked one by one'];

/**
 * Returns lines such as `{APIGroups:[""], Resources:["pods"], Verbs:["get"]}`. The result is empty
 * if the user holds all requested permissions.
 */
export function* missingRules(
  user: UserInfo,
  held: readonly PolicyRule[],
  requested: readonly PolicyRule[],
): Incremental<readonly string[]> {
  const missing = new Map<string, Set<string>>();
  const budget = new ComparisonBudget();
  let checkedCount = 0;
  let textLength = 0;
  for (const rule of requested) {
    const cost = 1 + countStrings(rule) / stringsPerComparison;
    // A rule that one held rule covers entirely need not be expanded into permissions.
    if (yield* budget.some(held, cost, (heldRule) => ruleCovers(heldRule, rule))) continue;
    if (hasLongName(rule)) return tooMany;
    for (const permission of expandRule(rule)) {
      checkedCount += 1;
      const isHeld = yield* budget.some(held, 1, grantsPermission(user, permission));
      if (checkedCount > maxPermissions || budget.isExhausted) return tooMany;
      if (isHeld) continue;
      const line = formatTarget(permission);
      const verbs = missing.get(line) ?? new Set();
      if (verbs.size === 0) textLength += line.length;
      if (!verbs.has(permission.verb)) textLength += permission.verb.length;
      missing.set(line, verbs.add(permission.verb));
      if (missing.size > maxLines || textLength > maxMessageLength) return formatMissing(missing);
    }
  }
  return formatMissing(missing);
}

/** Tests rules one at a time, counts the comparisons and yields periodically. */
class ComparisonBudget {
  #total = 0;
  #inStep = 0;

  get isExhausted(): boolean {
    return this.#total > maxComparisons;
  }

  /**
   * Returns true if any rule satisfies the predicate. Each test is charged `cost`, and so is the
   * call itself.
   */
  *some(
    rules: readonly PolicyRule[],
    cost: number,
    predicate: (rule: PolicyRule) => boolean,
  ): Incremental<boolean> {
    if (this.#chargeAndShouldYield(cost)) yield;
    for (const rule of rules) {
      if (predicate(rule)) return true;
      if (this.#chargeAndShouldYield(cost)) yield;
      if (this.isExhausted) return false;
    }
    return false;
  }

  #chargeAndShouldYield(cost: number): boolean {
    this.#total += cost;
    this.#inStep += cost;
    if (this.#inStep < comparisonsPerStep) return false;
    this.#inStep = 0;
    return true;
  }
}

const stringLists = (rule: PolicyRule): readonly (readonly string[])[] => [
  rule.verbs,
  rule.apiGroups,
  rule.resources,
  rule.resourceNames,
  rule.nonResourceURLs,
];

const countStrings = (rule: PolicyRule): number =>
  stringLists(rule).reduce((sum, list) => sum + list.length, 0);

const hasLongName = (rule: PolicyRule): boolean =>
  stringLists(rule).some((list) => list.some((value) => value.length > maxNameLength));

/**
 * Formats the missing permissions. The verbs of a resource share a line, while each verb of a
 * non-resource URL has its own.
 */
const formatMissing = (missing: ReadonlyMap<string, ReadonlySet<string>>): readonly string[] =>
  [...missing]
    .flatMap(([line, verbs]) =>
      (line.startsWith('NonResourceURLs:') ? [...verbs].map((verb) => [verb]) : [[...verbs]]).map(
        (verbGroup) => `{${line}, Verbs:${goList(verbGroup)}}`,
      ),
    )
    .sort();

/** Formats strings like Go's %q formats a slice. */
export const goList = (values: readonly string[]): string =>
  `[${values.map((value) => JSON.stringify(value)).join(' ')}]`;

function formatTarget({ group = '', resource = '', name, path }: Permission): string {
  if (path !== undefined) return `NonResourceURLs:${goList([path])}`;
  const names = name === undefined ? '' : `, ResourceNames:${goList([name])}`;
  return `APIGroups:${goList([group])}, Resources:${goList([resource])}${names}`;
}

function* expandRule(rule: PolicyRule): Generator<Permission> {
  const { verbs, apiGroups, resources, resourceNames, nonResourceURLs } = rule;
  const names = resourceNames.length === 0 ? [undefined] : resourceNames;
  for (const group of apiGroups)
    for (const resource of resources)
      for (const name of names)
        for (const verb of verbs)
          yield { verb, group, resource, ...(name !== undefined && { name }) };
  for (const path of nonResourceURLs) for (const verb of verbs) yield { verb, path };
}

/**
 * Returns a predicate that tests whether a rule grants the permission. A requested `*` is matched
 * literally, so only `*` covers it.
 */
function grantsPermission(
  user: UserInfo,
  permission: Permission,
): (heldRule: PolicyRule) => boolean {
  const { verb, group = '', resource = '', name = '', path } = permission;
  // `pods/` must not match `pods`, and `pods/log/x` must not match `pods/log`.
  const [, plural = resource, subresource = ''] = /^([^/]*)\/(.+)$/s.exec(resource) ?? [];
  const target = { group, version: '', plural, subresource, namespace: '', name };
  const attributes = {
    user,
    verb,
    resource: path === undefined ? target : undefined,
    path: path ?? '',
  };
  // A rule for the resource name '' does not cover all names.
  const coversNames = ({ resourceNames }: PolicyRule): boolean =>
    permission.name !== undefined || resourceNames.length === 0;
  return (heldRule) => ruleAllows(heldRule, attributes) && coversNames(heldRule);
}
