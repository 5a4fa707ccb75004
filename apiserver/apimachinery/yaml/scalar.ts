// Resolves YAML scalars by the YAML 1.1 rules that Kubernetes uses: `yes` is true, `0777` is octal,
// `1_000` is a number, and a date stays a string.
import { integerFromText } from '../json/json.ts';
import type { Json } from '../kube-object.ts';

const keywords = new Map<string, Json>();
for (const word of ['', '~', 'null', 'Null', 'NULL']) keywords.set(word, null);
for (const word of ['y', 'Y', 'yes', 'Yes', 'YES', 'true', 'True', 'TRUE', 'on', 'On', 'ON'])
  keywords.set(word, true);
for (const word of ['n', 'N', 'no', 'No', 'NO', 'false', 'False', 'FALSE', 'off', 'Off', 'OFF'])
  keywords.set(word, false);
const maxKeywordLength = 5;

/** Most numbers are short, and a double holds 15 digits exactly. */
const shortInteger = /^(?:0|-?[1-9]\d{0,14})$/;
/** The digit counts are enough for 64 bits. They keep BigInt away from huge inputs. */
const integer = /^([-+]?)(0x0*[\da-f]{1,16}|0b0*[01]{1,64}|0o?0*[0-7]{1,22}|0|[1-9]\d{0,19})$/i;
const float = /^[-+]?(?:\.\d+|\d+(?:\.\d*)?)(?:[eE][-+]?\d+)?$/;
const nonFinite = /^(?:[-+]?\.(?:inf|Inf|INF)|\.(?:nan|NaN|NAN))$/;
const base64 = /^[A-Za-z\d+/]*={0,2}$/;

/** Returns undefined for a scalar that does not fit its tag, or that JSON cannot hold (`.inf`). */
export function resolveScalar(text: string, isPlain: boolean, tag?: string): Json | undefined {
  if (tag === undefined) return isPlain ? resolvePlain(text) : text;
  if (tag === 'binary') return decodeBinary(text);
  if (tag === 'timestamp') return /^\d{4}-\d\d?-\d\d?(?:$|[Tt ])/.test(text) ? text : undefined;
  if (tag === 'int') return resolveInteger(text.replaceAll('_', ''));
  const value = resolvePlain(text);
  if (tag === 'null') return value === null ? null : undefined;
  if (tag === 'bool') return typeof value === 'boolean' ? value : undefined;
  if (tag !== 'float') return text;
  return typeof value === 'number' || typeof value === 'bigint' ? Number(value) : undefined;
}

function resolvePlain(text: string): Json | undefined {
  const keyword = text.length > maxKeywordLength ? undefined : keywords.get(text);
  if (keyword !== undefined) return keyword;
  if (!/^[-+.\d]/.test(text)) return text;
  if (shortInteger.test(text)) return Number(text);
  if (nonFinite.test(text)) return undefined;
  // After a leading dot, an underscore counts only between two digits.
  const digits = text.replaceAll(text.startsWith('.') ? /(?<=\d)_(?=\d)/g : '_', '');
  const exact = resolveInteger(digits);
  if (exact !== undefined) return exact;
  // A float that overflows, such as the commit hash 12e45678, is a string.
  return float.test(digits) && Number.isFinite(Number(digits)) ? Number(digits) : text;
}

function resolveInteger(text: string): number | bigint | undefined {
  const [, sign, digits] = integer.exec(text) ?? [];
  if (digits === undefined) return undefined;
  const magnitude = BigInt(digits.replace(/^0(?=\d)/, '0o'));
  const value = sign === '-' ? -magnitude : magnitude;
  const fitted = sign === '' ? BigInt.asUintN(64, value) : BigInt.asIntN(64, value);
  return fitted === value ? integerFromText(String(value)) : undefined;
}

function decodeBinary(text: string): string | undefined {
  const encoded = text.replaceAll(/[\r\n]/g, '');
  if (encoded.length % 4 !== 0 || !base64.test(encoded)) return undefined;
  return Buffer.from(encoded, 'base64').toString();
}

/** Converts a mapping key to the string that JSON needs. Returns undefined if there is none. */
export function resolveKey(key: Json): string | undefined {
  if (typeof key === 'object') return undefined;
  return typeof key === 'number' && !Number.isSafeInteger(key) ? formatFloatKey(key) : String(key);
}

/** Kubernetes prints a float key with the fewest digits that identify it in single precision. */
function formatFloatKey(key: number): string {
  const single = Math.fround(key);
  if (!Number.isFinite(single)) return single > 0 ? '.inf' : '-.inf';
  let precision = 1;
  while (Math.fround(Number(single.toPrecision(precision))) !== single) precision++;
  const shortest = Number(single.toPrecision(precision));
  if (Math.abs(shortest) >= 1e-4 && Math.abs(shortest) < 1e6) return String(shortest);
  return shortest.toExponential().replace(/(?<=e[-+])\d$/, '0$&');
}
