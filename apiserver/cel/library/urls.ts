// The Kubernetes CEL library for URLs.
import { overload, type Library, type CelResult } from '../checker/declarations.ts';
import { abstractType } from '../checker/types.ts';
import { EntryMap, ArrayList } from '../interpreter/collections.ts';
import { CelError, OpaqueValue, type CelValue } from '../interpreter/values.ts';
import { chargeTraversal } from '../interpreter/frame.ts';
import { charsPerWorkUnit } from '../interpreter/string-length.ts';
import { readUrl, type UrlParts } from '../../apimachinery/go-url.ts';

class UrlValue extends OpaqueValue {
  readonly type = abstractType('kubernetes.URL');
  readonly parts: UrlParts;
  constructor(parts: UrlParts) {
    super();
    this.parts = parts;
  }

  equals(other: OpaqueValue): boolean {
    return other instanceof UrlValue && JSON.stringify(other.parts) === JSON.stringify(this.parts);
  }
}

const url = (text: string): CelResult => {
  const parts = readUrl(text);
  return typeof parts === 'string'
    ? new CelError(`URL parse error during conversion from string: ${parts}`)
    : new UrlValue(parts);
};

const hostname = (host: string): string => host.replace(/:\d*$/, '').replace(/^\[(.*)\]$/, '$1');
const port = (host: string): string => /:(\d*)$/.exec(host)?.[1] ?? '';

/** Escapes a path as Go does: characters that are valid in a path stay unchanged. */
function escapePath(path: string): string {
  chargeTraversal(path.length / charsPerWorkUnit);
  return encodeURI(path)
    .replace(/%25([0-9a-fA-F]{2})/g, '%$1')
    .replace(/%5B/g, '[')
    .replace(/%5D/g, ']');
}

const unescapeQuery = (text: string): string => {
  const plain = text.replaceAll('+', ' ');
  try {
    return decodeURIComponent(plain);
  } catch {
    return plain;
  }
};

function getQuery({ parts }: UrlValue): EntryMap {
  chargeTraversal(parts.query.length / charsPerWorkUnit);
  const values = new Map<string, CelValue[]>();
  for (const pair of parts.query.split('&')) {
    if (pair === '' || pair.includes(';')) continue;
    const equalsIndex = pair.indexOf('=');
    const name = unescapeQuery(equalsIndex < 0 ? pair : pair.slice(0, equalsIndex));
    const value = equalsIndex < 0 ? '' : unescapeQuery(pair.slice(equalsIndex + 1));
    const items = values.get(name);
    if (items === undefined) values.set(name, [value]);
    else items.push(value);
  }
  return new EntryMap(
    new Map(
      [...values].map(([name, items]) => [`"${name}`, [name, new ArrayList(items)] as const]),
    ),
  );
}

const componentGetter = (id: string, read: (parts: UrlParts) => string) => [
  overload(id, 'kubernetes.URL.() -> string', (self: UrlValue) => read(self.parts)),
];

export const urlLibrary: Library = {
  url: [overload('string_to_url', '(string) -> kubernetes.URL', url)],
  isURL: [
    overload(
      'is_url_string',
      '(string) -> bool',
      // Charged as work because, unlike url(), its cost does not depend on the string's length.
      (text: string) => {
        chargeTraversal(text.length / charsPerWorkUnit);
        return typeof readUrl(text) !== 'string';
      },
    ),
  ],
  getScheme: componentGetter('url_get_scheme', ({ scheme }) => scheme),
  getHost: componentGetter('url_get_host', ({ host }) => host),
  getHostname: componentGetter('url_get_hostname', ({ host }) => hostname(host)),
  getPort: componentGetter('url_get_port', ({ host }) => port(host)),
  getEscapedPath: componentGetter('url_get_escaped_path', ({ path }) => escapePath(path)),
  getQuery: [overload('url_get_query', 'kubernetes.URL.() -> map<string, list<string>>', getQuery)],
};
