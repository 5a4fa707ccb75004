// Request header authentication (--requestheader-*). A front proxy authenticates with a client
// certificate and names the user in headers.
import type { UserInfo } from '../object/user-info.js';
import { authenticated } from './implied-groups.js';

export interface FrontProxyRules {
  /** The common names that a proxy may have. An empty list allows any name. */
  readonly allowedNames: readonly string[];
  /** Names of headers, in lower case; of several the first that is there counts. */
  readonly userHeaders: readonly string[];
  readonly uidHeaders: readonly string[];
  readonly groupHeaders: readonly string[];
  readonly extraPrefixes: readonly string[];
}

/** By names in lower case, repeated headers apart. */
export type DistinctHeaders = Readonly<Record<string, string[] | undefined>>;

export class FrontProxy {
  readonly #rules: FrontProxyRules;

  constructor(rules: FrontProxyRules) {
    this.#rules = rules;
  }

  isAllowed(commonName: string): boolean {
    const { allowedNames } = this.#rules;
    return allowedNames.length === 0 || allowedNames.includes(commonName);
  }

  /** Undefined: the headers name nobody. */
  userOf(headers: DistinctHeaders): UserInfo | undefined {
    const { userHeaders, uidHeaders, groupHeaders, extraPrefixes } = this.#rules;
    const first = (names: readonly string[]): string =>
      names.flatMap((name) => headerTexts(headers[name])).find((value) => value !== '') ?? '';
    const name = first(userHeaders);
    if (name === '') return undefined;
    const groups = groupHeaders
      .flatMap((header) => headerTexts(headers[header]))
      .filter((group) => group !== '');
    const extra = extraIn(headers, extraPrefixes);
    return { name, uid: first(uidHeaders), groups: authenticated(name, groups), extra };
  }
}

/** What is sent as UTF-8, as names are, Node reads as Latin-1. */
export const headerTexts = (values: readonly string[] = []): readonly string[] =>
  values.map((value) => Buffer.from(value, 'latin1').toString());

/**
 * Further facts about a user, from headers whose names begin so. Names that read the same, as `a` and `%61`, are one key with the values
 * of both.
 */
export function extraIn(
  headers: DistinctHeaders,
  prefixes: readonly string[],
): Readonly<Record<string, readonly string[]>> {
  const extra = new Map<string, readonly string[]>();
  for (const prefix of prefixes)
    for (const [header, values] of Object.entries(headers)) {
      if (!header.startsWith(prefix)) continue;
      const key = unescapeKey(header.slice(prefix.length));
      extra.set(key, [...(extra.get(key) ?? []), ...headerTexts(values)]);
    }
  return Object.fromEntries(extra);
}

/** Keys of extra facts travel percent-encoded because header names cannot hold every character. */
function unescapeKey(key: string): string {
  try {
    return decodeURIComponent(key);
  } catch {
    return key;
  }
}
