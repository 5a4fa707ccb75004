// Compiles a selector into one rule per key, so that matching takes time proportional to the number
// of labels or of distinct keys, whichever is smaller.
import { parseInt64 } from '../int64.ts';
import type { LabelRequirement } from './label-selector-parser.ts';

type StringMap = Readonly<Record<string, string>>;

interface Rule {
  isRequired: boolean;
  isForbidden: boolean;
  /** Undefined if any value is accepted. */
  accepted: ReadonlySet<string> | undefined;
  readonly rejected: Set<string>;
  greaterThan: bigint | undefined;
  lessThan: bigint | undefined;
}

/** Up to this many rules, the matcher iterates over the rules; beyond it, over the labels. */
const fewRules = 8;

export function createLabelMatcher(
  requirements: readonly LabelRequirement[],
): (labels: StringMap) => boolean {
  const rules = compileRules(requirements);
  const requiredCount = [...rules.values()].filter(({ isRequired }) => isRequired).length;
  if (rules.size <= fewRules) {
    const list = [...rules];
    return (labels) =>
      list.every(([key, rule]) =>
        satisfies(rule, Object.hasOwn(labels, key) ? labels[key] : undefined),
      );
  }
  return (labels) => {
    let foundCount = 0;
    for (const key of Object.keys(labels)) {
      const rule = rules.get(key);
      if (rule === undefined) continue;
      if (!satisfies(rule, labels[key])) return false;
      if (rule.isRequired) foundCount += 1;
    }
    return foundCount === requiredCount;
  };
}

function compileRules(requirements: readonly LabelRequirement[]): ReadonlyMap<string, Rule> {
  const rules = new Map<string, Rule>();
  for (const requirement of requirements) {
    const { key } = requirement;
    let rule = rules.get(key);
    if (rule === undefined) rules.set(key, (rule = newRule()));
    addRequirement(rule, requirement);
  }
  return rules;
}

const newRule = (): Rule => ({
  isRequired: false,
  isForbidden: false,
  accepted: undefined,
  rejected: new Set(),
  greaterThan: undefined,
  lessThan: undefined,
});

function addRequirement(rule: Rule, { operator, values }: LabelRequirement): void {
  const [first = ''] = values;
  switch (operator) {
    case '!':
      rule.isForbidden = true;
      return;
    case '!=':
      rule.rejected.add(first);
      return;
    case 'notin':
      for (const value of values) rule.rejected.add(value);
      return;
    case '=':
      rule.accepted = intersect(rule.accepted, [first]);
      break;
    case 'in':
      rule.accepted = intersect(rule.accepted, values);
      break;
    case 'gt':
      if (rule.greaterThan === undefined || numberOf(first) > rule.greaterThan)
        rule.greaterThan = numberOf(first);
      break;
    case 'lt':
      if (rule.lessThan === undefined || numberOf(first) < rule.lessThan)
        rule.lessThan = numberOf(first);
      break;
    case 'exists':
  }
  rule.isRequired = true;
}

const intersect = (
  accepted: ReadonlySet<string> | undefined,
  values: readonly string[],
): ReadonlySet<string> =>
  new Set(accepted === undefined ? values : values.filter((value) => accepted.has(value)));

const numberOf = (text: string): bigint => BigInt(text.replace('+', ''));

function satisfies(rule: Rule, value: string | undefined): boolean {
  if (value === undefined) return !rule.isRequired;
  if (rule.isForbidden || rule.rejected.has(value)) return false;
  return rule.accepted?.has(value) !== false && isBetween(value, rule);
}

function isBetween(value: string, { greaterThan, lessThan }: Rule): boolean {
  if (greaterThan === undefined && lessThan === undefined) return true;
  const number = parseInt64(value);
  if (number === undefined) return false;
  return (
    (greaterThan === undefined || number > greaterThan) &&
    (lessThan === undefined || number < lessThan)
  );
}
