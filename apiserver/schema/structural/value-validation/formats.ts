// Checks for the string formats that a CRD schema may use, as listed by kube-openapi's strfmt and
// apiextensions. As in kube-apiserver, other formats are not checked.
import { parseCidr, parseIp } from '../../../apimachinery/ip.js';
import { ownValue } from '../../../apimachinery/json/json.js';
import {
  validateDns1123Label,
  validateDns1123Subdomain,
} from '../../../apimachinery/validation/names.js';
import { isRfc3339 } from '../../../apimachinery/time.js';
import { isRequestUri } from '../../../apimachinery/go-url.js';

type Check = (text: string) => boolean;

const matching =
  (pattern: RegExp): Check =>
  (text) =>
    pattern.test(text);

const uuid = (version: string, variant = '[0-9a-f]'): Check =>
  matching(
    new RegExp(
      `^[0-9a-f]{8}-?[0-9a-f]{4}-?${version}[0-9a-f]{3}-?${variant}[0-9a-f]{3}-?[0-9a-f]{12}$`,
      'i',
    ),
  );

const date: Check = (text) => /^\d{4}-\d\d-\d\d$/.test(text) && isRfc3339(`${text}T00:00:00Z`);

/**
 * Strips hyphens and spaces. Callers check the digit count first, because the input may be huge.
 */
const isbnDigits = (text: string): string => text.replaceAll(/[\s-]+/g, '');

function isbn10(text: string): boolean {
  if (!/^[\s-]*(?:\d[\s-]*){9}[\dX][\s-]*$/.test(text)) return false;
  const digits = isbnDigits(text);
  const sum = Array.from(digits).reduce(
    (total, digit, index) => total + (10 - index) * (digit === 'X' ? 10 : Number(digit)),
    0,
  );
  return sum % 11 === 0;
}

function isbn13(text: string): boolean {
  if (!/^[\s-]*(?:\d[\s-]*){13}$/.test(text)) return false;
  const digits = isbnDigits(text);
  const sum = Array.from(digits).reduce(
    (total, digit, index) => total + Number(digit) * (index % 2 === 0 ? 1 : 3),
    0,
  );
  return sum % 10 === 0;
}

/** The Luhn checksum. */
function creditCard(text: string): boolean {
  if (!/^(?:\D*\d){13,19}\D*$/.test(text)) return false;
  const digits = text.replaceAll(/\D+/g, '');
  const sum = Array.from(digits)
    .reverse()
    .reduce((total, digit, index) => {
      const value = Number(digit) * (index % 2 === 0 ? 1 : 2);
      return total + (value > 9 ? value - 9 : value);
    }, 0);
  return sum % 10 === 0;
}

const hostname: Check = (text) =>
  text.length <= 255 &&
  /^[a-zA-Z0-9_]([a-zA-Z0-9_-]{0,62})(\.[a-zA-Z0-9_]([a-zA-Z0-9_-]{0,62}))*\.?$/.test(text);

/** Go's durations and those with words: `3h2m`, `5 days`. */
const unit =
  '(?:ns|us|µs|μs|ms|s|m|h|d|w|nanos?|micros?|millis?|sec(?:ond)?s?|min(?:ute)?s?|hours?|hrs?|days?|weeks?|wks?)';
const duration = matching(new RegExp(`^(?:0|[+-]?(?:\\d+(?:\\.\\d*)?\\s*${unit}\\s*)+)$`));

const formats: Readonly<Record<string, Check>> = {
  bsonobjectid: matching(/^[0-9a-f]{24}$/i),
  byte: (text) => text.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(text),
  cidr: (text) => parseCidr(text) !== undefined,
  creditcard: creditCard,
  date,
  'date-time': isRfc3339,
  datetime: isRfc3339,
  duration,
  email: matching(/^[^\s@<>()[\],;:"]+@[^\s@<>()[\],;:"]+$/),
  hexcolor: matching(/^#?([0-9a-f]{3}|[0-9a-f]{6})$/i),
  hostname,
  ipv4: (text) => parseIp(text)?.family === 4,
  ipv6: (text) => parseIp(text)?.family === 6,
  isbn: (text) => isbn10(text) || isbn13(text),
  isbn10,
  isbn13,
  'k8s-long-name': (text) => validateDns1123Subdomain(text).length === 0,
  'k8s-short-name': (text) => validateDns1123Label(text).length === 0,
  mac: matching(
    /^([0-9a-f]{2}([:-])[0-9a-f]{2}(\2[0-9a-f]{2}){4}|[0-9a-f]{4}(\.[0-9a-f]{4}){2})$/i,
  ),
  password: () => true,
  rgbcolor: matching(
    /^rgb\(\s*(\d|[1-9]\d|1\d\d|2[0-4]\d|25[0-5])\s*,\s*(\d|[1-9]\d|1\d\d|2[0-4]\d|25[0-5])\s*,\s*(\d|[1-9]\d|1\d\d|2[0-4]\d|25[0-5])\s*\)$/,
  ),
  ssn: matching(/^\d{3}[- ]?\d{2}[- ]?\d{4}$/),
  uri: isRequestUri,
  uuid: uuid('[0-9a-f]'),
  uuid3: uuid('3'),
  uuid4: uuid('4', '[89ab]'),
  uuid5: uuid('5', '[89ab]'),
};

/** Returns undefined if the format is not checked. */
export const formatCheck = (name: string): Check | undefined => ownValue(formats, name);
