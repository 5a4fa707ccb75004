// FieldsV1 path elements: `f:name` is a field, `k:{"name":"nginx"}` an item of a keyed list,
// `v:"x"` an item of a set, and `i:0` an index. Elements use canonical JSON, as Go encodes it, so
// equal elements are equal strings.
import { goJson } from '../../apimachinery/json/go-json.ts';
import { compareAscending } from '../../../runtime/collections/compare.ts';
import { parseJson } from '../../apimachinery/json/json.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  isJsonNumber,
} from '../../apimachinery/kube-object.ts';
import { quote } from '../../apimachinery/api-error.ts';
import { compareUtf8, isInByteOrder } from '../../apimachinery/utf8-compare.ts';
import { sortedEntries } from './go-format.ts';

export const fieldElement = (name: string): string => `f:${name}`;

export const keyElement = (keys: JsonObject): string => `k:${goJson(keys)}`;

export const valueElement = (value: Json): string => `v:${goJson(value)}`;

export const isField = (element: string): boolean => element.startsWith('f:');

export const fieldName = (element: string): string => element.slice(2);

/**
 * Canonicalizes an element sent by a client. Returns undefined for an unknown element type, which
 * is ignored.
 * @throws if the element is malformed.
 */
export function canonicalElement(text: string): string | undefined {
  if (text.length < 2) throw new Error('key must be 2 characters long');
  if (text[1] !== ':') throw new Error(`missing colon: ${text}`);
  switch (text[0]) {
    case 'f':
      return text;
    case 'v':
      return valueElement(parseJson(text.slice(2)));
    case 'k': {
      const keys = parseJson(text.slice(2));
      if (!isJsonObject(keys)) throw new Error(`not an object: ${text}`);
      return keyElement(keys);
    }
    case 'i':
      if (!/^-?\d{1,15}$/.test(text.slice(2))) throw new Error(`not an index: ${text}`);
      return `i:${Number(text.slice(2))}`;
    default:
      return undefined;
  }
}

/** Formats an element for conflicts and errors: `.name`, `[name="nginx"]`, `[="x"]` or `[0]`. */
export function displayElement(element: string): string {
  const rest = element.slice(2);
  switch (element[0]) {
    case 'f':
      return `.${rest}`;
    case 'k': {
      const keys = parseJson(rest);
      const parts = isJsonObject(keys) ? sortedEntries(keys) : [];
      return `[${parts.map(([name, value]) => `${name}=${displayValue(value)}`).join(',')}]`;
    }
    case 'v':
      return `[=${displayValue(parseJson(rest))}]`;
    default:
      return `[${rest}]`;
  }
}

export const displayPath = (path: readonly string[]): string => path.map(displayElement).join('');

function displayValue(value: Json): string {
  if (typeof value === 'string') return quote(value);
  if (Array.isArray(value)) return `[${value.map(displayValue).join(',')}]`;
  if (!isJsonObject(value)) return String(value);
  return sortedEntries(value)
    .map(([name, fieldValue]) => `${name}=${displayValue(fieldValue)}`)
    .join('');
}

const kindOrder = '.fkvi';

/** Sorts fields by name, then keyed items by key, then set items by value, then indexes. */
export function sortElements(elements: readonly string[]): string[] {
  if (elements.length < 2) return [...elements];
  if (elements.every((element) => isField(element) || element === '.' || plainKey.test(element)))
    return isInByteOrder(elements) ? [...elements] : [...elements].sort(compareUtf8);
  return elements
    .map(toSortable)
    .sort(compareSortable)
    .map(({ element }) => element);
}

interface SortableElement {
  readonly element: string;
  readonly kind: number;
  /** The keys of a keyed list item. */
  readonly keys: Keys | undefined;
  readonly value: Json;
}

type Keys = readonly (readonly [string, Json])[];

function toSortable(element: string): SortableElement {
  const value = elementValue(element);
  const keys = isJsonObject(value) ? sortedEntries(value) : undefined;
  return { element, kind: kindOrder.indexOf(element.charAt(0)), keys, value };
}

/** Matches a single key with a simple string value. Such elements can be sorted as strings. */
const plainKey = /^k:\{"\w+":"[\w./-]*"\}$/;

function elementValue(element: string): Json {
  const rest = element.slice(2);
  return isField(element) || element === '.' ? rest : parseJson(rest);
}

function compareSortable(a: SortableElement, b: SortableElement): number {
  if (a.kind !== b.kind) return a.kind - b.kind;
  return a.keys !== undefined && b.keys !== undefined
    ? compareKeys(a.keys, b.keys)
    : compareScalars(a.value, b.value);
}

function compareKeys(left: Keys, right: Keys): number {
  for (const [index, [leftName, leftValue]] of left.entries()) {
    const other = right[index];
    if (other === undefined) break;
    const [rightName, rightValue] = other;
    const order = compareUtf8(leftName, rightName) || compareScalars(leftValue, rightValue);
    if (order !== 0) return order;
  }
  return left.length - right.length;
}

/** Orders numbers first, then strings, then booleans, then everything else. */
function compareScalars(a: Json, b: Json): number {
  const order = scalarRank(a) - scalarRank(b);
  if (order !== 0) return order;
  if (typeof a === 'string' && typeof b === 'string') return compareUtf8(a, b);
  if (isJsonNumber(a) && isJsonNumber(b)) return compareAscending(a, b);
  return compareUtf8(goJson(a), goJson(b));
}

const scalarRank = (value: Json): number =>
  isJsonNumber(value) ? 0 : typeof value === 'string' ? 1 : typeof value === 'boolean' ? 2 : 3;
