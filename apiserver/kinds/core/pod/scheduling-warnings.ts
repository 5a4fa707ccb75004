// Warns about ineffective, deprecated or duplicate entries in a Pod's affinity, topology spread
// constraints, host aliases, DNS configuration and image pull secrets.
import { formatIp, parseIp } from '../../../apimachinery/ip.js';
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import {
  getObject,
  getObjects,
  isSet,
  getString,
  getStrings,
} from '../../../apimachinery/field-accessors.js';
import {
  nodeSelectorTermWarnings,
  nodeLabelDeprecation,
} from '../../validation/deprecation-warnings.js';
import { maxWarnings } from './port-warnings.js';

const requiredField = 'requiredDuringSchedulingIgnoredDuringExecution';
const preferredField = 'preferredDuringSchedulingIgnoredDuringExecution';

/** Most Pods have none of these fields. */
const checkedFields: ReadonlySet<string> = new Set([
  'affinity',
  'topologySpreadConstraints',
  'hostAliases',
  'imagePullSecrets',
  'dnsConfig',
]);

/** `path` is the field path of the Pod spec. */
export function schedulingWarnings(spec: JsonObject, path: string): string[] {
  if (!Object.keys(spec).some((field) => checkedFields.has(field))) return [];
  const secrets = getObjects(spec, 'imagePullSecrets');
  const affinity = getObject(spec, 'affinity') ?? {};
  return [
    ...nodeAffinityWarnings(affinity, `${path}.affinity.nodeAffinity`),
    ...spreadWarnings(spec, `${path}.topologySpreadConstraints`),
    ...duplicateWarnings(getObjects(spec, 'hostAliases'), 'ip', `${path}.hostAliases`),
    ...duplicateWarnings(secrets, 'name', `${path}.imagePullSecrets`),
    ...firstWarnings(secrets, (secret, index) =>
      getString(secret, 'name') === ''
        ? `${path}.imagePullSecrets[${index}].name: invalid empty name ""`
        : undefined,
    ),
    ...['podAffinity', 'podAntiAffinity'].flatMap((kind) =>
      podAffinityWarnings(getObject(affinity, kind), `${path}.affinity.${kind}`),
    ),
    ...nonCanonicalIpWarnings(
      getStrings(spec, 'dnsConfig', 'nameservers'),
      (index) => `dnsConfig.nameservers[${index}]`,
      path,
    ),
    ...nonCanonicalIpWarnings(
      getObjects(spec, 'hostAliases')
        .slice(0, maxAddresses)
        .map((alias) => getString(alias, 'ip')),
      (index) => `hostAliases[${index}].ip`,
      path,
    ),
  ];
}

/** Only this many addresses of a list are checked. */
const maxAddresses = 1000;

const nonCanonicalIpWarnings = (
  ips: readonly string[],
  fieldAt: (index: number) => string,
  path: string,
): readonly string[] =>
  ips
    .slice(0, maxAddresses)
    .flatMap((ip, index) => nonCanonicalIpWarning(ip, `${path}.${fieldAt(index)}`));

function nonCanonicalIpWarning(ip: string, path: string): string[] {
  const address = ip.includes(':') ? parseIp(ip) : undefined;
  const canonical = address === undefined ? ip : formatIp(address);
  return canonical === ip
    ? []
    : [
        `${path}: IPv6 address ${JSON.stringify(ip)} should be in RFC 5952 canonical format (${JSON.stringify(canonical)})`,
      ];
}

function nodeAffinityWarnings(affinity: JsonObject, path: string): string[] {
  const terms = getObjects(affinity, 'nodeAffinity', requiredField, 'nodeSelectorTerms');
  const preferences = getObjects(affinity, 'nodeAffinity', preferredField);
  return [
    ...terms.flatMap((term, index) =>
      nodeSelectorTermWarnings(term, `${path}.${requiredField}.nodeSelectorTerms[${index}]`),
    ),
    ...preferences.flatMap((preference, index) =>
      nodeSelectorTermWarnings(
        getObject(preference, 'preference'),
        `${path}.${preferredField}[${index}].preference`,
      ),
    ),
  ];
}

const spreadWarnings = (spec: JsonObject, path: string): string[] =>
  getObjects(spec, 'topologySpreadConstraints').flatMap((constraint, index) => {
    const itemPath = `${path}[${index}]`;
    const key = getString(constraint, 'topologyKey');
    const deprecation = nodeLabelDeprecation(key);
    return [
      ...(deprecation === undefined ? [] : [`${itemPath}.topologyKey: ${key} is ${deprecation}`]),
      ...nullSelectorWarning(constraint, itemPath),
    ];
  });

const podAffinityWarnings = (affinity: JsonObject | undefined, path: string): string[] => [
  ...getObjects(affinity, requiredField).flatMap((term, index) =>
    nullSelectorWarning(term, `${path}.${requiredField}[${index}]`),
  ),
  ...getObjects(affinity, preferredField).flatMap((preference, index) =>
    nullSelectorWarning(
      getObject(preference, 'podAffinityTerm'),
      `${path}.${preferredField}[${index}].podAffinityTerm`,
    ),
  ),
];

const nullSelectorWarning = (term: JsonObject | undefined, path: string): string[] =>
  isSet(term, 'labelSelector')
    ? []
    : [`${path}.labelSelector: a null labelSelector results in matching no pod`];

function duplicateWarnings(
  items: readonly JsonObject[],
  key: string,
  path: string,
): readonly string[] {
  const seen = new Set<string>();
  return firstWarnings(items, (item, index) => {
    const value = getString(item, key);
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
  getWarning: (item: JsonObject, index: number) => string | undefined,
): readonly string[] {
  const warnings: string[] = [];
  for (const [index, item] of items.entries()) {
    const warning = getWarning(item, index);
    if (warning !== undefined && warnings.push(warning) >= maxWarnings) break;
  }
  return warnings;
}
