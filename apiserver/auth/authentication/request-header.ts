// Request header authentication (--requestheader-*). A front proxy authenticates with a client
// certificate and names the user in headers.
import type { UserInfo } from '../../apimachinery/user-info.ts';
import { withAuthenticatedGroup } from './implied-groups.ts';

export interface FrontProxyOptions {
  /** The common names that a proxy may have. An empty list allows any name. */
  readonly allowedNames: readonly string[];
  /** Lowercase header names. For the user name and the UID, the first non-empty header wins. */
  readonly userHeaders: readonly string[];
  readonly uidHeaders: readonly string[];
  readonly groupHeaders: readonly string[];
  readonly extraPrefixes: readonly string[];
}

/** Headers by lowercase name, with the values of a repeated header kept separate. */
export type DistinctHeaders = Readonly<Record<string, string[] | undefined>>;

export class FrontProxy {
  readonly #options: FrontProxyOptions;

  constructor(options: FrontProxyOptions) {
    this.#options = options;
  }

  isAllowed(commonName: string): boolean {
    const { allowedNames } = this.#options;
    return allowedNames.length === 0 || allowedNames.includes(commonName);
  }

  /** Returns the user that the headers name, or undefined if they name none. */
  userOf(headers: DistinctHeaders): UserInfo | undefined {
    const { userHeaders, uidHeaders, groupHeaders, extraPrefixes } = this.#options;
    // As in kube-apiserver, only a header's first value counts, even if it is empty.
    const first = (names: readonly string[]): string =>
      names
        .map((name) => decodeHeaderValues(headers[name])[0] ?? '')
        .find((value) => value !== '') ?? '';
    const name = first(userHeaders);
    if (name === '') return undefined;
    const groups = groupHeaders
      .flatMap((header) => decodeHeaderValues(headers[header]))
      .filter((group) => group !== '');
    const extra = extraFromHeaders(headers, extraPrefixes);
    return { name, uid: first(uidHeaders), groups: withAuthenticatedGroup(name, groups), extra };
  }
}

/** Decodes header values as UTF-8. Node.js reads them as Latin-1. */
export const decodeHeaderValues = (values: readonly string[] = []): readonly string[] =>
  values.map((value) => Buffer.from(value, 'latin1').toString());

/**
 * Reads a user's extra fields from the headers that have one of the prefixes. Keys that decode to
 * the same string, such as `a` and `%61`, are merged.
 */
export function extraFromHeaders(
  headers: DistinctHeaders,
  prefixes: readonly string[],
): Readonly<Record<string, readonly string[]>> {
  const extra = new Map<string, readonly string[]>();
  for (const prefix of prefixes)
    for (const [header, values] of Object.entries(headers)) {
      if (!header.startsWith(prefix)) continue;
      const key = unescapeKey(header.slice(prefix.length));
      extra.set(key, [...(extra.get(key) ?? []), ...decodeHeaderValues(values)]);
    }
  return Object.fromEntries(extra);
}

/** Extra keys are percent-encoded, because header names cannot contain every character. */
function unescapeKey(key: string): string {
  try {
    return decodeURIComponent(key);
  } catch {
    return key;
  }
}
