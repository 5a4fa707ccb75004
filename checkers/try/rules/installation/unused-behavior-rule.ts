// With --pod-behavior-file, the user describes how some containers behave, for example that those
// with a certain image crash. If one of those behavior rules applies to no container, the run has
// not simulated what the user asked for.
import { validateDns1123Label } from '../../../../apiserver/apimachinery/validation/names.ts';
import type { Pod } from '../../../../apiserver/kinds/objects.ts';
import type { Rule as BehaviorRule } from '../../../../simulation/behaviors/parse.ts';
import { matchesRule } from '../../../../simulation/behaviors/plan.ts';
import { allContainersOf, podOf } from '../../snapshot/pods.ts';
import type { Snapshot } from '../../snapshot/snapshot.ts';
import type { RunContext } from '../moments.ts';
import type { Problem, Rule } from '../rule.ts';
import { formatLabels } from '../shared/labels.ts';
import { suggest } from '../../../suggest-name.ts';

export const unusedBehaviorRule: Rule = {
  name: 'unused-behavior-rule',
  severity: 'warning',
  summary: 'A rule of --pod-behavior-file applies to no container.',
  example: 'A rule of `--pod-behavior-file` has `image: ngnix`.',
  fix: 'Correct the rule.',
  checks: { end: checkBehaviorRules },
};

function* checkBehaviorRules(
  snapshot: Snapshot,
  { behaviors: { rules } }: RunContext,
): Iterable<Problem> {
  // A CronJob may not have started a Pod yet, so `podOf` gives its template.
  const entries = [...snapshot.list('Pod'), ...snapshot.list('CronJob')];
  const pods = entries.flatMap((entry) => podOf(entry) ?? []);
  for (const [index, rule] of rules.entries()) {
    const reason = explainUnusedRule(rule, pods);
    if (reason === undefined) continue;
    const message = `behavior rule ${index + 1}${formatConditions(rule)} ${reason}`;
    yield { message };
  }
}

/** Returns a text such as ` (image "nginx")`, which is empty for a rule that matches every Pod. */
function formatConditions({ namespace, labels, image, command }: BehaviorRule): string {
  const conditions = Object.entries({ namespace, labels: formatLabels(labels), image, command })
    .flatMap(([field, value]) => (value ? [`${field} "${value}"`] : []))
    .join(', ');
  return conditions === '' ? '' : ` (${conditions})`;
}

/** Returns undefined if the rule matches a Pod, and each container that it names exists. */
function explainUnusedRule(rule: BehaviorRule, pods: readonly Pod[]): string | undefined {
  const matchedNames = pods
    .flatMap((pod) => allContainersOf(pod).filter((it) => matchesRule(rule, pod, it)))
    .map(({ name }) => name);
  if (matchedNames.length === 0) return `matched no Pod${explainNoMatch(rule, pods)}`;
  const unmatchedName = rule.behaviors
    .flatMap(({ container }) => container ?? [])
    .find((name) => !matchedNames.includes(name));
  if (unmatchedName === undefined) return undefined;
  return `matched no container named "${unmatchedName}"${suggest(unmatchedName, matchedNames, 'there are')}`;
}

/** Returns a message suffix with the likely mistake in the rule's namespace or image. */
function explainNoMatch({ namespace, image }: BehaviorRule, pods: readonly Pod[]): string {
  // The namespace may have wildcards, so each is replaced with a valid character for this test.
  if (namespace !== undefined && validateDns1123Label(namespace.replaceAll('*', 'a')).length > 0)
    return `, because "${namespace}" is not a valid namespace name`;
  const namespaces = pods.map(({ metadata }) => metadata.namespace ?? '');
  const images = pods.flatMap(allContainersOf).map((container) => container.image ?? '');
  return suggestIfAbsent(namespace, namespaces) || suggestIfAbsent(image, images);
}

/**
 * Returns a suffix such as `; did you mean "web"?` if `values` has only a similar value, or else
 * ''.
 */
const suggestIfAbsent = (value: string | undefined, values: readonly string[]): string =>
  value === undefined || values.includes(value) ? '' : suggest(value, values);
