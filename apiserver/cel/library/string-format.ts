// Implements `string.format`, as in `"%s is %.2f".format([…])`, and its compile-time validation.
import { ownValue } from '../../apimachinery/json/json.ts';
import { runtimeTypeName, type Type } from '../checker/types.ts';
import { CelError, Uint, type CelValue } from '../interpreter/values.ts';
import { typeOfValue } from '../interpreter/runtime-type-check.ts';
import { checkStringLength } from '../interpreter/limits.ts';
import {
  formatFixed,
  formatScientific,
  formatAsString,
  type FormatResult,
} from './string-format-values.ts';

const clausePattern = /%(?:\.(\d+))?([^]?)/g;
const maxPrecision = 100;

interface Clause {
  readonly acceptedTypes: readonly string[];
  readonly typeErrorMessage: string;
  readonly render: (value: CelValue, precision: number | undefined) => FormatResult;
}

const inBase =
  (base: number) =>
  (value: CelValue): string =>
    // Safe because `acceptedTypes` allows only int and uint here.
    value instanceof Uint ? value.value.toString(base) : (value as bigint).toString(base);

const hexadecimal = (value: CelValue): string =>
  typeof value === 'string' || value instanceof Uint8Array
    ? // Safe because Buffer.from accepts both strings and bytes.
      Buffer.from(value as string).toString('hex')
    : inBase(16)(value);

/** The strings that floating-point clauses accept as non-finite numbers. */
const nonFiniteStrings: ReadonlyMap<CelValue, number> = new Map([
  ['NaN', NaN],
  ['Infinity', Infinity],
  ['-Infinity', -Infinity],
]);

const doubleRenderer =
  (
    typeErrorMessage: string,
    render: (value: number, precision?: number) => string,
  ): Clause['render'] =>
  (value, precision) => {
    const number = typeof value === 'number' ? value : nonFiniteStrings.get(value);
    return number === undefined
      ? formatTypeError(typeErrorMessage, 'string')
      : render(number, precision);
  };

const integerTypes = ['int', 'uint'];
const doubleTypes = ['double', 'string'];
const typeErrorMessages = {
  decimal: 'decimal clause can only be used on integers',
  octal: 'octal clause can only be used on integers',
  binary: 'only integers and bools can be formatted as binary',
  hexadecimal: 'only integers, byte buffers, and strings can be formatted as hex',
  fixed: 'fixed-point clause can only be used on doubles',
  scientific: 'scientific clause can only be used on doubles',
  text: 'string clause can only be used on strings, bools, bytes, ints, doubles, maps, lists, types, durations, and timestamps',
};

const clauses: Readonly<Record<string, Clause>> = {
  s: {
    acceptedTypes: [
      ...['list', 'map', 'int', 'uint', 'double', 'bool', 'string', 'bytes', 'type', 'null_type'],
      ...['google.protobuf.Timestamp', 'google.protobuf.Duration'],
    ],
    typeErrorMessage: typeErrorMessages.text,
    render: formatAsString,
  },
  d: {
    acceptedTypes: integerTypes,
    typeErrorMessage: typeErrorMessages.decimal,
    render: inBase(10),
  },
  f: {
    acceptedTypes: doubleTypes,
    typeErrorMessage: typeErrorMessages.fixed,
    render: doubleRenderer(typeErrorMessages.fixed, formatFixed),
  },
  e: {
    acceptedTypes: doubleTypes,
    typeErrorMessage: typeErrorMessages.scientific,
    render: doubleRenderer(typeErrorMessages.scientific, formatScientific),
  },
  b: {
    acceptedTypes: [...integerTypes, 'bool'],
    typeErrorMessage: typeErrorMessages.binary,
    render: (value) => (typeof value === 'boolean' ? String(Number(value)) : inBase(2)(value)),
  },
  o: { acceptedTypes: integerTypes, typeErrorMessage: typeErrorMessages.octal, render: inBase(8) },
  x: {
    acceptedTypes: [...integerTypes, 'string', 'bytes'],
    typeErrorMessage: typeErrorMessages.hexadecimal,
    render: hexadecimal,
  },
  X: {
    acceptedTypes: [...integerTypes, 'string', 'bytes'],
    typeErrorMessage: typeErrorMessages.hexadecimal,
    render: (value) => hexadecimal(value).toUpperCase(),
  },
};

const formatTypeError = (typeErrorMessage: string, type: string): CelError =>
  new CelError(`error during formatting: ${typeErrorMessage}, was given ${type}`);

/** Returns the clause for a verb, or an error if the verb is missing or unknown. */
const findClause = (verb: string): Clause | CelError => {
  if (verb === '') return new CelError('unexpected end of string');
  return (
    ownValue(clauses, verb) ??
    new CelError(`could not parse formatting clause: unrecognized formatting clause "${verb}"`)
  );
};

export function formatString(pattern: string, values: readonly CelValue[]): FormatResult {
  let output = '';
  let from = 0;
  let argIndex = 0;
  for (const { 0: clauseText, 1: precision, 2: verb = '', index } of pattern.matchAll(
    clausePattern,
  )) {
    output += pattern.slice(from, index);
    from = index + clauseText.length;
    if (clauseText === '%%') {
      output += '%';
      continue;
    }
    const value = values[argIndex];
    if (value === undefined) return new CelError(`index ${argIndex} out of range`);
    argIndex++;
    const clause = findClause(verb);
    if (clause instanceof CelError) return clause;
    const type = runtimeTypeName(typeOfValue(value));
    if (!clause.acceptedTypes.includes(type)) return formatTypeError(clause.typeErrorMessage, type);
    const digits = precision === undefined ? undefined : Math.min(maxPrecision, Number(precision));
    const formatted = clause.render(value, digits);
    if (formatted instanceof CelError) return formatted;
    output += formatted;
    checkStringLength(output.length);
  }
  return output + pattern.slice(from);
}

/**
 * Validates a format string against its argument types at compile time. In the result, `argIndex`
 * is the index of the offending argument; it is absent if the error concerns the whole call.
 */
export function validateFormatString(
  pattern: string,
  argTypes: readonly Type[],
): { readonly message: string; readonly argIndex?: number } | undefined {
  let argIndex = 0;
  for (const { 0: clauseText, 2: verb = '' } of pattern.matchAll(clausePattern)) {
    if (clauseText === '%%') continue;
    const type = argTypes[argIndex];
    if (type === undefined) return { message: `index ${argIndex} out of range` };
    const clause = findClause(verb);
    if (clause instanceof CelError) return clause;
    const name = runtimeTypeName(type);
    if (name !== 'dyn' && !clause.acceptedTypes.includes(name))
      return { message: formatTypeError(clause.typeErrorMessage, name).message, argIndex };
    argIndex++;
  }
  const counts = `expected ${argIndex}, got ${argTypes.length}`;
  const message = `too many arguments supplied to string.format (${counts})`;
  return argTypes.length > argIndex ? { message } : undefined;
}
