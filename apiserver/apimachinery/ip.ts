// Parses, formats and validates IP addresses and CIDRs, with apimachinery's error messages.

export interface IpAddress {
  readonly family: 4 | 6;
  readonly value: bigint;
}

export interface Cidr {
  readonly address: IpAddress;
  readonly bits: number;
}

/** Returns undefined for an invalid address, including one with leading zeros or a zone. */
export function parseIp(text: string): IpAddress | undefined {
  return text.includes(':') ? parseIpv6(text) : parseIpv4(text);
}

const ipv4Pattern = /^(0|[1-9]\d{0,2})\.(0|[1-9]\d{0,2})\.(0|[1-9]\d{0,2})\.(0|[1-9]\d{0,2})$/;

function parseIpv4(text: string): IpAddress | undefined {
  const match = ipv4Pattern.exec(text);
  if (match === null) return undefined;
  let value = 0;
  for (let group = 1; group < match.length; group++) {
    const byte = Number(match[group]);
    if (byte > 255) return undefined;
    value = value * 256 + byte;
  }
  return { family: 4, value: BigInt(value) };
}

/** The longest valid address. Checking it first avoids splitting a megabyte of groups. */
const maxIpv6Length = '0000:0000:0000:0000:0000:ffff:255.255.255.255'.length;

function parseIpv6(text: string): IpAddress | undefined {
  if (text.length > maxIpv6Length) return undefined;
  const halves = text.split('::');
  if (halves.length > 2) return undefined;
  const head = parseGroups(halves[0] ?? '', halves.length === 1);
  const tail = halves.length === 2 ? parseGroups(halves[1] ?? '', true) : [];
  if (head === undefined || tail === undefined) return undefined;
  const missing = 8 - head.length - tail.length;
  if (halves.length === 1 ? missing !== 0 : missing < 1) return undefined;
  const groups = [...head, ...new Array<bigint>(missing).fill(0n), ...tail];
  return { family: 6, value: groups.reduce((sum, group) => (sum << 16n) | group, 0n) };
}

/** The 16-bit groups of a part of an IPv6 address; its last may be dotted IPv4 when `mayEndDotted`. */
function parseGroups(text: string, mayEndDotted: boolean): bigint[] | undefined {
  if (text === '') return [];
  const result: bigint[] = [];
  const parts = text.split(':');
  for (const [index, part] of parts.entries()) {
    if (/^[0-9a-fA-F]{1,4}$/.test(part)) {
      result.push(BigInt(`0x${part}`));
      continue;
    }
    const last = mayEndDotted && index === parts.length - 1 ? parseIpv4(part) : undefined;
    if (last === undefined) return undefined;
    result.push(last.value >> 16n, last.value & 0xffffn);
  }
  return result;
}

/** Returns the canonical form (RFC 5952 for IPv6). */
export function formatIp({ family, value }: IpAddress): string {
  if (family === 4) return [24n, 16n, 8n, 0n].map((shift) => (value >> shift) & 255n).join('.');
  const parts = Array.from({ length: 8 }, (_, index) =>
    ((value >> BigInt(112 - 16 * index)) & 0xffffn).toString(16),
  );
  // `::` replaces the first longest run of zero groups, but never a single group.
  let longestZeros = { start: -1, length: 1 };
  for (let start = 0; start < 8; start++) {
    let length = 0;
    while (start + length < 8 && parts[start + length] === '0') length++;
    if (length > longestZeros.length) longestZeros = { start, length };
  }
  if (longestZeros.start < 0) return parts.join(':');
  const head = parts.slice(0, longestZeros.start).join(':');
  const tail = parts.slice(longestZeros.start + longestZeros.length).join(':');
  return `${head}::${tail}`;
}

export function parseCidr(text: string): Cidr | undefined {
  const match = /^([^/]+)\/(0|[1-9]\d{0,2})$/.exec(text);
  const address = match?.[1] === undefined ? undefined : parseIp(match[1]);
  if (address === undefined) return undefined;
  const bits = Number(match?.[2]);
  return bits <= (address.family === 4 ? 32 : 128) ? { address, bits } : undefined;
}

