// The Kubernetes CEL libraries for IP addresses and CIDRs.
import {
  cidrContains,
  cidrRange,
  formatIp,
  parseCidr,
  parseIp,
  type Cidr,
  type IpAddress,
} from '../../apimachinery/ip.ts';
import { overload, type Library, type CelResult } from '../checker/declarations.ts';
import { abstractType } from '../checker/types.ts';
import { CelError, OpaqueValue } from '../interpreter/values.ts';

export class IpValue extends OpaqueValue {
  readonly type = abstractType('net.IP');
  readonly address: IpAddress;
  constructor(address: IpAddress) {
    super();
    this.address = address;
  }

  equals(other: OpaqueValue): boolean {
    return other instanceof IpValue && other.text === this.text;
  }

  override get size(): number {
    return this.address.family === 6 ? 16 : 4;
  }

  get text(): string {
    return formatIp(this.address);
  }
}

export class CidrValue extends OpaqueValue {
  readonly type = abstractType('net.CIDR');
  readonly cidr: Cidr;
  constructor(cidr: Cidr) {
    super();
    this.cidr = cidr;
  }

  equals(other: OpaqueValue): boolean {
    return other instanceof CidrValue && other.text === this.text;
  }

  override get size(): number {
    return Math.ceil(this.cidr.bits / 8);
  }

  get text(): string {
    return `${formatIp(this.cidr.address)}/${this.cidr.bits}`;
  }
}

const isIpv4Mapped = ({ family, value }: IpAddress): boolean =>
  family === 6 && value >> 32n === 0xffffn;

function parseIpValue(text: string): IpValue | CelError {
  const errorPrefix = `IP Address ${JSON.stringify(text)} parse error during conversion from string: `;
  if (text.includes('%'))
    return new CelError(`IP address ${JSON.stringify(text)} with zone value is not allowed`);
  const address = parseIp(text);
  if (address === undefined)
    return new CelError(`${errorPrefix}ParseAddr(${JSON.stringify(text)}): unable to parse IP`);
  return isIpv4Mapped(address)
    ? new CelError(`IPv4-mapped IPv6 address ${JSON.stringify(text)} is not allowed`)
    : new IpValue(address);
}

function parseCidrValue(text: string): CidrValue | CelError {
  const cidr = parseCidr(text);
  const errorPrefix = `network address parse error during conversion from string: `;
  if (cidr === undefined)
    return new CelError(
      `${errorPrefix}netip.ParsePrefix(${JSON.stringify(text)}): ${text.includes('/') ? 'unable to parse' : "no '/'"}`,
    );
  return isIpv4Mapped(cidr.address)
    ? new CelError(`IPv4-mapped IPv6 address ${JSON.stringify(text)} is not allowed`)
    : new CidrValue(cidr);
}

const isNotError = (value: unknown): boolean => !(value instanceof CelError);
const isWithin = (text: string) => {
  const cidr = parseCidr(text);
  return ({ address }: IpValue): boolean => cidr !== undefined && cidrContains(cidr, address);
};
const inAnyCidr = (...cidrs: readonly string[]) => {
  const tests = cidrs.map(isWithin);
  return (ip: IpValue): boolean => tests.some((test) => test(ip));
};

const isUnspecified = ({ address }: IpValue): boolean => address.value === 0n;
const isLoopback = inAnyCidr('127.0.0.0/8', '::1/128');
const isLinkLocalMulticast = inAnyCidr('224.0.0.0/24', 'ff02::/16');
const isLinkLocalUnicast = inAnyCidr('169.254.0.0/16', 'fe80::/10');
const isMulticast = inAnyCidr('224.0.0.0/4', 'ff00::/8');
const isBroadcast = inAnyCidr('255.255.255.255/32');

const isGlobalUnicast = (ip: IpValue): boolean =>
  ![isUnspecified, isLoopback, isMulticast, isLinkLocalUnicast, isBroadcast].some((test) =>
    test(ip),
  );

const containsCidr = ({ cidr }: CidrValue, other: CidrValue): boolean =>
  cidr.bits <= other.cidr.bits && cidrContains(cidr, other.cidr.address);

/** Adapts a CIDR method to a string argument, which is parsed first. */
const withParsedArg =
  <T>(parse: (text: string) => T | CelError, run: (self: CidrValue, other: T) => boolean) =>
  (self: CidrValue, text: string): CelResult => {
    const other = parse(text);
    return other instanceof CelError ? other : run(self, other);
  };

const containsIp = ({ cidr }: CidrValue, { address }: IpValue): boolean =>
  cidrContains(cidr, address);

function masked({ cidr }: CidrValue): CidrValue {
  const { first } = cidrRange(cidr);
  return new CidrValue({ bits: cidr.bits, address: { family: cidr.address.family, value: first } });
}

const ipPredicate = (id: string, test: (ip: IpValue) => boolean) => [
  overload(id, 'net.IP.() -> bool', test),
];

export const addressLibrary: Library = {
  ip: [
    overload('string_to_ip', '(string) -> net.IP', parseIpValue),
    overload(
      'cidr_ip',
      'net.CIDR.() -> net.IP',
      ({ cidr }: CidrValue) => new IpValue(cidr.address),
    ),
  ],
  family: [
    overload('ip_family', 'net.IP.() -> int', ({ address }: IpValue) => BigInt(address.family)),
  ],
  'ip.isCanonical': [
    overload('ip_is_canonical', '(string) -> bool', (text: string) => {
      const ip = parseIpValue(text);
      return ip instanceof CelError ? ip : ip.text === text;
    }),
  ],
  isIP: [overload('is_ip', '(string) -> bool', (text: string) => isNotError(parseIpValue(text)))],
  isUnspecified: ipPredicate('ip_is_unspecified', isUnspecified),
  isLoopback: ipPredicate('ip_is_loopback', isLoopback),
  isLinkLocalMulticast: ipPredicate('ip_is_link_local_multicast', isLinkLocalMulticast),
  isLinkLocalUnicast: ipPredicate('ip_is_link_local_unicast', isLinkLocalUnicast),
  isGlobalUnicast: ipPredicate('ip_is_global_unicast', isGlobalUnicast),
  cidr: [overload('string_to_cidr', '(string) -> net.CIDR', parseCidrValue)],
  isCIDR: [
    overload('is_cidr', '(string) -> bool', (text: string) => isNotError(parseCidrValue(text))),
  ],
  containsIP: [
    overload(
      'cidr_contains_ip_string',
      'net.CIDR.(string) -> bool',
      withParsedArg(parseIpValue, containsIp),
    ),
    overload('cidr_contains_ip_ip', 'net.CIDR.(net.IP) -> bool', containsIp),
  ],
  containsCIDR: [
    overload(
      'cidr_contains_cidr_string',
      'net.CIDR.(string) -> bool',
      withParsedArg(parseCidrValue, containsCidr),
    ),
    overload('cidr_contains_cidr', 'net.CIDR.(net.CIDR) -> bool', containsCidr),
  ],
  prefixLength: [
    overload('cidr_prefix_length', 'net.CIDR.() -> int', ({ cidr }: CidrValue) =>
      BigInt(cidr.bits),
    ),
  ],
  masked: [overload('cidr_masked', 'net.CIDR.() -> net.CIDR', masked)],
  string: [
    overload('ip_to_string', '(net.IP) -> string', ({ text }: IpValue) => text),
    overload('cidr_to_string', '(net.CIDR) -> string', ({ text }: CidrValue) => text),
  ],
};
