// The address functions of node:net, for a browser.
import ipaddr from 'ipaddr.js';

export const isIPv4 = (text: string): boolean => ipaddr.IPv4.isValidFourPartDecimal(text);

export const isIPv6 = (text: string): boolean => ipaddr.IPv6.isValid(text);

export const isIP = (text: string): number => (isIPv4(text) ? 4 : isIPv6(text) ? 6 : 0);

export class BlockList {
  readonly #subnets: [ipaddr.IPv4 | ipaddr.IPv6, number][] = [];

  addAddress(address: string): void {
    this.addSubnet(address, isIPv4(address) ? 32 : 128);
  }

  addSubnet(address: string, prefixLength: number): void {
    this.#subnets.push([ipaddr.parse(address), prefixLength]);
  }

  check(address: string): boolean {
    const parsed = ipaddr.process(address);
    return this.#subnets.some(
      (subnet) => subnet[0].kind() === parsed.kind() && parsed.match(subnet),
    );
  }
}
