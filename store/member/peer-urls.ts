// Validates peer URLs. They are sorted, because member IDs are derived from them.
import { StoreError } from '../errors.js';

const overTcp = /^https?:\/\/(?:\[[\da-f:.]+(?:%[^\]/]+)?\]|[^\s/?#@:[\]]+):(\d{1,5})\/?$/i;
const overSocket = /^unixs?:\/\/./;
const portMax = 65_535;

export function isPeerUrl(text: string): boolean {
  const [, port] = overTcp.exec(text) ?? [];
  return port === undefined ? overSocket.test(text) : Number(port) <= portMax;
}

/**
 * Returns the URLs in sorted order.
 * @throws StoreError 'member-bad-urls' if the list is empty or a URL is invalid.
 */
export function checkedPeerUrls(urls: readonly string[]): readonly string[] {
  if (urls.length === 0 || !urls.every(isPeerUrl)) throw new StoreError('member-bad-urls');
  return [...urls].sort();
}
