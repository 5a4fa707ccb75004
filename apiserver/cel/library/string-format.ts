// Implements `string.format`, as in `"%s is %.2f".format([…])`, and its compile-time validation.
import { runtimeName, type Type } from '../checker/types.js';
import { Failure } from '../interpreter/error-value.js';
import { typeOfValue } from '../interpreter/runtime-type-check.js';
import { checkCharacters } from '../interpreter/limits.js';
import { Uint, type Value } from '../interpreter/values.js';
import { fixedNumber, scientificNumber, shownText, type Shown } from './string-format-values.js';

const clause = /%(?:\.(\d+))?([^]?)/g;
const precisionMax = 100;

interface Clause {
  /** The names of the types that the clause accepts. If undefined, it accepts any type. */
  readonly takes?: readonly string[];
  readonly misfit: string;
  readonly show: (value: Value, precision: number | undefined) => Shown;
}

const inBase =
  (base: number) =>
  (value: Value): string =>
    // Safe because `acceptedTypes` allows only int and uint here.
    value instanceof Uint ? value.value.toString(base) : (value as bigint).toString(base);

const hexadecimal = (value: Value): string =>
  typeof value === 'string' || value instanceof Uint8Array
    ? // Safe because Buffer.from accepts both strings and bytes.
      Buffer.from(value as string).toString('hex')
    : inBase(16)(value);

/** The strings that floating-point clauses accept as non-finite numbers. */
const specials: ReadonlyMap<Value, number> = new Map([
  ['NaN', NaN],
  ['Infinity', Infinity],
  ['-Infinity', -Infinity],
]);

const ofDouble =
  (misfit: string, show: (value: number, precision?: number) => string): Clause['show'] =>
  (value, precision) => {
    const number = typeof value === 'number' ? value : specials.get(value);
    return number === undefined ? wrong(misfit, 'string') : show(number, precision);
  };

const [wholes, doubles] = [
  ['int', 'uint'],
  ['double', 'string'],
];
const misfits = {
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
    takes: [
      ...['list', 'map', 'int', 'uint', 'double', 'bool', 'string', 'bytes', 'type', 'null_type'],
      ...['google.protobuf.Timestamp', 'google.protobuf.Duration'],
    ],
    misfit: misfits.text,
    show: shownText,
  },
  d: { takes: wholes, misfit: misfits.decimal, show: inBase(10) },
  f: { takes: doubles, misfit: misfits.fixed, show: ofDouble(misfits.fixed, fixedNumber) },
  e: {
    takes: doubles,
    misfit: misfits.scientific,
    show: ofDouble(misfits.scientific, scientificNumber),
  },
  b: {
    takes: [...wholes, 'bool'],
    misfit: misfits.binary,
    show: (value) => (typeof value === 'boolean' ? String(Number(value)) : inBase(2)(value)),
  },
  o: { takes: wholes, misfit: misfits.octal, show: inBase(8) },
  x: { takes: [...wholes, 'string', 'bytes'], misfit: misfits.hexadecimal, show: hexadecimal },
  X: {
    takes: [...wholes, 'string', 'bytes'],
    misfit: misfits.hexadecimal,
    show: (value) => hexadecimal(value).toUpperCase(),
  },
};

const wrong = (misfit: string, type: string): Failure =>
  new Failure(`error during formatting: ${misfit}, was given ${type}`);

/** Returns the clause for a verb, or an error if the verb is missing or unknown. */
const clauseOf = (verb: string): Clause | Failure => {
  if (verb === '') return new Failure('unexpected end of string');
  return (
    (Object.hasOwn(clauses, verb) ? clauses[verb] : undefined) ??
    new Failure(`could not parse formatting clause: unrecognized formatting clause "${verb}"`)
  );
};

export function format(pattern: string, values: readonly Value[]): Shown {
  let made = '';
  let from = 0;
  let next = 0;
  for (const { 0: all, 1: precision, 2: verb = '', index } of pattern.matchAll(clause)) {
    made += pattern.slice(from, index);
    from = index + all.length;
    if (all === '%%') {
      made += '%';
      continue;
    }
    const value = values[next];
    if (value === undefined) return new Failure(`index ${next} out of range`);
    next++;
    const found = clauseOf(verb);
    if (found instanceof Failure) return found;
    const type = runtimeName(typeOfValue(value));
    if (found.takes?.includes(type) === false) return wrong(found.misfit, type);
    const digits = precision === undefined ? undefined : Math.min(precisionMax, Number(precision));
    const shown = found.show(value, digits);
    if (shown instanceof Failure) return shown;
    made += shown;
    checkCharacters(made.length);
  }
  return made + pattern.slice(from);
}

/**
 * Validates a format string against its argument types at compile time. In the result, `at` is the
 * index of the offending argument; it is absent if the error concerns the whole call.
 */
export function formatMistake(
  pattern: string,
  given: readonly Type[],
): { readonly message: string; readonly at?: number } | undefined {
  let next = 0;
  for (const { 0: all, 2: verb = '' } of pattern.matchAll(clause)) {
    if (all === '%%') continue;
    const type = given[next];
    if (type === undefined) return { message: `index ${next} out of range` };
    const found = clauseOf(verb);
    if (found instanceof Failure) return found;
    const name = runtimeName(type);
    if (name !== 'dyn' && found.takes?.includes(name) === false)
      return { message: wrong(found.misfit, name).message, at: next };
    next++;
  }
  return given.length > next
    ? {
        message: `too many arguments supplied to string.format (expected ${next}, got ${given.length})`,
      }
    : undefined;
}
