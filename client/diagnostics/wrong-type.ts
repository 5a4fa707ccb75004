// Explains a value that does not have the type of its field, and guesses what was meant.
import type { LeafKind, Type } from '../../apiserver/apimachinery/compiled-type.ts';
import { isJsonNumber, isJsonObject, type Json } from '../../apiserver/apimachinery/kube-object.ts';
import { quantityError } from '../../apiserver/apimachinery/quantity.ts';
import { findDecodeError } from '../../apiserver/schema/decode-error.ts';
import { setTo, type Change, type FieldPath } from './problem.ts';
import { describeType, listWords, quote, templateHint, type Subject } from './wording.ts';

export interface Mismatch {
  /** The default is `wrong-type`. */
  readonly code?: 'invalid-value';
  /** Follows the name of the field. */
  readonly predicate: string;
  readonly hint?: string | undefined;
  readonly changes?: readonly Change[] | undefined;
  /** The value with which the check goes on. Without it, the value counts as unknown. */
  readonly intended?: Json | undefined;
}

const leafNames: Readonly<Record<LeafKind, string>> = {
  string: 'a string',
  bytes: 'a base64 string',
  time: 'a timestamp',
  'micro-time': 'a timestamp',
  int32: 'a number',
  int64: 'a number',
  double: 'a number',
  bool: 'true or false',
  quantity: 'a quantity',
  'int-or-string': 'a number or a string',
  any: 'a map',
  raw: 'a map',
};

/** Looks at the value itself, and not at its members. */
export function fitsType(value: Json, type: Type): boolean {
  if (value === null) return true;
  if (type.objectsAs !== undefined && isJsonObject(value)) return true;
  if (type.leaf !== undefined) return findDecodeError(value, type) === undefined;
  if (Array.isArray(value)) return type.list !== undefined;
  return (isJsonObject(value) ? type.map : type.scalar) !== undefined;
}

export function explainMismatch(
  value: Json,
  type: Type,
  path: FieldPath,
  subject: Subject,
): Mismatch {
  const { leaf, list } = type;
  const expected = leaf === undefined ? (list ? 'a list' : 'a map') : leafNames[leaf];
  const predicate = `must be ${expected}, not ${describeType(value)}`;
  const template = typeof value === 'string' && leaf !== 'bytes' ? templateHint(value) : undefined;
  if (leaf !== undefined && template !== undefined)
    return { ...explainLeaf(value, type, path, subject, predicate), hint: template, changes: [] };
  if (leaf === undefined)
    return { predicate, ...(list ? adviseList(value, list.item) : adviseMap(value, type)) };
  return explainLeaf(value, type, path, subject, predicate);
}

function explainLeaf(
  value: Json,
  type: Type,
  path: FieldPath,
  subject: Subject,
  predicate: string,
): Mismatch {
  const { leaf } = type;
  if (typeof value === 'object') {
    if (path.at(-1) === 'matchLabels')
      return { predicate, hint: 'this selector takes its labels directly, without matchLabels' };
    const isText = leaf === 'string' && isJsonObject(value);
    const hint =
      typeof path.at(-1) === 'number'
        ? 'an item that contains ": " must be in quotes'
        : 'to pass it as text, put it in quotes or in a "|" block';
    return { predicate, hint: isText ? hint : undefined };
  }
  if (leaf === 'quantity') return explainQuantity(subject.mayShow(path) ? String(value) : '', path);
  if (leaf === 'bytes') {
    const plainField = { data: 'stringData', binaryData: 'data' }[String(path[0])];
    const hint = `encode it with base64${plainField === undefined ? '' : `, or put the plain text under ${plainField}`}`;
    return { code: 'invalid-value', predicate: 'is not valid base64', hint };
  }
  if (leaf === 'time' || leaf === 'micro-time')
    return {
      code: 'invalid-value',
      predicate: 'is not a timestamp',
      hint: `write it like 2030-01-31T12:00:00${leaf === 'time' ? '' : '.000000'}Z`,
    };
  return { predicate, ...adviseScalar(value, type, path) };
}

