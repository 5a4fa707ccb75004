// Validates peer URLs. They are sorted, because member IDs are derived from them.
import { StoreError } from '../errors.ts';

const tcpUrlPattern = /^https?:\/\/(?:\[[\da-f:.]+(?:%[^\]/]+)?\]|[^\s/?#@:[\]]+):(\d{1,5})\/?$/i;
const unixUrlPattern = /^unixs?:\/\/./;
const maxPort = 65_535;

export function isPeerUrl(url: string): boolean {
  const [, port] = tcpUrlPattern.exec(url) ?? [];
  return port === undefined ? unixUrlPattern.test(url) : Number(port) <= maxPort;
}

/**
 * Returns the URLs in sorted order.
 * @throws StoreError 'member-bad-urls' if the list is empty or a URL is invalid.
 */
export function normalizePeerUrls(urls: readonly string[]): readonly string[] {
  if (urls.length === 0 || !urls.every(isPeerUrl)) throw new StoreError('member-bad-urls');
  return [...urls].sort();
}

export function sameUrls(a: readonly string[], b: readonly string[]): boolean {
  const sorted = b.toSorted();
  return a.length === b.length && a.toSorted().every((url, i) => url === sorted[i]);
}

/** True if the lists differ at most in whether they use TLS. */
export const sameAddresses = (a: readonly string[], b: readonly string[]): boolean =>
  sameUrls(addressesOf(a), addressesOf(b));

const addressesOf = (urls: readonly string[]): readonly string[] => [
  ...new Set(urls.map((url) => url.replace(/^https?:/, ''))),
];

/** A wildcard address and port 0 can be bound, but a peer cannot connect to them. */
export const isDialable = (url: string): boolean => !/\/\/(0\.0\.0\.0|\[::\]):|:0\/?$/.test(url);
