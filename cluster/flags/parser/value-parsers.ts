// Parsers for flag values. Each one throws an Error that describes why its input is invalid.
import { isIP } from 'node:net';
import { parseGoDuration } from '../../../apiserver/apimachinery/duration.ts';
import { pluginOrder } from '../admission-plugin-order.ts';

export function nonEmpty(value: string): string {
  if (value === '') throw new Error('must not be empty');
  return value;
}

/** Accepts the same spellings as Go's strconv.ParseBool. */
export function boolean(value: string): boolean {
  if (['1', 't', 'T', 'true', 'TRUE', 'True'].includes(value)) return true;
  if (['0', 'f', 'F', 'false', 'FALSE', 'False'].includes(value)) return false;
  throw new Error('expected true or false');
}

export const integerIn =
  (min: number, max: number) =>
  (value: string): number => {
    const number = Number(value);
    if (!/^-?\d+$/.test(value) || !Number.isSafeInteger(number)) {
      throw new Error('expected a whole number');
    }
    if (number < min || number > max) throw new Error(`must be between ${min} and ${max}`);
    return number;
  };

export const oneOf =
  <const Value extends string>(...values: readonly Value[]) =>
  (value: string): Value => {
    const found = values.find((candidate) => candidate === value);
    if (found === undefined) throw new Error(`expected one of ${values.join(', ')}`);
    return found;
  };

export const list = (value: string): readonly string[] =>
  value
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '');

/** As in kube-apiserver, each URL must have a scheme. */
export function etcdServers(value: string): readonly string[] {
  const urls = list(value);
  const invalid = urls.find((url) => !/^(https?|unixs?):\/\/./.test(url) || !URL.canParse(url));
  if (urls.length === 0 || invalid !== undefined) {
    throw new Error('expected URLs such as http://127.0.0.1:2379');
  }
  return urls;
}

/** Normalizes the prefix to have a leading slash and no trailing slash. */
export function keyPrefix(value: string): string {
  const prefix = `/${value.split('/').filter(Boolean).join('/')}`;
  if (prefix === '/') throw new Error('must not be empty');
  return prefix;
}

export function ipAddress(value: string): string {
  if (isIP(value) === 0) throw new Error('expected an IP address');
  return value;
}

/** As upstream: the `kubernetes` Service takes the first address, and other Services need more. */
const minAddressBits = 3;

/** Parses one CIDR, or an IPv4 and an IPv6 CIDR. */
export function ipRanges(value: string): readonly string[] {
  const ranges = list(value);
  for (const range of ranges) {
    const [network = '', bits = ''] = range.split('/');
    const family = isIP(network);
    const max = family === 4 ? 32 : 128;
    if (family === 0 || !/^\d+$/.test(bits) || Number(bits) > max) {
      throw new Error('expected a range such as 10.0.0.0/24');
    }
    if (Number(bits) > max - minAddressBits) {
      throw new Error(`the range must have at least ${2 ** minAddressBits} addresses`);
    }
  }
  const families = new Set(ranges.map((range) => isIP(range.split('/')[0] ?? '')));
  if (ranges.length === 0 || ranges.length > 2 || families.size !== ranges.length) {
    throw new Error('expected one range, or one of each IP family');
  }
  return ranges;
}

/** Parses `30000-32767` (inclusive) or `30000+100`. */
export function portRange(value: string): readonly [number, number] {
  const match = /^(\d+)([-+])(\d+)$/.exec(value);
  if (match === null) throw new Error('expected a range such as 30000-32767');
  const first = Number(match[1]);
  const last = match[2] === '-' ? Number(match[3]) : first + Number(match[3]);
  if (first < 1 || last > 65535 || last < first) throw new Error('not a range of ports');
  return [first, last];
}

export const durationIn =
  (minMs: number, maxMs: number) =>
  (value: string): number => {
    const ms = parseGoDuration(value);
    if (ms === undefined) throw new Error('expected a duration such as 1m30s');
    if (ms < minMs || ms > maxMs) {
      throw new Error(`must be between ${minMs / 1000}s and ${maxMs / 1000}s`);
    }
    return ms;
  };

