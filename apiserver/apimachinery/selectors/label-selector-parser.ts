// Label selectors in a URL (`app=web,tier in (a,b),!old`), read word by word. The table `states` is the grammar: what may
// come next, where it leads, and what is said of anything else. Texts are kube-apiserver's.
import { badRequest, quote } from '../api-error.js';
import { violationsMax } from '../validation/field-error.js';
import { isLabelValue, isQualifiedName } from '../validation/names.js';

export type LabelOperator = '=' | '!=' | 'in' | 'notin' | 'exists' | '!' | 'gt' | 'lt';

export interface LabelRequirement {
  readonly key: string;
  readonly operator: LabelOperator;
  /** Each once, sorted. */
  readonly values: readonly string[];
}

/** Of a label or a field selector. */
export const selectorCharactersMax = 64 * 1024;

const operators = {
  '=': '=',
  '==': '=',
  '!=': '!=',
  '>': 'gt',
  '<': 'lt',
  in: 'in',
  notin: 'notin',
} as const;

type Sign = keyof typeof operators | '!' | '(' | ')' | ',' | 'word' | 'end';

type StateName = keyof typeof states;

interface State {
  readonly next: Readonly<Partial<Record<Sign, StateName>>>;
  /** What else is told; the word that stands there takes the place of `$`. */
  readonly expected: string;
  /** Whatever comes, a value is read here: the word, or an empty one. */
  readonly isValue?: boolean;
}

const unparsed = "unable to parse requirement: found '$',";
const states = {
  start: {
    next: { word: 'key', '!': 'absentKey', end: 'read' },
    expected: "found '$', expected: !, identifier, or 'end of string'",
  },
  another: {
    next: { word: 'key', '!': 'absentKey' },
    expected: "found '$', expected: identifier after ','",
  },
  absentKey: { next: { word: 'read' }, expected: `${unparsed} expected: identifier` },
  key: {
    next: {
      ...({ '=': 'value', '==': 'value', '!=': 'value', '>': 'value', '<': 'value' } as const),
      ...({ in: 'list', notin: 'list', ',': 'another', end: 'read' } as const),
    },
    expected: `${unparsed} expected: in, notin, =, ==, !=, gt, lt`,
  },
  value: {
    next: { word: 'read', ',': 'another', end: 'read' },
    expected: `${unparsed} expected: identifier`,
    isValue: true,
  },
  list: {
    next: { '(': 'firstItem' },
    expected: "unable to parse requirement: found '$' expected: '('",
  },
  firstItem: {
    next: { word: 'item', ',': 'nextItem', ')': 'read' },
    expected: `${unparsed} expected: ',', ')' or identifier`,
    isValue: true,
  },
  item: { next: { ',': 'nextItem', ')': 'read' }, expected: `${unparsed} expected: ',' or ')'` },
  nextItem: {
    next: { word: 'item', ',': 'secondComma', ')': 'read' },
    expected: `${unparsed} expected: ',', or identifier`,
    isValue: true,
  },
  // `(x,)` and `(x,,,)` are lists, `(x,,)` is none.
  secondComma: {
    next: { word: 'item', ',': 'nextItem' },
    expected: `${unparsed} expected: ',', or identifier`,
    isValue: true,
  },
  read: {
    next: { ',': 'another', end: 'read' },
    expected: "found '$', expected: ',' or 'end of string'",
  },
} as const;

/** What is no blank: an operator, a bracket, a comma or a word. */
const tokens = /[=!]=|[=!<>(),]|[^ \t\r\n\0=!<>(),]+/g;

interface Draft {
  readonly key: string;
  operator: LabelOperator;
  readonly values: Set<string>;
}

/** Throws 400 for the first thing from the left that is wrong. */
export function parseRequirements(text: string): LabelRequirement[] {
  if (text.length > selectorCharactersMax)
    throw badRequest(`label selector is longer than ${selectorCharactersMax} characters`);
  const requirements: LabelRequirement[] = [];
  let at: StateName = 'start';
  let draft: Draft | undefined;
  for (const found of [...(text.match(tokens) ?? []), '']) {
    const state: State = states[at];
    const sign = signOf(found, at === 'key');
    const then = state.next[sign];
    if (then === undefined) throw badRequest(state.expected.replace('$', () => found));
    if (state.isValue) draft?.values.add(sign === 'word' ? found : '');
    else if (sign === 'word') draft = newDraft(found, at === 'absentKey' ? '!' : 'exists');
    else if (draft !== undefined && isOperator(sign)) draft.operator = operators[sign];
    if (draft !== undefined && (then === 'read' || then === 'another')) {
      requirements.push(finished(draft));
      draft = undefined;
    }
    at = then;
  }
  return requirements;
}

const isOperator = (text: string): text is keyof typeof operators => Object.hasOwn(operators, text);
const marks = ['!', '(', ')', ','] as const;

function signOf(found: string, isOperatorDue: boolean): Sign {
  if (found === '') return 'end';
  // `in` and `notin` are words like any other where no operator is due.
  if (isOperator(found) && (isOperatorDue || !found.endsWith('in'))) return found;
  return marks.find((mark) => mark === found) ?? 'word';
}

function newDraft(key: string, operator: LabelOperator): Draft {
  const problems = isQualifiedName(key);
  if (problems.length > 0) throw unfit([problem('key', key, problems)]);
  return { key, operator, values: new Set() };
}

function finished({ key, operator, values }: Draft): LabelRequirement {
  const sorted = [...values].sort();
  const found: string[] = [];
  for (const [index, value] of sorted.entries()) {
    if ((operator === 'gt' || operator === 'lt') && !isInt64(value))
      found.push(
        problem('values[0]', value, ["for 'Gt', 'Lt' operators, the value must be an integer"]),
      );
    const problems = isLabelValue(value);
    if (problems.length > 0) found.push(problem(`values[${index}][${key}]`, value, problems));
    if (found.length >= violationsMax) break;
  }
  if (found.length > 0) throw unfit(found);
  return { key, operator, values: sorted };
}

const problem = (where: string, value: string, why: readonly string[]): string =>
  `${where}: Invalid value: ${quote(value)}: ${why.join('; ')}`;

const unfit = (problems: readonly string[]): Error =>
  badRequest(
    `unable to parse requirement: ${problems.length === 1 ? problems.join() : `[${problems.join(', ')}]`}`,
  );

function isInt64(text: string): boolean {
  if (!/^[+-]?\d+$/.test(text)) return false;
  const number = BigInt(text.replace('+', ''));
  return BigInt.asIntN(64, number) === number;
}