function adviseScalar(
  value: string | number | bigint | boolean,
  type: Type,
  path: FieldPath,
): Partial<Mismatch> {
  if (type.leaf === 'string') {
    return {
      predicate: 'must be a string',
      hint: `put its value in quotes, or it is read as ${describeType(value)}`,
      changes: [{ type: 'quote' }],
      // YAML 1.1 has many words for a boolean, so the string that was meant is unknown.
      intended: typeof value === 'boolean' ? undefined : String(value),
    };
  }
  if (type.leaf === 'bool')
    return value === 'true' || value === 'false'
      ? {
          hint: 'remove the quotes',
          intended: value === 'true',
          changes: [setTo(value === 'true')],
        }
      : {};
  if (isJsonNumber(value))
    return {
      predicate: Number.isInteger(Number(value))
        ? `does not fit in a ${type.leaf === 'int64' ? 64 : 32}-bit integer`
        : 'must be a whole number',
    };
  if (typeof value !== 'string') return {};
  if (/^-?\d+(?:\.\d+)?$/.test(value) && fitsType(Number(value), type))
    // Without quotes, a leading 0 makes the number octal.
    return /^0\d/.test(value)
      ? { hint: 'remove the quotes' }
      : { hint: 'remove the quotes', intended: Number(value), changes: [setTo(Number(value))] };
  const [, count, unit = ''] = /^(\d+) ?([smh])/.exec(value) ?? [];
  if (count === undefined || !String(path.at(-1)).includes('Seconds') || value.endsWith('ms'))
    return {};
  const seconds = Number(count) * 60 ** 'smh'.indexOf(unit);
  // A value such as 1m30s has more than the part that was read.
  const changes = /^\d+ ?[smh]$/.test(value) ? [setTo(seconds)] : [];
  return { hint: `write the seconds without a unit: ${seconds}`, changes };
}

function adviseList(value: Json, item: Type): Partial<Mismatch> {
  const keys = isJsonObject(value) ? Object.keys(value) : [];
  if ((typeof value === 'string' ? [value] : keys).some((text) => /^-[^-]/.test(text)))
    return { hint: 'start each item with "-" and a space' };
  // Several words are more likely several items, as in a command.
  if (
    item.map?.isStruct !== true &&
    typeof value === 'string' &&
    /\s/.test(value.trim()) &&
    !value.includes(',')
  )
    return { hint: 'give each argument as an item of its own, as in [first, second]' };
  if (item.map?.isStruct !== true)
    return {
      hint: 'put it in [ ], or start each item on a new line with "- "',
      changes: typeof value === 'string' && !/[\s,]/.test(value) ? [{ type: 'wrap' }] : [],
    };
  if (keys.some((key) => item.map?.fields.has(key)))
    return { hint: 'start each item with "- "', intended: [value], changes: [{ type: 'wrap' }] };
  return { hint: `start each item with "- ", followed by ${describeFields(item)}` };
}

function adviseMap(value: Json, type: Type): Partial<Mismatch> {
  if (Array.isArray(value)) {
    const hasMaps = value.length > 0 && value.every(isJsonObject);
    return {
      hint: hasMaps
        ? 'remove the "-" before the keys'
        : 'write each entry as "key: value", without a "-"',
    };
  }
  if (typeof value === 'string' && /^[a-z][\w./-]*:\S/i.test(value))
    return { hint: 'is a space missing after the colon?' };
  return {
    hint:
      type.map?.isStruct === true
        ? `it takes ${describeFields(type)}`
        : 'write each entry as "key: value"',
  };
}

function describeFields({ map }: Type): string {
  const fields = [...(map?.fields ?? [])];
  const required = fields.filter(([, { isRequired }]) => isRequired);
  const names = (fields.length > 4 && required.length > 0 ? required : fields)
    .slice(0, 4)
    .map(([name]) => quote(name));
  return `${names.length < fields.length ? 'fields such as ' : ''}${listWords(names, 'and') || 'no fields'}`;
}

function explainQuantity(text: string, path: FieldPath): Mismatch {
  const isCpu = String(path.at(-1)).endsWith('cpu');
  const [, number = '', unit = ''] =
    /^([\d.]{1,20}) *([a-z]*)$/i.exec(text.replace(/,(?!\d{3})/, '.')) ?? [];
  const [, letter, binary] = /^([KMGTPE])(I)?/.exec(unit.toUpperCase()) ?? [];
  let suffixes = /^(?:b|bytes?|cores?|v?cpus?)?$/i.test(unit) ? [''] : [];
  if (isCpu && letter === 'M') suffixes = ['m'];
  else if (!isCpu && letter !== undefined)
    suffixes = binary === undefined ? [letter.replace('K', 'k'), `${letter}i`] : [`${letter}i`];
  const guesses = suffixes
    .map((suffix) => number + suffix)
    .filter((guess) => number !== '' && quantityError(guess) === undefined);
  const examples = `a number with an optional suffix, such as ${isCpu ? '500m or 2' : '512Mi or 2G'}`;
  return {
    code: 'invalid-value',
    predicate: 'is not a quantity',
    hint: `write ${listWords(guesses, 'or') || examples}`,
    changes: guesses.map(setTo),
  };
}
