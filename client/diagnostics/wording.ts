// Names objects, fields and values in messages.
import { getString } from '../../apiserver/apimachinery/field-accessors.ts';
import { stringifyJson } from '../../apiserver/apimachinery/json/json.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
} from '../../apiserver/apimachinery/kube-object.ts';
import { shorten } from '../../runtime/text/shorten.ts';
import { closestTo } from '../../runtime/text/suggest.ts';
import type { FieldPath } from './problem.ts';
import { isPublicField, maskMalformedKey } from './secrets.ts';

const maxQuotedLength = 70;
const maxListed = 12;

export const abbreviate = (text: string, maxLength = maxQuotedLength): string =>
  shorten(text, maxLength, '...');

export const quote = (value: Json): string =>
  typeof value === 'string' ? JSON.stringify(abbreviate(value)) : abbreviate(stringifyJson(value));

/** Returns `a, b or c`. */
export function listWords(words: readonly string[], conjunction: 'and' | 'or'): string {
  const listed =
    words.length > maxListed + 1
      ? [...words.slice(0, maxListed), `${words.length - maxListed} more`]
      : words;
  return listed.length < 2
    ? listed.join('')
    : `${listed.slice(0, -1).join(', ')} ${conjunction} ${listed.at(-1) ?? ''}`;
}

export function describeType(value: Json): string {
  if (value === null) return 'empty';
  if (Array.isArray(value)) return 'a list';
  if (isJsonObject(value)) return 'a map';
  return typeof value === 'bigint' ? 'a number' : `a ${typeof value}`;
}

/** Returns a hint if the text seems to be meant for a program that replaces a part of it. */
export function templateHint(text: string): string | undefined {
  if (text.includes('{{')) return 'is this a template that has not been rendered?';
  // Flux replaces only the form with braces, and Kubernetes expands `$(NAME)` only in a few fields.
  return /\$[A-Z_][A-Z\d_]*\b/.test(text)
    ? 'it looks like a variable; replace it first, or write it as ${NAME} to leave it unchecked'
    : undefined;
}

/** Drops case and separators, so that `image_pull_policy` equals `imagePullPolicy`. */
export const foldName = (name: string): string =>
  name.toLowerCase().replaceAll(/[-_\s\u200b]/g, '');

/** Returns the name of which `word` is most likely a misspelling. */
export function findMisspelled(word: string, names: readonly string[]): string | undefined {
  const folded = names.map(foldName);
  const target = foldName(word);
  // A tie goes to the earlier name, and a typo is rarely in the first letter.
  const differsAtStart = (name: string): number => Number(!name.startsWith(target.charAt(0)));
  const closest = closestTo(
    target,
    folded.toSorted((a, b) => differsAtStart(a) - differsAtStart(b)),
  );
  return closest === undefined ? undefined : names[folded.indexOf(closest)];
}

/** The object that messages are about. */
export class Subject {
  /** The object as it is written. */
  readonly object: JsonObject;
  readonly #document: { readonly holdsSecret: boolean };

  constructor(object: JsonObject, document: { readonly holdsSecret: boolean }) {
    this.object = object;
    this.#document = document;
  }

  /** Such as `Deployment web`. */
  get label(): string {
    const kind = getString(this.object, 'kind') || 'object';
    const name =
      getString(this.object, 'metadata', 'name') ||
      getString(this.object, 'metadata', 'generateName');
    return abbreviate(name === '' ? `the ${kind}` : `${kind} ${name}`, 2 * maxQuotedLength);
  }

  /** Whether a message may repeat the value of the field. */
  mayShow(path: FieldPath): boolean {
    return isPublicField(path) || !this.#document.holdsSecret;
  }

  key(key: string): string {
    return abbreviate(this.#document.holdsSecret ? maskMalformedKey(key) : key);
  }

  /** Returns the end of a path, which is enough beside a position: `env[1].value`. */
  shortPath(path: FieldPath): string {
    const lastIndex = path.findLastIndex((key) => typeof key === 'number');
    const start = path.length - lastIndex > 2 ? lastIndex + 1 : Math.max(lastIndex - 1, 0);
    const steps = path.slice(start).map((key) => (typeof key === 'string' ? this.key(key) : key));
    const format = (key: string | number): string =>
      typeof key === 'number' || key.includes('.') ? `[${key}]` : `.${key}`;
    return steps.map(format).join('').replace(/^\./, '');
  }

  /** Such as `env[1].value of Deployment web`. */
  field(path: FieldPath): string {
    if (path.length === 0) return this.label;
    const name = this.shortPath(path);
    return `${name === 'spec' || name === 'metadata' ? 'the ' : ''}${name} of ${this.label}`;
  }
}
