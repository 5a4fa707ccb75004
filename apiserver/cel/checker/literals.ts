// Rejects at compile time the literal arguments that would always fail to parse: durations,
// timestamps, regular expressions and format strings.
import { goPattern, PatternError } from '../../schema/regex/re2.js';
import { formatMistake } from '../library/string-format.js';
import { Failure } from '../interpreter/error-value.js';
import { nanosPerSecond, parseDuration, parseTimestamp, timestampAt } from '../interpreter/time-parsing.js';
import type { Value } from '../interpreter/values.js';
import type { Call, Expression } from '../parser/ast.js';
import { partsOf } from '../parser/ast-children.js';
import type { Mistake } from '../parser/source.js';
import type { Checked } from './checked-ast.js';
import { types } from './types.js';

/** Returns the syntax error in a regular expression, or undefined if it is valid. */
export function problemOfPattern(text: string): string | undefined {
  try {
    goPattern(text);
    return undefined;
  } catch (error) {
    if (error instanceof PatternError) return error.message;
    throw error;
  }
}

/** Validators for the last argument of a call, by function name. */
const readable: Readonly<Record<string, (value: Value) => boolean>> = {
  duration: (value) => typeof value === 'string' && !(parseDuration(value) instanceof Failure),
  timestamp: (value) => {
    if (typeof value === 'string') return !(parseTimestamp(value) instanceof Failure);
    return typeof value !== 'bigint' || !(timestampAt(value * nanosPerSecond) instanceof Failure);
  },
  matches: (value) => typeof value !== 'string' || problemOfPattern(value) === undefined,
};

export function literalMistakes(expression: Expression, checked: Checked): readonly Mistake[] {
  const below = partsOf(expression).flatMap((part) => literalMistakes(part, checked));
  if (expression.type !== 'call') return below;
  const mistake =
    expression.name === 'format' ? ofFormat(expression, checked) : ofArgument(expression);
  return mistake === undefined ? below : [...below, mistake];
}

function ofArgument({ name, args }: Call): Mistake | undefined {
  const last = args.at(-1);
  const canRead = Object.hasOwn(readable, name) ? readable[name] : undefined;
  if (last?.type !== 'literal' || canRead?.(last.value) !== false) return undefined;
  return { at: last.at, message: `invalid ${name} argument` };
}

function ofFormat({ at, target, args: [list] }: Call, checked: Checked): Mistake | undefined {
  if (target?.type !== 'literal' || typeof target.value !== 'string' || list?.type !== 'list')
    return undefined;
  const given = list.items.map((item) => checked.types.get(item) ?? types.dyn);
  const found = formatMistake(target.value, given);
  if (found === undefined) return undefined;
  const wrong = found.at === undefined ? undefined : list.items[found.at];
  return { at: wrong?.at ?? at, message: found.message };
}
