// Warns about ineffective, deprecated or duplicate entries in a Pod's affinity, topology spread
// constraints, host aliases, DNS configuration and image pull secrets.
import type { JsonObject } from '../../../apimachinery/kube-object.ts';
import {
  getObject,
  getObjects,
  isSet,
  getString,
  getStrings,
} from '../../../apimachinery/field-accessors.ts';
import {
  nodeSelectorTermWarnings,
  nodeLabelDeprecation,
} from '../../validation/deprecation-warnings.ts';
import { maxWarnings } from './port-warnings.ts';
import { validateLabelValue } from '../../../apimachinery/validation/names.ts';
import type { Release } from '../../../releases/release.ts';
import { ipWarnings } from '../../validation/address-warnings.ts';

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
export function schedulingWarnings(spec: JsonObject, path: string, release: Release): string[] {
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
    ...addressWarnings(spec, release).map((warning) => `${path}.${warning}`),
  ];
}

const addressWarnings = ipWarnings('dnsConfig.nameservers', 'hostAliases.ip');

/** Only a preferred term can have values that are not label values. */
const invalidValueWarnings = (term: JsonObject | undefined, path: string): string[] =>
  getObjects(term, 'matchExpressions').flatMap((expression, index) =>
    getStrings(expression, 'values')
      .slice(0, maxWarnings)
      .flatMap((value, position) =>
        validateLabelValue(value).map(
          (detail) =>
            `${path}.matchExpressions[${index}].values[${position}]: ${value} is invalid, ${detail}`,
        ),
      ),
  );

function nodeAffinityWarnings(affinity: JsonObject, path: string): string[] {
  const terms = getObjects(affinity, 'nodeAffinity', requiredField, 'nodeSelectorTerms');
  const preferences = getObjects(affinity, 'nodeAffinity', preferredField);
  return [
    ...terms.flatMap((term, index) =>
      nodeSelectorTermWarnings(term, `${path}.${requiredField}.nodeSelectorTerms[${index}]`),
    ),
    ...preferences.flatMap((preference, index) => {
      const term = getObject(preference, 'preference');
      const termPath = `${path}.${preferredField}[${index}].preference`;
      return [...nodeSelectorTermWarnings(term, termPath), ...invalidValueWarnings(term, termPath)];
    }),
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
