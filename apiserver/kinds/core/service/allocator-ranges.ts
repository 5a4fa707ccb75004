// Picks free cluster IPs and node ports at random from their ranges. The upper band is used first,
// which leaves the lower band free for manually chosen values (KEP-3070).
import {
  cidrContains,
  cidrRange,
  formatIp,
  parseCidr,
  parseIp,
  type Cidr,
} from '../../../apimachinery/ip.ts';
import type { IpFamily } from './type-predicates.ts';

export class AddressRange {
  readonly family: IpFamily;
  readonly text: string;
  readonly #cidr: Cidr;
  readonly #first: bigint;
  readonly #last: bigint;

  constructor(text: string) {
    const cidr = parseCidr(text);
    if (cidr === undefined) throw new RangeError(`${text} is not a CIDR`);
    this.#cidr = cidr;
    this.text = text;
    this.family = cidr.address.family === 4 ? 'IPv4' : 'IPv6';
    const { first, last } = cidrRange(cidr);
    // The network address and the IPv4 broadcast address are never allocated.
    this.#first = first + 1n;
    this.#last = this.family === 'IPv4' ? last - 1n : last;
  }

  /** Returns true if the address is in the CIDR, even if it cannot be allocated. */
  covers(address: string): boolean {
    const parsed = parseIp(address);
    return parsed !== undefined && cidrContains(this.#cidr, parsed);
  }

  /** Returns true if the address can be allocated from this range. */
  includes(address: string): boolean {
    const value = parseIp(address)?.value;
    return (
      this.covers(address) && value !== undefined && value >= this.#first && value <= this.#last
    );
  }

  /** Returns a free address, or undefined if the range is full. */
  pick(taken: ReadonlySet<string>, random: () => number): string | undefined {
    const size = this.#last - this.#first + 1n;
    const reserved = BigInt(lowerBandSize(toSafeNumber(size), 16, 256));
    const format = (value: bigint): string =>
      formatIp({ family: this.family === 'IPv4' ? 4 : 6, value });
    const isFree = (value: bigint): boolean => !taken.has(format(value));
    const found =
      scanFromRandomStart(this.#first + reserved, this.#last, random, isFree) ??
      scanFromRandomStart(this.#first, this.#first + reserved - 1n, random, isFree);
    return found === undefined ? undefined : format(found);
  }
}

export class PortRange {
  readonly first: number;
  readonly last: number;

  constructor(first: number, last: number) {
    this.first = first;
    this.last = last;
  }

  get text(): string {
    return `${this.first}-${this.last}`;
  }

  includes(port: number): boolean {
    return port >= this.first && port <= this.last;
  }

  /**
   * Returns a free port, or undefined if the range is full. Use the same `free` for all picks of
   * one request.
   */
  pick(free: FreePorts, random: () => number): number | undefined {
    const reserved = lowerBandSize(this.last - this.first + 1, 16, 128, 32);
    const upperBandStart = this.first + reserved;
    return (
      pickBetween(free, upperBandStart, this.last, random) ??
      pickBetween(free, this.first, upperBandStart - 1, random)
    );
  }
}

function pickBetween(
  free: FreePorts,
  first: number,
  last: number,
  random: () => number,
): number | undefined {
  if (last < first) return undefined;
  const found = free.firstFrom(first + Math.floor(random() * (last - first + 1)));
  if (found <= last) return found;
  const lower = free.firstFrom(first);
  return lower <= last ? lower : undefined;
}

/**
 * Finds the next free port. Caches where each run of taken ports ends, so that a run is scanned
 * only once no matter how many ports are requested.
 */
export class FreePorts {
  readonly #taken: ReadonlySet<string>;
  /** Maps a taken port to a later port, such that all ports in between are taken too. */
  readonly #jumps = new Map<number, number>();

  /** Ports may be added to `taken` at any time, but must never be removed. */
  constructor(taken: ReadonlySet<string>) {
    this.#taken = taken;
  }

  /** Returns the first free port at or above `port`, which may be outside the range. */
  firstFrom(port: number): number {
    const passed: number[] = [];
    let current = port;
    for (;;) {
      const next =
        this.#jumps.get(current) ?? (this.#taken.has(String(current)) ? current + 1 : undefined);
      if (next === undefined) break;
      passed.push(current);
      current = next;
    }
    for (const takenPort of passed) this.#jumps.set(takenPort, current);
    return current;
  }
}

const toSafeNumber = (size: bigint): number => Number(size > 2n ** 52n ? 2n ** 52n : size);

/**
 * Returns the size of the lower band: `size / fraction`, kept between `min` and `max`. Small ranges
 * have none.
 */
function lowerBandSize(size: number, min: number, max: number, fraction = 16): number {
  if (size <= min) return 0;
  return Math.min(Math.max(min, Math.floor(size / fraction)), max);
}

/** Enough steps to find a free address among as many taken ones as fit in memory. */
const maxScanSteps = 2 ** 24;

function scanFromRandomStart(
  first: bigint,
  last: bigint,
  random: () => number,
  isFree: (value: bigint) => boolean,
): bigint | undefined {
  const size = last - first + 1n;
  if (size <= 0n) return undefined;
  const start = BigInt(Math.floor(random() * toSafeNumber(size)));
  for (let step = 0n; step < size && step < BigInt(maxScanSteps); step++) {
    const value = first + ((start + step) % size);
    if (isFree(value)) return value;
  }
  return undefined;
}
