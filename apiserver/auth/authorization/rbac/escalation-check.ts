// Privilege escalation prevention for RBAC. Computes the permissions in a set of rules that the
// user does not already hold, formatted for the error that rejects a role or binding.
import type { Steps } from '../../../apimachinery/incremental.js';
import type { UserInfo } from '../../../apimachinery/user-info.js';
import type { PolicyRule } from '../authorizer.js';
import { allows, covers } from './policy-rule.js';

/** A single verb on a single resource or non-resource URL. */
interface Right {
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
const rightsMax = 100_000;
const questionsMax = 20_000_000;
const questionsPerStep = 5_000;
/**
 * Testing whether one rule covers another costs one comparison per this many strings in the rule.
 */
const wordsPerQuestion = 4;
/** Limits on the size of the error message. */
const linesMax = 1_000;
const textLengthMax = 128 * 1024;
/**
 * No request has longer names, and comparing and formatting them would cost time for every
 * permission.
 */
const nameLengthMax = 4_096;

const tooMany: readonly string[] = ['more than can be checked one by one'];

/**
 * Returns lines such as `{APIGroups:[""], Resources:["pods"], Verbs:["get"]}`. The result is empty
 * if the user holds all requested permissions.
 */
export function* missingRules(
  user: UserInfo,
  held: readonly PolicyRule[],
  given: readonly PolicyRule[],
): Steps<readonly string[]> {
  const missing = new Map<string, Set<string>>();
  const questions = new Questions();
  let looked = 0;
  let textLength = 0;
  for (const rule of given) {
    const effort = 1 + sizeOf(rule) / wordsPerQuestion;
    if (yield* questions.ask(held, effort, (own) => covers(own, rule))) continue;
    if (hasLongName(rule)) return tooMany;
    for (const right of rightsOf(rule)) {
      looked += 1;
      const isHeld = yield* questions.ask(held, 1, holds(user, right));
      if (looked > rightsMax || questions.areTooMany) return tooMany;
      if (isHeld) continue;
      const line = lineOf(right);
      const verbs = missing.get(line) ?? new Set();
      if (verbs.size === 0) textLength += line.length;
      if (!verbs.has(right.verb)) textLength += right.verb.length;
      missing.set(line, verbs.add(right.verb));
      if (missing.size > linesMax || textLength > textLengthMax) return linesOf(missing);
    }
  }
  return linesOf(missing);
}

/** Tests rules one at a time, counts the comparisons and yields periodically. */
class Questions {
  #asked = 0;
  #inStep = 0;

  get areTooMany(): boolean {
    return this.#asked > questionsMax;
  }

  /**
   * Returns true if any rule satisfies the predicate. Each test is charged `cost`, and so is the
   * call itself.
   */
  *ask(
    rules: readonly PolicyRule[],
    effort: number,
    question: (rule: PolicyRule) => boolean,
  ): Steps<boolean> {
    if (this.#isStepFull(effort)) yield;
    for (const rule of rules) {
      if (question(rule)) return true;
      if (this.#isStepFull(effort)) yield;
      if (this.areTooMany) return false;
    }
    return false;
  }

  #isStepFull(effort: number): boolean {
    this.#asked += effort;
    this.#inStep += effort;
    if (this.#inStep < questionsPerStep) return false;
    this.#inStep = 0;
    return true;
  }
}

const wordsOf = (rule: PolicyRule): readonly (readonly string[])[] => [
  rule.verbs,
  rule.apiGroups,
  rule.resources,
  rule.resourceNames,
  rule.nonResourceURLs,
];

const sizeOf = (rule: PolicyRule): number =>
  wordsOf(rule).reduce((sum, words) => sum + words.length, 0);

const hasLongName = (rule: PolicyRule): boolean =>
  wordsOf(rule).some((words) => words.some((word) => word.length > nameLengthMax));

/**
 * Formats the missing permissions. The verbs of a resource share a line, while each verb of a
 * non-resource URL has its own.
 */
const linesOf = (missing: ReadonlyMap<string, ReadonlySet<string>>): readonly string[] =>
  [...missing]
    .flatMap(([line, verbs]) =>
      (line.startsWith('Non') ? [...verbs].map((verb) => [verb]) : [[...verbs]]).map(
        (together) => `{${line}, Verbs:${goList(together)}}`,
      ),
    )
    .sort();

/** Formats strings like Go's %q formats a slice. */
export const goList = (values: readonly string[]): string =>
  `[${values.map((value) => JSON.stringify(value)).join(' ')}]`;

function lineOf({ group = '', resource = '', name, path }: Right): string {
  if (path !== undefined) return `NonResourceURLs:${goList([path])}`;
  const names = name === undefined ? '' : `, ResourceNames:${goList([name])}`;
  return `APIGroups:${goList([group])}, Resources:${goList([resource])}${names}`;
}

function* rightsOf(rule: PolicyRule): Generator<Right> {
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
function holds(user: UserInfo, right: Right): (own: PolicyRule) => boolean {
  const { verb, group = '', resource = '', name = '', path } = right;
  // `pods/` must not match `pods`, and `pods/log/x` must not match `pods/log`.
  const [, plural = resource, subresource = ''] = /^([^/]*)\/(.+)$/s.exec(resource) ?? [];
  const about = { group, version: '', plural, subresource, namespace: '', name };
  const asked = { user, verb, resource: path === undefined ? about : undefined, path: path ?? '' };
  // A rule for the resource name '' does not cover all names.
  const isForAll = ({ resourceNames }: PolicyRule): boolean =>
    right.name !== undefined || resourceNames.length === 0;
  return (own) => allows(own, asked) && isForAll(own);
}
