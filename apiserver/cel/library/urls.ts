// The Kubernetes CEL library for URLs.
import { overload, type Library, type Result } from '../checker/declarations.js';
import { abstract } from '../checker/types.js';
import { Entries, Items } from '../interpreter/collections.js';
import { Failure } from '../interpreter/error-value.js';
import { look } from '../interpreter/frame.js';
import { charactersPerLook } from '../interpreter/string-length.js';
import { Foreign, type Value } from '../interpreter/values.js';
import { readUrl, type UrlParts } from '../../apimachinery/go-url.js';

class Url extends Foreign {
  readonly type = abstract('kubernetes.URL');
  readonly parts: UrlParts;
  constructor(parts: UrlParts) {
    super();
    this.parts = parts;
  }

  equals(other: Foreign): boolean {
    return other instanceof Url && JSON.stringify(other.parts) === JSON.stringify(this.parts);
  }
}

const url = (text: string): Result => {
  const parts = readUrl(text);
  return typeof parts === 'string'
    ? new Failure(`URL parse error during conversion from string: ${parts}`)
    : new Url(parts);
};

const hostname = (host: string): string => host.replace(/:\d*$/, '').replace(/^\[(.*)\]$/, '$1');
const port = (host: string): string => /:(\d*)$/.exec(host)?.[1] ?? '';

/** Escapes a path as Go does: characters that are valid in a path stay unchanged. */
function escaped(path: string): string {
  look(path.length / charactersPerLook);
  return encodeURI(path)
    .replace(/%25([0-9a-fA-F]{2})/g, '%$1')
    .replace(/%5B/g, '[')
    .replace(/%5D/g, ']');
}

const unescaped = (text: string): string => {
  const plain = text.replaceAll('+', ' ');
  try {
    return decodeURIComponent(plain);
  } catch {
    return plain;
  }
};

function queryOf({ parts }: Url): Entries {
  look(parts.query.length / charactersPerLook);
  const values = new Map<string, Value[]>();
  for (const part of parts.query.split('&')) {
    if (part === '' || part.includes(';')) continue;
    const at = part.indexOf('=');
    const name = unescaped(at < 0 ? part : part.slice(0, at));
    const value = at < 0 ? '' : unescaped(part.slice(at + 1));
    const all = values.get(name);
    if (all === undefined) values.set(name, [value]);
    else all.push(value);
  }
  return new Entries(
    new Map([...values].map(([name, all]) => [`"${name}`, [name, new Items(all)] as const])),
  );
}

const part = (id: string, read: (parts: UrlParts) => string) => [
  overload(id, 'kubernetes.URL.() -> string', (self: Url) => read(self.parts)),
];

export const urls: Library = {
  url: [overload('string_to_url', '(string) -> kubernetes.URL', url)],
  isURL: [
    overload(
      'is_url_string',
      '(string) -> bool',
      // Charged as work because, unlike url(), its cost does not depend on the string's length.
      (text: string) => {
        look(text.length / charactersPerLook);
        return typeof readUrl(text) !== 'string';
      },
    ),
  ],
  getScheme: part('url_get_scheme', ({ scheme }) => scheme),
  getHost: part('url_get_host', ({ host }) => host),
  getHostname: part('url_get_hostname', ({ host }) => hostname(host)),
  getPort: part('url_get_port', ({ host }) => port(host)),
  getEscapedPath: part('url_get_escaped_path', ({ path }) => escaped(path)),
  getQuery: [overload('url_get_query', 'kubernetes.URL.() -> map<string, list<string>>', queryOf)],
};
