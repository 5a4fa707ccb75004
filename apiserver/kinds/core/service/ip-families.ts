// Determines the IP families of a Service (KEP-563) from `ipFamilies`, its cluster IPs and the
// cluster's configured ranges. A headless Service without a selector may use any family, because it
// needs no range and its endpoints are managed externally.
import type { FieldError } from '../../../apimachinery/validation/field-error.ts';
import type { JsonObject } from '../../../apimachinery/kube-object.ts';
import { isEmpty, getString, getStrings } from '../../../apimachinery/field-accessors.ts';
import { ValidationContext } from '../../validation/validation-context.ts';
import * as svc from './type-predicates.ts';
import type { IpFamily } from './type-predicates.ts';

export interface ClusterIpFamilies {
  /** The families that the cluster has ranges for, starting with the default. */
  readonly families: readonly IpFamily[];
}

const isHeadlessWithoutSelector = (spec: JsonObject): boolean =>
  svc.isHeadless(spec) && isEmpty(spec['selector']);

const effectivePolicy = (spec: JsonObject): string =>
  getString(spec, 'ipFamilyPolicy') ||
  (isHeadlessWithoutSelector(spec) ? 'RequireDualStack' : 'SingleStack');

/** Sets `ipFamilyPolicy` and `ipFamilies`. Must not be called for an ExternalName Service. */
export function initIpFamilies(
  spec: JsonObject,
  old: JsonObject | undefined,
  { families: configured }: ClusterIpFamilies,
): FieldError[] {
  if (old !== undefined && isUnchangedPreferDualStack(spec, old)) return [];
  const ctx = new ValidationContext(undefined, 'spec');
  checkIpFamilyPolicy(spec, old, ctx);
  const families = requestedFamilies(spec, configured, ctx);
  if (ctx.errors.length > 0) return ctx.errors;
  const policy = effectivePolicy(spec);
  const [first = configured[0] ?? 'IPv4', second] = families;
  const other = first === 'IPv4' ? 'IPv6' : 'IPv4';
  const addsOtherFamily =
    policy !== 'SingleStack' && (isHeadlessWithoutSelector(spec) || configured.includes(other));
  const resolved = second === undefined && !addsOtherFamily ? [first] : [first, second ?? other];
  spec['ipFamilyPolicy'] = policy;
  spec['ipFamilies'] = resolved;
  if (!isHeadlessWithoutSelector(spec)) checkConfigured(policy, resolved, configured, ctx);
  return ctx.errors;
}

/**
 * An unchanged PreferDualStack Service keeps its families, even if ranges were added or removed
 * since.
 */
const isUnchangedPreferDualStack = (spec: JsonObject, old: JsonObject): boolean =>
  [spec, old].every((version) => getString(version, 'ipFamilyPolicy') === 'PreferDualStack') &&
  ['clusterIPs', 'ipFamilies'].every((field) => svc.stringListsEqual(spec, old, field));

const lists = [
  { field: 'clusterIPs', singular: 'cluster IP', plural: 'cluster IPs' },
  { field: 'ipFamilies', singular: 'IP family', plural: 'IP families' },
];

export function checkIpFamilyPolicy(
  spec: JsonObject,
  old: JsonObject | undefined,
  ctx: ValidationContext,
): void {
  const policy = effectivePolicy(spec);
  const reject = (detail: string): void => {
    ctx.invalid('ipFamilyPolicy', policy, detail);
  };
  for (const { field, singular, plural } of lists) {
    const count = getStrings(spec, field).length;
    const hasShrunk = count > 0 && count < getStrings(old, field).length;
    if (policy !== 'SingleStack' && hasShrunk)
      reject(`must be 'SingleStack' to release the secondary ${singular}`);
    if (policy === 'SingleStack' && count > 1)
      reject(
        `must be 'RequireDualStack' or 'PreferDualStack' when multiple ${plural} are specified`,
      );
  }
}

/** Returns `ipFamilies`, extended by the families of any additional cluster IPs. */
function requestedFamilies(
  spec: JsonObject,
  configured: readonly IpFamily[],
  ctx: ValidationContext,
): string[] {
  const families = [...getStrings(spec, 'ipFamilies')];
  const addresses = svc.isHeadless(spec) ? [] : getStrings(spec, 'clusterIPs');
  for (const [index, address] of addresses.entries()) {
    if (index < families.length) continue;
    const family = svc.getIpFamily(address);
    if (configured.includes(family)) families.push(family);
    else
      ctx.invalid(
        `clusterIPs[${index}]`,
        [...addresses],
        `${family} is not configured on this cluster`,
      );
  }
  return families;
}

function checkConfigured(
  policy: string,
  families: readonly string[],
  configured: readonly string[],
  ctx: ValidationContext,
): void {
  if (policy === 'RequireDualStack' && configured.length < 2)
    ctx.invalid('ipFamilyPolicy', policy, 'this cluster is not configured for dual-stack services');
  for (const [index, family] of families.entries())
    if (!configured.includes(family))
      ctx.invalid(`ipFamilies[${index}]`, family, 'not configured on this cluster');
}
