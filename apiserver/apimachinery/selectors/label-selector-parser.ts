// Parses label selectors such as `app=web,tier in (a,b),!old` with a state machine. `states` lists
// each state's transitions and its error message, which matches kube-apiserver's.
import { parseInt64 } from '../int64.ts';
import { badRequest, quote, formatAggregate } from '../api-error.ts';
import { maxFieldErrors } from '../validation/field-error.ts';
import { validateLabelValue, validateQualifiedName } from '../validation/names.ts';

export type LabelOperator = '=' | '!=' | 'in' | 'notin' | 'exists' | '!' | 'gt' | 'lt';

export interface LabelRequirement {
  readonly key: string;
  readonly operator: LabelOperator;
  /** Sorted, without duplicates. */
  readonly values: readonly string[];
}

/** The maximum length of a label or field selector. */
export const maxSelectorLength = 64 * 1024;

const operators = {
  '=': '=',
  '==': '=',
  '!=': '!=',
  '>': 'gt',
  '<': 'lt',
  in: 'in',
  notin: 'notin',
} as const;

type TokenType = keyof typeof operators | '!' | '(' | ')' | ',' | 'word' | 'end';

type StateName = keyof typeof states;

interface State {
  readonly next: Readonly<Partial<Record<TokenType, StateName>>>;
  /** The error message for any other token, which replaces `$`. */
  readonly expected: string;
  /** Whether this state reads a value: the identifier, or an empty string for any other token. */
  readonly isValue?: boolean;
}

const errorPrefix = "unable to parse requirement: found '$',";
const states = {
  start: {
    next: { word: 'key', '!': 'absentKey', end: 'complete' },
    expected: "found '$', expected: !, identifier, or 'end of string'",
  },
  nextRequirement: {
    next: { word: 'key', '!': 'absentKey' },
    expected: "found '$', expected: identifier after ','",
  },
  absentKey: { next: { word: 'complete' }, expected: `${errorPrefix} expected: identifier` },
  key: {
    next: {
      ...({ '=': 'value', '==': 'value', '!=': 'value', '>': 'value', '<': 'value' } as const),
      ...({ in: 'list', notin: 'list', ',': 'nextRequirement', end: 'complete' } as const),
    },
    expected: `${errorPrefix} expected: in, notin, =, ==, !=, gt, lt`,
  },
  value: {
    next: { word: 'complete', ',': 'nextRequirement', end: 'complete' },
    expected: `${errorPrefix} expected: identifier`,
    isValue: true,
  },
  list: {
    next: { '(': 'firstItem' },
    expected: "unable to parse requirement: found '$' expected: '('",
  },
  firstItem: {
    next: { word: 'item', ',': 'nextItem', ')': 'complete' },
    expected: `${errorPrefix} expected: ',', ')' or identifier`,
    isValue: true,
  },
  item: {
    next: { ',': 'nextItem', ')': 'complete' },
    expected: `${errorPrefix} expected: ',' or ')'`,
  },
  nextItem: {
    next: { word: 'item', ',': 'secondComma', ')': 'complete' },
    expected: `${errorPrefix} expected: ',', or identifier`,
    isValue: true,
  },
  // Before Kubernetes 1.35, `(x,)` and `(x,,,)` are valid, but `(x,,)` is not.
  secondComma: {
    next: { word: 'item', ',': 'nextItem' },
    expected: `${errorPrefix} expected: ',', or identifier`,
    isValue: true,
  },
  complete: {
    next: { ',': 'nextRequirement', end: 'complete' },
    expected: "found '$', expected: ',' or 'end of string'",
  },
} as const;

/** Matches an operator, a parenthesis, a comma or an identifier. */
const tokens = /[=!]=|[=!<>(),]|[^ \t\r\n\0=!<>(),]+/g;

interface Draft {
  readonly key: string;
  operator: LabelOperator;
  readonly values: Set<string>;
}

export interface SelectorOptions {
  /** Rejects `(x,,)`, as Kubernetes does before 1.35. */
  readonly rejectsDoubleComma?: boolean;
}

/** Throws 400 for the leftmost error. */
export function parseRequirements(
  text: string,
  { rejectsDoubleComma = false }: SelectorOptions = {},
): LabelRequirement[] {
  if (text.length > maxSelectorLength)
    throw badRequest(`label selector is longer than ${maxSelectorLength} characters`);
  const requirements: LabelRequirement[] = [];
  let stateName: StateName = 'start';
  let draft: Draft | undefined;
  for (const token of [...(text.match(tokens) ?? []), '']) {
    const state: State = states[stateName];
    const tokenType = classifyToken(token, stateName === 'key');
    const nextState = state.next[tokenType];
    if (nextState === undefined) throw badRequest(state.expected.replace('$', () => token));
    if (state.isValue) draft?.values.add(tokenType === 'word' ? token : '');
    else if (tokenType === 'word')
      draft = newDraft(token, stateName === 'absentKey' ? '!' : 'exists');
    else if (draft !== undefined && isOperator(tokenType)) draft.operator = operators[tokenType];
    if (draft !== undefined && (nextState === 'complete' || nextState === 'nextRequirement')) {
      requirements.push(toRequirement(draft));
      draft = undefined;
    }
    stateName = nextState === 'secondComma' && !rejectsDoubleComma ? 'nextItem' : nextState;
  }
  return requirements;
}

const isOperator = (text: string): text is keyof typeof operators => Object.hasOwn(operators, text);
const marks = ['!', '(', ')', ','] as const;

function classifyToken(token: string, expectsOperator: boolean): TokenType {
  if (token === '') return 'end';
  // `in` and `notin` are ordinary identifiers where no operator is expected.
  if (isOperator(token) && (expectsOperator || !token.endsWith('in'))) return token;
  return marks.find((mark) => mark === token) ?? 'word';
}

function newDraft(key: string, operator: LabelOperator): Draft {
  const problems = validateQualifiedName(key);
  if (problems.length > 0) throw requirementError([formatInvalidValue('key', key, problems)]);
  return { key, operator, values: new Set() };
}

function toRequirement({ key, operator, values }: Draft): LabelRequirement {
  const sorted = [...values].sort();
  const errors: string[] = [];
  for (const [index, value] of sorted.entries()) {
    if ((operator === 'gt' || operator === 'lt') && parseInt64(value) === undefined)
      errors.push(
        formatInvalidValue('values[0]', value, [
          "for 'Gt', 'Lt' operators, the value must be an integer",
        ]),
      );
    const problems = validateLabelValue(value);
    if (problems.length > 0)
      errors.push(formatInvalidValue(`values[${index}][${key}]`, value, problems));
    if (errors.length >= maxFieldErrors) break;
  }
  if (errors.length > 0) throw requirementError(errors);
  return { key, operator, values: sorted };
}

const formatInvalidValue = (field: string, value: string, details: readonly string[]): string =>
  `${field}: Invalid value: ${quote(value)}: ${details.join('; ')}`;

const requirementError = (problems: readonly string[]): Error =>
  badRequest(`unable to parse requirement: ${formatAggregate(problems)}`);
