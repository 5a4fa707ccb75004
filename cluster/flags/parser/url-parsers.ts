// Parses URL flags as strictly as etcd: only a scheme, host and port are allowed. Results are
// canonical and sorted, so that member IDs do not depend on the order of the URLs.
import { isIP } from 'node:net';
import { append } from '../../../runtime/collections/collections.ts';
import { list } from './value-parsers.ts';

export interface NamedPeer {
  readonly name: string;
  /** The member's peer URLs, sorted. */
  readonly peerUrls: readonly string[];
}

/** Parses a possibly empty list of `http://host:port` or `unix://path` URLs. */
export function urls(value: string): readonly string[] {
  return [...new Set(list(value).map(parseUrl))].sort();
}

/** Like `urls`, but requires at least one URL. */
export function nonEmptyUrls(value: string): readonly string[] {
  const parsed = urls(value);
  if (parsed.length === 0) throw new Error('expected a URL such as http://127.0.0.1:2379');
  return parsed;
}

/** Like `urls`, but for listening, so each host must be an IP address or localhost. */
export function bindUrls(value: string): readonly string[] {
  const parsed = urls(value);
  for (const url of parsed) {
    if (isSocketFile(url)) continue;
    const { host } = hostAndPort(url);
    if (host !== 'localhost' && isIP(host) === 0) {
      throw new Error(`expected IP in URL for binding (${url})`);
    }
  }
  return parsed;
}

export function nonEmptyBindUrls(value: string): readonly string[] {
  nonEmptyUrls(value);
  return bindUrls(value);
}

/** Parses `name=url,name=url,…`. A member with several URLs repeats its name. */
export function initialCluster(value: string): readonly NamedPeer[] {
  const peers = new Map<string, string[]>();
  for (const item of list(value)) {
    const equals = item.indexOf('=');
    const name = item.slice(0, equals).trim();
    if (equals < 0 || name === '') throw new Error('expected name=http://host:port,…');
    append(peers, name, parseUrl(item.slice(equals + 1).trim()));
  }
  if (peers.size === 0) throw new Error('expected name=http://host:port,…');
  const allUrls = [...peers.values()].flat();
  const duplicate = allUrls.find((url, index) => allUrls.indexOf(url) < index);
  if (duplicate !== undefined) throw new Error(`duplicate URL ${duplicate} in the cluster`);
  return [...peers].map(([name, peerUrls]) => ({ name, peerUrls: [...peerUrls].sort() }));
}

/** Splits a URL returned by `urls`. An IPv6 host loses its brackets. */
export function hostAndPort(url: string): { readonly host: string; readonly port: number } {
  const [, bracketed, plain, port] = /^\w+:\/\/(?:\[(.*)\]|([^[\]]*)):(\d+)$/.exec(url) ?? [];
  return { host: bracketed ?? plain ?? '', port: Number(port) };
}

export const isSecure = (url: string): boolean => /^(https|unixs):/.test(url);

/**
 * Matches etcd's `unix://path` and, for TLS, `unixs://path`. The path is relative to the working
 * directory unless it starts with a third slash.
 */
export const isSocketFile = (url: string): boolean => /^unixs?:/.test(url);

/** Avoids the URL class, which drops the scheme's default port. */
function parseUrl(text: string): string {
  const match = /^([a-z]+):\/\/([^/?#]*)(.*)$/.exec(text);
  const [, scheme = '', address = '', path = ''] = match ?? [];
  if (match === null) throw new Error(schemeError(text));
  if (isSocketFile(text) && address + path !== '') return text;
  if (scheme !== 'http' && scheme !== 'https') throw new Error(schemeError(text));
  const [, port = ''] = /^(?:\[[0-9a-fA-F:.%]+\]|[^:[\]]+):(\d+)$/.exec(address) ?? [];
  if (port === '' || Number(port) > 65_535) {
    throw new Error(`URL address does not have the form "host:port": ${text}`);
  }
  if (path !== '' && path !== '/') throw new Error(`URL must not contain a path: ${text}`);
  return `${scheme}://${address}`;
}

const schemeError = (text: string): string =>
  `URL scheme must be http, https, unix, or unixs: ${text}`;
