// Nobody gives what he does not have: which of some rules go beyond those that a user holds himself, as the refusal of a role or
// binding lists them.
import type { Steps } from '../../object/steps.js';
import type { UserInfo } from '../../object/user-info.js';
import type { PolicyRule } from '../authorizer.js';
import { allows, covers } from './policy-rule.js';

/** One thing that may be done. */
interface Right {
  readonly verb: string;
  readonly group?: string;
  readonly resource?: string;
  readonly name?: string;
  readonly path?: string;
}

/** So many are looked at one by one before it is said that they are too many, and the rules are asked so often. */
const rightsMax = 100_000;
const questionsMax = 20_000_000;
const questionsPerStep = 5_000;
/** Whether a rule is covered as a whole is a longer question: that for each of its words. */
const wordsPerQuestion = 4;
/** More lines, or more text, than that help nobody. */
const linesMax = 1_000;
const textLengthMax = 128 * 1024;
/** Nothing that can be asked for has longer names. To compare and to tell longer ones takes time for each right. */
const nameLengthMax = 4_096;

const tooMany: readonly string[] = ['more than can be checked one by one'];

/** Lines such as `{APIGroups:[""], Resources:["pods"], Verbs:["get"]}`; none: all is held. */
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

/** Asks rules one after the other, in steps, and counts. */
class Questions {
  #asked = 0;
  #inStep = 0;

  get areTooMany(): boolean {
    return this.#asked > questionsMax;
  }

  /** Whether one says yes. Each question counts as `effort`, and what they are about as one more. */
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

/** Verbs of a resource stand together, those of a path each in a line of its own. */
const linesOf = (missing: ReadonlyMap<string, ReadonlySet<string>>): readonly string[] =>
  [...missing]
    .flatMap(([line, verbs]) =>
      (line.startsWith('Non') ? [...verbs].map((verb) => [verb]) : [[...verbs]]).map(
        (together) => `{${line}, Verbs:${goList(together)}}`,
      ),
    )
    .sort();

/** Go's %q of a slice. */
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

/** A star that is given is a name like any other: only a star covers it. */
function holds(user: UserInfo, right: Right): (own: PolicyRule) => boolean {
  const { verb, group = '', resource = '', name = '', path } = right;
  // `pods/` is not `pods`, nor `pods/log/x` `pods/log`.
  const [, plural = resource, subresource = ''] = /^([^/]*)\/(.+)$/s.exec(resource) ?? [];
  const about = { group, version: '', plural, subresource, namespace: '', name };
  const asked = { user, verb, resource: path === undefined ? about : undefined, path: path ?? '' };
  // A rule for the name '' is none for all names.
  const isForAll = ({ resourceNames }: PolicyRule): boolean =>
    right.name !== undefined || resourceNames.length === 0;
  return (own) => allows(own, asked) && isForAll(own);
}
