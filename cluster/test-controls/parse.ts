// Validates rules and queries against schemas/test-rules.schema.json. A rule that could never apply
// is an error too.
import { InputError, show } from '../../runtime/options/fields.ts';
import type {
  ExecRule,
  FaultAction,
  FaultRule,
  RequestMatch,
  RequestQuery,
} from '../../apiserver/apimachinery/test-control-types.ts';
import { validateInput } from '../../apiserver/schema/validate-input.ts';
import { matchesAny, writeVerbs } from './match.ts';

/** The copy has no undefined fields, and does not change when the caller changes the input. */
// Safe because a valid rule has only JSON values.
const copyOf = <T>(rule: T): T => JSON.parse(JSON.stringify(rule)) as T;

const allVerbs = ['get', 'list', 'watch', ...writeVerbs];

const findImpossibleVerb = (match: RequestMatch | undefined, possible: readonly string[]) =>
  [match?.verb ?? []]
    .flat()
    .find((verb) => !possible.some((candidate) => matchesAny(verb, candidate)));

/** @throws InputError if `input` is not a RequestQuery. */
export function parseQuery(input: unknown): RequestQuery {
  const query = validateInput<RequestQuery>('test-rules#query', input);
  // An empty result for a verb such as POST would let `no request was sent` pass unnoticed.
  const verb = findImpossibleVerb(query, allVerbs);
  if (verb !== undefined)
    throw new InputError(`invalid verb ${show(verb)}: expected one of ${allVerbs.join(', ')}`);
  return query;
}

export const isAfterCommit = (action: FaultAction): boolean =>
  action.type === 'lost-response' || (action.type === 'hold' && action.at === 'after-commit');

/** Returns the verbs for which a real cluster can behave as the action says. */
export function verbsOf(action: FaultAction): readonly string[] {
  if (action.type.startsWith('watch-')) return ['watch'];
  if (action.type === 'stale-read') return ['get', 'list'];
  if (action.type === 'error' && action.reason === 'AlreadyExists') return ['create'];
  const isConflict = action.type === 'error' && action.code === 409;
  return isConflict || isAfterCommit(action) ? writeVerbs : allVerbs;
}

/** @throws InputError if `input` is not a FaultRule. */
export function parseFaultRule(input: unknown): FaultRule {
  const rule = copyOf(validateInput<FaultRule>('test-rules#faultRule', input));
  if (rule.action.type === 'error' && rule.action.reason !== undefined && rule.action.code !== 409)
    throw new InputError('invalid action.reason: it applies only to the code 409');
  const possible = verbsOf(rule.action);
  const verb = findImpossibleVerb(rule.match, possible);
  if (verb !== undefined)
    throw new InputError(
      `invalid match.verb ${show(verb)}: this action applies to ${possible.join(', ')}`,
    );
  return rule;
}

/** @throws InputError if `input` is not an ExecRule. */
export const parseExecRule = (input: unknown): ExecRule =>
  copyOf(validateInput<ExecRule>('test-rules#execRule', input));
