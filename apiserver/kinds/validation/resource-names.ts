// Classifies and validates the names of compute and quota resources.
import { isQualifiedName, type NameCheck } from '../../apimachinery/validation/names.js';

const containerNames = new Set(['cpu', 'memory', 'ephemeral-storage']);

const counted = [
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
const countedNames = new Set(counted);

const quotaNames = new Set([
  ...containerNames,
  ...[...containerNames].flatMap((name) => [`requests.${name}`, `limits.${name}`]),
  'requests.storage',
  ...counted,
]);

export const isHugePages = (name: string): boolean => name.startsWith('hugepages-');
const isQuotaHugePages = (name: string): boolean =>
  isHugePages(name) || name.startsWith('requests.hugepages-');

/**
 * Returns true for resources that Kubernetes defines: unprefixed or in the kubernetes.io domain.
 */
export const isNative = (name: string): boolean =>
  !name.includes('/') || name.includes('kubernetes.io/');

export const isExtended = (name: string): boolean =>
  isQuotable(name) && isQualifiedName(`requests.${name}`).length === 0;

const isQuotable = (name: string): boolean => !isNative(name) && !name.startsWith('requests.');
const extendedPrefixMax = 253 - 'requests.'.length;

export const allowsOvercommit = (name: string): boolean => isNative(name) && !isHugePages(name);

export const isWholeNumbered = (name: string): boolean =>
  countedNames.has(name) || isExtended(name);

export const isStandardQuotaName = (name: string): boolean =>
  quotaNames.has(name) || isQuotaHugePages(name);

const isStandard = (name: string): boolean => isStandardQuotaName(name) || name === 'storage';

/** Validates a resource name, which must be standard or qualified by a domain. */
export function isResourceName(name: string): readonly string[] {
  const problems = isQualifiedName(name);
  if (problems.length > 0 || name.includes('/') || isStandard(name)) return problems;
  return ['must be a standard resource type or fully qualified'];
}

/** Validates a resource name in a container's requests or limits. */
export function isContainerResourceName(name: string): readonly string[] {
  if (containerNames.has(name)) return [];
  const problems = isResourceName(name);
  if (!name.includes('/'))
    return isHugePages(name)
      ? problems
      : [...problems, 'must be a standard resource for containers'];
  const isFine =
    isNative(name) ||
    (problems.length === 0 && isQuotable(name) && name.indexOf('/') <= extendedPrefixMax);
  return isFine ? problems : [...problems, "doesn't follow extended resource name standard"];
}

export const isQuotaResourceName: NameCheck = (name) => [
  ...isResourceName(name),
  ...(name.includes('/') || isStandardQuotaName(name)
    ? []
    : ['must be a standard resource for quota']),
];