export function cidrRange({ address, bits }: Cidr): { first: bigint; last: bigint } {
  const hostBits = BigInt((address.family === 4 ? 32 : 128) - bits);
  const first = (address.value >> hostBits) << hostBits;
  return { first, last: first + (1n << hostBits) - 1n };
}

export function cidrContains(cidr: Cidr, address: IpAddress): boolean {
  if (cidr.address.family !== address.family) return false;
  const { first, last } = cidrRange(cidr);
  return address.value >= first && address.value <= last;
}

export function validateIp(text: string): string[] {
  const address = parseIp(text);
  if (address !== undefined)
    return isMapped(text, address) ? ['must not be an IPv4-mapped IPv6 address'] : [];
  // Some parsers read leading zeros as octal.
  const isOctal =
    /^\d+(?:\.\d+){3}$/.test(text) && parseIp(withoutLeadingZeros(text)) !== undefined;
  return [
    isOctal
      ? 'must not have leading 0s'
      : 'must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)',
  ];
}

const withoutLeadingZeros = (text: string): string => text.replace(/\b0+(?=\d)/g, '');

/** Detects `::ffff:1.2.3.4`, which some software treats as IPv4 and some as IPv6. */
const isMapped = (text: string, { family, value }: IpAddress): boolean =>
  text.includes(':') && (family === 4 || value >> 32n === 0xffffn);

/** Removes what only StrictIPCIDRValidation (KEP-4858) rejects: leading zeros and IPv4 mapping. */
export function normalizeLegacyIp(text: string): string {
  const stripped = text.includes('.') ? withoutLeadingZeros(text) : text;
  const address = parseIp(stripped);
  if (address === undefined) return text;
  return isMapped(text, address)
    ? formatIp({ family: 4, value: address.value & 0xffff_ffffn })
    : stripped;
}

export const parseLegacyIp = (text: string): IpAddress | undefined =>
  parseIp(normalizeLegacyIp(text));

export const parseLegacyCidr = (text: string): Cidr | undefined =>
  parseCidr(withoutLeadingZeros(text));

export const validateLegacyIp = (text: string): string[] => validateIp(normalizeLegacyIp(text));

export const validateLegacyCidr = (text: string): string[] =>
  parseLegacyCidr(text) === undefined ? validateCidr(text) : [];

/** Validates that a CIDR is well-formed and unambiguous. */
export function validateCidr(text: string): string[] {
  const cidr = parseCidr(text);
  if (cidr === undefined) {
    const isOctal = parseCidr(withoutLeadingZeros(text)) !== undefined;
    return [
      isOctal
        ? 'must not have leading 0s in IP or prefix length'
        : 'must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)',
    ];
  }
  if (isMapped(text, cidr.address)) return ['must not have an IPv4-mapped IPv6 address'];
  return cidrRange(cidr).first === cidr.address.value
    ? []
    : ['must not have bits set beyond the prefix length'];
}

/** Validates that an address is in canonical form, as newer kinds require. */
export function validateCanonicalIp(text: string): string[] {
  const address = parseIp(text);
  if (address === undefined || isMapped(text, address)) return [];
  const canonical = formatIp(address);
  return text === canonical ? [] : [`must be in canonical form (${JSON.stringify(canonical)})`];
}

/** Validates an address with a prefix length, in canonical form. */
export function validateInterfaceAddress(text: string): string[] {
  const cidr = parseCidr(withoutLeadingZeros(text));
  if (cidr === undefined)
    return ['must be a valid address in CIDR form, (e.g. 10.9.8.7/24 or 2001:db8::1/64)'];
  const canonical = `${formatIp(cidr.address)}/${cidr.bits}`;
  return text === canonical ? [] : [`must be in canonical form (${JSON.stringify(canonical)})`];
}

/** Validates that a CIDR is in canonical form. Older kinds also accept other forms. */
export function validateCanonicalCidr(text: string): string[] {
  const cidr = parseCidr(text);
  if (cidr === undefined || validateCidr(text).length > 0) return [];
  const { address, bits } = cidr;
  const canonical = `${formatIp(address)}/${bits}`;
  return text === canonical ? [] : [`must be in canonical form (${JSON.stringify(canonical)})`];
}
