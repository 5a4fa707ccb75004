// Parses and matches the patterns of --ignore, which accept the findings of a rule or the notes of
// an assumption. For example, `missing-secret:deploy/web-*` accepts each missing Secret of the
// Deployments whose names start with `web-`.
import { didYouMean } from '../../../../runtime/text/suggest.ts';
import {
  compileWildcards,
  isObjectPath,
  pathsOf,
  splitIgnorePattern,
  withDirectories,
} from '../../../ignore-pattern.ts';
import { sharedMistakes, type SharedRuleName } from '../../../shared-mistakes.ts';
import { upgradeNotCheckedRule } from '../later-phases/upgrade-not-checked.ts';
import type { IgnorableNames } from '../moments.ts';
import type { RuleProblem } from '../rule.ts';

/** A problem to match against a pattern. `assumption` is set if the problem is a note. */
export type Candidate = Pick<
  RuleProblem,
  'rule' | 'object' | 'target' | 'changedFile' | 'isFromRendering'
> & {
  severity?: RuleProblem['severity'];
  assumption?: string | undefined;
};

export interface IgnorePattern {
  /** The pattern as the user has written it. */
  readonly text: string;
  /** The rule or the assumption that it accepts. */
  readonly name: string;
  /** `aliasesOf` returns the other names of a kind, such as `deploy`. */
  matches(candidate: Candidate, aliasesOf: (kind: string) => string[]): boolean;
}

const isFromRendering = (candidate: Candidate): boolean => candidate.isFromRendering === true;

/** A rule may cover more mistakes than its code in `validate`. Each test picks the one that they share. */
const isSharedMistake: Readonly<Record<SharedRuleName, (candidate: Candidate) => boolean>> = {
  'image-not-matched': () => true,
  'too-large-for-apply': () => true,
  // A dropped field is a warning, and a rejected object is an error.
  'kubernetes-version': ({ severity }) => severity === 'warning',
  'misspelled-field': () => true,
  // It is an error if Flux fails to build, which `validate` calls `build-failed`.
  'variable-not-expanded': (it) => isFromRendering(it) && it.severity === 'warning',
  'missing-path': () => true,
  'missing-configmap': isFromRendering,
  'missing-secret': isFromRendering,
  'missing-key': isFromRendering,
};

/**
 * Parses `RULE`, `RULE:KIND/NAME`, `RULE:KIND/NAMESPACE/NAME` or `upgrade-not-checked:PATH`.
 * @throws Error with the reason.
 */
export function parseIgnorePattern(text: string, known: IgnorableNames): IgnorePattern {
  const { name, path } = splitIgnorePattern(text);
  const names = [...known.rules, ...known.assumptions];
  const shared = sharedMistakes.filter(({ code }) => code === name);
  if (!names.includes(name) && shared.length === 0) {
    const advice = didYouMean(name, names) || `; the rules are ${known.rules.join(', ')}`;
    throw new Error(`unknown rule ${JSON.stringify(name)}${advice}`);
  }
  const matchesName = (candidate: Candidate): boolean =>
    [candidate.rule.name, candidate.assumption].includes(name) ||
    shared.some(({ rule }) => rule === candidate.rule.name && isSharedMistake[rule](candidate));
  if (path === undefined) return { text, name, matches: matchesName };
  const mayBeFile = name === upgradeNotCheckedRule.name && path !== '';
  if (!isObjectPath(path) && !mayBeFile)
    throw new Error('expected RULE, RULE:KIND/NAME or RULE:KIND/NAMESPACE/NAME');
  const pathRegExp = compileWildcards(path);
  // The path may name the object with the problem (the Deployment) or its target (the Secret).
  const matches: IgnorePattern['matches'] = (candidate, aliasesOf) =>
    matchesName(candidate) &&
    [candidate.object, candidate.target]
      .filter((object) => object !== undefined)
      .flatMap((object) => pathsOf(object, aliasesOf(object.kind)))
      .concat(withDirectories(candidate.changedFile))
      .some((objectPath) => pathRegExp.test(objectPath));
  return { text, name, matches };
}

/** Which findings there are depends on the change, so a pattern may be meant for another one. */
export const mayStayUnused = ({ name }: IgnorePattern, base: string | undefined): boolean =>
  base !== undefined || name === upgradeNotCheckedRule.name;
