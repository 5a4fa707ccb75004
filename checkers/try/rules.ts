// The rules that findings belong to, and the patterns of --ignore. The names are a public interface,
// and docs/guides/check-a-chart.md describes each one.
import { didYouMean } from '../../runtime/suggest.js';

export const ruleNames = [
  'workload-not-ready',
  'crd-not-established',
  'nothing-created',
  'skipped-directory',
  'missing-secret',
  'missing-configmap',
  'missing-key',
  'missing-service-account',
  'missing-service',
  'missing-port',
  'missing-role',
  'missing-claim',
  'missing-volume',
  'missing-class',
  'missing-scale-target',
  'missing-policy',
  'selector-matches-nothing',
  'no-matching-node',
  'container-cannot-start',
  'container-always-fails',
  'invalid-command',
  'pod-rejected',
  'unsafe-sysctl',
  'volume-multi-attach',
  'webhook-not-ready',
  'webhook-blocks-own-pods',
  'deleted-workload-failed',
  'warning-event',
  'duplicate-object',
  'too-large-for-apply',
  'unused-behavior-rule',
] as const;

export type RuleName = (typeof ruleNames)[number];

export interface ObjectName {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace: string | undefined;
  readonly name: string;
}

export interface Problem {
  readonly rule: RuleName;
  readonly message: string;
  /** The default is `warning`. */
  readonly severity?: 'warning' | 'error';
  /** Undefined if the problem concerns the whole run. */
  readonly object?: ObjectName | undefined;
  /** The object that a wrong reference names. */
  readonly target?: Omit<ObjectName, 'apiVersion'> | undefined;
}

export interface IgnorePattern {
  readonly text: string;
  /** `aliasesOf` returns the other names of a kind, such as `deploy`. */
  matches(problem: Omit<Problem, 'message'>, aliasesOf: (kind: string) => string[]): boolean;
}

/** Parses a comma-separated list of `RULE`, `RULE:KIND/NAME` and `RULE:KIND/NAMESPACE/NAME`. */
export const parseIgnorePatterns = (list: string): IgnorePattern[] =>
  list.split(',').map((text) => {
    const [, rule = '', path] = /^([^:]*)(?::(.*))?$/s.exec(text) ?? [];
    if (!ruleNames.some((name) => name === rule)) {
      const advice = didYouMean(rule, ruleNames) || `; the rules are ${ruleNames.join(', ')}`;
      throw new Error(`unknown rule ${JSON.stringify(rule)}${advice}`);
    }
    if (path === undefined) return { text, matches: (problem) => problem.rule === rule };
    if (!/^[^/]+(\/[^/]+){1,2}$/.test(path))
      throw new Error('expected RULE, RULE:KIND/NAME or RULE:KIND/NAMESPACE/NAME');
    const source = path.replace(/[^\w*]/g, '\\$&').replace(/\*+/g, '[^/]*');
    const pattern = new RegExp(`^${source}$`, 'i');
    const matches: IgnorePattern['matches'] = (problem, aliasesOf) =>
      problem.rule === rule &&
      [problem.object, problem.target].some(
        (candidate) =>
          candidate !== undefined &&
          [candidate.kind, ...aliasesOf(candidate.kind)].some(
            (kind) =>
              pattern.test(`${kind}/${candidate.name}`) ||
              pattern.test(`${kind}/${candidate.namespace ?? ''}/${candidate.name}`),
          ),
      );
    return { text, matches };
  });
