// The Kubernetes CEL libraries for IP addresses and CIDRs.
import {
  cidrContains,
  cidrRange,
  formatIp,
  parseCidr,
  parseIp,
  type Cidr,
  type IpAddress,
} from '../../apimachinery/ip.js';
import { overload, type Library, type Result } from '../checker/declarations.js';
import { abstract } from '../checker/types.js';
import { Failure } from '../interpreter/error-value.js';
import { Foreign } from '../interpreter/values.js';

export class Ip extends Foreign {
  readonly type = abstract('net.IP');
  readonly address: IpAddress;
  constructor(address: IpAddress) {
    super();
    this.address = address;
  }

  equals(other: Foreign): boolean {
    return other instanceof Ip && other.text === this.text;
  }

  override get size(): number {
    return this.address.family === 6 ? 16 : 4;
  }

  get text(): string {
    return formatIp(this.address);
  }
}

export class Network extends Foreign {
  readonly type = abstract('net.CIDR');
  readonly cidr: Cidr;
  constructor(cidr: Cidr) {
    super();
    this.cidr = cidr;
  }

  equals(other: Foreign): boolean {
    return other instanceof Network && other.text === this.text;
  }

  override get size(): number {
    return Math.ceil(this.cidr.bits / 8);
  }

  get text(): string {
    return `${formatIp(this.cidr.address)}/${this.cidr.bits}`;
  }
}

const isMapped = ({ family, value }: IpAddress): boolean =>
  family === 6 && value >> 32n === 0xffffn;

function readIp(text: string): Ip | Failure {
  const head = `IP Address ${JSON.stringify(text)} parse error during conversion from string: `;
  if (text.includes('%'))
    return new Failure(`IP address ${JSON.stringify(text)} with zone value is not allowed`);
  const address = parseIp(text);
  if (address === undefined)
    return new Failure(`${head}ParseAddr(${JSON.stringify(text)}): unable to parse IP`);
  return isMapped(address)
    ? new Failure(`IPv4-mapped IPv6 address ${JSON.stringify(text)} is not allowed`)
    : new Ip(address);
}

function readNetwork(text: string): Network | Failure {
  const cidr = parseCidr(text);
  const head = `network address parse error during conversion from string: `;
  if (cidr === undefined)
    return new Failure(
      `${head}netip.ParsePrefix(${JSON.stringify(text)}): ${text.includes('/') ? 'unable to parse' : "no '/'"}`,
    );
  return isMapped(cidr.address)
    ? new Failure(`IPv4-mapped IPv6 address ${JSON.stringify(text)} is not allowed`)
    : new Network(cidr);
}

const isFine = (value: unknown): boolean => !(value instanceof Failure);
const network = (text: string): Cidr | undefined => parseCidr(text);
const isWithin = (text: string) => {
  const cidr = network(text);
  return ({ address }: Ip): boolean => cidr !== undefined && cidrContains(cidr, address);
};
const any = (...texts: readonly string[]) => {
  const tests = texts.map(isWithin);
  return (ip: Ip): boolean => tests.some((test) => test(ip));
};

const isUnspecified = ({ address }: Ip): boolean => address.value === 0n;
const isLoopback = any('127.0.0.0/8', '::1/128');
const isLinkLocalMulticast = any('224.0.0.0/24', 'ff02::/16');
const isLinkLocalUnicast = any('169.254.0.0/16', 'fe80::/10');
const isMulticast = any('224.0.0.0/4', 'ff00::/8');
const isBroadcast = any('255.255.255.255/32');

const isGlobalUnicast = (ip: Ip): boolean =>
  ![isUnspecified, isLoopback, isMulticast, isLinkLocalUnicast, isBroadcast].some((test) =>
    test(ip),
  );

const containsNetwork = ({ cidr }: Network, other: Network): boolean =>
  cidr.bits <= other.cidr.bits && cidrContains(cidr, other.cidr.address);

/** Adapts a CIDR method to a string argument, which is parsed first. */
const read =
  <T>(parse: (text: string) => T | Failure, run: (self: Network, other: T) => boolean) =>
  (self: Network, text: string): Result => {
    const other = parse(text);
    return other instanceof Failure ? other : run(self, other);
  };

const containsIp = ({ cidr }: Network, { address }: Ip): boolean => cidrContains(cidr, address);

function masked({ cidr }: Network): Network {
  const { first } = cidrRange(cidr);
  return new Network({ bits: cidr.bits, address: { family: cidr.address.family, value: first } });
}

const about = (id: string, test: (ip: Ip) => boolean) => [overload(id, 'net.IP.() -> bool', test)];

export const addresses: Library = {
  ip: [
    overload('string_to_ip', '(string) -> net.IP', readIp),
    overload('cidr_ip', 'net.CIDR.() -> net.IP', ({ cidr }: Network) => new Ip(cidr.address)),
  ],
  family: [overload('ip_family', 'net.IP.() -> int', ({ address }: Ip) => BigInt(address.family))],
  'ip.isCanonical': [
    overload('ip_is_canonical', '(string) -> bool', (text: string) => {
      const ip = readIp(text);
      return ip instanceof Failure ? ip : ip.text === text;
    }),
  ],
  isIP: [overload('is_ip', '(string) -> bool', (text: string) => isFine(readIp(text)))],
  isUnspecified: about('ip_is_unspecified', isUnspecified),
  isLoopback: about('ip_is_loopback', isLoopback),
  isLinkLocalMulticast: about('ip_is_link_local_multicast', isLinkLocalMulticast),
  isLinkLocalUnicast: about('ip_is_link_local_unicast', isLinkLocalUnicast),
  isGlobalUnicast: about('ip_is_global_unicast', isGlobalUnicast),
  cidr: [overload('string_to_cidr', '(string) -> net.CIDR', readNetwork)],
  isCIDR: [overload('is_cidr', '(string) -> bool', (text: string) => isFine(readNetwork(text)))],
  containsIP: [
    overload('cidr_contains_ip_string', 'net.CIDR.(string) -> bool', read(readIp, containsIp)),
    overload('cidr_contains_ip_ip', 'net.CIDR.(net.IP) -> bool', containsIp),
  ],
  containsCIDR: [
    overload(
      'cidr_contains_cidr_string',
      'net.CIDR.(string) -> bool',
      read(readNetwork, containsNetwork),
    ),
    overload('cidr_contains_cidr', 'net.CIDR.(net.CIDR) -> bool', containsNetwork),
  ],
  prefixLength: [
    overload('cidr_prefix_length', 'net.CIDR.() -> int', ({ cidr }: Network) => BigInt(cidr.bits)),
  ],
  masked: [overload('cidr_masked', 'net.CIDR.() -> net.CIDR', masked)],
  string: [
    overload('ip_to_string', '(net.IP) -> string', ({ text }: Ip) => text),
    overload('cidr_to_string', '(net.CIDR) -> string', ({ text }: Network) => text),
  ],
};
