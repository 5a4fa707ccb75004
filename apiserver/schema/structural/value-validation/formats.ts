// The formats that a CRD schema may use, as listed by kube-openapi's strfmt and
// apiextensions. As in kube-apiserver, other formats are not checked.
import { parseIp, parseLegacyCidr, parseLegacyIp } from '../../../apimachinery/ip.ts';
import { ownValue } from '../../../apimachinery/json/json.ts';
import {
  validateDns1123Label,
  validateDns1123Subdomain,
} from '../../../apimachinery/validation/names.ts';
import { isRfc3339 } from '../../../apimachinery/time.ts';
import { isRequestUri } from '../../../apimachinery/go-url.ts';
import type { SchemaNode } from '../../../apimachinery/schema-node.ts';
import { defaultRelease, type Release } from '../../../releases/release.ts';
import { parseDurationFormat } from './duration-format.ts';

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

/** RFC 3339 allows `t` and `z` in lower case. */
const dateTime: Check = (text) => isRfc3339(text) || isRfc3339(text.toUpperCase());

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

const isLabel = (label: string): boolean =>
  Buffer.byteLength(label) <= 63 && /^(?!-)[-\d\p{L}\p{S}]+(?<!-)$/u.test(label);

/**
 * kube-apiserver is stricter than RFC 1034: the last of several labels has only letters, and a single
 * label may have a hyphen only as its second character. So `my-host` is invalid, and `a-` is valid.
 */
function hostname(text: string): boolean {
  if (Buffer.byteLength(text) > 255) return false;
  const labels = text.split('.');
  if (labels.length > 1) return labels.every(isLabel) && /\.\p{L}{2,}$/u.test(text);
  return Buffer.byteLength(text) <= 63 && /^[\d\p{L}\p{S}]-?[\d\p{L}\p{S}]*$/u.test(text);
}

/** RFC 5322's dot-atom: words without special characters, joined by single dots. */
const isDotAtom = (text: string): boolean => !/^$|^\.|\.\.|\.$|[\s@<>()[\],;:"]/.test(text);

/** An address, which may be in angle brackets after a display name. */
export function isEmailAddress(text: string): boolean {
  const address = /^(?:"[^"]*" *|[^@<>[\],;:"]*)<([^<>]*)>$/.exec(text)?.[1] ?? text;
  const [, quoted, local = '', domain = ''] =
    /^ *(?:("[^"]+")|([^ @]+))@([^ ]+) *$/.exec(address) ?? [];
  return (quoted !== undefined || isDotAtom(local)) && isDotAtom(domain);
}

/** An EUI-48, an EUI-64 or an InfiniBand address. */
const mac: Check = (text) =>
  text.length < 60 &&
  /^(?:[\da-f]{2}([:-])(?:[\da-f]{2}\1)+[\da-f]{2}|(?:[\da-f]{4}\.)+[\da-f]{4})$/i.test(text) &&
  [6, 8, 20].includes(text.replaceAll(/[:.-]/g, '').length / 2);

/** Kubernetes 1.36 is built with Go 1.26, whose net.ParseMAC needs no separators. */
const macOrHexDigits: Check = (text) =>
  mac(text) || ([12, 16, 40].includes(text.length) && /^[\da-f]+$/i.test(text));

const formats: Readonly<Record<string, Check>> = {
  bsonobjectid: matching(/^[0-9a-f]{24}$/i),
  byte: (text) => text.length % 4 === 0 && /^[A-Za-z0-9+/]+={0,2}$/.test(text),
  cidr: (text) => parseLegacyCidr(text) !== undefined,
  creditcard: creditCard,
  date,
  'date-time': dateTime,
  datetime: dateTime,
  duration: (text) => parseDurationFormat(text) !== undefined,
  email: isEmailAddress,
  hexcolor: matching(/^#?([0-9a-f]{3}|[0-9a-f]{6})$/i),
  hostname,
  ipv4: (text) => text.includes('.') && parseLegacyIp(text) !== undefined,
  ipv6: (text) => text.includes(':') && parseIp(text) !== undefined,
  isbn: (text) => isbn10(text) || isbn13(text),
  isbn10,
  isbn13,
  'k8s-long-name': (text) => validateDns1123Subdomain(text).length === 0,
  'k8s-short-name': (text) => validateDns1123Label(text).length === 0,
  mac,
  password: () => true,
  rgbcolor: matching(
    /^rgb\(\s*(\d|[1-9]\d|1\d\d|2[0-4]\d|25[0-5])\s*,\s*(\d|[1-9]\d|1\d\d|2[0-4]\d|25[0-5])\s*,\s*(\d|[1-9]\d|1\d\d|2[0-4]\d|25[0-5])\s*\)$/,
  ),
  ssn: matching(/^\d{3}[- ]\d{2}[- ]\d{4}$/),
  uri: isRequestUri,
  uuid: uuid('[0-9a-f]'),
  uuid3: uuid('3'),
  uuid4: uuid('4', '[89ab]'),
  uuid5: uuid('5', '[89ab]'),
};

/** Returns undefined if the release does not check strings against the format. */
export function formatCheck(name: string, release = defaultRelease): Check | undefined {
  if (name === 'mac' && release.hasRule(36)) return macOrHexDigits;
  // Like a CEL library, a format is usable one release after the one that introduces it.
  return name.startsWith('k8s-') && !release.hasRule(35) ? undefined : ownValue(formats, name);
}

const numberFormats: Readonly<Record<string, readonly string[]>> = {
  integer: ['int32', 'int64'],
  number: ['float', 'double'],
};

/** Returns the format of an integer or a number if the release enforces it, as 1.36 does. */
export function numberFormat(
  { type, format = '' }: SchemaNode,
  release: Release,
): string | undefined {
  const isKnown = ownValue(numberFormats, type ?? '')?.includes(format) === true;
  return isKnown && release.hasRule(36) ? format : undefined;
}

/** Whether a CRD gets a warning for the node's format. Before 1.36, only a string's format counts. */
export function hasUnrecognizedFormat(node: SchemaNode, release: Release): boolean {
  const { type = '', format = '' } = node;
  if (format === '' || !release.hasRule(type === 'string' ? 34 : 36)) return false;
  const isString = type === 'string' || type === '';
  return (isString ? formatCheck(format, release) : numberFormat(node, release)) === undefined;
}
