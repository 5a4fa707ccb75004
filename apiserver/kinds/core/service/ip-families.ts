// Determines the IP families of a Service (KEP-563) from `ipFamilies`, its cluster IPs and the
// cluster's configured ranges. A headless Service without a selector may use any family, because it
// needs no range and its endpoints are managed externally.
import type { FieldError } from '../../../apimachinery/validation/field-error.js';
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import { isEmpty, text, texts } from '../../validation/field-accessors.js';
import { Place } from '../../validation/validation-context.js';
import * as shape from './type-predicates.js';
import type { IpFamily } from './type-predicates.js';

export interface Families {
  /** The families that the cluster has ranges for, starting with the default. */
  readonly families: readonly IpFamily[];
}

const isFree = (spec: JsonObject): boolean => shape.isHeadless(spec) && isEmpty(spec['selector']);

const policyOf = (spec: JsonObject): string =>
  text(spec, 'ipFamilyPolicy') || (isFree(spec) ? 'RequireDualStack' : 'SingleStack');

/** Sets `ipFamilyPolicy` and `ipFamilies`. Must not be called for an ExternalName Service. */
export function completeFamilies(
  spec: JsonObject,
  old: JsonObject | undefined,
  { families: served }: Families,
): FieldError[] {
  if (old !== undefined && isContent(spec, old)) return [];
  const at = new Place(undefined, 'spec');
  checkPolicy(spec, old, at);
  const families = familiesOf(spec, served, at);
  if (at.errors.length > 0) return at.errors;
  const policy = policyOf(spec);
  const [first = served[0] ?? 'IPv4', second] = families;
  const other = first === 'IPv4' ? 'IPv6' : 'IPv4';
  const hasOther = policy !== 'SingleStack' && (isFree(spec) || served.includes(other));
  const all = second === undefined && !hasOther ? [first] : [first, second ?? other];
  spec['ipFamilyPolicy'] = policy;
  spec['ipFamilies'] = all;
  if (!isFree(spec)) checkServed(policy, all, served, at);
  return at.errors;
}

/**
 * An unchanged PreferDualStack Service keeps its families, even if ranges were added or removed
 * since.
 */
const isContent = (spec: JsonObject, old: JsonObject): boolean =>
  [spec, old].every((each) => text(each, 'ipFamilyPolicy') === 'PreferDualStack') &&
  ['clusterIPs', 'ipFamilies'].every((field) => shape.sameTexts(spec, old, field));

const lists = [
  { field: 'clusterIPs', released: 'cluster IP', several: 'cluster IPs' },
  { field: 'ipFamilies', released: 'IP family', several: 'IP families' },
];

/** Checks that `ipFamilyPolicy` is consistent with the number of cluster IPs and families. */
export function checkPolicy(spec: JsonObject, old: JsonObject | undefined, at: Place): void {
  const policy = policyOf(spec);
  const say = (why: string): void => {
    at.invalid('ipFamilyPolicy', policy, why);
  };
  for (const { field, released, several } of lists) {
    const count = texts(spec, field).length;
    const isLess = count > 0 && count < texts(old, field).length;
    if (policy !== 'SingleStack' && isLess)
      say(`must be 'SingleStack' to release the secondary ${released}`);
    if (policy === 'SingleStack' && count > 1)
      say(`must be 'RequireDualStack' or 'PreferDualStack' when multiple ${several} are specified`);
  }
}

/** Returns `ipFamilies`, extended by the families of any additional cluster IPs. */
function familiesOf(spec: JsonObject, served: readonly IpFamily[], at: Place): string[] {
  const families = [...texts(spec, 'ipFamilies')];
  const addresses = shape.isHeadless(spec) ? [] : texts(spec, 'clusterIPs');
  for (const [index, address] of addresses.entries()) {
    if (index < families.length) continue;
    const family = shape.familyOf(address);
    if (served.includes(family)) families.push(family);
    else
      at.invalid(
        `clusterIPs[${index}]`,
        [...addresses],
        `${family} is not configured on this cluster`,
      );
  }
  return families;
}

function checkServed(
  policy: string,
  families: readonly string[],
  served: readonly string[],
  at: Place,
): void {
  if (policy === 'RequireDualStack' && served.length < 2)
    at.invalid('ipFamilyPolicy', policy, 'this cluster is not configured for dual-stack services');
  for (const [index, family] of families.entries())
    if (!served.includes(family))
      at.invalid(`ipFamilies[${index}]`, family, 'not configured on this cluster');
}
