// Warnings about IP addresses and CIDRs that are accepted, but ambiguous or not canonical (KEP-4858).
import { quote } from '../../apimachinery/api-error.ts';
import {
  parseLegacyIp,
  formatIp,
  parseLegacyCidr,
  cidrRange,
  parseCidr,
} from '../../apimachinery/ip.ts';
import { type JsonObject, type Json, isJsonObject } from '../../apimachinery/kube-object.ts';
import { type Release, defaultRelease } from '../../releases/release.ts';

/** A request can hold far more addresses than a response can hold warnings. */
const maxAddresses = 1000;

/** Describes what is wrong with a value. An invalid value has no problems, but errors. */
type FindProblems = (text: string, release: Release) => string[];

const describeInvalidity = (release: Release): string =>
  release.hasRule(36) ? 'is invalid' : 'will be considered invalid in a future Kubernetes release';

const ipProblems: FindProblems = (text, release) => {
  // Most addresses are IPv4 without a leading zero.
  const address = /:|\b0\d/.test(text) ? parseLegacyIp(text) : undefined;
  if (address === undefined || formatIp(address) === text) return [];
  const [actual, canonical] = [quote(text), quote(formatIp(address))];
  return address.family === 4
    ? [`non-standard IP address ${actual} ${describeInvalidity(release)}: use ${canonical}`]
    : [`IPv6 address ${actual} should be in RFC 5952 canonical format (${canonical})`];
};

const cidrProblems: FindProblems = (text, release) => {
  const cidr = parseLegacyCidr(text);
  if (cidr === undefined) return [];
  const { address, bits } = cidr;
  const { first } = cidrRange(cidr);
  const actual = quote(text);
  const network = quote(`${formatIp({ ...address, value: first })}/${bits}`);
  const host = quote(`${formatIp(address)}/${address.family === 4 ? 32 : 128}`);
  const problems: string[] = [];
  if (first !== address.value)
    problems.push(
      `CIDR value ${actual} is ambiguous in this context (should be ${network} or ${host}?)`,
    );
  if (parseCidr(text) === undefined)
    problems.push(
      `non-standard CIDR value ${actual} ${describeInvalidity(release)}: use ${network}`,
    );
  if (problems.length === 0 && actual !== network)
    problems.push(`IPv6 CIDR value ${actual} should be in RFC 5952 canonical format (${network})`);
  return problems;
};

/** Builds a function that warns about the fields at dotted paths, which pass through lists. */
const addressWarnings =
  (findProblems: FindProblems) =>
  (...paths: readonly string[]) => {
    const keyLists = paths.map((path) => path.split('.'));
    return (object: JsonObject, release: Release = defaultRelease): string[] => {
      const warnings: string[] = [];
      let count = 0;
      const visit = (value: Json | undefined, keys: readonly string[], path: string): void => {
        if (Array.isArray(value))
          for (let index = 0; index < value.length && count++ < maxAddresses; index++)
            visit(value[index], keys, `${path}[${index}]`);
        else if (typeof value === 'string')
          warnings.push(...findProblems(value, release).map((problem) => `${path}: ${problem}`));
        else if (isJsonObject(value)) {
          const [key = '', ...rest] = keys;
          visit(value[key], rest, path === '' ? key : `${path}.${key}`);
        }
      };
      if (release.hasRule(33)) for (const keys of keyLists) visit(object, keys, '');
      return warnings;
    };
  };

export const ipWarnings = addressWarnings(ipProblems);
export const cidrWarnings = addressWarnings(cidrProblems);
