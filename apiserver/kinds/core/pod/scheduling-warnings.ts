// Warns about ineffective, deprecated or duplicate entries in a Pod's affinity, topology spread
// constraints, host aliases, DNS configuration and image pull secrets.
import { formatIp, parseIp } from '../../../apimachinery/ip.js';
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import { child, children, isSet, text, texts } from '../../validation/field-accessors.js';
import { renamedKeys, whyRenamed } from '../../validation/deprecation-warnings.js';
import { warningsMax } from './port-warnings.js';

const needed = 'requiredDuringSchedulingIgnoredDuringExecution';
const preferred = 'preferredDuringSchedulingIgnoredDuringExecution';

/** `path` is the field path of the Pod spec. */
export function placementWarnings(spec: JsonObject, path: string): string[] {
  const secrets = children(spec, 'imagePullSecrets');
  const affinity = child(spec, 'affinity') ?? {};
  return [
    ...nodeWarnings(affinity, `${path}.affinity.nodeAffinity`),
    ...spreadWarnings(spec, `${path}.topologySpreadConstraints`),
    ...repeated(children(spec, 'hostAliases'), 'ip', `${path}.hostAliases`),
    ...repeated(secrets, 'name', `${path}.imagePullSecrets`),
    ...firstWarnings(secrets, (secret, index) =>
      text(secret, 'name') === ''
        ? `${path}.imagePullSecrets[${index}].name: invalid empty name ""`
        : undefined,
    ),
    ...['podAffinity', 'podAntiAffinity'].flatMap((kind) =>
      neighbourWarnings(child(affinity, kind), `${path}.affinity.${kind}`),
    ),
    ...longForms(
      texts(spec, 'dnsConfig', 'nameservers'),
      (at) => `dnsConfig.nameservers[${at}]`,
      path,
    ),
    ...longForms(
      children(spec, 'hostAliases')
        .slice(0, addressesMax)
        .map((alias) => text(alias, 'ip')),
      (at) => `hostAliases[${at}].ip`,
      path,
    ),
  ];
}

/** Only this many addresses of a list are checked. */
const addressesMax = 1000;

const longForms = (
  ips: readonly string[],
  nameOf: (index: number) => string,
  path: string,
): readonly string[] =>
  ips.slice(0, addressesMax).flatMap((ip, index) => longForm(ip, `${path}.${nameOf(index)}`));

function longForm(ip: string, path: string): string[] {
  const address = ip.includes(':') ? parseIp(ip) : undefined;
  const short = address === undefined ? ip : formatIp(address);
  return short === ip
    ? []
    : [
        `${path}: IPv6 address ${JSON.stringify(ip)} should be in RFC 5952 canonical format (${JSON.stringify(short)})`,
      ];
}

function nodeWarnings(affinity: JsonObject, path: string): string[] {
  const terms = children(affinity, 'nodeAffinity', needed, 'nodeSelectorTerms');
  const wishes = children(affinity, 'nodeAffinity', preferred);
  return [
    ...terms.flatMap((term, at) => renamedKeys(term, `${path}.${needed}.nodeSelectorTerms[${at}]`)),
    ...wishes.flatMap((wish, at) =>
      renamedKeys(child(wish, 'preference'), `${path}.${preferred}[${at}].preference`),
    ),
  ];
}

const spreadWarnings = (spec: JsonObject, path: string): string[] =>
  children(spec, 'topologySpreadConstraints').flatMap((constraint, index) => {
    const at = `${path}[${index}]`;
    const key = text(constraint, 'topologyKey');
    const why = whyRenamed(key);
    return [
      ...(why === undefined ? [] : [`${at}.topologyKey: ${key} is ${why}`]),
      ...matchesNone(constraint, at),
    ];
  });

const neighbourWarnings = (affinity: JsonObject | undefined, path: string): string[] => [
  ...children(affinity, needed).flatMap((term, at) =>
    matchesNone(term, `${path}.${needed}[${at}]`),
  ),
  ...children(affinity, preferred).flatMap((wish, at) =>
    matchesNone(child(wish, 'podAffinityTerm'), `${path}.${preferred}[${at}].podAffinityTerm`),
  ),
];

const matchesNone = (term: JsonObject | undefined, path: string): string[] =>
  isSet(term, 'labelSelector')
    ? []
    : [`${path}.labelSelector: a null labelSelector results in matching no pod`];

function repeated(items: readonly JsonObject[], key: string, path: string): readonly string[] {
  const seen = new Set<string>();
  return firstWarnings(items, (item, index) => {
    const value = text(item, key);
    if (seen.has(value))
      return `${path}[${index}].${key}: duplicate ${key} ${JSON.stringify(value)}`;
    seen.add(value);
    return undefined;
  });
}

/**
 * Stops at `maxWarnings`, because a list can have half a million items and a response can carry
 * only a few warnings.
 */
function firstWarnings(
  items: readonly JsonObject[],
  warningOf: (item: JsonObject, index: number) => string | undefined,
): readonly string[] {
  const warnings: string[] = [];
  for (const [index, item] of items.entries()) {
    const warning = warningOf(item, index);
    if (warning !== undefined && warnings.push(warning) >= warningsMax) break;
  }
  return warnings;
}
