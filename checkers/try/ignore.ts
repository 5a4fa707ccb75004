// The patterns of --ignore, which accept the findings of a rule or the notes of an assumption.
import { didYouMean } from '../../runtime/suggest.js';
import { assumptions } from './assumptions.js';
import type { TryProblem } from './problem.js';
import { ruleNames } from './rules.js';

type Candidate = Pick<TryProblem, 'rule' | 'object' | 'target'> & {
  assumption?: string | undefined;
};

export interface IgnorePattern {
  readonly text: string;
  /** `aliasesOf` returns the other names of a kind, such as `deploy`. */
  matches(candidate: Candidate, aliasesOf: (kind: string) => string[]): boolean;
}

/** Parses `RULE`, `RULE:KIND/NAME` or `RULE:KIND/NAMESPACE/NAME`. @throws Error with the reason. */
export function parseIgnorePattern(text: string): IgnorePattern {
  const [, name = '', path] = /^([^:]*)(?::(.*))?$/s.exec(text) ?? [];
  const names = [...ruleNames, ...assumptions.map((it) => it.name)];
  if (!names.includes(name)) {
    const advice = didYouMean(name, names) || `; the rules are ${ruleNames.join(', ')}`;
    throw new Error(`unknown rule ${JSON.stringify(name)}${advice}`);
  }
  const hasName = ({ rule, assumption }: Candidate): boolean => [rule, assumption].includes(name);
  if (path === undefined) return { text, matches: hasName };
  if (!/^[^/]+(\/[^/]+){1,2}$/.test(path))
    throw new Error('expected RULE, RULE:KIND/NAME or RULE:KIND/NAMESPACE/NAME');
  const source = path.replace(/[^\w*]/g, '\\$&').replace(/\*+/g, '[^/]*');
  const pattern = new RegExp(`^${source}$`, 'i');
  const matches: IgnorePattern['matches'] = (candidate, aliasesOf) =>
    hasName(candidate) &&
    [candidate.object, candidate.target].some(
      (object) =>
        object !== undefined &&
        [object.kind, ...aliasesOf(object.kind)].some(
          (kind) =>
            pattern.test(`${kind}/${object.name}`) ||
            pattern.test(`${kind}/${object.namespace ?? ''}/${object.name}`),
        ),
    );
  return { text, matches };
}