const knownPlugins = new Set(pluginOrder);

/** Accepts every plugin name that kube-apiserver knows, even if it is not implemented here. */
export function admissionPlugins(value: string): readonly string[] {
  const names = list(value);
  const unknown = names.find((name) => !knownPlugins.has(name));
  if (unknown !== undefined) throw new Error(`unknown admission plugin ${JSON.stringify(unknown)}`);
  return names;
}

export const authorizationTypes = [
  'Node',
  'RBAC',
  'Webhook',
  'ABAC',
  'AlwaysAllow',
  'AlwaysDeny',
] as const;
export type AuthorizationMode = (typeof authorizationTypes)[number];

export function authorizationModes(value: string): readonly AuthorizationMode[] {
  const requested = list(value);
  const chosen = requested.flatMap((name) => authorizationTypes.filter((type) => type === name));
  if (chosen.length < requested.length || requested.length === 0)
    throw new Error(`expected a list of ${authorizationTypes.join(', ')}`);
  if (new Set(chosen).size < chosen.length) throw new Error('a mode is specified more than once');
  return chosen;
}

/** Parses header names or prefixes, which are case-insensitive. */
export const headers = (value: string): readonly string[] =>
  list(value).map((name) => name.toLowerCase());

/** As in kube-apiserver, an issuer is a URL or a name without a colon. */
export function issuers(value: string): readonly string[] {
  const names = list(value);
  const invalid = names.find((name) => name.includes(':') && !URL.canParse(name));
  if (invalid !== undefined || names.length === 0) throw new Error('expected a URL');
  return names;
}

export function httpsUrl(value: string): string {
  if (!URL.canParse(value) || new URL(value).protocol !== 'https:')
    throw new Error('expected a URL with https');
  return value;
}

/** Parses comma-separated `claim=value` pairs. */
export function claimValues(value: string): readonly string[] {
  const pairs = list(value);
  if (!pairs.every((pair) => pair.indexOf('=') > 0))
    throw new Error('malformed pair, expect string=string');
  return pairs;
}

/** Accepts the asymmetric algorithms of RFC 7518. */
export function signingAlgorithms(value: string): readonly string[] {
  const names = list(value);
  const invalid = names.find((name) => !/^[REP]S(?:256|384|512)$/.test(name));
  if (invalid !== undefined) throw new Error(`unsupported signing alg: ${JSON.stringify(invalid)}`);
  if (names.length === 0) throw new Error('expected some of RS256, ES256, PS256, …');
  return names;
}

/** Parses comma-separated `namespace/name=https://host:port` pairs. */
export function serviceUrls(value: string): readonly string[] {
  const items = list(value);
  for (const item of items) {
    const [, url = ''] = /^[^/=]+\/[^/=]+=(.*)$/.exec(item) ?? [];
    if (!URL.canParse(url) || new URL(url).protocol !== 'https:')
      throw new Error(`expected NAMESPACE/NAME=https://HOST:PORT, not ${JSON.stringify(item)}`);
  }
  return items;
}

/** Parses --console, which takes an optional mode. `false` disables the console. */
export function consoleMode(text: string): 'view' | 'control' | undefined {
  if (text === 'false') return undefined;
  if (text === 'true' || text === 'view') return 'view';
  if (text === 'control') return 'control';
  throw new Error('must be view or control');
}

/** An IP address at which other machines can reach this one. */
export function machineAddress(text: string): string {
  if (/^[0.:]+$/.test(ipAddress(text)))
    throw new Error('expected the address at which the other members reach this machine');
  return text;
}

/** A list of the DNS names and IP addresses that a certificate can hold. */
export function certificateHosts(text: string): readonly string[] {
  const hosts = list(text).map((host) => host.toLowerCase());
  const isName = (host: string): boolean => /^(?:\*\.)?[\w-]+(?:\.[\w-]+)*$/.test(host);
  const invalid = hosts.find((host) => isIP(host) === 0 && !isName(host));
  if (invalid !== undefined)
    throw new Error(`expected a DNS name or an IP address without a port, not ${invalid}`);
  return hosts;
}
