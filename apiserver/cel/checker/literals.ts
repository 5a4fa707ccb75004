// Rejects at compile time the literal arguments that would always fail to parse: durations,
// timestamps, regular expressions and format strings.
import { goPattern, PatternError } from '../../schema/regex/re2.ts';
import { validateFormatString } from '../library/string-format.ts';
import { CelError, type CelValue } from '../interpreter/values.ts';
import {
  nanosPerSecond,
  parseDuration,
  parseTimestamp,
  checkedTimestamp,
} from '../interpreter/time-parsing.ts';
import { getAstChildren, type Call, type Expression } from '../parser/ast.ts';
import type { CelIssue } from '../parser/source.ts';
import type { CheckedAst } from './checker-context.ts';
import { types } from './types.ts';

/** Returns the syntax error in a regular expression, or undefined if it is valid. */
export function regexSyntaxError(pattern: string): string | undefined {
  try {
    goPattern(pattern);
    return undefined;
  } catch (error) {
    if (error instanceof PatternError) return error.message;
    throw error;
  }
}

/** Validators for the last argument of a call, by function name. */
const literalValidators: Readonly<Record<string, (value: CelValue) => boolean>> = {
  duration: (value) => typeof value === 'string' && !(parseDuration(value) instanceof CelError),
  timestamp: (value) => {
    if (typeof value === 'string') return !(parseTimestamp(value) instanceof CelError);
    return (
      typeof value !== 'bigint' || !(checkedTimestamp(value * nanosPerSecond) instanceof CelError)
    );
  },
  matches: (value) => typeof value !== 'string' || regexSyntaxError(value) === undefined,
};

export function validateLiterals(expression: Expression, checked: CheckedAst): readonly CelIssue[] {
  const childIssues = getAstChildren(expression).flatMap((child) =>
    validateLiterals(child, checked),
  );
  if (expression.type !== 'call') return childIssues;
  const issue =
    expression.name === 'format'
      ? validateFormatCall(expression, checked)
      : validateLiteralArgument(expression);
  return issue === undefined ? childIssues : [...childIssues, issue];
}

function validateLiteralArgument({ name, args }: Call): CelIssue | undefined {
  const last = args.at(-1);
  const isValid = Object.hasOwn(literalValidators, name) ? literalValidators[name] : undefined;
  if (last?.type !== 'literal' || isValid?.(last.value) !== false) return undefined;
  return { offset: last.offset, message: `invalid ${name} argument` };
}

function validateFormatCall(
  { offset, target, args: [list] }: Call,
  checked: CheckedAst,
): CelIssue | undefined {
  if (target?.type !== 'literal' || typeof target.value !== 'string' || list?.type !== 'list')
    return undefined;
  const argTypes = list.items.map((item) => checked.types.get(item) ?? types.dyn);
  const formatIssue = validateFormatString(target.value, argTypes);
  if (formatIssue === undefined) return undefined;
  const invalidArg =
    formatIssue.argIndex === undefined ? undefined : list.items[formatIssue.argIndex];
  return { offset: invalidArg?.offset ?? offset, message: formatIssue.message };
}
