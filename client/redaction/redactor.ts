// Removes Secret values, tokens and private keys from the text and the objects of a report.
import { stripVTControlCharacters } from 'node:util';
import { getString, getStringMap } from '../../apiserver/apimachinery/field-accessors.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
} from '../../apiserver/apimachinery/kube-object.ts';
import { append } from '../../runtime/collections/collections.ts';
import { encodingsOf, partsOf } from './secret-forms.ts';
import { escapeRegExp } from '../../runtime/text/escape-regexp.ts';

/** A shorter value is hidden in its Secret, but cannot be recognized in other text. */
const minLength = 4;
/** A shorter value is replaced only as a whole word, so that `admin` leaves `cluster-admin` alone. */
const minSubstringLength = 8;
/** A shorter text has not been cut off. */
const minCutLength = 256;
const hidden = '[redacted]';

/** Credentials that are recognized by their form. A first group is kept. */
const credentialPatterns: readonly RegExp[] = [
  /()-----BEGIN [A-Z ]*PRIVATE KEY-----[^]*?(?:-----END [A-Z ]*PRIVATE KEY-----|$)/g,
  // The last lines of a command's output can start in the middle of a key.
  /()(?:^[\w+/=]+\n){1,200}-----END [A-Z ]*PRIVATE KEY-----/gm,
  // The base64 form of PEM, as in a kubeconfig.
  /()LS0tLS1CRUdJTi[\w+/=]*/g,
  /()\beyJ[\w-]{8,}\.[\w-]+\.?[\w-]*/g,
  /(\bBearer )[\w.~+/=-]{8,}/g,
  // A known password in the middle has already been replaced with its label.
  /(\bAuthorization\W{1,6}Basic )(?:[\w+/=]|\[Secret [^\]]+\])+/gi,
  /(:\/\/[^\s/:@]{0,200}:)[^\s/@[]+(?=@)/g,
  /((?:password|passwd|token|(?:api|private|secret|access)[-_]?key)(?:=|["']?: ?["']|["'],\s*["']?value["']?: ?["']))(?!(?:true|false)["'])[^\s"'&[]+/gi,
  // The rejection of a patch quotes it, and its values were never stored.
  /(patch: Invalid value: )(?=.*\b(?:stringData|data)\b).*/g,
  /(--[\w-]{0,40}(?:password|token) |^ *(?:token|password): )[^\s[]+/gim,
];
/** A start of a value that is this long is removed wherever it is, because any tool may cut it off. */
const minPartLength = 24;
const credentialName =
  /(?:password|passwd|token|(?:api|private|secret|access)[-_]?key|^authorization)$/i;

const mapValues = (object: JsonObject, map: (value: Json, key: string) => Json): JsonObject =>
  Object.fromEntries(
    Object.entries(object).map(([key, value]) => [
      key,
      value === undefined ? value : map(value, key),
    ]),
  );

const toWords = (name: string): string => ` ${name.replace(/[.-]/g, ' ')} `;

/** These fields identify an object, so they are never searched for a value. */
const identityFields = ['apiVersion', 'kind'];
const metadataIdentityFields = ['name', 'generateName', 'namespace', 'uid', 'ownerReferences'];

export interface RedactorOptions {
  /**
   * Whether a value is also replaced outside its Secret. Default: true. A replacement shows that the
   * value equals the text in that place, which a reader may know.
   */
  readonly searchesText?: boolean;
}

export class Redactor {
  /** The replacement of each form of each known value. It names the value's source. */
  readonly #labels = new Map<string, string>();
  /** The values of each key of each Secret, oldest first and in base64. */
  readonly #valuesBySource = new Map<string, string[]>();
  /** The known values by their first characters, longest first. */
  readonly #byPrefix = new Map<string, string[]>();
  readonly #prefixes: RegExp | undefined;
  readonly #names: ReadonlySet<string>;
  /** Each word has a space on both sides, and each name a line of its own. */
  readonly #wordsOfNames: string;
  readonly #searchesText: boolean;

  /**
   * @param secrets Secret objects, oldest first.
   * @param names The identifiers that the reader sees. A value that is part of one, such as the user
   *   name `postgres`, is not searched for, because replacing it would give it away.
   */
  constructor(
    secrets: Iterable<Json | undefined>,
    names: Iterable<string> = [],
    { searchesText = true }: RedactorOptions = {},
  ) {
    this.#searchesText = searchesText;
    this.#names = new Set(names);
    this.#wordsOfNames = [...this.#names].map(toWords).join('\n');
    for (const secret of secrets) if (isJsonObject(secret)) this.#learn(secret);
    for (const value of [...this.#labels.keys()].sort((a, b) => b.length - a.length)) {
      if (value.length < minLength || /^(?:true|false|null)$/.test(value)) continue;
      append(this.#byPrefix, value.slice(0, minLength), value);
    }
    const escaped = [...this.#byPrefix.keys()].map(escapeRegExp);
    this.#prefixes = escaped.length > 0 ? new RegExp(`(?=${escaped.join('|')})`, 'g') : undefined;
  }

  #learn(secret: JsonObject): void {
    for (const [key, value] of Object.entries(getStringMap(secret, 'data'))) {
      const source = sourceOf(secret, key);
      if (this.#valuesBySource.get(source)?.includes(value) === true) continue;
      append(this.#valuesBySource, source, value);
      if (this.#searchesText) this.#addForms(value, this.#labelInSecret(source, value));
    }
  }

  #addForms(base64: string, label: string): void {
    if (this.#labels.has(base64)) return;
    const text = Buffer.from(base64, 'base64').toString().trim();
    const parts = partsOf(text).filter((part) => !this.#isPartOfName(part));
    const forms = [base64, base64.replace(/=+$/, ''), ...parts.flatMap(encodingsOf)];
    for (const form of forms) if (!this.#labels.has(form)) this.#labels.set(form, label);
  }

  #isPartOfName(text: string): boolean {
    if (this.#names.has(text)) return true;
    return /^[a-z\d.-]+$/.test(text) && this.#wordsOfNames.includes(toWords(text));
  }

  text(original: string): string {
    // A color code in the middle of a value would hide it from the search.
    const plain = original.includes('\x1b') ? stripVTControlCharacters(original) : original;
    return credentialPatterns.reduce(
      (text, pattern) => text.replace(pattern, `$1${hidden}`),
      this.#replaceEnds(this.#replaceKnown(plain)),
    );
  }

  #replaceKnown(text: string): string {
    if (this.#prefixes === undefined) return text;
    let result = '';
    let end = 0;
    for (const { index } of text.matchAll(this.#prefixes)) {
      for (const value of this.#byPrefix.get(text.slice(index, index + minLength)) ?? []) {
        const length = matchLength(text, index, value);
        if (length === 0 || index + length <= end) continue;
        result += text.slice(end, index) + (this.#labels.get(value) ?? hidden);
        end = index + length;
      }
    }
    return result + text.slice(end);
  }

  /** Replaces the rest of a value whose start was cut off, as in `…se-battery@db:5432`. */
  #replaceEnds(text: string): string {
    const [first = '', ...parts] = text.split(/(?<=\u2026)/);
    return first + parts.map((part) => this.#replaceEndAtStart(part)).join('');
  }

  #replaceEndAtStart(text: string): string {
    const start = text.slice(0, minSubstringLength);
    if (start.length < minSubstringLength) return text;
    for (const [value, label] of this.#labels) {
      const offset = value.indexOf(start, 1);
      const length = offset === -1 ? 0 : matchLength(text, 0, value.slice(offset));
      if (length > 0) return label + text.slice(length);
    }
    return text;
  }

  /**
   * Redacts every string of a Kubernetes object, other than its identity. The keys of a Secret stay,
   * and their labels show which have changed.
   */
  object(value: Json): Json {
    const redacted = this.#redact(value);
    if (!isJsonObject(value) || !isJsonObject(redacted)) return redacted;
    const result = withFieldsOf(value, identityFields, redacted);
    const [metadata, redactedMetadata] = [value['metadata'], redacted['metadata']];
    if (!isJsonObject(metadata) || !isJsonObject(redactedMetadata)) return result;
    return {
      ...result,
      metadata: withFieldsOf(metadata, metadataIdentityFields, redactedMetadata),
    };
  }

  #redact(value: Json): Json {
    if (typeof value === 'string') return this.text(value);
    if (Array.isArray(value)) return value.map((item) => this.#redact(item));
    if (!isJsonObject(value)) return value;
    const isSecret = value['kind'] === 'Secret';
    return mapValues(value, (field, key) => {
      if (isSecret && (key === 'data' || key === 'stringData') && isJsonObject(field))
        return mapValues(field, (item, name) => this.#labelInSecret(sourceOf(value, name), item));
      if (isSecret && key === 'metadata') return this.#redact(this.#withoutCopies(field));
      // An environment variable has its name in another field.
      const name = key === 'value' ? getString(value, 'name') : key;
      const isCredential = typeof field === 'string' && field !== '' && credentialName.test(name);
      return isCredential ? (this.#labels.get(field) ?? hidden) : this.#redact(field);
    });
  }

  /** The label never names another Secret, which would show that the two have the same value. */
  #labelInSecret(source: string, value: Json): string {
    const index = this.#valuesBySource.get(source)?.findIndex((it) => it === value) ?? -1;
    if (index === -1) return hidden;
    return `[Secret ${source}${index > 0 ? ` #${index + 1}` : ''}]`;
  }

  /**
   * Tools such as kubectl, kapp and kopf keep a copy of the whole object in an annotation. A short
   * annotation stays only if it is then searched for the values.
   */
  #withoutCopies(metadata: Json): Json {
    if (!isJsonObject(metadata) || !isJsonObject(metadata['annotations'])) return metadata;
    const annotations = mapValues(metadata['annotations'], (value) => {
      const isShort = typeof value === 'string' && /^[^{\n]{0,100}$/.test(value);
      return isShort && this.#searchesText ? value : hidden;
    });
    return { ...metadata, annotations };
  }
}

const sourceOf = (secret: JsonObject, key: string): string =>
  `${getString(secret, 'metadata', 'name')}/${key}`;

/** Returns `target` with the named fields taken from `source`. */
const withFieldsOf = (
  source: JsonObject,
  names: readonly string[],
  target: JsonObject,
): JsonObject =>
  mapValues(target, (field, key) => (names.includes(key) ? (source[key] ?? field) : field));

/** Returns how many characters at `index` show the value, or its start if the text was shortened. */
function matchLength(text: string, index: number, value: string): number {
  let length = 0;
  while (length < value.length && text[index + length] === value[length]) length += 1;
  const end = index + length;
  if (length < minSubstringLength) {
    const isWord = !/[\w-]/.test(`${text[index - 1] ?? ''}${text[end] ?? ''}`);
    return length === value.length && isWord ? length : 0;
  }
  // Assertion libraries end a long string with an ellipsis, and the request log just cuts it off.
  const isShortened =
    /^(?:\u2026|\.\.\.)/.test(text.slice(end, end + 3)) ||
    (end === text.length && end >= minCutLength);
  return length === value.length || isShortened || length >= minPartLength ? length : 0;
}
