// Classifies and validates the names of compute and quota resources.
import { validateQualifiedName, type NameCheck } from '../../apimachinery/validation/names.ts';

const containerNames = new Set(['cpu', 'memory', 'ephemeral-storage']);

const objectCountResources = [
  'pods',
  'resourcequotas',
  'services',
  'replicationcontrollers',
  'secrets',
  'configmaps',
  'persistentvolumeclaims',
  'services.nodeports',
  'services.loadbalancers',
];
const objectCountNames = new Set(objectCountResources);

const quotaNames = new Set([
  ...containerNames,
  ...[...containerNames].flatMap((name) => [`requests.${name}`, `limits.${name}`]),
  'requests.storage',
  ...objectCountResources,
]);

export const isHugePages = (name: string): boolean => name.startsWith('hugepages-');
const isQuotaHugePages = (name: string): boolean =>
  isHugePages(name) || name.startsWith('requests.hugepages-');

/**
 * Returns true for resources that Kubernetes defines: unprefixed or in the kubernetes.io domain.
 */
export const isNativeResource = (name: string): boolean =>
  !name.includes('/') || name.includes('kubernetes.io/');

export const isExtendedResource = (name: string): boolean =>
  hasExtendedPrefix(name) && validateQualifiedName(`requests.${name}`).length === 0;

const hasExtendedPrefix = (name: string): boolean =>
  !isNativeResource(name) && !name.startsWith('requests.');
/** A quota prepends `requests.` to the name, and the prefix must remain a valid DNS subdomain. */
const maxExtendedPrefixLength = 253 - 'requests.'.length;

export const allowsOvercommit = (name: string): boolean =>
  isNativeResource(name) && !isHugePages(name);

export const isIntegerResource = (name: string): boolean =>
  objectCountNames.has(name) || isExtendedResource(name);

export const isStandardQuotaName = (name: string): boolean =>
  quotaNames.has(name) || isQuotaHugePages(name);

const isStandard = (name: string): boolean => isStandardQuotaName(name) || name === 'storage';

/** Validates a resource name, which must be standard or qualified by a domain. */
export function validateResourceName(name: string): readonly string[] {
  const errors = validateQualifiedName(name);
  if (errors.length > 0 || name.includes('/') || isStandard(name)) return errors;
  return ['must be a standard resource type or fully qualified'];
}

/** Validates a resource name in a container's requests or limits. */
export function validateContainerResourceName(name: string): readonly string[] {
  if (containerNames.has(name)) return [];
  const errors = validateResourceName(name);
  if (!name.includes('/'))
    return isHugePages(name) ? errors : [...errors, 'must be a standard resource for containers'];
  const isValid =
    isNativeResource(name) ||
    (errors.length === 0 &&
      hasExtendedPrefix(name) &&
      name.indexOf('/') <= maxExtendedPrefixLength);
  return isValid ? errors : [...errors, "doesn't follow extended resource name standard"];
}

export const validateQuotaResourceName: NameCheck = (name) => [
  ...validateResourceName(name),
  ...(name.includes('/') || isStandardQuotaName(name)
    ? []
    : ['must be a standard resource for quota']),
];
