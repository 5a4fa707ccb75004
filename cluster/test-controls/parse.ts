// Validates rules and queries. Each error names the field, and a rule that could never apply is an
// error too.
import {
  boolean,
  InputError,
  fieldsOf,
  integer,
  isRecord,
  isString,
  oneOf,
  required,
  show,
  type Field,
  type FieldReader,
} from '../../runtime/fields.js';
import { matchesAny, patternFields, writeVerbs } from './match.js';
import type {
  FaultAction,
  FaultRule,
  Pattern,
  RequestMatch,
  RequestQuery,
} from '../../apiserver/apimachinery/test-control-types.js';

export const count = (min: number): Field<number> => integer(min, Number.MAX_SAFE_INTEGER);
const delayMs = integer(1, 24 * 3600_000);

/** Accepts one value or a list that is not empty. The result shares nothing with the input. */
const oneOrMore = <T>(expected: string, isValid: (item: unknown) => item is T): Field<T | T[]> => [
  expected,
  (value) => {
    if (isValid(value)) return value;
    return Array.isArray(value) && value.length > 0 && value.every(isValid)
      ? [...value]
      : undefined;
  },
];

export const pattern: Field<Pattern> = oneOrMore('a string or a list of strings', isString);
const resources: Field<Pattern> = oneOrMore(
  'plural names in lower case, such as "configmaps", without group or subresource',
  (item): item is string => isString(item) && /^[a-z0-9*-]*$/.test(item),
);
const codes = oneOrMore('a status code or a list of them', (item): item is number =>
  Number.isInteger(item),
);

/** Drops undefined fields, so that a rule is reported as it was written. */
export const withoutUndefined = <T extends object>(object: T): T =>
  // Safe because only optional fields can be undefined.
  Object.fromEntries(Object.entries(object).filter(([, value]) => value !== undefined)) as T;

const allVerbs = ['get', 'list', 'watch', ...writeVerbs];

const findImpossibleVerb = (match: RequestMatch | undefined, possible: readonly string[]) =>
  [match?.verb ?? []]
    .flat()
    .find((verb) => !possible.some((candidate) => matchesAny(verb, candidate)));

const matchKeys = [...patternFields, 'hasPrecondition'];

const readMatch = (field: FieldReader): RequestMatch =>
  withoutUndefined({
    ...Object.fromEntries(
      patternFields.map((key) => [key, field(key, key === 'resource' ? resources : pattern)]),
    ),
    hasPrecondition: field('hasPrecondition', boolean),
  });

/** @throws InputError if `input` is not a RequestQuery. */
export function parseQuery(input: unknown): RequestQuery {
  const field = fieldsOf(input, 'query', [...matchKeys, 'code', 'rejected', 'afterId']);
  const match = readMatch(field);
  // An empty result for a verb such as POST would let `no request was sent` pass unnoticed.
  const verb = findImpossibleVerb(match, allVerbs);
  if (verb !== undefined)
    throw new InputError(`invalid verb ${show(verb)}: expected one of ${allVerbs.join(', ')}`);
  return {
    ...match,
    code: field('code', codes),
    rejected: field('rejected', boolean),
    afterId: field('afterId', count(0)),
  };
}

/** The fields of each action. */
const actionFields: Record<FaultAction['type'], Readonly<Record<string, Field<unknown>>>> = {
  error: { code: oneOf(409, 429, 500, 503, 504), retryAfterSeconds: integer(1, 3600) },
  delay: { ms: delayMs },
  hold: { at: oneOf('before-commit', 'after-commit') },
  'lost-response': { as: oneOf('timeout', 'disconnect') },
  'watch-lag': { ms: delayMs },
  'watch-stall': {},
  'watch-close': {},
  'watch-expiry': {},
  'stale-read': { revision: count(1) },
};
const requiredActionFields = ['code', 'ms', 'at'];

function parseAction(input: unknown): FaultAction | undefined {
  if (!isRecord(input)) return undefined;
  // Safe because the keys are the action types.
  const types = oneOf(...(Object.keys(actionFields) as FaultAction['type'][]));
  const type = required(fieldsOf(input, 'action', Object.keys(input), 'action.'), 'type', types);
  const fields = actionFields[type];
  const field = fieldsOf(input, `${type} action`, ['type', ...Object.keys(fields)], 'action.');
  const values = Object.entries(fields).map(([key, fieldType]): [string, unknown] => [
    key,
    requiredActionFields.includes(key) ? required(field, key, fieldType) : field(key, fieldType),
  ]);
  // Safe because `actionFields` mirrors the type.
  return withoutUndefined({ type, ...Object.fromEntries(values) }) as FaultAction;
}

export const isAfterCommit = (action: FaultAction): boolean =>
  action.type === 'lost-response' || (action.type === 'hold' && action.at === 'after-commit');

/** Returns the verbs for which a real cluster can behave as the action says. */
export function verbsOf(action: FaultAction): readonly string[] {
  if (action.type.startsWith('watch-')) return ['watch'];
  if (action.type === 'stale-read') return ['get', 'list'];
  const isConflict = action.type === 'error' && action.code === 409;
  return isConflict || isAfterCommit(action) ? writeVerbs : allVerbs;
}

/** @throws InputError if `input` is not a FaultRule. */
export function parseFaultRule(input: unknown): FaultRule {
  const field = fieldsOf(input, 'rule', ['match', 'skip', 'times', 'optional', 'action']);
  const match = field('match', [
    'an object',
    (value) =>
      isRecord(value) ? readMatch(fieldsOf(value, 'match', matchKeys, 'match.')) : undefined,
  ]);
  const action = required(field, 'action', ['an object with a type', parseAction]);
  const possible = verbsOf(action);
  const verb = findImpossibleVerb(match, possible);
  if (verb !== undefined)
    throw new InputError(
      `invalid match.verb ${show(verb)}: this action applies to ${possible.join(', ')}`,
    );
  return withoutUndefined({
    match,
    skip: field('skip', count(0)),
    times: field('times', count(1)),
    optional: field('optional', boolean),
    action,
  });
}
